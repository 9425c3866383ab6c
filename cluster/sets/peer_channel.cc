#include "cluster/sets/peer_channel.h"

#include <algorithm>

#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

// The receiver logs even a repeated frame, so this delay doubles while it does not answer.
constexpr MonoMs kResendMs = 300;
constexpr MonoMs kResendSoonMs = 30;

}  // namespace

std::uint64_t PeerChannel::items_after(std::uint64_t n) const {
    return status_.made - std::min(status_.made, std::max(n, status_.acked));
}

std::uint64_t PeerChannel::item_bytes() const {
    return 1 + status_.bytes / std::max<std::uint64_t>(status_.messages, 1);
}

std::uint64_t PeerChannel::threshold_min() const {
    return std::min(limits_.brake_backlog_items, 1 + limits_.brake_backlog_bytes / item_bytes());
}

void PeerChannel::on_appended(const state::PeerStatus& status) {
    const bool first = status_.made == 0;
    status_ = status;
    raised_threshold_ = first ? backlog_items() : raised_threshold_;
    has_unread_ = true;
}

std::optional<replica::ReadPeer> PeerChannel::next_read(bool pipelined) {
    if (reading_ || !has_unread_) {
        return std::nullopt;
    }
    std::uint64_t frames = 0;
    std::uint64_t capacity = limits_.window_bytes;
    for (const Frame& frame : in_flight_) {
        capacity -= std::min(capacity, frame.bytes);
    }
    if (pipelined && has_acknowledged_ && capacity != 0) {
        // Only full frames go ahead, or a light load would cost both sets an entry for each item.
        const std::uint64_t unsent = items_after(sent_);
        const std::uint64_t full =
            std::max(unsent / state::kBatchItemsMax, unsent * item_bytes() / limits_.batch_bytes);
        frames =
            std::min(full + (in_flight_.empty() ? 1 : 0),
                     limits_.window_frames - std::min(limits_.window_frames, in_flight_.size()));
    } else if (in_flight_.empty()) {
        frames = 1;
    }
    if (frames == 0) {
        return std::nullopt;
    }
    reading_ = true;
    has_unread_ = false;
    return replica::ReadPeer{to_, sent_, limits_.batch_bytes, frames, capacity};
}

bool PeerChannel::on_read(replica::PeerRead& read, MonoMs now) {
    reading_ = false;
    has_unread_ = has_unread_ || !read.batches.empty();
    // A resend may have begun during the read, or more items may have been acknowledged.
    std::erase_if(read.batches, [&](const state::PeerBatch& batch) {
        return read.after > sent_ || batch.last <= sent_;
    });
    const bool ahead = !in_flight_.empty();
    for (const state::PeerBatch& batch : read.batches) {
        in_flight_.push_back({batch.last, batch.items.size()});
        sent_ = batch.last;
    }
    if (in_flight_.empty() && !has_unread_) {
        unanswered_since_.reset();
    } else if (!ahead && !in_flight_.empty()) {
        retry_at_ = now + (timed_out_ ? 2 : 1) * kResendMs;
        unanswered_since_ = unanswered_since_.value_or(now);
    }
    return ahead;
}

bool PeerChannel::on_ack(const wire::PeerItemsAck& ack, MonoMs now) {
    receiver_backlogged_until_ = ack.behind ? now + limits_.receiver_silence_ms : 0;
    if (ack.accepted <= acked_) {
        return false;
    }
    const std::uint64_t before = backlog_items();
    acked_ = ack.accepted;
    sent_ = std::max(sent_, acked_);
    // Publishers get half of the speed while a backlog shrinks, and cannot save their half up.
    const std::uint64_t fall = acked_ / 2 - (acked_ - (before - backlog_items())) / 2;
    raised_threshold_ = std::min(raised_threshold_ - std::min(raised_threshold_, fall),
                                 backlog_items() + threshold_min());
    for (; !in_flight_.empty() && in_flight_.front().last <= acked_; in_flight_.pop_front()) {
        has_acknowledged_ = true;
    }
    timed_out_ = false;
    acked_at_ = now;
    retry_at_ = now + kResendMs;
    unanswered_since_ = in_flight_.empty() ? std::nullopt : std::optional(now);
    return true;
}

void PeerChannel::tick(MonoMs now) {
    if (is_receiver_silent(now)) {
        raised_threshold_ = backlog_items();
    }
    if (!in_flight_.empty() && now >= retry_at_) {
        resend_unacknowledged();
        timed_out_ = true;
    }
}

void PeerChannel::resend_unacknowledged() {
    has_unread_ = has_unread_ || !in_flight_.empty();
    in_flight_.clear();
    sent_ = acked_;
    has_acknowledged_ = false;
    timed_out_ = false;
}

void PeerChannel::retry_soon(MonoMs now) { retry_at_ = std::min(retry_at_, now + kResendSoonMs); }

bool PeerChannel::is_receiver_silent(MonoMs now) const {
    return unanswered_since_ && now - *unanswered_since_ >= limits_.receiver_silence_ms &&
           !CAUSEWAY_BUG(kBrakeShutForDeadTarget);
}

// The numbers of items that an older level has evicted count as length, but are never sent.
bool PeerChannel::is_above_threshold(MonoMs now) const {
    const bool sending = has_unread_ || reading_ || !in_flight_.empty();
    return sending && backlog_items() > std::max(threshold_min(), raised_threshold_) &&
           !is_receiver_silent(now);
}

}  // namespace causeway::node
