#include "cluster/members/split_coordinator.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_cat.h>

#include "cluster/members/problems.h"

namespace causeway::node {
namespace {

constexpr MonoMs kRepeatStepMs = 250;
constexpr MonoMs kFrequentReportsForMs = 3'000;
constexpr std::uint64_t kAutomaticBytesPerS = 50U << 20;

// Returns the backoff: 1 s after the first failed attempt, doubled after each further one.
MonoMs backoff_after(std::uint32_t failed_tries) {
    return failed_tries == 0 ? 0 : MonoMs{500} << std::min(failed_tries, control::kFailedTriesMax);
}

// Returns the lowest voter count that a core node is configured with, or 0 while one is silent.
std::uint32_t configured_voters(const control::Model& model, const Reports& reports) {
    std::optional<std::uint32_t> least;
    for (const auto& [id, node] : model.nodes) {
        if (node.roles.core) {
            const std::uint32_t own = reports.contains(id) ? reports.at(id).voters_per_set : 0;
            least = std::min(least.value_or(own), own);
        }
    }
    return least.value_or(0);
}

}  // namespace

SplitCoordinator::Actions SplitCoordinator::next_actions(const control::Model& model,
                                                         const Reports& reports, MonoMs now) {
    Actions out;
    SplitStep step = next_split_step(model, reports);
    const GroupId child = model.growth.split.child;
    if (wait_reason_age_.age_ms_of(step.waits_for, now) == 0 && step.stage != GrowthStage::kNone) {
        frequent_reports_until_ = now + kFrequentReportsForMs;
    }
    if (current_split_age_.age_ms_of(child, now) < backoff_after(model.growth.failed_tries) &&
        !child) {
        step.command.reset();
    }
    if (should_abandon_split(step, model, reports, now)) {
        step.command =
            control::AdvanceSplit{child, control::AdvanceSplit::To::kGivingUp, step.give_up_reason};
    }
    const std::string bytes = (step.command ? control::encode(*step.command) : "") +
                              (step.order ? encode(*step.order) : "");
    if (const MonoMs ago = last_sent_step_age_.age_ms_of(bytes, now);
        ago == 0 || ago >= kRepeatStepMs) {
        last_sent_step_age_.since = now;
        out.order = step.order;
        if (step.command) {
            out.commands.push_back(std::move(*step.command));
        }
    }
    const std::uint32_t voters = configured_voters(model, reports);
    constexpr std::uint32_t kDefaultVoters = 3;  // Only a higher count shows an operator's wish.
    if (voters > std::max(model.voters_per_set, kDefaultVoters) && voters % 2 == 1 &&
        voters <= control::kVotersMax) {
        out.commands.emplace_back(control::RaiseVoters{voters});
    }
    request_split_if_set_overloaded(model, reports, now, out);
    update_set_weights(model, reports, now, out);
    return out;
}

bool SplitCoordinator::should_abandon_split(const SplitStep& step, const control::Model& model,
                                            const Reports& reports, MonoMs now) {
    if (give_up_reason_age_.age_ms_of({step.stage, step.give_up_reason}, now) == 0 ||
        step.bytes_or_entries_left < least_left_in_stage_ ||
        (step.stage == GrowthStage::kFounding &&
         step.bytes_or_entries_left != least_left_in_stage_)) {
        // A founder that has restarted copies from the beginning.
        least_left_in_stage_ = step.bytes_or_entries_left;
        give_up_reason_age_.since = now;
    }
    // Loading a table shows no progress, and takes longer the larger it is.
    constexpr std::uint64_t kLoadBytesPerMs = 10'000;
    const GroupReport* parent = leading(reports, model.growth.split.parent);
    const bool loads = step.give_up_reason == control::GiveUp::kStalled && parent != nullptr;
    const MonoMs timeout_ms =
        options_.give_up_stalled_split_after_ms + (loads ? parent->bytes / kLoadBytesPerMs : 0);
    return step.give_up_reason != control::GiveUp::kNone &&
           now - give_up_reason_age_.since >= timeout_ms;
}

// Requests one split of a set whose load has stayed high, and then watches the load anew.
void SplitCoordinator::request_split_if_set_overloaded(const control::Model& model,
                                                       const Reports& reports, MonoMs now,
                                                       Actions& out) {
    control::Grow grow{model.sets + 1, kAutomaticBytesPerS};
    if (options_.split_overloaded_after_ms != 0 && !control::is_growing(model) &&
        model.growth.failed_tries < control::kFailedTriesMax) {
        for (const GrowthAdvice& advice :
             advise_growth(model, reports, options_.hot_load_permille)) {
            if (!grow.hot && advice.advised_set_count != 0 &&
                advice.bottleneck == GrowthAdvice::Bottleneck::kLane) {
                grow.hot = advice.set;
            }
        }
    }
    if (set_overloaded_duration_.age_ms_of(static_cast<bool>(grow.hot), now) <
            options_.split_overloaded_after_ms ||
        !grow.hot) {
        return;
    }
    set_overloaded_duration_.since = now;
    const GrowthPlan plan = plan_growth(model, reports, grow.sets, grow.bytes_per_s);
    if (plan.refusal.empty() && plan.first_split_blockers.empty()) {
        out.commands.emplace_back(grow);
    }
}

// A set's placement weight is 1, plus 1 for each eighth of a lane that it keeps busy, plus 1 for
// each GiB of its size (or each eighth of the largest set, if that is more).
void SplitCoordinator::update_set_weights(const control::Model& model, const Reports& reports,
                                          MonoMs now, Actions& out) {
    constexpr std::uint32_t kLoadUnit = 125;
    if (now < next_set_weights_check_at_) {
        return;
    }
    next_set_weights_check_at_ = now + kStaleSetWeightsMsMax / 60;
    const std::vector<SetSizeAndLoad> sizes = sizes_and_loads_of_sets(model, reports);
    std::uint64_t size_unit = 1U << 30;
    for (const SetSizeAndLoad& size : sizes) {
        size_unit = std::max(size_unit, size.bytes / 8);
    }
    control::SetWeights measured;
    bool far_off = false;
    for (const SetSizeAndLoad& size : sizes) {
        const std::uint32_t recorded = control::weight_of(model, size.set);
        const auto by_size = static_cast<std::uint32_t>(size.bytes / size_unit);
        std::uint32_t weight =
            std::min(1 + size.load_permille / kLoadUnit + by_size, control::kWeightMax);
        if (weight != recorded && leading(reports, size.set) == nullptr) {
            weight = recorded;
        }
        const std::uint32_t less = std::min(weight, recorded);
        far_off = far_off || std::max(weight, recorded) >= less + 2 + less / 4;
        if (weight > 1) {
            measured.weights[size.set] = weight;
        }
    }
    far_off = far_off && !model.growth.split.child;
    if (stale_weights_age_.age_ms_of(far_off, now) >= kStaleSetWeightsMsMax && far_off) {
        stale_weights_age_.since = now;
        out.commands.emplace_back(std::move(measured));
    }
}

std::string growth_log_line(const control::Growth& before, const control::Model& model) {
    const control::Growth& growth = model.growth;
    const control::Splitting& split = growth.split;
    if (split.divided && growth.splits != before.splits) {
        return absl::StrCat(group_text(split.parent), " has given half of its slots to ",
                            group_text(split.child), "; the cluster has ", model.sets, " sets");
    }
    if (split.child && split.child != before.split.child) {
        return absl::StrCat(group_text(split.parent), " begins to split",
                            growth.hot ? " because it is busy: " : ": ",
                            name_of(model, split.founder), " copies it to ",
                            group_text(split.child));
    }
    if (!control::is_abandoned(model, before.split.child)) {
        return "";
    }
    std::string line = "the split of " + group_text(before.split.parent) + " was given up: ";
    line += text_of(growth.gave_up);
    if (growth.failed_tries >= control::kFailedTriesMax) {
        return line + "; too many tries have failed, so run `causeway cluster grow` again";
    }
    return growth.wanted != 0 ? line + "; it will be tried again" : line;
}

}  // namespace causeway::node
