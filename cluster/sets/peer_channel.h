// The sending end of a peer channel from a set's leader to one other set. It keeps the window of
// unacknowledged frames, and the backlog threshold above which publishers are braked
// (docs/decisions/0059-backpressure.md). Nothing here is durable. Pure; the lane's loop only.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "cluster/sets/node_view.h"

namespace causeway::node {

class PeerChannel {
public:
    PeerChannel(GroupId to, const ExchangeLimits& limits) : to_(to), limits_(limits) {}

    // Notes that apply has appended items. The first status raises the threshold, so that a backlog
    // which a new leader finds does not stop publishers until it is gone.
    void on_appended(const state::PeerStatus& status);

    // Returns what to read from the state now, if anything. Without `pipelined`, and until the
    // receiver has acknowledged a frame, one frame is in flight at a time.
    std::optional<replica::ReadPeer> next_read(bool pipelined);
    // Effect: the batches that are to be sent count as in flight, and the others are removed.
    // Returns whether earlier frames are still in flight.
    bool on_read(replica::PeerRead& read, MonoMs now);
    // Returns true if more items are acknowledged than before.
    bool on_ack(const wire::PeerItemsAck& ack, MonoMs now);

    // Resends if nothing was acknowledged for a while, and raises the threshold to the backlog
    // while the receiver is silent.
    void tick(MonoMs now);
    // Makes next_read() start again at the first unacknowledged item.
    void resend_unacknowledged();
    // Makes tick() resend the unacknowledged items within a moment.
    void retry_soon(MonoMs now);

    [[nodiscard]] bool has_backlog() const { return backlog_items() > threshold_min(); }
    // Returns whether the backlog is above the threshold, and the receiver is alive.
    [[nodiscard]] bool is_above_threshold(MonoMs now) const;
    // Returns whether the receiver has reported that these items add to its own long backlogs.
    [[nodiscard]] bool is_receiver_backlogged(MonoMs now) const {
        return now < receiver_backlogged_until_;
    }
    // Returns whether a frame has been unacknowledged for ExchangeLimits::receiver_silence_ms.
    [[nodiscard]] bool is_receiver_silent(MonoMs now) const;
    [[nodiscard]] MonoMs acked_at() const { return acked_at_; }

private:
    struct Frame {
        std::uint64_t last = 0;
        std::uint64_t bytes = 0;
    };
    [[nodiscard]] std::uint64_t items_after(std::uint64_t n) const;
    [[nodiscard]] std::uint64_t backlog_items() const { return items_after(acked_); }
    [[nodiscard]] std::uint64_t item_bytes() const;
    [[nodiscard]] std::uint64_t threshold_min() const;

    GroupId to_;
    const ExchangeLimits& limits_;
    state::PeerStatus status_;
    std::deque<Frame> in_flight_;
    std::uint64_t acked_ = 0;
    std::uint64_t sent_ = 0;
    std::uint64_t raised_threshold_ = 0;  // in items; it counts only above threshold_min()
    MonoMs acked_at_ = 0;
    MonoMs retry_at_ = 0;
    MonoMs receiver_backlogged_until_ = 0;
    std::optional<MonoMs> unanswered_since_;
    bool timed_out_ = false;         // since the last progress
    bool has_acknowledged_ = false;  // a frame was acknowledged since the last resend
    bool reading_ = false;
    bool has_unread_ = false;  // there may be items after `sent_`
};

}  // namespace causeway::node
