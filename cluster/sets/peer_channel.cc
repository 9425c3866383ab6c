#include "cluster/sets/peer_channel.h"

#include <algorithm>

#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

// The receiver logs even a repeated frame, so this delay doubles while it does not answer.
constexpr MonoMs kResendMs = 300;
constexpr MonoMs kResendSoonMs = 30;

}  // namespace

std::uint64_t PeerChannel::items_after(std::uint64_t item_number) const {
    return durable_queue_status_.made -
           std::min(durable_queue_status_.made, std::max(item_number, durable_queue_status_.acked));
}

std::uint64_t PeerChannel::mean_item_bytes() const {
    return 1 +
           durable_queue_status_.bytes / std::max<std::uint64_t>(durable_queue_status_.messages, 1);
}

std::uint64_t PeerChannel::brake_threshold_items_min() const {
    return std::min(limits_.brake_backlog_items,
                    1 + limits_.brake_backlog_bytes / mean_item_bytes());
}

void PeerChannel::on_items_enqueued(const state::PeerStatus& status) {
    const bool first = durable_queue_status_.made == 0;
    durable_queue_status_ = status;
    raised_brake_threshold_items_ = first ? backlog_items() : raised_brake_threshold_items_;
    may_have_unread_items_ = true;
}

std::optional<replica::ReadPeer> PeerChannel::next_items_to_read(bool pipelined) {
    if (read_in_progress_ || !may_have_unread_items_) {
        return std::nullopt;
    }
    std::uint64_t frames = 0;
    std::uint64_t capacity = limits_.window_bytes;
    for (const InFlightFrame& frame : frames_in_flight_) {
        capacity -= std::min(capacity, frame.bytes);
    }
    if (pipelined && acked_since_last_resend_ && capacity != 0) {
        // Only full frames are pipelined, or a light load would cost an entry for each item.
        const std::uint64_t unsent = items_after(last_sent_item_);
        const std::uint64_t full = std::max(unsent / state::kBatchItemsMax,
                                            unsent * mean_item_bytes() / limits_.batch_bytes);
        frames = std::min(
            full + (frames_in_flight_.empty() ? 1 : 0),
            limits_.window_frames - std::min(limits_.window_frames, frames_in_flight_.size()));
    } else if (frames_in_flight_.empty()) {
        frames = 1;
    }
    if (frames == 0) {
        return std::nullopt;
    }
    read_in_progress_ = true;
    may_have_unread_items_ = false;
    return replica::ReadPeer{receiving_set_, last_sent_item_, limits_.batch_bytes, frames,
                             capacity};
}

bool PeerChannel::on_items_read(replica::PeerRead& read, MonoMs now) {
    read_in_progress_ = false;
    may_have_unread_items_ = may_have_unread_items_ || !read.batches.empty();
    // A resend may have begun during the read, or more items may have been acknowledged.
    std::erase_if(read.batches, [&](const state::PeerBatch& batch) {
        return read.after > last_sent_item_ || batch.last <= last_sent_item_;
    });
    const bool ahead = !frames_in_flight_.empty();
    for (const state::PeerBatch& batch : read.batches) {
        frames_in_flight_.push_back({batch.last, batch.items.size()});
        last_sent_item_ = batch.last;
    }
    if (frames_in_flight_.empty() && !may_have_unread_items_) {
        unanswered_since_.reset();
    } else if (!ahead && !frames_in_flight_.empty()) {
        resend_at_ = now + (timed_out_since_last_ack_ ? 2 : 1) * kResendMs;
        unanswered_since_ = unanswered_since_.value_or(now);
    }
    return ahead;
}

bool PeerChannel::on_ack(const wire::PeerItemsAck& ack, MonoMs now) {
    receiver_backlogged_until_ = ack.behind ? now + limits_.receiver_silence_ms : 0;
    if (ack.accepted <= last_acked_item_) {
        return false;
    }
    const std::uint64_t before = backlog_items();
    last_acked_item_ = ack.accepted;
    last_sent_item_ = std::max(last_sent_item_, last_acked_item_);
    // While a backlog shrinks, publishers may refill half of what drains, but cannot save that up.
    const std::uint64_t fall =
        last_acked_item_ / 2 - (last_acked_item_ - (before - backlog_items())) / 2;
    raised_brake_threshold_items_ =
        std::min(raised_brake_threshold_items_ - std::min(raised_brake_threshold_items_, fall),
                 backlog_items() + brake_threshold_items_min());
    for (; !frames_in_flight_.empty() && frames_in_flight_.front().last_item <= last_acked_item_;
         frames_in_flight_.pop_front()) {
        acked_since_last_resend_ = true;
    }
    timed_out_since_last_ack_ = false;
    last_ack_at_ = now;
    resend_at_ = now + kResendMs;
    unanswered_since_ = frames_in_flight_.empty() ? std::nullopt : std::optional(now);
    return true;
}

void PeerChannel::tick(MonoMs now) {
    if (is_receiver_silent(now)) {
        raised_brake_threshold_items_ = backlog_items();
    }
    if (!frames_in_flight_.empty() && now >= resend_at_) {
        rewind_to_first_unacked();
        timed_out_since_last_ack_ = true;
    }
}

void PeerChannel::rewind_to_first_unacked() {
    may_have_unread_items_ = may_have_unread_items_ || !frames_in_flight_.empty();
    frames_in_flight_.clear();
    last_sent_item_ = last_acked_item_;
    acked_since_last_resend_ = false;
    timed_out_since_last_ack_ = false;
}

void PeerChannel::resend_soon(MonoMs now) {
    resend_at_ = std::min(resend_at_, now + kResendSoonMs);
}

bool PeerChannel::is_receiver_silent(MonoMs now) const {
    return unanswered_since_ && now - *unanswered_since_ >= limits_.receiver_silence_ms &&
           !CAUSEWAY_BUG(kBrakeShutForDeadTarget);
}

// Items that an older format level has evicted still count in the backlog, but are never sent.
bool PeerChannel::is_above_brake_threshold(MonoMs now) const {
    const bool sending = may_have_unread_items_ || read_in_progress_ || !frames_in_flight_.empty();
    return sending &&
           backlog_items() > std::max(brake_threshold_items_min(), raised_brake_threshold_items_) &&
           !is_receiver_silent(now);
}

}  // namespace causeway::node
