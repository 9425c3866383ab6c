// What a rule needs to run again for a message that was parked: the message with its circumstances,
// and which of the rule's outputs are still owed. Pure. Source: docs/decisions/0066-parking.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/keyed/model.h"

namespace causeway::rules {

struct Rule;

// Elements of FOREACH count from 1, and a rule without it has the one element 0. An action is known
// by its kind and target, so that a fixed rule may have its actions in another order.
struct OwedOutputs {
    static constexpr std::uint32_t kAllActions = 0xFFFF;

    struct Range {
        std::uint32_t first = 0;
        std::uint32_t last = 0;
        std::uint32_t actions = 0;  // a bit for each of `names`
    };
    std::vector<std::uint64_t> names;  // of the actions that the rule had
    std::vector<Range> ranges;         // ascending; none: everything is owed
    std::uint64_t array = 0;           // a hash of the array of FOREACH; 0: none

    void add(std::uint32_t element, std::uint32_t actions);
    // Effect: completes this list. `rule` has the actions that add() was told of.
    void finish(const Rule& rule);
    // A bit for each action of the current `rule` that is owed for the element. New actions are
    // owed. If the array has changed, each of its elements is owed what any element was owed.
    [[nodiscard]] std::uint32_t actions_for(const Rule& rule, std::uint64_t todays_array,
                                            std::uint32_t element) const;
};

struct Original {
    std::string rule;
    OwedOutputs owed;
    keyed::SavedMessage message;  // by keep_message()
    bool has_payload = false;     // false: the payload is that of the parked message
    std::string recall;     // an encoded keyed::DeferredRun without its message; empty: a first run
    bool rejected = false;  // Nobody has had the message, so all rules and subscribers are owed it.
    bool names_its_rule = false;  // as in RunAgain
};

// The bytes begin with kOriginalMark.
[[nodiscard]] std::string encoded(const Original& original);
[[nodiscard]] bool decode(std::string_view bytes, Original& out);

}  // namespace causeway::rules
