// Dispatcher: reading the outbox, the sweeps that make sure of it, and the recalls of suspects.
#include <algorithm>
#include <limits>
#include <utility>

#include "rules/runner/dispatcher.h"

namespace causeway::rules {
namespace {

HeldDelivery& hold_in(HeldDeliveries& held, const std::optional<SinkPolicy>& policy,
                      OwedDelivery one, SetMs set_now, MonoMs now) {
    if (!policy || !policy->in_order) {  // It may stay long after the others of its read.
        one.request = SharedBytes::copy(one.request.view());
    }
    return held.hold(std::move(one), set_now, now, policy && policy->ordered_by_key);
}

// Whether less waits than a 1 / share of what may.
bool has_room(const HeldDeliveries& held, const DispatchLimits& limits, unsigned share) {
    return held.waiting_bytes() < limits.ahead_bytes / share &&
           held.count() - held.in_flight() < limits.ahead_items / share;
}

}  // namespace

std::optional<ReadOutbox> Dispatcher::plan_read(MonoMs now) {
    plan_sweep(now);
    if (reading_ != Reading::kNothing) {
        return std::nullopt;
    }
    if (sweep_at_ && now >= *sweep_at_) {
        sweep_at_.reset();
        last_sweep_ = now;
        cursor_ = 0;
        more_ = true;
    }
    const bool behind = cursor_ < high_;
    Suspects::Recall* recall = suspects_.recall();
    if (recall != nullptr && !behind && has_room(held_, limits_, 2)) {
        recall->asked = true;
        reading_ = Reading::kSuspects;
        return ReadOutbox{++read_id_, recall->after, limits_.read_bytes};
    }
    if (!more_ || (!behind && !has_room(held_, limits_, 2))) {
        return std::nullopt;
    }
    reading_ = Reading::kAtCursor;
    ready_again_ = false;
    return ReadOutbox{++read_id_, cursor_, limits_.read_bytes};
}

void Dispatcher::plan_sweep(MonoMs now) {
    if (!sweep_at_ && (more_ || held_.count() != 0 || !settled_.empty())) {
        sweep_at_ = now + limits_.sweep_ms;
    }
    if (sweep_at_ && settled_beyond_batches() >= limits_.settled_soft) {
        sweep_at_ = std::min(*sweep_at_, std::max(now, last_sweep_ + limits_.quick_sweep_ms));
    }
}

void Dispatcher::read_from_front() {
    cursor_ = 0;
    high_ = 0;
    suspects_.forget();
    reading_ = Reading::kNothing;
    ++read_id_;  // An answer under way no longer fits.
    sweep_at_.reset();
}

void Dispatcher::taken(std::uint64_t id, std::vector<OwedDelivery> owed, SetMs set_now,
                       MonoMs now) {
    if (reading_ == Reading::kNothing || id != read_id_) {
        return;
    }
    if (std::exchange(reading_, Reading::kNothing) == Reading::kSuspects) {
        return take_recalled(std::move(owed), set_now, now);
    }
    reconcile(owed, now);
    if (owed.empty()) {
        cursor_ = high_;
        more_ = ready_again_;
        return;
    }
    for (OwedDelivery& one : owed) {
        const std::uint64_t n = one.n;
        if (n <= cursor_) {
            continue;
        }
        if (n > suspects_.upto() && held_.find(n) == held_.end() && !settled_.contains(n)) {
            if (!has_room(held_, limits_, 1)) {
                high_ = cursor_;  // It and what is behind it is read when there is room.
                return;
            }
            hold_in(held_, policy_, std::move(one), set_now, now);
        }
        cursor_ = n;
        high_ = std::max(high_, cursor_);
    }
    // A sweep has nothing to learn from suspects, which may be the whole backlog.
    if (cursor_ < suspects_.upto()) {
        const auto held = held_.after(cursor_);
        const auto settled = settled_.upper_bound(cursor_);
        cursor_ = std::min({suspects_.upto(), held == held_.end() ? high_ : held->first - 1,
                            settled == settled_.end() ? high_ : settled->first - 1});
    }
}

void Dispatcher::take_recalled(std::vector<OwedDelivery> owed, SetMs set_now, MonoMs now) {
    Suspects::Recall* recall = suspects_.recall();
    if (recall == nullptr || !recall->asked) {
        return;
    }
    recall->after = owed.empty() ? recall->until : recall->after;
    for (OwedDelivery& one : owed) {
        const std::uint64_t n = one.n;
        if (n <= recall->until && held_.find(n) == held_.end() && !settled_.contains(n)) {
            if (recall->left == 0 || !has_room(held_, limits_, 1)) {
                break;
            }
            HeldDelivery& item = hold_in(held_, policy_, std::move(one), set_now, now);
            item.attempt = {0, recall->trial, recall->probe};
            if (!policy_ || !policy_->too_old(static_cast<std::int64_t>(now) - item.born)) {
                --recall->left;
            }
        }
        recall->after = std::min(n, recall->until);
    }
    if (recall->left == 0 || recall->after == recall->until) {
        suspects_.end_recall();
    }
}

// Whole batches end at once, and the next reads show that the outbox has passed them.
std::size_t Dispatcher::settled_beyond_batches() const {
    const std::size_t usual = policy_->in_order ? 2 * std::size_t{policy_->max_in_flight} : 0;
    return settled_.size() - std::min(settled_.size(), usual);
}

void Dispatcher::passed(std::uint64_t front) {
    settled_.erase(settled_.begin(), settled_.upper_bound(front));
}

void Dispatcher::reconcile(const std::vector<OwedDelivery>& owed, MonoMs now) {
    // The answer is complete for the numbers from cursor_ to `last`.
    const std::uint64_t last =
        owed.empty() ? std::numeric_limits<std::uint64_t>::max() : owed.back().n;
    auto there = owed.begin();
    const auto is_there = [&](std::uint64_t n) {
        while (there != owed.end() && there->n < n) {
            ++there;
        }
        return there != owed.end() && there->n == n;
    };
    for (auto at = settled_.upper_bound(cursor_); at != settled_.end() && at->first <= last;) {
        if (!is_there(at->first)) {
            at = settled_.erase(at);
            continue;
        }
        if (now - at->second.at >= limits_.resend_ms) {
            at->second.at = now;
            ++counters_.ends_repeated;
            const auto& given_up = at->second.given_up;
            ends_.push_back(given_up ? *given_up : EndDelivery{at->first, true, {}, {}});
            ends_.back().repeated = true;
        }
        ++at;
    }
    there = owed.begin();
    for (auto at = held_.after(cursor_); at != held_.end() && at->first <= last;) {
        if (is_there(at->first) || at->second.in_flight) {
            ++at;
            continue;
        }
        ++counters_.gone;
        at = held_.release(at);
    }
}

}  // namespace causeway::rules
