// Declares the state that rules keep by key, with its inputs and outputs. The leader evaluates the
// arguments of a rule's functions and logs them as an Observation. Apply changes the key's KeyState
// by that and by time (key.h), and asks for the rest of the rule with a DeferredRun. So no SQL runs
// in apply: docs/decisions/0034-rules-with-memory.md. Plain values; any thread.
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
inline constexpr std::size_t kStatefulFunctionsPerRuleMax = 32;
inline constexpr std::size_t kRowBytesMax = 1U << 20;
inline constexpr std::size_t kRecentMessageIdsMax = 32;  // per key
// The most moments that a sliding window tells apart. Beyond that, it groups messages into this
// many panes.
inline constexpr std::uint64_t kSlidingPanesMax = 128;
inline constexpr std::size_t kZoneShiftsMax = 64;

// Stored: never renumber.
enum class StatefulFunction : std::uint8_t {
    kChanged = 1,
    kPrevious,
    kCounter,
    kHeldFor,
    kEndedAfter,
    kAbsentFor,
    kBackAfter,
    // The functions over a window.
    kCount,
    kNumericAggregates,  // sum, average, least and greatest
    kFirstAndLast,
    kPercentiles,
    // A catalog (catalog.h), the only input of its observation. With `condition`, the input's value
    // is the key's new catalog. Without, the value lists ids, and their excerpt is returned.
    kCatalog,
};

// Identifies the state of one rule. A rule that computes its key differently gets a new name.
struct RuleStateName {
    std::string rule;
    std::uint64_t key_expression_hash = 0;

    // NOLINTNEXTLINE(modernize-use-nullptr): no pointer
    auto operator<=>(const RuleStateName&) const = default;
};

// From this moment on, the clocks of a zone show the time plus `offset`.
struct TimeZoneShift {
    SetMs from = 0;
    SetMs offset = 0;

    friend bool operator==(const TimeZoneShift&, const TimeZoneShift&) = default;
};

// A tumbling window has hop = size. A sliding one has no hop, and ends with each message.
struct Window {
    SetMs size = 0;  // 0: none
    SetMs hop = 0;
    SetMs offset = 0;            // a window ends where time + offset is a multiple of hop
    SetMs allowed_lateness = 0;  // Without a window, it is the delay of timers.
    // The shifts ascend, the first from 0. With shifts, panes end in the zone's local time.
    std::vector<TimeZoneShift> shifts{};

    friend bool operator==(const Window&, const Window&) = default;
};

// Holds a message while it waits for a later run of its rule.
struct SavedMessage {
    std::string topic;
    std::string client_id;
    std::string encoded_for_rules;
};

struct FunctionArguments {
    std::uint64_t function_id = 0;  // a hash of the function and its expressions
    StatefulFunction function = StatefulFunction::kChanged;
    SetMs period = 0;  // 0: the function keeps its period
    bool has_argument = false;
    // For a counter it means "reset"; for kChanged, the first value's result.
    bool condition = false;
    Number number;
    std::string value;
};

struct RuleStateLimits {
    std::uint64_t keys_max = 0;
    std::uint64_t bytes_max = 0;
    SetMs key_expiry_ms = 0;  // A key is erased this long after its last message.
};

// The state that holds Sparkplug's births. No rule can have this id.
inline constexpr std::string_view kSparkplugBirthsRuleId = "$sparkplug";
inline constexpr RuleStateLimits kSparkplugBirthsBudget{1'000'000, 1U << 30U,
                                                        SetMs{366} * 86'400'000};

struct FunctionResult {
    std::uint64_t function_id = 0;
    bool boolean_value = false;
    ValueSummary summary;  // a counter's value is in `sum`, and a previous value in `last`
};

// Stored: never renumber.
enum class RunTrigger : std::uint8_t {
    kLate,  // the message's own time kept it out of the state, or out of some of its windows
    kMessage,
    kTimer,       // a timer has fired or a window has ended; the message is the key's last one
    kOverBudget,  // the budget has refused the message
};

// Asks the leader to run a rule's condition and actions with the results of its stateful functions.
// Apply makes it.
struct DeferredRun {
    RuleStateName name;
    std::string key;
    RunTrigger trigger = RunTrigger::kMessage;
    bool passed_once_per_or_window = false;  // kLate: open windows took the message
    SetMs at = 0;
    std::uint64_t timer_function_or_event_time = 0;  // the event time only for kLate
    // For kLate: the end of the last window that the message missed, or else the key's own time. It
    // is 0 if the message's time lies ahead.
    SetMs window_end = 0;
    std::vector<FunctionResult> results;
    SavedMessage message;
    bool from_event = false;              // an event led to the run; stored beside these bytes
    std::optional<SetMs> window_start{};  // It is set if a zone shift or a rule edit may move it.
    // `results` then has each function of the rule that filled the window.
    bool covers_all_rule_functions = false;
    std::optional<std::string> payload{};  // Observation::payload, if late or refused

    [[nodiscard]] bool is_late_or_refused() const {
        return trigger == RunTrigger::kLate || trigger == RunTrigger::kOverBudget;
    }
};

