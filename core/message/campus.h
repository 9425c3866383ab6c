// What a set is told about a second campus, and what it says of its part in it
// (docs/decisions/0052-second-campus.md). Pure; any thread.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/tagged.h"
#include "core/message/command.h"

namespace causeway {

// A place in the history of a set. A *serving period* is the time for which one campus served
// without a break. It has a random id, and its indexes are those of that campus's log.
struct Position {
    std::uint64_t serving_period = 0;
    Index index{};
    friend bool operator==(const Position&, const Position&) = default;
};

// Each leader of the control group is a coordinator with a higher number, and counts its orders.
struct OrderNumber {
    std::uint64_t coordinator = 0;
    std::uint64_t count = 0;
    auto operator<=>(const OrderNumber&) const = default;  // NOLINT(modernize-use-nullptr)
};

// An order from the coordinator, the only command of its entry. A set ignores an order after one
// with a higher number, so the coordinator knows the set's status from its last order.
struct CampusOrder {
    enum class Action : std::uint8_t {
        kLook = 1,
        // For a set that serves.
        kKeep,  // keep the log after `at`, or from here on if none is kept yet
        kSeal,  // stand by after this entry, in the serving period of `at`
        // For a set that stands by. kAttach and kCopy discard what is staged.
        kAttach,     // the set's table is the one at `at`, and the next entry begins its period
        kCopy,       // the table at `at` follows in chunks, from the other campus's node `value`
        kChunk,      // the table's chunk number `value`
        kLastChunk,  // the table's last chunk, number `value`
        kEntries,    // the `value` entries after `at`, each as a string
        kPromote,    // serve in the period of `at`; wills wait for `value` ms
        kForce,      // as kPromote, and skip numbers that the other campus may have given out
    };
    Action action = Action::kLook;
    OrderNumber number{};
    Position at{};
    std::uint64_t value = 0;
    Position cut{};  // recorded by the control group, so staged entries are applied up to it
    std::string_view bytes{};
};

struct CampusStatus {
    bool standby = false;  // the set applies no command of its own log but orders
    OrderNumber last{};
    // For a set that stands by.
    Position applied{};                   // It is empty while the table is being replaced.
    Position staged{};                    // the end of what it holds of the other campus
    Index staged_from{};                  // where the staged entries began
    std::uint64_t table_sender_node = 0;  // It is 0 once the table is in place.
    std::uint64_t chunks = 0;             // how many chunks have arrived
    bool awaits_chunks = false;
    // About the last period in which the set served.
    Index base{};         // the entry that promoted the set; 0: there was none
    Index sealed_last{};  // the entry that had sealed the set before that promotion
    Index kept{};         // the log is kept after this entry; 0: it is not kept
    Index unnoted{};      // the last entry whose refusals there was no space to note
    friend bool operator==(const CampusStatus&, const CampusStatus&) = default;
};

void encode(const CommandHeader& header, const CampusOrder& command, std::string& out);
bool decode(ByteReader& in, CampusOrder& out);
// The kind of the entry's first command, with `fields` set to its fields; nullopt without one.
[[nodiscard]] std::optional<CommandKind> first_command(std::string_view entry, ByteReader& fields);
[[nodiscard]] std::optional<CampusOrder> order_in(std::string_view entry);

}  // namespace causeway
