#include "gateway/admin/backup/standby_sets.h"

#include <algorithm>
#include <string>

#include "core/message/campus.h"

namespace causeway::backup {
namespace {

void give_order(state::Machine& set, CampusOrder order) {
    order.number = {set.campus().last.coordinator, set.campus().last.count + 1};
    std::string command;
    encode(CommandHeader{}, order, command);
    std::string entry;
    begin_entry(0, entry);
    append_frame(command, entry);
    state::Outputs outputs;
    set.apply(set.applied().next(), SharedBytes::copy(entry), outputs);
}

// This node's control state may be ahead of the set, or behind it. A table that is being replaced
// cannot go back. Nothing: the set stays where it is.
Position target_of(const CampusStatus& status, Position recorded) {
    if (status.awaits_chunks || !status.staged.index) {
        return {};
    }
    if (status.staged.serving_period == recorded.serving_period &&
        recorded.index >= status.staged_from) {
        const Position target{recorded.serving_period,
                              std::min(recorded.index, status.staged.index)};
        const bool passed = status.applied.serving_period == target.serving_period &&
                            status.applied.index > target.index;
        return passed ? Position{} : target;
    }
    return status.applied.index ? Position{}
                                : Position{status.staged.serving_period, status.staged_from};
}

}  // namespace

Result<> promote_offline(GroupId id, state::Machine& set, OfflinePromotion& promotion,
                         absl::FunctionRef<Result<>()> commit) {
    if (!set.campus().standby) {
        return {};
    }
    const auto in_cut = std::ranges::find(promotion.cut.sets, id, &control::SetInCut::set);
    const bool is_in_cut = in_cut != promotion.cut.sets.end();
    const Position target =
        target_of(set.campus(), {promotion.cut.era, is_in_cut ? in_cut->index : Index{}});
    // Each order goes a slice further. Only a table that is being replaced shows no progress.
    for (bool goes_on = static_cast<bool>(target.index); goes_on;) {
        const Position before = set.campus().applied;
        give_order(set, {.cut = target});
        if (auto committed = commit(); !committed) {
            return committed;
        }
        goes_on = set.campus().applied != target &&
                  (set.campus().table_sender_node != 0 || set.campus().applied != before);
    }
    const Position end = set.campus().applied;
    if (is_in_cut && end.serving_period == promotion.cut.era) {
        in_cut->index = end.index;
    }
    give_order(set,
               {.action = CampusOrder::Action::kForce,
                .at = {promotion.era, {}},
                .value = promotion.wills_wait_until_ms -
                         std::min(promotion.wills_wait_until_ms, set.calendar().date(set.time())),
                .cut = end});
    return commit();
}

}  // namespace causeway::backup
