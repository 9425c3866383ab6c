// Decides with which peers this node exchanges frames: members that have the data directory that
// the cluster knows them by, and a program that is new enough. Core and Control learn of links only
// through this gate. Deterministic; core loop only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/members/control.h"

namespace causeway::node {

// What a node says of itself in its handshake.
struct Greeting {
    NodeId id;  // 0: the node wants to join
    std::string name;
    std::uint64_t uuid = 0;
    std::uint64_t boot = 0;
    std::uint32_t level = 0;  // the highest format level that its program knows
    std::string address;      // empty: it names none
};

class PeerGate {
public:
    // `version`: of this program.
    PeerGate(Core& core, Control& control, std::string version)
        : core_(core), control_(control), version_(std::move(version)) {}

    // Events of this node's outgoing link to a peer.
    void on_connected(NodeId peer, std::uint64_t uuid);
    void on_disconnected(NodeId peer);
    [[nodiscard]] bool is_stranger(NodeId peer) const { return strangers_.contains(peer); }
    [[nodiscard]] bool speaks_to(NodeId peer, const wire::Frame& frame) const {
        const auto* call = std::get_if<wire::Call>(&frame);
        return !is_stranger(peer) ||
               (call != nullptr && (newcomers_.contains(peer) || call->method == kExistsMethod));
    }

    // Notes a newcomer, a peer that says it joined after all nodes that this one knows. Its frames
    // are ignored. But while no leader can tell of it, it is dialed and asked for the control
    // state, since every node that this one knows may be gone. True: newcomers() has changed.
    bool on_unknown(const Greeting& peer);
    // The peers that on_unknown() has noted, each with its address.
    [[nodiscard]] const std::map<NodeId, std::string>& newcomers() const { return newcomers_; }
    // Effect: forgets the newcomers that the control state has caught up with, and returns them.
    // The caller closes the outgoing links to them.
    std::vector<NodeId> forget_newcomers();

    // For a peer's incoming link. A reason is a line for the operator; nullopt: there is none.
    [[nodiscard]] std::optional<std::string> why_refused(const Greeting& peer) const;
    [[nodiscard]] std::optional<std::string> why_too_old(const Greeting& peer) const;
    void admit(const Greeting& peer);
    void on_peer_down(NodeId peer);
    // The peers whose incoming links were admitted, each with the uuid of its data directory.
    [[nodiscard]] const std::map<NodeId, std::uint64_t>& admitted() const { return admitted_; }
    // The admitted peers that are no longer members. The caller closes their links.
    [[nodiscard]] std::vector<NodeId> former_members() const;

private:
    Core& core_;
    Control& control_;
    std::string version_;
    std::set<NodeId> strangers_;  // nodes at a peer's address, but with another data directory
    std::map<NodeId, std::uint64_t> admitted_;
    std::map<NodeId, std::string> newcomers_;
};

}  // namespace causeway::node
