// Holds a set's state of spread prefixes. Every part may read it, and PrefixSpreading changes it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/flat.h"
#include "core/message/spread.h"

namespace causeway::state {

// SpreadPhase says how far a set is with the first listed prefix that is not spread yet.
enum class SpreadPhase : std::uint8_t {
    kSendHints,          // The set sends the hints for its subscriptions.
    kAwaitHintsApplied,  // The other sets apply those hints.
    kReady,              // The set has reported to the prefix's owner that it is ready.
    kClosing,            // The owner waits until the other sets have applied all its items.
};

struct SpreadRow {
    struct SetAndNumber {
        GroupId set;
        std::uint64_t number = 0;
    };
    std::vector<std::string> prefixes{};    // The prefixes are in the order of their listing.
    std::uint64_t spread_prefix_count = 0;  // So many prefixes from the front are spread.
    SpreadPhase phase = SpreadPhase::kSendHints;
    std::uint64_t last_hinted_session_id = 0;
    // In kAwaitHintsApplied and kClosing, each set must apply its item in this list.
    std::vector<SetAndNumber> awaited_items{};
    std::vector<SetAndNumber> ready_prefix_count_by_set{};

    // The next three fields are derived from the others, and are not stored.
    PrefixSet spread_or_pending_prefixes{};
    PrefixSet spread_prefixes{};
    SpreadTurn leader_action = SpreadTurn::kNone;

    [[nodiscard]] bool has_prefix_being_spread() const {
        return spread_prefix_count < prefixes.size();
    }
};

void fields(auto& a, flat::Is<SpreadRow> auto& v) {
    a.list("listed prefixes", v.prefixes, kSpreadPrefixesMax);
    a.varint("how many are spread", v.spread_prefix_count);
    a.check("at most all", v.spread_prefix_count <= v.prefixes.size());
    a.fixed("phase of the next (0 tell, 1 confirm, 2 ready, 3 closing)", v.phase);
    a.check("0 if all are spread",
            v.has_prefix_being_spread() || v.phase == SpreadPhase::kSendHints);
    a.varint("the last session that has its hints", v.last_hinted_session_id);
    a.list("items that other sets must apply", v.awaited_items, kSlots, [&](auto& one) {
        a.varint("set", one.set);
        a.varint("n", one.number);
    });
    a.list("sets that were ready", v.ready_prefix_count_by_set, kSlots, [&](auto& one) {
        a.varint("set", one.set);
        a.varint("for how many prefixes", one.number);
    });
}

}  // namespace causeway::state
