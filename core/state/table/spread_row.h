// Holds a set's state of spread prefixes. Every part may read it, and Spreading changes it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/flat.h"
#include "core/message/spread.h"

namespace causeway::state {

// SpreadPhase says how far a set is with the first listed prefix that is not spread yet.
enum class SpreadPhase : std::uint8_t {
    kTell,     // its sessions get their hints
    kConfirm,  // the other sets apply them
    kReady,    // the owner was told
    kClosing,  // only in the owner: the other sets apply all that it had for them
};

struct SpreadRow {
    struct SetNumber {
        GroupId set;
        std::uint64_t n = 0;
    };
    std::vector<std::string> prefixes{};  // in the order of listing
    std::uint64_t done = 0;               // so many from the front are spread
    SpreadPhase phase = SpreadPhase::kTell;
    std::uint64_t cursor = 0;  // of kTell: the last session
    std::vector<SetNumber>
        awaited{};  // of kConfirm and kClosing: the item that each set must apply
    std::vector<SetNumber>
        ready{};  // for so many prefixes each set has told this one that it is ready

    // The next three members are derived from the others, and are not stored.
    PrefixSet listed{};
    PrefixSet spread{};
    SpreadTurn turn = SpreadTurn::kNone;

    [[nodiscard]] bool is_pending() const { return done < prefixes.size(); }
};

void fields(auto& a, flat::Is<SpreadRow> auto& v) {
    a.list("listed prefixes", v.prefixes, kSpreadPrefixesMax);
    a.varint("how many are spread", v.done);
    a.check("at most all", v.done <= v.prefixes.size());
    a.fixed("phase of the next (0 tell, 1 confirm, 2 ready, 3 closing)", v.phase);
    a.check("0 if all are spread", v.is_pending() || v.phase == SpreadPhase::kTell);
    a.varint("the last session that has its hints", v.cursor);
    a.list("items that other sets must apply", v.awaited, kSlots, [&](auto& one) {
        a.varint("set", one.set);
        a.varint("n", one.n);
    });
    a.list("sets that were ready", v.ready, kSlots, [&](auto& one) {
        a.varint("set", one.set);
        a.varint("for how many prefixes", one.n);
    });
}

}  // namespace causeway::state
