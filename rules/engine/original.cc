#include "rules/engine/original.h"

#include <algorithm>

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/base/hash.h"
#include "rules/engine/original_fields.h"
#include "rules/engine/rule.h"

namespace causeway::rules {
namespace {

// Beyond so many, everything counts as owed. A redrive then repeats some outputs.
constexpr std::size_t kOwedRangesMax = 16'384;

// Actions that are alike differ by how many of them stand before.
std::uint64_t name_of_action(const Rule& rule, std::size_t index) {
    const Action& action = rule.actions[index];
    auto seed = static_cast<std::uint64_t>(action.kind);
    for (std::size_t i = 0; i < index; ++i) {
        const Action& other = rule.actions[i];
        seed += other.kind == action.kind && other.target == action.target ? 256 : 0;
    }
    return hash64(action.target, seed);
}

}  // namespace

void OwedOutputs::add(std::uint32_t element, std::uint32_t actions) {
    if (!ranges.empty() && ranges.back().last + 1 == element && ranges.back().actions == actions) {
        ranges.back().last = element;
    } else {
        ranges.push_back({element, element, actions});
    }
}

void OwedOutputs::finish(const Rule& rule) {
    if (ranges.size() > kOwedRangesMax) {
        ranges.clear();
    }
    std::ranges::sort(ranges, {}, &Range::first);
    names.clear();
    for (std::size_t i = 0; i < rule.actions.size() && !ranges.empty(); ++i) {
        names.push_back(name_of_action(rule, i));
    }
}

std::uint32_t OwedOutputs::actions_for(const Rule& rule, std::uint64_t todays_array,
                                       std::uint32_t element) const {
    if (ranges.empty()) {
        return kAllActions;
    }
    std::uint32_t actions = 0;
    if (todays_array != array) {
        for (const Range& range : ranges) {
            actions |= range.actions;
        }
    } else if (const auto range = std::ranges::lower_bound(ranges, element, {}, &Range::last);
               range != ranges.end() && range->first <= element) {
        actions = range->actions;
    } else {
        return 0;
    }
    std::uint32_t owed = 0;
    for (std::size_t i = 0; i < rule.actions.size(); ++i) {
        const auto then = std::ranges::find(names, name_of_action(rule, i));
        const auto index = static_cast<std::size_t>(then - names.begin()) % kActionsMax;
        owed |= then == names.end() || (actions >> index & 1U) != 0 ? 1U << i : 0;
    }
    return owed;
}

std::string encoded(const Original& original) {
    std::string bytes;
    flat::write(original, bytes);
    return bytes;
}

bool decode(std::string_view bytes, Original& out) { return flat::read_exactly(bytes, out); }

}  // namespace causeway::rules
