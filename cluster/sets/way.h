// The sending end of a peer channel from a set's leader to one other set: the window of
// unacknowledged frames, and the mark, which is the backlog above which publishers are braked
// (docs/decisions/0059-backpressure.md). Nothing here is durable. Pure; the lane's loop only.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "cluster/sets/node_view.h"

namespace causeway::node {

class Way {
public:
    Way(GroupId to, const ExchangeLimits& limits) : to_(to), limits_(limits) {}

    // Apply has appended items. The first status sets the mark, so that a backlog which a new
    // leader finds does not stop publishers until it is gone.
    void on_appended(const state::PeerStatus& status);

    // What to read from the state now, if anything. Without `pipelined`, and until the receiver has
    // acknowledged a frame, one frame is in flight at a time.
    std::optional<replica::ReadPeer> next_read(bool pipelined);
    // Effect: the batches that are to be sent count as in flight, and the others are removed.
    // Returns whether earlier frames are still in flight.
    bool on_read(replica::PeerRead& read, MonoMs now);
    // True: more items are acknowledged than before.
    bool on_ack(const wire::PeerItemsAck& ack, MonoMs now);

    // Effect: calls go_back() if nothing was acknowledged for a while, and moves the mark to the
    // backlog while the receiver is offline.
    void tick(MonoMs now);
    // Effect: all that is not acknowledged is read and sent again.
    void go_back();
    // Effect: tick() calls go_back() within a moment.
    void retry_soon(MonoMs now);

    [[nodiscard]] bool has_backlog() const { return length() > lowest_mark(); }
    // Whether the backlog is above the mark, and the receiver is alive.
    [[nodiscard]] bool is_long(MonoMs now) const;
    // Whether the receiver has said that these items add to long peer channels of its own.
    [[nodiscard]] bool feeds_long_way(MonoMs now) const { return now < behind_until_; }
    // Whether the receiver has left a frame unanswered for ExchangeLimits::away_ms.
    [[nodiscard]] bool is_away(MonoMs now) const;
    [[nodiscard]] MonoMs acked_at() const { return acked_at_; }

private:
    struct Frame {
        std::uint64_t last = 0;
        std::uint64_t bytes = 0;
    };
    [[nodiscard]] std::uint64_t items_after(std::uint64_t n) const;
    [[nodiscard]] std::uint64_t length() const { return items_after(acked_); }
    [[nodiscard]] std::uint64_t item_bytes() const;
    [[nodiscard]] std::uint64_t lowest_mark() const;

    GroupId to_;
    const ExchangeLimits& limits_;
    state::PeerStatus status_;
    std::deque<Frame> in_flight_;
    std::uint64_t acked_ = 0;
    std::uint64_t sent_ = 0;
    std::uint64_t raised_mark_ = 0;  // in items; it counts only above lowest_mark()
    MonoMs acked_at_ = 0;
    MonoMs retry_at_ = 0;
    MonoMs behind_until_ = 0;
    std::optional<MonoMs> unanswered_since_;
    bool timed_out_ = false;  // since the last progress
    bool answered_ = false;   // a frame was acknowledged since the last go_back()
    bool reading_ = false;
    bool more_ = false;  // there may be items after `sent_`
};

}  // namespace causeway::node
