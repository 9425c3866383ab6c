#include "cluster/members/split_coordinator.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_cat.h>

#include "cluster/control/growth.h"
#include "cluster/members/problems.h"

namespace causeway::node {
namespace {

constexpr MonoMs kRepeatStepMs = 250;
constexpr MonoMs kQuickRoundsMs = 3'000;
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
    if (waiting_.observe(step.waits_for, now) == 0 && step.stage != GrowthStage::kNone) {
        quick_rounds_until_ = now + kQuickRoundsMs;
    }
    if (child_.observe(child, now) < backoff_after(model.growth.failed_tries) && !child) {
        step.command.reset();
    }
    if (should_give_up(step, model, reports, now)) {
        step.command =
            control::AdvanceSplit{child, control::AdvanceSplit::To::kGivingUp, step.trouble};
    }
    const std::string bytes = (step.command ? control::encode(*step.command) : "") +
                              (step.order ? encode(*step.order) : "");
    if (const MonoMs ago = sent_.observe(bytes, now); ago == 0 || ago >= kRepeatStepMs) {
        sent_.since = now;
        out.order = step.order;
        if (step.command) {
            out.commands.push_back(std::move(*step.command));
        }
    }
    const std::uint32_t voters = configured_voters(model, reports);
    constexpr std::uint32_t kDefaultVoters = 3;  // The default does not show that anybody wants it.
    if (voters > std::max(model.voters_per_set, kDefaultVoters) && voters % 2 == 1 &&
        voters <= control::kVotersMax) {
        out.commands.emplace_back(control::RaiseVoters{voters});
    }
    grow_if_hot(model, reports, now, out);
    update_weights(model, reports, now, out);
    return out;
}

bool SplitCoordinator::should_give_up(const SplitStep& step, const control::Model& model,
                                      const Reports& reports, MonoMs now) {
    if (trouble_.observe({step.stage, step.trouble}, now) == 0 || step.distance < distance_ ||
        (step.stage == GrowthStage::kFounding && step.distance != distance_)) {
        distance_ = step.distance;  // A founder that has restarted copies from the beginning.
        trouble_.since = now;
    }
    // Loading a table shows no progress, and takes longer the larger it is.
    constexpr std::uint64_t kLoadBytesPerMs = 10'000;
    const GroupReport* parent = leading(reports, model.growth.split.parent);
    const bool loads = step.trouble == control::GiveUp::kStalled && parent != nullptr;
    const MonoMs patience_ms = options_.patience_ms + (loads ? parent->bytes / kLoadBytesPerMs : 0);
    return step.trouble != control::GiveUp::kNone && now - trouble_.since >= patience_ms;
}

// Requests one split of a set that has stayed hot, and then watches the load anew.
void SplitCoordinator::grow_if_hot(const control::Model& model, const Reports& reports, MonoMs now,
                                   Actions& out) {
    control::Grow grow{model.sets + 1, kAutomaticBytesPerS};
    if (options_.grow_after_ms != 0 && !control::is_growing(model) &&
        model.growth.failed_tries < control::kFailedTriesMax) {
        for (const GrowthAdvice& advice : advise_growth(model, reports, options_.hot_load)) {
            if (!grow.hot && advice.sets != 0 && advice.limit == GrowthAdvice::Limit::kLane) {
                grow.hot = advice.set;
            }
        }
    }
    if (hot_.observe(static_cast<bool>(grow.hot), now) < options_.grow_after_ms || !grow.hot) {
        return;
    }
    hot_.since = now;
    const GrowthPlan plan = plan_growth(model, reports, grow.sets, grow.bytes_per_s);
    if (plan.refusal.empty() && plan.warnings.empty()) {
        out.commands.emplace_back(grow);
    }
}

// A set weighs 1, plus 1 per eighth of a lane and per GiB (or eighth of the largest set, if more).
void SplitCoordinator::update_weights(const control::Model& model, const Reports& reports,
                                      MonoMs now, Actions& out) {
    constexpr std::uint32_t kLoadUnit = 125;
    if (now < weigh_at_) {
        return;
    }
    weigh_at_ = now + kUpdateWeightsMs / 60;
    const std::vector<SetSize> sizes = set_sizes_of(model, reports);
    std::uint64_t size_unit = 1U << 30;
    for (const SetSize& size : sizes) {
        size_unit = std::max(size_unit, size.bytes / 8);
    }
    control::SetWeights measured;
    bool far_off = false;
    for (const SetSize& size : sizes) {
        const std::uint32_t recorded = control::weight_of(model, size.set);
        const auto by_size = static_cast<std::uint32_t>(size.bytes / size_unit);
        std::uint32_t weight = std::min(1 + size.load / kLoadUnit + by_size, control::kWeightMax);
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
    if (weights_are_off_.observe(far_off, now) >= kUpdateWeightsMs && far_off) {
        weights_are_off_.since = now;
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
