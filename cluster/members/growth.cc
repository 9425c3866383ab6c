// Computes the plan and the progress of growth. growth_advice.cc computes when to grow.
#include "cluster/members/growth.h"

#include <algorithm>

#include <absl/strings/str_cat.h>

#include "cluster/control/growth.h"
#include "cluster/members/split_step.h"
#include "cluster/members/upgrade.h"

namespace causeway::node {
namespace {

// Estimates assume this time for the steps of one split, and this rate for an unlimited copy.
constexpr MonoMs kSplitStepsMs = 3'000;
constexpr std::uint64_t kCopyBytesPerS = 50U << 20;

// The copies are made one after the other.
MonoMs estimate_duration_ms(std::size_t splits, std::uint64_t bytes, std::uint64_t bytes_per_s) {
    const std::uint64_t rate =
        bytes_per_s == 0 ? kCopyBytesPerS : std::min(bytes_per_s, kCopyBytesPerS);
    return splits * kSplitStepsMs + bytes * 1'000 / rate;
}

// Returns the splits that lead to `sets` sets, including one in progress that has not divided yet.
GrowthPlan splits_up_to(std::uint32_t sets, const control::Model& model, const Reports& reports) {
    const control::Splitting& split = model.growth.split;
    const bool begun =
        control::is_mirror(model, split.child) && split.giving_up == control::GiveUp::kNone;
    std::vector<SetSizeAndLoad> sizes = sizes_and_loads_of_sets(model, reports);
    const std::size_t voters = placement::voters_wanted(model);
    GroupId first = begun ? split.parent : model.growth.hot;
    GrowthPlan plan;
    for (GroupId child = begun ? split.child : control::next_set(model); sizes.size() < sets;
         child = child.next()) {
        SetSizeAndLoad& parent = choose_set_to_split(sizes, std::exchange(first, {}));
        const SetSizeAndLoad half{child, parent.slot_count / 2, parent.load_permille / 2,
                                  parent.bytes / 2};
        plan.splits.push_back({parent.set, child, half.slot_count, parent.bytes * voters});
        plan.bytes_to_copy += plan.splits.back().bytes_to_copy;
        parent = {parent.set, parent.slot_count - half.slot_count, half.load_permille, half.bytes};
        sizes.push_back(half);
    }
    return plan;
}

control::Code check_request(const control::Grow& request, const control::Model& model,
                            const Reports& reports) {
    if (model.cluster_id.empty()) {
        return control::Code::kNotCreated;
    }
    if (upgrade_status_of(model, reports).stage == UpgradeStage::kReplacing) {
        return control::Code::kUpgrading;
    }
    return control::check_grow(request, model);
}

void count_copies(const control::Model& model, const Reports& reports, GrowthProgress& progress) {
    const control::Splitting& split = model.growth.split;
    std::vector<SetSizeAndLoad> sizes = sizes_and_loads_of_sets(model, reports);
    const std::uint64_t table = choose_set_to_split(sizes, split.parent).bytes;
    std::uint64_t whole = 0;  // the number of complete copies
    std::uint64_t sent = 0;
    for (const NodeId id : split.voters) {
        const GroupReport* held = replica_of(reports, id, split.child);
        sent += held == nullptr ? 0 : held->mirror.copied_bytes;
        if (split.divided || (held != nullptr && held->split.child == split.child) ||
            placement::contains(model.groups.at(split.child).voters, id)) {
            ++whole;
        }
    }
    // Sizes are estimates, and a node that restarts forgets what it has sent.
    progress.split_bytes_to_copy = table * split.voters.size();
    progress.split_copied_bytes = std::min(std::clamp(sent, whole * table, (whole + 1) * table),
                                           progress.split_bytes_to_copy);
}

bool is_blocked(const SplitStep& step, const control::Model& model, const Reports& reports) {
    if (step.stage == GrowthStage::kNone || step.command) {
        return false;
    }
    const auto lacks_leader = [&reports](GroupId set) { return leading(reports, set) == nullptr; };
    return step.stage == GrowthStage::kWaiting ||
           step.give_up_reason == control::GiveUp::kNodeGone ||
           std::ranges::any_of(model.slots.sets(), lacks_leader);
}

}  // namespace

GrowthPlan plan_growth(const control::Model& model, const Reports& reports, std::uint32_t sets,
                       std::uint64_t bytes_per_s) {
    const control::Code code = check_request({sets, bytes_per_s}, model, reports);
    if (code != control::Code::kOk) {
        GrowthPlan refused{code};
        if (code == control::Code::kGrowing) {
            refused.refusal =
                absl::StrCat("an earlier request wants ", model.growth.wanted, " sets: ");
        } else if (code == control::Code::kFewerSets) {
            refused.refusal = absl::StrCat("the cluster has ", model.sets,
                                           model.sets == 1 ? " set: " : " sets: ");
        }
        refused.refusal += control::text_of(code);
        return refused;
    }
    GrowthPlan plan = splits_up_to(sets, model, reports);
    plan.estimated_duration_ms =
        estimate_duration_ms(plan.splits.size(), plan.bytes_to_copy, bytes_per_s);
    if (!plan.splits.empty() && !model.growth.split.child) {
        control::Model asked = model;
        asked.growth.wanted = sets;
        if (SplitStep first = next_split_step(asked, reports); !first.command) {
            plan.first_split_blockers.push_back(std::move(first.waits_for));
        }
    }
    return plan;
}

GrowthProgress growth_progress_of(const control::Model& model, const Reports& reports) {
    const control::Growth& growth = model.growth;
    const control::Splitting& split = growth.split;
    SplitStep step = next_split_step(model, reports);
    GrowthProgress progress{step.stage, model.sets, std::max(growth.wanted, model.sets),
                            split.parent, split.child};
    progress.waits_for = std::move(step.waits_for);
    progress.blocked = is_blocked(step, model, reports);
    const bool giving_up = split.giving_up != control::GiveUp::kNone;
    progress.give_up_reason = text_of(giving_up ? split.giving_up : growth.gave_up);
    progress.failed = growth.failed_tries >= control::kFailedTriesMax;
    if (split.child && !giving_up) {
        count_copies(model, reports, progress);
    }
    const GrowthPlan left = splits_up_to(progress.target_set_count, model, reports);
    progress.bytes_left_to_copy =
        left.bytes_to_copy -
        (split.divided ? 0 : std::min(left.bytes_to_copy, progress.split_copied_bytes));
    progress.estimated_remaining_ms =
        estimate_duration_ms(left.splits.size(), progress.bytes_left_to_copy, growth.bytes_per_s);
    return progress;
}

std::string_view growth_stage_name(GrowthStage stage) {
    switch (stage) {
        case GrowthStage::kNone:
            break;
        case GrowthStage::kWaiting:
            return "waiting";
        case GrowthStage::kPreparing:
            return "preparing";
        case GrowthStage::kFounding:
            return "founding";
        case GrowthStage::kCopying:
            return "copying";
        case GrowthStage::kCatchingUp:
            return "catching_up";
        case GrowthStage::kDividing:
            return "dividing";
        case GrowthStage::kSettling:
            return "settling";
        case GrowthStage::kGivingUp:
            return "giving_up";
    }
    return "none";
}

}  // namespace causeway::node
