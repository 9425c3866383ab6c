// What a node's Core and its lanes agree on from the start, and the mail between them. Plain data
// and pure functions; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <type_traits>
#include <variant>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "cluster/wire/frames.h"
#include "core/message/slots.h"

namespace causeway::node {

struct CoreOptions {
    NodeId self;
    std::uint64_t uuid = 0;  // This random number identifies the data directory.
    std::uint64_t boot = 0;
    std::vector<GroupId> founding_sets;
    std::size_t nodes = 1;  // The whole cluster has this many nodes.
    std::size_t lanes = 1;
    SlotMap founding_slots;
    MonoMs ping_ms = 500;
    MonoMs gateway_silence_ms = 8'000;           // a gateway this silent is dead (INV-dead-gateway)
    MonoMs gateway_disconnect_grace_ms = 2'000;  // It counts from the close of the link.

    // Gives a set the same lane as long as the process lives; any thread. Empty: round robin.
    std::function<std::size_t(GroupId)> pick_lane{};

    // Nothing stored or sent depends on a set's lane, so the lane count may differ at every start.
    [[nodiscard]] std::size_t lane_of(GroupId set) const {
        return pick_lane ? pick_lane(set) : (set.value() - 1) % lanes;
    }
};

template <typename Frame, typename... Kinds>
inline constexpr bool kIsOneOf = (std::is_same_v<Frame, Kinds> || ...);
template <typename Frame>
inline constexpr bool kIsCommandChannelFrame =
    kIsOneOf<Frame, wire::OpenStream, wire::AttachStream, wire::Commands, wire::ReadRecords>;

// Returns the set whose replica takes the frame, or 0 for the node or the control group.
inline GroupId set_of(const wire::Frame& frame) {
    const auto addressee = []<typename Frame>(const Frame& one) {
        if constexpr (kIsCommandChannelFrame<Frame>) {
            return one.set;
        } else if constexpr (kIsOneOf<Frame, wire::RaftFrame, wire::SnapshotChunk,
                                      wire::SnapshotAck>) {
            return one.group;
        } else if constexpr (kIsOneOf<Frame, wire::PeerItems>) {
            return one.to;
        } else if constexpr (kIsOneOf<Frame, wire::PeerItemsAck>) {
            return one.from;
        } else if constexpr (kIsOneOf<Frame, wire::FetchEntries>) {
            return one.parent;
        } else if constexpr (kIsOneOf<Frame, wire::ParentEntries>) {
            return one.child;
        } else {
            return GroupId{};
        }
    };
    return std::visit(addressee, frame);
}

class Core;
class Lane;

// Mail from one sender to one lane arrives in order, and so does mail from one lane to Core. A lane
// may handle Core's mail before the call returns. Core never handles its mail that early.
class LaneMail {
public:
    using LaneTask = absl::AnyInvocable<void(Lane&)>;
    using CoreTask = absl::AnyInvocable<void(Core&)>;

    virtual ~LaneMail() = default;
    // Call both on the core loop. frame_to_lane() has the lane run Lane::on_frame().
    virtual void to_lane(std::size_t lane, LaneTask task) = 0;
    virtual void frame_to_lane(std::size_t lane, NodeId from, wire::Frame& frame) = 0;
    // Runs `task` on the core loop. Any thread may call this.
    virtual void to_core(CoreTask task) = 0;
};

}  // namespace causeway::node
