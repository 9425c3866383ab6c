// The connections between simulated nodes, as cluster/link makes them: each node dials every other
// one that it knows and speaks on that connection only; just the replies to its calls come back.
// Frames of a connection arrive in order, or it is reset and everything under way is lost; then
// both ends are told, each in its own time. What is cut in one direction stays in the kernel's
// buffers until the cut ends or the link has been silent too long. Then a third node relays the
// connection if it can. That is a model of cluster/link/tunnel.h, which is not simulated itself.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "cluster/members/peer_gate.h"
#include "core/base/tagged.h"
#include "test/sim/cluster/world.h"

namespace causeway::sim {

// The connection that one node has made to another, until it is reset.
struct Link {
    NodeId from;
    std::uint64_t number = 0;
};

// An end of the network: a node.
class NetworkEnd {
public:
    virtual ~NetworkEnd() = default;
    [[nodiscard]] virtual bool alive() const = 0;
    [[nodiscard]] virtual bool frozen() const = 0;
    // Whether it takes the handshake of this node. Only while it is alive, as the next two.
    [[nodiscard]] virtual bool knows(NodeId peer) const = 0;
    [[nodiscard]] virtual bool dials(NodeId peer) const = 0;
    [[nodiscard]] virtual node::PeerHandshake greeting() const = 0;
    // Effect: the action happens on the node's core loop, unless the process has died until then.
    virtual void later(TimeUs delay, Action&& action) = 0;
    virtual void on_connected(const node::PeerHandshake& peer) = 0;
    virtual void on_disconnected(NodeId peer) = 0;
    virtual void on_peer_up(const node::PeerHandshake& peer) = 0;
    virtual void on_peer_down(NodeId peer) = 0;
    virtual void on_unknown(const node::PeerHandshake& peer) = 0;
    virtual void on_bytes(NodeId from, const Link& over, const std::string& bytes) = 0;
};

struct NetworkOptions {
    TimeUs delay_min = 50;
    TimeUs delay_max = 1 * kMs;
    TimeUs silence = 3 * kSecond;  // LinkOptions::silence_ms
    TimeUs backoff_max = 1 * kSecond;
};

class Network {
public:
    Network(World& world, const NetworkOptions& options) : world_(world), options_(options) {}

    void add(NodeId id, NetworkEnd& end) { ends_[id] = &end; }
    void send(NodeId from, NodeId to, std::string bytes);
    void reply(NodeId from, const Link& over, std::string bytes);

    // The process began; it dials.
    void started(NodeId id);
    // It ended. `silent`: the machine did too, so nobody says so to the peers.
    void died(NodeId id, bool silent);
    // It is stopped for a while: the peers lose patience.
    void stopped(NodeId id);
    void resumed(NodeId id);

    // Faults.
    void block(NodeId from, NodeId to, bool blocked);
    void slow(NodeId from, NodeId to, TimeUs extra);
    void reset(NodeId from, NodeId to);
    // Effect: what one set sends another stays in its node for so long, also if both are led there.
    void hold(GroupId from, GroupId to, TimeUs span) {
        TimeUs& until = held_[{from, to}];
        until = std::max(until, world_.now() + span);
    }
    [[nodiscard]] TimeUs held_until(GroupId from, GroupId to) const {
        const auto found = held_.find({from, to});
        return found == held_.end() ? 0 : found->second;
    }
    // Effect: that replica and its peers get none of each other's Raft messages for so long.
    void deafen(NodeId node, GroupId set, TimeUs span) { deaf_ = {node, set, world_.now() + span}; }
    [[nodiscard]] bool loses(NodeId from, NodeId to, GroupId set) const {
        return world_.now() < deaf_.until && set == deaf_.set &&
               (from == deaf_.node || to == deaf_.node);
    }
    // Effect: one in so many frames of numbered items between these sets is lost, and no others.
    struct ItemLoss {
        GroupId from;
        GroupId to;
        std::uint64_t one_in = 0;
    };
    void lose_items(const ItemLoss& loss) { item_loss_ = loss; }
    [[nodiscard]] bool loses(const wire::PeerItems& items) {
        return items.first != 0 && items.from == item_loss_.from && items.to == item_loss_.to &&
               world_.random.chance(1, item_loss_.one_in);
    }
    void heal();
    // Effect: no frame takes longer from now on.
    void shorten(TimeUs delay_max) { options_.delay_max = delay_max; }
    [[nodiscard]] bool is_open(NodeId from, NodeId to) { return way(from, to).open; }
    [[nodiscard]] std::uint64_t relayed() const { return relayed_; }

private:
    static constexpr std::size_t kIdsMax = 16;
    struct Packet {
        Link over;
        std::string bytes;
    };
    struct Way {
        std::uint64_t connection = 0;  // changes with every reset
        bool up = false;
        bool open = false;  // and the sender knows that it is up
        bool dialing = false;
        bool end_owed = false;   // the sender has not been told of the last end yet
        bool down_owed = false;  // the receiver has not been told of the last end yet
        bool blocked = false;
        std::uint64_t blocked_since = 0;  // number of the blockade
        TimeUs extra = 0;
        NodeId relay;  // 0: the connection is direct
        Lane lane;
        std::vector<Packet> held;
    };
    Way& way(NodeId from, NodeId to) { return ways_.at(from.value()).at(to.value()); }
    void dial(NodeId from, NodeId to, TimeUs delay);
    [[nodiscard]] bool is_cut(NodeId a, NodeId b) { return way(a, b).blocked || way(b, a).blocked; }
    [[nodiscard]] bool can_relay(NodeId relay, NodeId from, NodeId to);
    [[nodiscard]] NodeId find_relay(NodeId from, NodeId to);
    void try_connect(NodeId from, NodeId to);
    void deliver(NodeId from, NodeId to, Packet packet);
    void close(NodeId from, NodeId to, TimeUs told_from, TimeUs told_to);

    World& world_;
    NetworkOptions options_;
    std::map<NodeId, NetworkEnd*> ends_;
    std::array<std::array<Way, kIdsMax>, kIdsMax> ways_;
    std::map<NodeId, std::uint64_t> stops_;
    std::map<NodeId, bool> stopped_;
    std::map<std::pair<GroupId, GroupId>, TimeUs> held_;
    std::uint64_t blockades_ = 0;
    std::uint64_t relayed_ = 0;
    ItemLoss item_loss_;
    struct {
        NodeId node;
        GroupId set;
        TimeUs until = 0;
    } deaf_;
};

}  // namespace causeway::sim
