// What other sets send to the leader of this one: the numbered items of their peer channels, and
// QoS 0 beside them. A QoS 0 publish may name the item that it must come after, and waits here
// until that item is proposed. The items are then proposed in parts, so that the publish gets
// exactly its place (INV-in-turn). Deterministic; the lane's loop only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include <absl/functional/function_ref.h>

#include "cluster/sets/node_view.h"
#include "cluster/sets/publish_costs.h"
#include "cluster/sets/unlogged_order.h"
#include "cluster/wire/frames.h"

namespace causeway::node {

class PeerChannelReceiver {
public:
    PeerChannelReceiver(replica::Replica& replica, Qos0CommandOrder& order,
                        const PublishCosts& costs, const PeerChannelLimits& limits)
        : replica_(replica), qos0_order_(order), publish_costs_(costs), limits_(limits) {}

    // Notes how far each peer channel was applied when the leadership began. Before this call, a
    // QoS 0 publish that would have to wait is dropped.
    void set_applied_item_numbers(const std::map<GroupId, std::uint64_t>& accepted);

    // Passes another set's QoS 0 publishes on, or keeps them waiting. Returns how many it dropped.
    std::uint64_t take_qos0_publishes(wire::PeerItems& publishes);
    // Returns false if a pipelined frame follows a lost one or has nothing new. It needs no answer,
    // since a sender without an acknowledgement falls back to a single frame.
    [[nodiscard]] bool is_in_sequence(const wire::PeerItems& items);
    // Proposes as many items as their cost allows, and defers the rest. Each part is acknowledged,
    // so that a slow set does not seem offline. `assign_command_number` returns the number for a
    // part's result. Its argument says whether an item so far may lead to items for further sets.
    using AssignCommandNumber = absl::FunctionRef<std::uint64_t(bool feed)>;
    void take_items(NodeId from, const wire::PeerItems& items,
                    AssignCommandNumber assign_command_number, SetMs now);

    // All commands and reads of the set wait behind the items in its log. So a sender's frames are
    // deferred while its unapplied items cost PeerChannelLimits::unapplied_cost_max.
    struct DeferredFrame {
        NodeId from;
        wire::PeerItems items;
    };
    [[nodiscard]] bool defer_if_unapplied_cost_high(NodeId from, const wire::PeerItems& items);
    // Effect: a sender's next items are expected to cost at least as much as its last ones.
    // PublishCosts ignores filters with few subscribers, of which many can match one topic.
    void update_item_costs(const state::PeerItemCostBySet& measured);
    // Call when a proposal of take_items() is applied. Returns the deferred frames to retry.
    [[nodiscard]] std::vector<DeferredFrame> on_proposed_items_applied(GroupId sender);

    [[nodiscard]] std::size_t waiting_qos0_bytes() const { return waiting_qos0_bytes_; }

private:
    // At this assumed cost, a sender's first burst is no longer than a gateway loop's window.
    static constexpr std::uint64_t kAssumedItemApplyCost = 8;

    struct SendingSet {
        std::uint64_t last_proposed_item = 0;
        Term term;  // The waiting frames were sent in this Raft term of the sender.
        std::map<std::uint64_t, std::string> qos0_by_awaited_item;
        std::deque<std::uint64_t> unapplied_proposal_costs;
        std::uint64_t unapplied_cost = 0;  // It sums `unapplied_proposal_costs`.
        std::uint64_t expected_item_cost = kAssumedItemApplyCost;
        std::vector<DeferredFrame> deferred_frames;
    };
    void release_qos0_up_to(SendingSet& sender, std::uint64_t item_number);

    replica::Replica& replica_;
    Qos0CommandOrder& qos0_order_;
    const PublishCosts& publish_costs_;
    const PeerChannelLimits& limits_;
    std::map<GroupId, SendingSet> sending_sets_;
    std::size_t waiting_qos0_bytes_ = 0;
    bool knows_applied_item_numbers_ = false;
};

}  // namespace causeway::node
