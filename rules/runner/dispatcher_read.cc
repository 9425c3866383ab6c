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
    if (read_.kind != Reading::kNothing) {
        return std::nullopt;
    }
    if (sweep_at_ && now >= *sweep_at_) {
        sweep_at_.reset();
        last_sweep_ = now;
        read_.cursor = 0;
        read_.more = true;
    }
    const bool behind = read_.cursor < read_.high;
    Suspects::Recall* recall = suspects_.recall();
    if (recall != nullptr && !behind && has_room(held_, limits_, 2)) {
        recall->asked = true;
        read_.kind = Reading::kSuspects;
        return ReadOutbox{++read_.id, recall->after, limits_.read_bytes};
    }
    if (!read_.more || (!behind && !has_room(held_, limits_, 2))) {
        return std::nullopt;
    }
    read_.kind = Reading::kAtCursor;
    read_.ready_again = false;
    return ReadOutbox{++read_.id, read_.cursor, limits_.read_bytes};
}

void Dispatcher::plan_sweep(MonoMs now) {
    if (!sweep_at_ && (read_.more || held_.count() != 0 || !settled_.empty())) {
        sweep_at_ = now + limits_.sweep_ms;
    }
    if (sweep_at_ && settled_beyond_batches() >= limits_.settled_soft) {
        sweep_at_ = std::min(*sweep_at_, std::max(now, last_sweep_ + limits_.quick_sweep_ms));
    }
}

void Dispatcher::read_from_front() {
    read_.cursor = 0;
    read_.high = 0;
    suspects_.forget();
    read_.kind = Reading::kNothing;
    ++read_.id;  // An answer under way no longer fits.
    sweep_at_.reset();
}

void Dispatcher::taken(std::uint64_t id, std::vector<OwedDelivery> owed, SetMs set_now,
                       MonoMs now) {
    if (read_.kind == Reading::kNothing || id != read_.id) {
        return;
    }
    if (std::exchange(read_.kind, Reading::kNothing) == Reading::kSuspects) {
        return take_recalled(std::move(owed), set_now, now);
    }
    reconcile(owed, now);
    if (owed.empty()) {
        // An outbox that awaits another set looks empty. What it had must then be read again first.
        read_.high = read_.cursor;
        read_.more = read_.ready_again;
        return;
    }
    for (OwedDelivery& one : owed) {
        const std::uint64_t n = one.n;
        if (n <= read_.cursor) {
            continue;
        }
        if (n > suspects_.upto() && held_.find(n) == held_.end() && !settled_.contains(n)) {
            if (!has_room(held_, limits_, 1)) {
                read_.high = read_.cursor;  // It and what is behind it is read when there is room.
                return;
            }
            hold_in(held_, policy_, std::move(one), set_now, now);
        }
        read_.cursor = n;
        read_.high = std::max(read_.high, read_.cursor);
    }
    // A sweep has nothing to learn from suspects, which may be the whole backlog.
    if (read_.cursor < suspects_.upto()) {
        const auto held = held_.after(read_.cursor);
        const auto settled = settled_.upper_bound(read_.cursor);
        read_.cursor =
            std::min({suspects_.upto(), held == held_.end() ? read_.high : held->first - 1,
                      settled == settled_.end() ? read_.high : settled->first - 1});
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
    for (auto at = settled_.upper_bound(read_.cursor); at != settled_.end() && at->first <= last;) {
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
    for (auto at = held_.after(read_.cursor); at != held_.end() && at->first <= last;) {
        if (is_there(at->first) || at->second.in_flight) {
            ++at;
            continue;
        }
        ++counters_.gone;
        at = held_.release(at);
    }
}

}  // namespace causeway::rules
