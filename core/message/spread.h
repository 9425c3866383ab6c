// Spread prefixes (docs/decisions/0070-spread-prefixes.md). A prefix is the first two levels of a
// topic, and its set is its owner. What a connection publishes under a spread prefix is logged in
// the client's home, where rules and shared subscriptions are served. It goes on to the owner only
// if it is retained or a plain subscription may match. Pure; any thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/tagged.h"
#include "core/message/command.h"
#include "core/message/slots.h"
#include "core/message/topic.h"

namespace causeway {

inline constexpr std::size_t kSpreadPrefixesMax = 256;
inline constexpr std::size_t kSpreadPrefixBytesMax = 256;
// The set of this slot keeps the list of prefixes. No split moves the slot.
inline constexpr Slot kSpreadListSlot{0};

// Says in words why `prefix` cannot be spread, with the remedy. Empty: it can.
[[nodiscard]] std::string why_not_a_prefix(std::string_view prefix);

class PrefixSet {
public:
    // False: it had the prefix already.
    bool add(std::string_view prefix);
    // Whether the topic or plain filter lies under one of the prefixes.
    [[nodiscard]] bool covers(std::string_view topic) const {
        return !sorted_.empty() && std::ranges::binary_search(sorted_, device_key(topic));
    }
    [[nodiscard]] bool empty() const { return sorted_.empty(); }
    [[nodiscard]] const std::vector<std::string>& all() const { return sorted_; }

private:
    std::vector<std::string> sorted_;
};

struct SpreadOrder {
    enum class Action : std::uint8_t {
        // For the set of kSpreadListSlot. A prefix that is listed already is kOk. kQuotaExceeded:
        // the list is full. kInvalid: it is no prefix.
        kList = 1,
        // The owner's leader proposes it at SpreadTurn::kDue, and holds the gateways' commands.
        kClose,
    };
    Action action{};
    std::string_view prefix{};  // of kList
};

// What the leader of a set has to do for the next prefix.
enum class SpreadTurn : std::uint8_t {
    kNone,
    kDue,      // it owns the prefix, and all sets are ready
    kClosing,  // the other sets have yet to apply what it had for them
};

// A publish that the owner has refused, as in RefusedPublishes.
struct RefusalMark {
    std::uint64_t packet = 0;
    std::uint64_t flow = 0;
    std::uint64_t content = 0;
    bool overtaken = false;
};

// The body of a PeerItemKind::kSpread.
struct SpreadNotice {
    enum class Kind : std::uint8_t {
        kListed = 1,  // from the set of kSpreadListSlot to all
        kReady,       // to the owner: all sets have the sender's hints
        kClosing,     // from the owner to all, behind all that it has made of direct publishes
        kSpread,      // from the owner to all
    };
    Kind kind{};
    std::uint64_t place = 0;              // of the prefix in the list, from 0
    std::string prefix{};                 // of kListed
    std::vector<RefusalMark> refusals{};  // of kClosing, the oldest first
    std::vector<std::string> sinks{};     // of kSpread: they wait for the owner's kOutboxClear
};

// What a set answers to a read of kSpreadQuery.
struct SpreadView {
    struct Hint {
        std::string filter{};
        std::uint64_t filters = 0;  // so many filters of this set's sessions it stands for
    };
    std::vector<std::string> listed{};  // in the order of listing
    std::uint64_t spread = 0;           // so many from the front are spread
    std::string waits_for{};            // what the next one waits for here, in words; may be empty
    std::vector<Hint> hints{};          // the first kSpreadViewHintsMax
};
inline constexpr std::string_view kSpreadQuery{"\0P", 2};
inline constexpr std::size_t kSpreadViewHintsMax = 256;

// A hint is an interest that only means "forward to the owner". It is named by its filter behind a
// NUL, which no filter may have.
inline constexpr char kHintMark = '\0';
[[nodiscard]] inline bool is_hint(std::string_view interest) {
    return interest.starts_with(kHintMark);
}

void encode(const CommandHeader& header, const SpreadOrder& command, std::string& out);
bool decode(ByteReader& in, SpreadOrder& out);
void encode(const SpreadNotice& notice, std::string& out);
bool decode(std::string_view in, SpreadNotice& out);
void encode(const SpreadView& view, std::string& out);
bool decode(std::string_view in, SpreadView& out);

}  // namespace causeway
