// The state that rules keep by key, and what goes in and out of it. The leader evaluates the
// arguments of a rule's functions and logs them as an Observation. Apply changes the key's Row by
// that and by time (key.h), and asks for the rest of the rule with a DeferredRun. So no SQL runs in
// apply: docs/decisions/0034-rules-with-memory.md. Plain values; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/keyed/summary.h"

namespace causeway::keyed {

inline constexpr std::size_t kKeyBytesMax = 256;
inline constexpr std::size_t kCellsMax = 32;
inline constexpr std::size_t kRowBytesMax = 1U << 20;
// How many recent messages of a key are remembered, to recognize repeats.
inline constexpr std::size_t kRecentMax = 32;
// The most moments that a sliding window tells apart. Beyond that, it groups messages into this
// many panes.
inline constexpr std::uint64_t kSlidingPanes = 128;
inline constexpr std::size_t kShiftsMax = 64;

// Stored: never renumber.
enum class Function : std::uint8_t {
    kChanged = 1,
    kPrevious,
    kCounter,
    kHeldFor,
    kEndedAfter,
    kAbsentFor,
    kBackAfter,
    // The functions over a window.
    kCount,
    kNumbers,  // sum, average, least and greatest
    kEnds,     // first and last
    kSpread,   // percentiles
    // A catalog (catalog.h), the only input of its observation. With `flag`, the input's value is
    // the key's new catalog. Without, the value lists ids, and their excerpt is returned.
    kCatalog,
};

// Names the keys of one rule. A rule that computes its key differently gets a new Name.
struct Name {
    std::string rule;
    std::uint64_t grouping = 0;  // a hash of the key's expressions

    auto operator<=>(const Name&) const = default;  // NOLINT(modernize-use-nullptr): no pointer
};

// From this moment on, the clocks of a zone show the time plus `offset`.
struct Shift {
    SetMs from = 0;
    SetMs offset = 0;

    friend bool operator==(const Shift&, const Shift&) = default;
};

// A tumbling window has hop = size. A sliding one has no hop, and ends with each message.
struct Window {
    SetMs size = 0;  // 0: none
    SetMs hop = 0;
    SetMs offset = 0;  // a window ends where time + offset is a multiple of hop
    SetMs late = 0;    // grace after a window's end; without a window, the delay of timers
    // The shifts ascend, the first from 0. With shifts, panes end in the zone's local time.
    std::vector<Shift> shifts{};

    friend bool operator==(const Window&, const Window&) = default;
};

// A message as it waits for a later run of its rule.
struct Message {
    std::string topic;
    std::string client_id;
    std::string rest;  // only the rules read it
};

// The arguments of one function for one message.
struct Input {
    std::uint64_t cell = 0;  // a hash of the function and its expressions
    Function function = Function::kChanged;
    SetMs period = 0;    // 0: the cell keeps its period
    bool given = false;  // false: the message has no input for this function
    // Holds the condition. For a counter it means "reset"; for kChanged, the first value's result.
    bool flag = false;
    Number number;
    std::string value;
};

struct Budget {
    std::uint64_t keys_max = 0;
    std::uint64_t bytes_max = 0;
    SetMs expire = 0;  // a key is forgotten this long after its last message
};

// The state that holds Sparkplug's births. No rule can have this id.
inline constexpr std::string_view kBirthsId = "$sparkplug";
inline constexpr Budget kBirthsBudget{1'000'000, 1U << 30U, SetMs{366} * 86'400'000};

// Holds the result of one stateful function for one run of its rule.
struct Result {
    std::uint64_t cell = 0;
    bool flag = false;
    Summary summary;  // a counter's value is in `sum`, and a previous value in `last`
};

// Stored: never renumber.
enum class Occasion : std::uint8_t {
    kLate,  // the message's own time kept it out of the state, or out of some of its windows
    kMessage,
    kTimer,       // a timer has fired or a window has ended; the message is the key's last one
    kOverBudget,  // the budget has refused the message
};

// A request from apply to run the rest of a rule.
struct DeferredRun {
    Name name;
    std::string key;
    Occasion occasion = Occasion::kMessage;
    bool let_through = false;  // once_per() agrees; kLate: open windows have taken the message
    SetMs at = 0;
    std::uint64_t cause = 0;  // the cell whose timer it is; kLate: the message's own time
    // For kLate: the end of the last window that the message missed, or else the key's own time. It
    // is 0 if the message's time lies ahead.
    SetMs window_end = 0;
    std::vector<Result> results;
    Message message;
    bool from_event = false;              // an event led to the run; stored beside these bytes
    std::optional<SetMs> window_start{};  // of a window with shifts, or one that an edit has cut
    bool has_all_cells = false;  // `results` has each function of the rule that filled the window
    std::optional<std::string> payload{};  // Observation::payload, if late or refused

