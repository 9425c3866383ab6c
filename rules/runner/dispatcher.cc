// Dispatcher: outcomes and starting.
#include "rules/runner/dispatcher.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/base/check.h"

#include "rules/sink/public_reason.h"

namespace causeway::rules {
namespace {

constexpr std::uint32_t kServerError = 500;
// A delivery speaks for the receiver only for so long.
constexpr MonoMs kEvidenceLastsMs = 10'000;
// A delivery backs off for at most so many times its Retry-After. Each such answer pauses the sink,
// so one that always gets it must not come back at once.
constexpr std::uint64_t kRetryAftersMax = 8;

std::uint64_t backoff(const SinkPolicy& policy, std::uint32_t attempts, Random& random,
                      std::uint64_t after_ms = 0) {
    const std::uint64_t doubled = policy.backoff_initial_ms << std::min(attempts - 1, 30U);
    std::uint64_t full = std::min(doubled, policy.backoff_max_ms);
    if (after_ms != 0 && policy.attempts_max == 0) {
        full = std::min(full, kRetryAftersMax * after_ms);
    }
    return std::max(after_ms, full - random.below(full / 2 + 1));
}

}  // namespace

void RecentAttempts::note(const DeliveryOutcome& outcome, MonoMs now) {
    if (outcome.kind == OutcomeKind::kDelivered) {
        last_delivery_at = now;
        failing_since.reset();
        return;
    }
    ++failed;
    const std::string& detail =
        outcome.private_detail.empty() ? outcome.detail : outcome.private_detail;
    last_error = outcome.reason + (detail.empty() ? "" : "; " + detail);
    last_public_error = public_error(outcome);
    last_error_at = now;
    server_error = outcome.status == kServerError;
    failing_since = failing_since.value_or(now);
}

Dispatcher::Dispatcher(std::uint64_t seed, DispatchLimits limits)
    : limits_(limits), random_(seed) {}

void Dispatcher::configure(std::optional<SinkPolicy> policy, MonoMs now, bool elsewhere) {
    const bool was_configured = policy_.has_value();
    const bool relined =
        was_configured && policy && policy->ordered_by_key != policy_->ordered_by_key;
    policy_ = std::move(policy);
    // What is in flight is on the sink that was replaced.
    drain_ = std::max(drain_, Drain::kDraining);
    if (!policy_) {
        held_.release_waiting();
        read_from_front();
        read_.more = false;
        return;
    }
    dead_letter_ = policy_->dead_letter;
    breaker_.probe_now(now);
    if (elsewhere) {
        retry_now(now);
    } else if (!policy_->by_evidence) {
        suspects_.recall_all();
    } else if (suspects_.any()) {
        suspects_.probe_at(now);
    }
    if (!was_configured || relined) {
        held_.line_up(policy_->ordered_by_key);
    }
    if (!was_configured) {
        read_.more = true;
    }
}

void Dispatcher::lead(bool leading) {
    if (leading == leading_) {
        return;
    }
    leading_ = leading;
    drain_ = std::max(drain_, Drain::kDraining);
    recent_.failing_since.reset();
    held_.release_waiting();
    settled_.clear();
    read_from_front();
    read_.more = leading;
}

void Dispatcher::retry_now(MonoMs now) {
    breaker_.probe_now(now);
    suspects_.recall_all();
    paused_until_ = 0;
    recent_.given_up = {};
    held_.promote(std::numeric_limits<MonoMs>::max());
}

void Dispatcher::ready() {
    read_.more = true;
    read_.ready_again = true;
}

DispatchActions Dispatcher::poll(MonoMs now) {
    DispatchActions actions;
    drain_ = held_.in_flight() != 0 ? drain_ : Drain::kNone;
    if (active()) {
        if (suspects_.unscheduled()) {
            suspects_.probe_at(now + backoff(*policy_, suspects_.rounds() + 1, random_));
        }
        suspects_.plan(now);
        if (!suspended_) {
            start(now, actions.started);
        }
        actions.read = plan_read(now);
        actions.wake_at = wake_at(now);
        const auto first = held_.after(0);
        if (!policy_->in_order && !policy_->ordered_by_key) {
            if (suspects_.any() || held_.delayed_until() || recent_.failing_since) {
                actions.may_overtake = std::numeric_limits<std::int64_t>::max();
            }
        } else if (suspects_.any() && suspects_.recall() == nullptr &&
                   (first == held_.end() || first->first > suspects_.upto())) {
            actions.may_overtake =
                first == held_.end() ? read_.high : std::min(read_.high, first->first - 1);
        }
    }
    actions.ended = std::exchange(ends_, {});
    return actions;
}

bool Dispatcher::may_start(MonoMs now) const {
    const std::uint64_t bytes_max = policy_->bytes_in_flight_max;
    if ((policy_->in_order && drain_ != Drain::kNone) ||
        (bytes_max != 0 && held_.bytes() - held_.waiting_bytes() >= bytes_max)) {
        return false;
    }
    return held_.in_flight() < policy_->max_in_flight && now >= paused_until_ &&
           breaker_.allows(now);
}

void Dispatcher::start(MonoMs now, std::vector<StartDelivery>& out) {
    // A log that takes no ends would let settled_ grow: then nothing begins, and nothing ends by
    // age.
    // An end may offer the next of a line, whose time may have come long ago: hence promote().
    for (held_.promote(now);
         held_.has_startable() && settled_beyond_batches() < limits_.settled_hard;
         held_.promote(now)) {
        const bool probes = breaker_.state() == BreakerState::kOpen && recent_.server_error &&
                            !policy_->in_order && held_.last_startable()->second.attempts == 0;
        const auto at = probes ? held_.last_startable() : held_.first_startable();
        auto& [n, item] = *at;
        if (policy_->too_old(static_cast<std::int64_t>(now) - item.born)) {
            ++counters_.too_old;
            end(at, Ending::kTooOld,
                item.attempts == 0 ? "too old"
                                   : "too old after " + std::to_string(item.attempts) +
                                         " attempts: " + item.last_reason,
                now);
            continue;
        }
        if (!may_start(now)) {
            return;
        }
        held_.start(at);
        ++item.attempts;
        const bool has_evidence = now - recent_.last_delivery_at <= kEvidenceLastsMs;
        item.attempt.serial = ++counters_.sent;
        item.attempt.trial = has_evidence ? item.attempt.trial : 0;
        breaker_.begin(n);
        if (out.empty() && policy_->in_order) {
            out.reserve(held_.count() - held_.in_flight() + 1);
        }
        out.push_back(StartDelivery{n, item.attempts, item.request, item.key});
    }
}

void Dispatcher::ended(std::uint64_t n, const DeliveryOutcome& outcome, MonoMs now) {
    const auto at = held_.find(n);
    CW_CHECK(at != held_.end() && at->second.in_flight, "not in flight: " + std::to_string(n));
    held_.land(at);
    if (outcome.kind == OutcomeKind::kUntried) {
        give_back(at, now);
        return;
    }
    recent_.note(outcome, now);
    if (outcome.kind == OutcomeKind::kRetry ||
        (outcome.doubtful && policy_ && policy_->attempts_max != 0)) {
        retry(at, outcome, now);
        return;
    }
    breaker_.succeeded();
    const bool delivered = outcome.kind == OutcomeKind::kDelivered;
    const Attempt attempt = at->second.attempt;
    const bool by_evidence =
        outcome.doubtful || (policy_ ? policy_->by_evidence : dead_letter_.empty());
    if (delivered) {
        suspects_.delivered(attempt);
        recent_.highest_delivered = std::max(recent_.highest_delivered, n);
    } else if (!outcome.certain && by_evidence && !suspects_.blames(attempt)) {
        ++counters_.retried;
        if (active() && n <= read_.high) {  // as in retry()
            // Without one connection, whatever was under way may have passed it.
            suspects_.add(n, policy_->in_order ? attempt.serial : counters_.sent, attempt.probe);
        }
        held_.release(at);
        return;
    }
    ++(delivered ? counters_.delivered : counters_.refused);
    end(at, delivered ? Ending::kDelivered : Ending::kGivenUp, outcome.reason, now, outcome.detail);
}

// It says nothing of the receiver, and is no attempt.
void Dispatcher::give_back(At at, MonoMs now) {
    auto& [n, item] = *at;
    breaker_.untried(n, now);
    drain_ = std::max(drain_, Drain::kDraining);
    ++counters_.retried;
    --item.attempts;
    if (!active() || n > read_.high) {  // as in retry()
        held_.release(at);
    } else {
        held_.wait(at);
    }
}

void Dispatcher::retry(At at, const DeliveryOutcome& outcome, MonoMs now) {
    auto& [n, item] = *at;
    const bool in_order = policy_ && policy_->in_order;
    const bool server_error = !in_order && outcome.status == kServerError;
    const bool overtaken =
        n < recent_.highest_delivered &&
        (item.strikes.count != 0 || now - recent_.last_delivery_at <= kEvidenceLastsMs);
    if (server_error && overtaken) {
        breaker_.untried(n, now);
    } else if (!in_order || drain_ != Drain::kAfterFailure) {
        // The receiver has said when to come back. Limited attempts would run out too soon.
        if (outcome.after_ms != 0 && policy_ && policy_->attempts_max == 0) {
            breaker_.undo_doubling();
        }
        // What fails together is one failure, and waits together.
        breaker_.failed(n, policy_ ? policy_->breaker : BreakerPolicy{}, now, random_);
        if (in_order) {
            paused_until_ = now + backoff(*policy_, item.attempts, random_, outcome.after_ms);
            drain_ = Drain::kAfterFailure;
        }
    }
    // One that reading has not come to again since it began anew from the front: what stands before
    // it in its line may not be known yet. It is still owed, and comes back in order.
    const bool unread = n > read_.high;
    if (!active() || unread) {
        ++counters_.retried;
        held_.release(at);
        return;
    }
    const bool at_fault = server_error && item.strikes.note(counters_.delivered, now) &&
                          policy_->by_evidence && policy_->parks && !policy_->age_is_written;
    if (at_fault || (policy_->attempts_max != 0 && item.attempts >= policy_->attempts_max)) {
        ++counters_.attempts_exceeded;
        end(at, Ending::kGivenUp,
            "given up after " + std::to_string(item.attempts) + " attempts: " + outcome.reason, now,
            outcome.detail);
        return;
    }
    ++counters_.retried;
    item.last_reason = outcome.reason;
    if (in_order) {
        return held_.wait(at);
    }
    item.not_before = now + backoff(*policy_, item.attempts, random_, outcome.after_ms);
    if (outcome.after_ms != 0) {
        paused_until_ = std::max(paused_until_, now + outcome.after_ms);
    }
    if (policy_->age_max_ms != 0) {
        // Not later than its end by age, so that this is not put off until the next attempt.
        const std::int64_t too_old_at = item.born + static_cast<std::int64_t>(policy_->age_max_ms);
        item.not_before = std::clamp(static_cast<MonoMs>(std::max<std::int64_t>(too_old_at, 0)),
                                     now, item.not_before);
    }
    held_.wait(at);
}

void Dispatcher::end(At at, Ending how, std::string reason, MonoMs now, const std::string& detail) {
    const std::uint64_t n = at->first;
    const bool delivered = how == Ending::kDelivered;
    delivered ? recent_.given_up.note_success() : recent_.given_up.note_failure(now);
    EndDelivery end{n, delivered, std::move(reason), delivered ? std::string() : dead_letter_};
    end.parked = !delivered && (!policy_ || policy_->parks) &&
                 (how != Ending::kTooOld || !dead_letter_.empty());
    if (leading_) {
        settled_.insert_or_assign(
            settled_.end(), n,
            Settled{delivered ? nullptr : std::make_unique<EndDelivery>(end), now});
    }
    end.detail = detail;
    if (ends_.empty() && policy_ && policy_->in_order) {  // Its batch follows.
        ends_.reserve(held_.in_flight() + 1);
    }
    ends_.push_back(std::move(end));
    held_.release(at);
}

std::optional<MonoMs> Dispatcher::wake_at(MonoMs now) const {
    std::optional<MonoMs> at;
    const auto earliest = [&](MonoMs when) { at = at ? std::min(*at, when) : when; };
    if (const auto until = held_.delayed_until(); until && !suspended_) {
        earliest(*until);
    }
    if (held_.has_startable() && paused_until_ > now) {
        earliest(paused_until_);
    }
    if (const auto until = breaker_.opens_until(); until && *until > now && held_.has_startable()) {
        earliest(*until);
    }
    if (const auto probes = suspects_.wake_at()) {
        earliest(*probes);
    }
    if (sweep_at_ && read_.kind == Reading::kNothing) {
        earliest(*sweep_at_);
    }
    return at;
}

}  // namespace causeway::rules
