#include "cluster/control/campus.h"

#include <algorithm>
#include <variant>

#include "cluster/control/growth.h"

namespace causeway::control {
namespace {

// A forced promotion skips this many set ids, which the other campus may have used after the cut.
constexpr std::uint32_t kSkippedSetIds = 16;

void adopt_slot_map(const SlotMap& slots, Model& model) {
    const std::vector<GroupId> sets = slots.sets();
    model.growth.splits += static_cast<std::uint32_t>(sets.size()) - model.sets;
    model.sets = static_cast<std::uint32_t>(sets.size());
    model.slots = slots;
    if (model.growth.splits != 0) {
        model.growth.last_child = std::max(model.growth.last_child, sets.back());
    }
    for (const GroupId set : sets) {
        model.groups.try_emplace(set);
    }
}

// Removes the new sets that the promoted cut lacks. They count as children of abandoned splits.
void drop_sets_missing_from_cut(const Campus& promoted, Model& model) {
    GroupId last = std::max(model.growth.last_child, promoted.cut.last_child);
    std::erase_if(model.groups, [&](const auto& group) {
        const bool is_new = group.first && model.slots.count(group.first) == 0 &&
                            group.first != model.growth.split.child;
        last = is_new ? std::max(last, group.first) : last;
        return is_new;
    });
    if (promoted.forced && last) {
        last = GroupId(std::min(last.value() + kSkippedSetIds, kSetIdMax));
    }
    model.growth.last_child = last;
}

}  // namespace

Slot first_slot_of(const SlotMap& slots, GroupId set) {
    std::uint16_t slot = 0;
    while (slot < kSlots && slots.owner(Slot(slot)) != set) {
        ++slot;
    }
    return Slot(slot);
}

const SetInCut* find_set(const CampusCut& cut, GroupId set) {
    const auto found = std::ranges::find(cut.sets, set, &SetInCut::set);
    return found == cut.sets.end() ? nullptr : &*found;
}

std::optional<SlotMap> slots_of(const CampusCut& cut, const Model& model) {
    SlotMap slots = model.slots;
    for (const SetInCut& one : cut.sets) {
        if (!one.set || one.set.value() > kSetIdMax || one.first_slot.value() >= kSlots) {
            return std::nullopt;
        }
        if (slots.count(one.set) == 0 && one.set >= next_set(model)) {
            slots.divide(slots.owner(one.first_slot), one.set);
        }
    }
    const bool alike = slots.sets().size() == cut.sets.size() &&
                       std::ranges::all_of(cut.sets, [&slots](const SetInCut& one) {
                           return first_slot_of(slots, one.set) == one.first_slot;
                       });
    return alike ? std::optional(slots) : std::nullopt;
}

bool is_local_to_campus(std::string_view kind) {
    return kind == "alarms" || kind == "console" || kind == "trace";
}

bool changes_copied_content(const Command& command) {
    if (const auto* put = std::get_if<PutDocument>(&command)) {
        return !is_local_to_campus(put->kind);
    }
    if (const auto* erased = std::get_if<DeleteDocument>(&command)) {
        return !is_local_to_campus(erased->kind);
    }
    return std::holds_alternative<PutRules>(command) ||
           std::holds_alternative<ActivateRules>(command) ||
           std::holds_alternative<ResealRules>(command) || std::holds_alternative<Grow>(command);
}

void apply_forced_promotion(const CampusCut& cut, std::uint64_t era, Campus& own) {
    own.role = CampusRole::kFirst;
    own.generation = std::max(own.generation, cut.generation) + 1;
    own.forced = true;
    own.era = era;
    own.follows = 0;
    own.cut = own.origin = cut;
    own.newcomers.clear();
}

Code set_campus(const Campus& wanted, Model& model) {
    if (wanted.revision != model.campus.revision) {
        return Code::kStale;
    }
    const auto is_wrong = [&model](const Newcomer& one) {
        return one.set < next_set(model) || one.set.value() > kSetIdMax;
    };
    Campus now = wanted;
    const bool promotes = now.role == CampusRole::kPromoting && model.campus.role != now.role;
    if (now.role == CampusRole::kSecond || promotes) {
        const auto slots = slots_of(now.cut, model);
        std::erase_if(now.newcomers, [&now](const Newcomer& one) {
            return find_set(now.cut, one.set) != nullptr;
        });
        if (!slots || std::ranges::any_of(now.newcomers, is_wrong) ||
            now.cut.sets.size() + now.newcomers.size() > kSetsMax) {
            return Code::kInvalid;
        }
        adopt_slot_map(*slots, model);
        for (const Newcomer& one : now.newcomers) {
            model.groups.try_emplace(one.set);
        }
    }
    if (promotes) {
        now.newcomers.clear();
        drop_sets_missing_from_cut(now, model);
    } else if (now.role == CampusRole::kSealed) {
        stop_growth(GiveUp::kCancelled, model.growth);
    }
    ++now.revision;
    model.campus = std::move(now);
    return Code::kOk;
}

}  // namespace causeway::control
