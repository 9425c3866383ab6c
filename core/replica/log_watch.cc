#include "core/replica/log_watch.h"

namespace causeway::replica {
namespace {

constexpr unsigned kLagTimes = 4;
constexpr unsigned kLagTicks = 100;
// A transfer that is declined interrupts the set. That costs nothing only if the disk stands still.
constexpr unsigned kRetryTicks = 1'000;
constexpr unsigned kHalfLifeTicks = 500;
constexpr unsigned kTransferWrites = 4;
constexpr unsigned kTransferTicksMax = 1'000;

}  // namespace

bool LogWatch::tick(bool leads, const Position& now) {
    if (++ticks_ % kHalfLifeTicks == 0) {
        commit_ticks_ /= 2;
        entry_ticks_ /= 2;
    }
    if (!leads) {
        timed_.reset();
        entry_ticks_ = 0;
        lagged_ticks_ = 0;
        return false;
    }
    time(now);
    if (!timed_ || !lags() || lagged_ticks_ + timed_->own_ticks < kLagTicks) {
        return false;
    }
    const unsigned retry_ticks = timed_->own_ticks >= kLagTicks ? kLagTicks : kRetryTicks;
    if (handed_over_at_ && ticks_ - *handed_over_at_ < retry_ticks) {
        return false;
    }
    handed_over_at_ = ticks_;
    return true;
}

void LogWatch::time(const Position& now) {
    if (timed_) {
        const bool written = now.durable_seq >= timed_->seq;
        const bool committed = now.commit >= timed_->last;
        timed_->own_ticks += written ? 0 : 1;
        timed_->commit_ticks += committed ? 0 : 1;
        commit_ticks_ = std::max(commit_ticks_, timed_->commit_ticks);
        if (!written || !committed) {
            return;
        }
        entry_ticks_ = timed_->ticks();
        lagged_ticks_ = lags() ? std::min(lagged_ticks_ + timed_->own_ticks, kLagTicks) : 0;
        timed_.reset();
    }
    if (now.durable_seq < now.appended_seq || now.commit < now.last) {
        timed_ = Timed{.seq = now.appended_seq, .last = now.last};
    }
}

bool LogWatch::lags() const {
    return timed_ && timed_->own_ticks >= std::max(kSlowTicks, kLagTimes * commit_ticks_);
}

unsigned LogWatch::transfer_ticks() const {
    return std::min(kTransferWrites * commit_ticks_, kTransferTicksMax);
}

unsigned LogWatch::slow_entry_ticks() const {
    const unsigned ticks = std::max(entry_ticks_, timed_ ? timed_->ticks() : 0);
    return ticks >= kSlowTicks ? ticks : 0;
}

}  // namespace causeway::replica
