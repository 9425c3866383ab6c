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
    PeerChannel(GroupId to, const PeerChannelLimits& limits)
        : receiving_set_(to), limits_(limits) {}

    // Notes that apply has appended items. The first status raises the threshold, so that a backlog
    // which a new leader finds does not stop publishers until it is gone.
    void on_items_enqueued(const state::PeerStatus& status);

    // Returns what to read from the state now, if anything. Without `pipelined`, and until the
    // receiver has acknowledged a frame, one frame is in flight at a time.
    std::optional<replica::ReadPeer> next_items_to_read(bool pipelined);
    // Effect: the batches that are to be sent count as in flight, and the others are removed.
    // Returns whether earlier frames are still in flight.
    bool on_items_read(replica::PeerRead& read, MonoMs now);
    // Returns true if more items are acknowledged than before.
    bool on_ack(const wire::PeerItemsAck& ack, MonoMs now);

    // Resends if nothing was acknowledged for a while, and raises the threshold to the backlog
    // while the receiver is silent.
    void tick(MonoMs now);
    void rewind_to_first_unacked();
    void resend_soon(MonoMs now);

    [[nodiscard]] bool has_backlog_above_lowest_threshold() const {
        return backlog_items() > brake_threshold_items_min();
    }
    // Returns whether the backlog is above the threshold, and the receiver is alive.
    [[nodiscard]] bool is_above_brake_threshold(MonoMs now) const;
    // Returns whether the receiver has reported that these items add to its own long backlogs.
    [[nodiscard]] bool is_receiver_backlogged(MonoMs now) const {
        return now < receiver_backlogged_until_;
    }
    // Returns whether a frame has been unacknowledged for PeerChannelLimits::receiver_silence_ms.
    [[nodiscard]] bool is_receiver_silent(MonoMs now) const;
    [[nodiscard]] MonoMs acked_at() const { return last_ack_at_; }

private:
    struct InFlightFrame {
        std::uint64_t last_item = 0;
        std::uint64_t bytes = 0;
    };
    [[nodiscard]] std::uint64_t items_after(std::uint64_t item_number) const;
    [[nodiscard]] std::uint64_t backlog_items() const { return items_after(last_acked_item_); }
    [[nodiscard]] std::uint64_t mean_item_bytes() const;
    [[nodiscard]] std::uint64_t brake_threshold_items_min() const;

    GroupId receiving_set_;
    const PeerChannelLimits& limits_;
    state::PeerStatus durable_queue_status_;
    std::deque<InFlightFrame> frames_in_flight_;
    std::uint64_t last_acked_item_ = 0;
    std::uint64_t last_sent_item_ = 0;
    std::uint64_t raised_brake_threshold_items_ = 0;  // It applies only above the minimum.
    MonoMs last_ack_at_ = 0;
    MonoMs resend_at_ = 0;
    MonoMs receiver_backlogged_until_ = 0;
    std::optional<MonoMs> unanswered_since_;
    bool timed_out_since_last_ack_ = false;
    bool acked_since_last_resend_ = false;
    bool read_in_progress_ = false;
    bool may_have_unread_items_ = false;
};

}  // namespace causeway::node
