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
struct PeerHandshake {
    NodeId id;  // 0: the node wants to join
    std::string name;
    std::uint64_t uuid = 0;
    std::uint64_t boot = 0;
    std::uint32_t level = 0;  // the highest format level that its program knows
    std::string address;      // where the node listens; empty: it does not say
};

class PeerGate {
public:
    PeerGate(Core& core, Control& control, std::string version)
        : core_(core), control_(control), program_version_(std::move(version)) {}

    // These report events of the outgoing link to a peer. `level` is the highest that it knows.
    void on_connected(NodeId peer, std::uint64_t uuid, std::uint32_t level);
    void on_disconnected(NodeId peer);
    [[nodiscard]] bool is_untrusted(NodeId peer) const {
        return mismatched_or_too_old_peers_.contains(peer);
    }
    [[nodiscard]] bool may_send_frame(NodeId peer, const wire::Frame& frame) const {
        const auto* call = std::get_if<wire::Call>(&frame);
        return !is_untrusted(peer) ||
               (call != nullptr &&
                (address_by_unknown_peer_.contains(peer) || call->method == kClusterExistsMethod));
    }

    // Records a peer that says it joined after all nodes that this one knows, and returns whether
    // unknown_peer_addresses() has changed. Its frames are ignored. But while there is no leader it
    // is dialed and asked for the control state, since every node that this one knows may be gone.
    bool on_unknown_peer(const PeerHandshake& peer);
    [[nodiscard]] const std::map<NodeId, std::string>& unknown_peer_addresses() const {
        return address_by_unknown_peer_;
    }
    // Forgets the unknown peers that the control state has caught up with, and returns them.
    // The caller closes the outgoing links to them.
    std::vector<NodeId> forget_unknown_peers_now_known();

    // These return why a peer's incoming link is refused, as a line for the operator, or nullopt.
    [[nodiscard]] std::optional<std::string> why_refused(const PeerHandshake& peer) const;
    [[nodiscard]] std::optional<std::string> why_program_too_old(const PeerHandshake& peer) const;
    void admit_peer(const PeerHandshake& peer);
    void on_peer_down(NodeId peer);
    [[nodiscard]] bool is_admitted(NodeId id) const { return uuid_by_admitted_peer_.contains(id); }
    // Returns the admitted peers that are no longer members. The caller closes their links.
    [[nodiscard]] std::vector<NodeId> former_members() const;

private:
    Core& core_;
    Control& control_;
    std::string program_version_;
    std::set<NodeId> mismatched_or_too_old_peers_;
    std::map<NodeId, std::uint64_t> uuid_by_admitted_peer_;
    std::map<NodeId, std::string> address_by_unknown_peer_;
};

}  // namespace causeway::node
