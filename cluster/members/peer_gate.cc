#include "cluster/members/peer_gate.h"

#include <utility>

#include "core/base/seeded_bug.h"
#include "core/message/level.h"

namespace causeway::node {

void PeerGate::on_connected(NodeId peer, std::uint64_t uuid, std::uint32_t level) {
    if (level < kLevelServedMin) {  // Such an old program would misread our entries.
        mismatched_or_too_old_peers_.insert(peer);
        return;
    }
    if (control_.belongs(peer, uuid)) {
        core_.on_connected(peer);
        return;
    }
    mismatched_or_too_old_peers_.insert(peer);
    if (control_.model().nodes.contains(peer)) {
        control_.founding().send_cluster_exists(peer);
    }
}

void PeerGate::on_disconnected(NodeId peer) {
    if (mismatched_or_too_old_peers_.erase(peer) == 0) {
        core_.on_disconnected(peer);
    }
}

bool PeerGate::on_unknown_peer(const PeerHandshake& peer) {
    const control::Model& model = control_.model();
    if (peer.id < model.next_node || control_.leader() || CAUSEWAY_BUG(kStateOnlyFromLeader) ||
        model.cluster_id.empty() ||
        (address_by_unknown_peer_.size() >= control::kCoreNodesMax &&
         !address_by_unknown_peer_.contains(peer.id))) {
        return false;
    }
    const bool changed =
        std::exchange(address_by_unknown_peer_[peer.id], peer.address) != peer.address;
    if (is_untrusted(peer.id)) {  // An earlier attempt has opened our link to the peer.
        control_.fetch(peer.id);
    }
    return changed;
}

std::vector<NodeId> PeerGate::forget_unknown_peers_now_known() {
    std::vector<NodeId> known;
    while (!address_by_unknown_peer_.empty() &&
           address_by_unknown_peer_.begin()->first < control_.model().next_node) {
        known.push_back(address_by_unknown_peer_.begin()->first);
        address_by_unknown_peer_.erase(address_by_unknown_peer_.begin());
    }
    return known;
}

std::optional<std::string> PeerGate::why_refused(const PeerHandshake& peer) const {
    if (!control_.belongs(peer.id, peer.uuid)) {
        return peer.name +
               " has another data directory than the one it had in this cluster; mount its volume, "
               "or if that is lost: "
               "causeway cluster repair " +
               peer.name;
    }
    return why_program_too_old(peer);
}

// A member is accepted until the new level is in force, so that it learns that it is too old.
std::optional<std::string> PeerGate::why_program_too_old(const PeerHandshake& peer) const {
    const control::Model& model = control_.model();
    // A program of kLevelServedMin knows that level, but would serve old data without raising it.
    if (peer.level < kLevelServedMin || (peer.level == kLevelServedMin && control_.awaits_rise())) {
        return peer.name +
               " runs an older program, and a rolling upgrade is not possible from its "
               "release or before its last upgrade is finished: stop all nodes, install version " +
               program_version_ + " on each, and start them";
    }
    const std::uint32_t required = peer.id ? model.level : model.level_required;
    if (peer.level >= required) {
        return std::nullopt;
    }
    return "the program of " + peer.name + " knows levels up to " + std::to_string(peer.level) +
           " and the cluster requires level " + std::to_string(required) + ": install version " +
           program_version_ + " there";
}

void PeerGate::admit_peer(const PeerHandshake& peer) {
    uuid_by_admitted_peer_[peer.id] = peer.uuid;
    if (!peer.address.empty()) {
        control_.hear_address(peer.id, peer.boot, peer.address);
    }
    core_.on_peer_up(peer.id, peer.uuid, peer.boot, peer.level);
}

void PeerGate::on_peer_down(NodeId peer) {
    if (uuid_by_admitted_peer_.erase(peer) != 0) {
        core_.on_peer_down(peer);
    }
}

std::vector<NodeId> PeerGate::former_members() const {
    std::vector<NodeId> former;
    for (const auto& [peer, uuid] : uuid_by_admitted_peer_) {
        if (!control_.belongs(peer, uuid)) {
            former.push_back(peer);
        }
    }
    return former;
}

}  // namespace causeway::node
