// What a set is told about a second campus, and what it says of its part in it
// (docs/decisions/0052-second-campus.md). All from kLevelOfCampuses on. Pure; any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/tagged.h"
#include "core/message/command.h"

namespace causeway {

// A place in the history of a set. An *era* is the time for which one campus served without a
// break. It has a random number, and its indexes are those of that campus's log.
struct Position {
    std::uint64_t era = 0;
    Index index{};
    friend bool operator==(const Position&, const Position&) = default;
};

// Each leader of the control group is a coordinator with a higher number, and counts its orders.
struct OrderNumber {
    std::uint64_t coordinator = 0;
    std::uint64_t count = 0;
    auto operator<=>(const OrderNumber&) const = default;  // NOLINT(modernize-use-nullptr)
};

// It is the only command of its entry. A set ignores it behind one with a higher number, so the
// coordinator knows the set's status from its last order.
struct CampusOrder {
    enum class Action : std::uint8_t {
        kLook = 1,
        // For a set that serves.
        kKeep,  // the log behind `at`, or from here on if none is kept yet
        kSeal,  // it stands by behind this entry, in the era of `at`
        // For a set that stands by. The first two discard what is staged.
        kAttach,     // its table is the one at `at`, and the next entry begins that era
        kCopy,       // the table at `at` follows in chunks, from the other campus's node `value`
        kChunk,      // number `value`
        kLastChunk,  // likewise
        kEntries,    // `value` entries behind `at`, each as a string
        kPromote,    // it serves in the era of `at`; wills wait for `value` ms
        kForce,      // the same, and it leaves out numbers that the other campus may have given
    };
    Action action = Action::kLook;
    OrderNumber number{};
    Position at{};
    std::uint64_t value = 0;
    Position cut{};  // the control group has recorded it, so what is staged is performed up to it
    std::string_view bytes{};
};

struct CampusStatus {
    bool standby = false;  // it performs no command of its own log but orders
    OrderNumber last{};
    // Of a set that stands by.
    Position performed{};      // its table; nothing while that is being replaced
    Position staged{};         // the end of what it holds of the other campus
    Index staged_from{};       // where that began
    std::uint64_t holder = 0;  // the node whose table it is sent, until that is in place
    std::uint64_t chunks = 0;  // that have come
    bool awaits_chunks = false;
    // Of the last era in which it served.
    Index base{};         // the entry that promoted it; 0: there was none
    Index sealed_last{};  // the entry that had sealed it before that
    Index kept{};         // its log is kept behind this entry; 0: it is not
    Index unnoted{};      // the last entry whose refusals found no room
    friend bool operator==(const CampusStatus&, const CampusStatus&) = default;
};

void encode(const CommandHeader& header, const CampusOrder& command, std::string& out);
bool decode(ByteReader& in, CampusOrder& out);
// The kind of the entry's first command, which `fields` then stands behind; nothing: it has none.
[[nodiscard]] std::optional<CommandKind> first_command(std::string_view entry, ByteReader& fields);
[[nodiscard]] std::optional<CampusOrder> order_in(std::string_view entry);

}  // namespace causeway