    // Returns whether the message was late, or the budget has refused it.
    [[nodiscard]] bool is_late_or_refused() const {
        return occasion == Occasion::kLate || occasion == Occasion::kOverBudget;
    }
};

struct Observation {
    Name name;
    std::string key;
    Budget budget;
    SetMs at = 0;
    // If true, the rest of the rule always runs; otherwise only if a function's flag is true.
    bool always = false;
    std::optional<std::uint64_t> identity;  // equal in a message and its repeats
    Window window;
    std::optional<SetMs> own_time;  // if set, windows and periods go by it, not by arrival
    std::vector<Input> inputs;
    Message message;
    // The period of once_per(). Nothing else is observed, and `waiting` runs unless another run was
    // let through within the period.
    SetMs once_per = 0;
    std::optional<DeferredRun> waiting;
    bool from_event = false;         // an event led to the observation
    bool runs_rule_if_late = false;  // else a late message is only counted
    std::string device_key{};        // of a birth: the key of its device
    // From level 22 on: a rule with other functions ends the key's open windows, and begins anew.
    bool cuts_windows = false;
    // Holds the payload (from level 22 on), so that a late or refused message can be parked. It is
    // empty if `message` has it, and points into the message or the decoded bytes.
    std::optional<std::string_view> payload{};
};

// The values of a window that came in one hop, or of a sliding one at one moment.
struct Pane {
    SetMs end = 0;
    Summary summary;
};

// The state of one function.
struct Cell {
    std::uint64_t id = 0;
    Function function = Function::kChanged;
    SetMs period = 0;
    std::optional<SetMs> since;  // start of the condition, or of the silence
    bool fired = false;          // the timer has fired; without a timer: the period has passed
    Summary held;
    std::vector<Pane> panes;  // ascending
};

// The state of one key.
struct Row {
    SetMs at = 0;  // time of the key's last message
    SetMs expire = 0;
    std::vector<Cell> cells;
    std::vector<std::uint64_t> recent;  // identities, the newest last
    Window window;
    SetMs open_from = 0;  // windows that end before it are closed
    Message message;      // the last one, while a timer runs
    SetMs once_per = 0;   // 0: nothing was let through lately
    SetMs let_through_at = 0;
    SetMs once_per_kept_until = 0;    // for the runs of timers that have fired late
    bool from_event = false;          // an event led to `message`
    std::optional<SetMs> own_time{};  // of its last message, if periods go by that
    bool has_all_cells = false;       // while a window is open, its blank cells are kept too
    SetMs cut_at = 0;                 // the date of the edit before which no window begins
};

// The totals over the keys of one Name in one set.
struct Totals {
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;
    std::uint64_t timers = 0;     // timers that have fired, and windows that have closed
    std::uint64_t held_back = 0;  // runs that once_per() has suppressed
    std::uint64_t late = 0;       // messages whose own time lay in no open window
    std::uint64_t repeated = 0;
    std::uint64_t refused = 0;  // messages that the budget has refused
    std::uint64_t expired = 0;  // keys that have expired
    std::uint64_t dropped = 0;  // deferred runs dropped because too many waited

    Totals& operator+=(const Totals& other);
};

// What an operator asks a set: the totals of all rules, and some keys of `name`.
struct Query {
    Name name;
    std::string prefix;
    std::optional<std::string> after;
    std::uint32_t max = 0;
};

struct View {
    struct Kept {
        Name name;
        Totals totals;
    };
    struct Key {
        std::string key;
        std::string row;
    };
    std::vector<Kept> kept;  // only those of the query's rule, if it names one
    std::vector<Key> keys;   // ascending
    bool more = false;
};

// encode() appends. decode() returns false for invalid bytes. docs/formats/rule-state.md.
void encode(const Observation& observation, std::string& out);
void encode(const DeferredRun& run, std::string& out);
void encode(const Row& row, std::string& out);
void encode(const View& view, std::string& out);
bool decode(std::string_view in, Observation& out);
bool decode(std::string_view in, DeferredRun& out);
bool decode(std::string_view in, Row& out);
bool decode(std::string_view in, View& out);

// A deferred run is queued among its set's events, and no event begins with this byte.
inline constexpr std::uint8_t kDeferredRunMark = 0x80;
[[nodiscard]] inline bool is_deferred_run(std::string_view event) {
    return event.starts_with(static_cast<char>(kDeferredRunMark));
}

// A query travels as the key of a record that no device can have.
[[nodiscard]] std::string record_key_of(const Query& query);
[[nodiscard]] std::optional<Query> query_of(std::string_view record_key);

}  // namespace causeway::keyed
