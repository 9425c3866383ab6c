#include "cluster/sets/way.h"

#include <algorithm>

#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

// The receiver logs a frame that is sent again, so this time is doubled while it does not answer.
constexpr MonoMs kResendMs = 300;
constexpr MonoMs kResendSoonMs = 30;

}  // namespace

std::uint64_t Way::items_after(std::uint64_t n) const {
    return status_.made - std::min(status_.made, std::max(n, status_.acked));
}

std::uint64_t Way::item_bytes() const {
    return 1 + status_.bytes / std::max<std::uint64_t>(status_.messages, 1);
}

std::uint64_t Way::lowest_mark() const {
    return std::min(limits_.mark_items, 1 + limits_.mark_bytes / item_bytes());
}

void Way::on_appended(const state::PeerStatus& status) {
    const bool first = status_.made == 0;
    status_ = status;
    raised_mark_ = first ? length() : raised_mark_;
    more_ = true;
}

std::optional<replica::ReadPeer> Way::next_read(bool pipelined) {
    if (reading_ || !more_) {
        return std::nullopt;
    }
    std::uint64_t frames = 0;
    std::uint64_t room = limits_.window_bytes;
    for (const Frame& frame : in_flight_) {
        room -= std::min(room, frame.bytes);
    }
    if (pipelined && answered_ && room != 0) {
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
    more_ = false;
    return replica::ReadPeer{to_, sent_, limits_.batch_bytes, frames, room};
}

bool Way::on_read(replica::PeerRead& read, MonoMs now) {
    reading_ = false;
    more_ = more_ || !read.batches.empty();
    // It may have gone back during the read, or more may have been acknowledged.
    std::erase_if(read.batches, [&](const state::PeerBatch& batch) {
        return read.after > sent_ || batch.last <= sent_;
    });
    const bool ahead = !in_flight_.empty();
    for (const state::PeerBatch& batch : read.batches) {
        in_flight_.push_back({batch.last, batch.items.size()});
        sent_ = batch.last;
    }
    if (in_flight_.empty() && !more_) {
        unanswered_since_.reset();
    } else if (!ahead && !in_flight_.empty()) {
        retry_at_ = now + (timed_out_ ? 2 : 1) * kResendMs;
        unanswered_since_ = unanswered_since_.value_or(now);
    }
    return ahead;
}

bool Way::on_ack(const wire::PeerItemsAck& ack, MonoMs now) {
    behind_until_ = ack.behind ? now + limits_.away_ms : 0;
    if (ack.accepted <= acked_) {
        return false;
    }
    const std::uint64_t before = length();
    acked_ = ack.accepted;
    sent_ = std::max(sent_, acked_);
    // Publishers get half of the speed while a backlog shrinks, and cannot save their half up.
    const std::uint64_t fall = acked_ / 2 - (acked_ - (before - length())) / 2;
    raised_mark_ = std::min(raised_mark_ - std::min(raised_mark_, fall), length() + lowest_mark());
    for (; !in_flight_.empty() && in_flight_.front().last <= acked_; in_flight_.pop_front()) {
        answered_ = true;
    }
    timed_out_ = false;
    acked_at_ = now;
    retry_at_ = now + kResendMs;
    unanswered_since_ = in_flight_.empty() ? std::nullopt : std::optional(now);
    return true;
}

void Way::tick(MonoMs now) {
    if (is_away(now)) {
        raised_mark_ = length();
    }
    if (!in_flight_.empty() && now >= retry_at_) {
        go_back();
        timed_out_ = true;
    }
}

void Way::go_back() {
    more_ = more_ || !in_flight_.empty();
    in_flight_.clear();
    sent_ = acked_;
    answered_ = false;
    timed_out_ = false;
}

void Way::retry_soon(MonoMs now) { retry_at_ = std::min(retry_at_, now + kResendSoonMs); }

bool Way::is_away(MonoMs now) const {
    return unanswered_since_ && now - *unanswered_since_ >= limits_.away_ms &&
           !CAUSEWAY_BUG(kBrakeShutForDeadTarget);
}

// The numbers of items that an older level has evicted count as length, but are never sent.
bool Way::is_long(MonoMs now) const {
    const bool sending = more_ || reading_ || !in_flight_.empty();
    return sending && length() > std::max(lowest_mark(), raised_mark_) && !is_away(now);
}

}  // namespace causeway::node
