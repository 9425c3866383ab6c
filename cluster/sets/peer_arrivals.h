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
#include <string_view>
#include <vector>

#include <absl/functional/function_ref.h>

#include "cluster/sets/node_view.h"
#include "cluster/sets/publish_costs.h"
#include "cluster/sets/unlogged_order.h"
#include "cluster/wire/frames.h"

namespace causeway::node {

class PeerArrivals {
public:
    PeerArrivals(replica::Replica& replica, UnloggedOrder& order, const PublishCosts& costs,
                 const ExchangeLimits& limits)
        : replica_(replica), order_(order), costs_(costs), limits_(limits) {}

    // Notes how far each peer channel was applied when the leadership began. Before this call, a
    // QoS 0 publish that would have to wait is dropped.
    void begin(const std::map<GroupId, std::uint64_t>& accepted);

    // Returns how many publishes were dropped.
    std::uint64_t take_unlogged(wire::PeerItems& publishes);
    // Returns false if a pipelined frame follows a lost one or has nothing new. It needs no answer,
    // since a sender without an acknowledgement falls back to a single frame.
    [[nodiscard]] bool is_in_sequence(const wire::PeerItems& items);
    // Proposes as many items as their cost allows, and defers the rest. Each part is acknowledged,
    // so that a slow set does not seem offline. `number_part` returns the number for a part's
    // result. Its argument says whether an item so far may lead to items for further sets.
    using NumberPart = absl::FunctionRef<std::uint64_t(bool feed)>;
    void take_items(NodeId from, const wire::PeerItems& items, NumberPart number_part, SetMs now);

    // All commands and reads of the set wait behind the items in its log. So a sender's frames are
    // deferred while its unapplied items cost ExchangeLimits::unapplied_cost_max.
    struct DeferredFrame {
        NodeId from;
        wire::PeerItems items;
    };
    [[nodiscard]] bool defer_if_costly(NodeId from, const wire::PeerItems& items);
    // Effect: a sender's next items are expected to cost at least as much as its last ones.
    // PublishCosts does not see narrow filters, of which many can match one topic.
    void update_item_costs(const state::ItemCosts& measured);
    // Call with the result of each part. Returns the frames that are to be taken again.
    [[nodiscard]] std::vector<DeferredFrame> on_part_applied(GroupId sender);

    [[nodiscard]] std::size_t waiting_bytes() const { return waiting_bytes_; }

private:
    // A first burst is then no longer than the window of a gateway loop.
    static constexpr std::uint64_t kFirstItemCost = 8;

    struct Sender {
        std::uint64_t proposed = 0;                    // the last item that this leader knows of
        Term term;                                     // of the leader that sent what waits
        std::map<std::uint64_t, std::string> waiting;  // frames, by the item they come after
        std::deque<std::uint64_t> parts;               // the cost of each unapplied part
        std::uint64_t cost = 0;                        // the sum of `parts`
        std::uint64_t item_cost = kFirstItemCost;
        std::vector<DeferredFrame> deferred;
    };
    // Passes on the QoS 0 publishes that wait for items up to `n`.
    void release_unlogged(Sender& sender, std::uint64_t n);

    replica::Replica& replica_;
    UnloggedOrder& order_;
    const PublishCosts& costs_;
    const ExchangeLimits& limits_;
    std::map<GroupId, Sender> senders_;
    std::size_t waiting_bytes_ = 0;
    bool knows_accepted_ = false;
};

}  // namespace causeway::node