struct Observation {
    RuleStateName name;
    std::string key;
    RuleStateLimits budget;
    SetMs at = 0;
    // If true, the rest of the rule always runs; otherwise only if a function returns true.
    bool runs_rule_for_every_message = false;
    std::optional<std::uint64_t> deduplication_id;
    Window window;
    // The message's own time. If set, it replaces the arrival time.
    std::optional<SetMs> event_time;
    std::vector<FunctionArguments> inputs;
    SavedMessage message;
    // With a period of once_per(), nothing else is observed. `run_awaiting_once_per` then runs
    // unless another run was let through within the period.
    SetMs once_per_period = 0;
    std::optional<DeferredRun> run_awaiting_once_per;
    bool from_event = false;         // an event led to the observation
    bool runs_rule_if_late = false;  // else a late message is only counted
    std::string device_key{};        // For a Sparkplug birth, it names the device that sent it.
    // From level 22 on, a rule with other functions ends the key's open windows, and begins anew.
    bool rule_edit_closes_windows = false;
    // Holds the payload (from level 22 on), so that a late or refused message can be parked. It is
    // empty if `message` has it, and points into the message or the decoded bytes.
    std::optional<std::string_view> payload{};

    [[nodiscard]] bool is_for_catalog() const {
        return !inputs.empty() && inputs[0].function == StatefulFunction::kCatalog;
    }
};

// Summarizes a window's values that came in one hop, or a sliding window's at one moment.
struct Pane {
    SetMs end = 0;
    ValueSummary summary;
};

struct FunctionState {
    std::uint64_t id = 0;
    StatefulFunction function = StatefulFunction::kChanged;
    SetMs period = 0;
    std::optional<SetMs> condition_or_silence_since;
    bool has_fired = false;  // For a function without a timer, it says that the period has passed.
    ValueSummary kept_value;
    std::vector<Pane> panes;  // ascending
};

struct KeyState {
    SetMs last_message_at = 0;
    SetMs key_expiry_ms = 0;
    std::vector<FunctionState> functions;
    std::vector<std::uint64_t> recent_ids_for_deduplication;  // The newest is last.
    Window window;
    SetMs first_open_window_end = 0;  // Windows that end before it are closed.
    SavedMessage message;             // It is the key's last one, kept while a timer runs.
    SetMs once_per_period = 0;        // 0: no run passed once_per() lately
    SetMs once_per_passed_at = 0;
    SetMs once_per_kept_until = 0;  // Timers that fire late still find the last pass until then.
    bool from_event = false;        // an event led to `message`
    std::optional<SetMs> event_time{};  // The last message's own time, if the rule uses that.
    // While a window is open, the empty states of its functions are kept too.
    bool covers_all_rule_functions = false;
    SetMs rule_edited_at = 0;  // No window begins before this date.

    [[nodiscard]] bool has_state() const {
        return !functions.empty() || !recent_ids_for_deduplication.empty() || event_time;
    }
};

// Sums up the keys of one RuleStateName in one set.
struct RuleStateTotals {
    std::uint64_t keys = 0;
    std::uint64_t bytes = 0;
    std::uint64_t fired_timers = 0;  // It includes windows that have closed.
    std::uint64_t suppressed_by_once_per = 0;
    std::uint64_t late_messages = 0;  // messages whose own time lay in no open window
    std::uint64_t duplicate_messages = 0;
    std::uint64_t refused_messages = 0;  // messages that the budget has refused
    std::uint64_t expired_keys = 0;
    std::uint64_t dropped_runs = 0;  // deferred runs dropped because too many waited

    RuleStateTotals& operator+=(const RuleStateTotals& other);
};

// Asks a set for the totals of all rules, and for some keys of `name`.
struct RuleStateQuery {
    RuleStateName name;
    std::string key_prefix;
    std::optional<std::string> after_key;
    std::uint32_t keys_max = 0;
};

struct RuleStateView {
    struct RuleTotals {
        RuleStateName name;
        RuleStateTotals totals;
    };
    struct Key {
        std::string key;
        std::string encoded_state;
    };
    std::vector<RuleTotals> rule_totals;  // If the query names a rule, it has only that rule's.
    std::vector<Key> keys;                // ascending
    bool has_more_keys = false;
};

// encode() appends to `out`. decode() returns false for invalid bytes.
void encode(const Observation& observation, std::string& out);
void encode(const DeferredRun& run, std::string& out);
void encode(const KeyState& row, std::string& out);
void encode(const RuleStateView& view, std::string& out);
bool decode(std::string_view in, Observation& out);
bool decode(std::string_view in, DeferredRun& out);
bool decode(std::string_view in, KeyState& out);
bool decode(std::string_view in, RuleStateView& out);

// A deferred run is queued among its set's events, and no event begins with this byte.
inline constexpr std::uint8_t kDeferredRunFirstByte = 0x80;
[[nodiscard]] inline bool is_deferred_run(std::string_view event) {
    return event.starts_with(static_cast<char>(kDeferredRunFirstByte));
}

// Returns the query encoded as a record key that no device can have, so that it is sent like the
// read of a record.
[[nodiscard]] std::string record_key_of(const RuleStateQuery& query);
[[nodiscard]] std::optional<RuleStateQuery> query_of(std::string_view record_key);

}  // namespace causeway::keyed
