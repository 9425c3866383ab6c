#include "core/state/shadow/stages.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"

namespace causeway::state::stages {
namespace {

using shadow::State;

std::uint64_t admitted(const shadow::JobRow& job) {
    return job.counts.sum() - job.counts[State::kQueued] - job.rollout.skipped;
}

}  // namespace

std::uint64_t failed_device_count(const shadow::JobRow& job) {
    return job.counts[State::kFailed] + job.counts[State::kTimedOut] + job.rollout.silent;
}

std::uint64_t answered_device_count(const shadow::JobRow& job) {
    return job.counts[State::kSucceeded] + failed_device_count(job);
}

std::uint64_t devices_left_to_admit_in_stage(const shadow::JobRow& job) {
    const std::uint64_t share = (job.counts.sum() * job.plan.stages.at(job.stage) + 99) / 100;
    return std::min(share - std::min(share, admitted(job)), job.counts[State::kQueued]);
}

bool is_last_stage(const shadow::JobRow& job) { return job.stage + 1U == job.plan.stages.size(); }

std::uint32_t silence_timeout_s(const shadow::Plan& plan) {
    constexpr std::uint32_t kWithoutStageWaitS = 300;
    return plan.stage_wait_s == 0 ? kWithoutStageWaitS : plan.stage_wait_s;
}

std::string failure_stop_reason(const shadow::JobRow& job, std::uint64_t answers_min) {
    const std::uint64_t all = answered_device_count(job) - job.excused_answers;
    const std::uint64_t failed = failed_device_count(job) - job.excused_failures;
    return all < answers_min || failed * 100 <= all * job.plan.failures_percent_max
               ? std::string()
               : concat(failed, " of ", all, " devices have failed",
                        job.rollout.silent == 0 ? "" : " or are silent", ", which is more than ",
                        job.plan.failures_percent_max, " %");
}

std::string wait_reason(const shadow::JobRow& job) {
    if (devices_left_to_admit_in_stage(job) != 0) {
        return concat("its stage has room for ", devices_left_to_admit_in_stage(job),
                      " more, and waits for devices to appear");
    }
    if (job.takes_newcomers() && job.counts[State::kPending] == 0) {
        return "it stays open for devices that match later";
    }
    return job.rollout.silent != 0 && job.counts[State::kPending] == job.rollout.silent
               ? "it waits for its silent devices until their commands expire"
               : "";
}

// A stage waits for each device that has the request, until it has an outcome or is silent.
// Admitted devices that have not got the request delay nothing, as long as they are the minority.
NextStep decide_next_step(const shadow::JobRow& job, SetMs now) {
    using Kind = NextStep::Kind;
    const shadow::Rollout& rollout = job.rollout;
    if (rollout.reached != 0 || devices_left_to_admit_in_stage(job) != 0) {
        return {Kind::kWait};
    }
    const bool all_admitted = job.counts[State::kQueued] == 0;
    const SetMs waited_at =
        std::max(job.sent_at_us / 1000, rollout.admitted_at) + SetMs{job.plan.stage_wait_s} * 1000;
    if (job.counts[State::kPending] != rollout.silent &&
        (all_admitted || waited_at > now || 2 * answered_device_count(job) < admitted(job))) {
        return {Kind::kWait, !all_admitted && waited_at > now ? waited_at : 0};
    }
    if (all_admitted && job.counts[State::kPending] == 0) {
        return {job.takes_newcomers() ? Kind::kWait : Kind::kFinish};
    }
    if (std::string why = failure_stop_reason(job, 1); !why.empty()) {
        return {Kind::kStop, 0, std::move(why)};
    }
    if (all_admitted) {
        return {Kind::kWait};
    }
    if (job.counts[State::kSucceeded] == 0 && !job.stage_is_excused) {
        return {Kind::kStop, 0, "no device has succeeded"};
    }
    // A stage of a small fleet may have no device of its own.
    const auto next = std::ranges::find_if(job.plan.stages, [&job](std::uint64_t percent) {
        return job.counts.sum() * percent > admitted(job) * 100;
    });
    return {Kind::kNextStage, 0, {}, static_cast<std::uint8_t>(next - job.plan.stages.begin())};
}

}  // namespace causeway::state::stages
