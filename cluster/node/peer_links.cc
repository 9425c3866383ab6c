#include "cluster/node/peer_links.h"

#include <algorithm>
#include <utility>

#include "cluster/members/address.h"
#include "cluster/members/upgrade.h"
#include "cluster/wire/codec.h"

namespace causeway::node {
namespace {

constexpr MonoMs kDialSeedsAfterMs = 3'000;
// Seeds get ids from this number on in the table of links. No node has such an id.
constexpr std::uint64_t kFirstSeedId = std::uint64_t{1} << 62U;
constexpr std::string_view kRestoredPrefix = "restored-";

PeerHandshake handshake_of(const link::Remote& peer) {
    return {peer.id,
            peer.name,
            peer.uuid,
            peer.boot,
            level_of_features(peer.features),
            peer.place.port == 0 ? "" : address_text(peer.place.host, peer.place.port)};
}

std::string origin_text(const std::string& id) {
    return id.empty() ? "was not restored" : "was restored from backup " + id;
}

}  // namespace

PeerLinks::PeerLinks(const DataDirectory& data, Core& core, Control& control,
                     OutgoingFrames& outgoing)
    : data_directory_(data),
      options_(data.options()),
      core_(core),
      control_(control),
      outgoing_frames_(outgoing),
      peer_gate_(core, control, options_.version) {}

Result<> PeerLinks::open(io::Loop& loop) {
    if (!data_directory_.has_peer_links()) {
        return {};
    }
    link::LinkOptions options;
    options.self = options_.self;
    options.cluster_id = control::handshake_id(control_.model(), options_.cluster);
    options.node_uuid = data_directory_.identity().id;
    options.boot = data_directory_.identity().boot;
    options.server = options_.link_server;
    options.client = options_.link_client;
    options.seed = options_.random;
    options.name = options_.name;
    options.loops = options_.link_loops;
    const bool apart = options_.bind.port != 0;
    options.host = apart ? options_.bind.host : options_.host;
    options.port = apart ? options_.bind.port : options_.port;
    options.announced = {options_.host, options_.port};
    options.features = handshake_features_of(options_.level);
    options.features.emplace_back(link::kRelayFeature);
    if (!options_.restored_from.empty()) {
        options.features.push_back(std::string(kRestoredPrefix) + options_.restored_from);
    }
    auto links = link::Links::open(loop, options, *this);
    if (!links) {
        const std::string& line = links.error().message;
        const bool foreign = !apart && !line.ends_with("in use") && !line.ends_with("denied");
        return fail(foreign ? line +
                                  "; if others reach this node by a name or an address that this "
                                  "machine does not have, say where to listen in cluster.bind"
                            : line);
    }
    links_ = std::move(*links);
    outgoing_frames_.attach(*links_, peer_gate_);
    update_dialed_peers();
    return {};
}

// --- dialing -----------------------------------------------------------------------------------

void PeerLinks::update_dialed_peers() {
    const control::Model& model = control_.model();
    std::vector<link::PeerAddress> peers;
    for (const auto& [id, node] : model.nodes) {
        auto [host, port] = split_address(node.address);
        peers.push_back(link::PeerAddress{id, node.name, std::move(host), port});
        peers.back().dialed = control_.links_to(id);
        peers.back().relays = node.roles.core;
        if (const auto hint = operator_given_addresses_.find(id);
            hint != operator_given_addresses_.end()) {
            peers.back().others.push_back(hint->second);
        }
        // The whole cluster may have moved while it was down, so configured addresses count too.
        for (const Member& member : options_.members) {
            if (member.name == node.name) {
                peers.back().others.push_back({member.host, member.port});
            }
        }
    }
    for (const auto& [id, address] : peer_gate_.unknown_peer_addresses()) {
        auto [host, port] = split_address(address);
        peers.push_back(link::PeerAddress{id, "", std::move(host), port});
    }
    for (std::size_t i = 0; dialing_seeds_ && i < options_.seeds.size(); ++i) {
        const auto& [host, port] = options_.seeds[i];
        if (host != options_.host || port != options_.port) {
            peers.push_back(link::PeerAddress{NodeId(kFirstSeedId + i), "", host, port});
        }
    }
    if (model.nodes.empty()) {
        for (const Member& member : options_.members) {
            peers.push_back(link::PeerAddress{member.id, member.name, member.host, member.port});
        }
    }
    links_->set_peers(std::move(peers));
}

void PeerLinks::on_control_state_changed() {
    if (!links_) {
        return;
    }
    // Links closes a connection once its peer gets a name.
    peer_gate_.forget_unknown_peers_now_known();
    update_dialed_peers();
    for (const NodeId peer : peer_gate_.former_members()) {
        links_->reject(peer, "it is no member of this cluster any more");
    }
}

// The address is used at once, because nodes that cannot find each other have no leader.
void PeerLinks::dial_operator_given_address(const control::UpdateNode& moved) {
    auto [host, port] = split_address(moved.address);
    if (links_ && port != 0 && control_.model().nodes.contains(moved.node)) {
        operator_given_addresses_[moved.node] = link::Place{std::move(host), port};
        update_dialed_peers();
    }
}

void PeerLinks::check_connectivity() {
    const MonoMs now = core_.clock().mono_ms();
    // A node that joined knows the others only from the control state. If it reaches none of them,
    // it dials its seeds, which thereby learn its address and connect to it.
    if (const auto& nodes = control_.model().nodes;
        !options_.seeds.empty() && links_ && !nodes.empty()) {
        const bool linked = std::any_of(nodes.begin(), nodes.end(), [this](const auto& node) {
            return links_->is_open(node.first);
        });
        link_last_open_at_ = linked || link_last_open_at_ == 0 ? now : link_last_open_at_;
        set_dialing_seeds(now - link_last_open_at_ >= kDialSeedsAfterMs);
    }
    // A removed gateway gets no message about its removal, so it can only go by silence.
    if (options_.core || options_.gateways_leave_ms == 0 || !options_.cut_off) {
        return;
    }
    leader_seen_at_ = control_.leader() || leader_seen_at_ == 0 ? now : leader_seen_at_;
    if (now - leader_seen_at_ >= options_.gateways_leave_ms) {
        options_.cut_off("this gateway has heard no leader of the cluster for " +
                         std::to_string(options_.gateways_leave_ms / 1000) +
                         " s (cluster.gateways_leave_after_s) and may have been removed; it joins "
                         "again at its next start");
    }
}

void PeerLinks::set_dialing_seeds(bool dialing) {
    if (std::exchange(dialing_seeds_, dialing) != dialing) {
        update_dialed_peers();
    }
}

// --- events ------------------------------------------------------------------------------------

void PeerLinks::on_connected(const link::Remote& peer) {
    link_last_open_at_ = core_.clock().mono_ms();
    set_dialing_seeds(false);
    outgoing_frames_.update_congestion(peer.id);
    peer_gate_.on_connected(peer.id, peer.uuid, level_of_features(peer.features));
}

void PeerLinks::on_disconnected(NodeId peer) {
    outgoing_frames_.update_congestion(peer);
    peer_gate_.on_disconnected(peer);
}

void PeerLinks::on_peer_up(const link::Remote& peer) {
    const PeerHandshake handshake = handshake_of(peer);
    if (const auto why = peer_gate_.why_refused(handshake)) {
        links_->reject(peer.id, *why);
        return;
    }
    if (reject_if_restored_from_other_backup(peer)) {
        return;
    }
    peer_gate_.admit_peer(handshake);
    core_.ask_lanes([id = peer.id](Lane& lane) { return lane.has_outdated_replica_on(id); },
                    [this, name = peer.name](const std::vector<bool>& left) {
                        if (std::find(left.begin(), left.end(), true) != left.end()) {
                            data_directory_.log_line(
                                name +
                                " runs an older version than the one its data has moved on "
                                "to: its copies of the data stand still until it is started "
                                "with the newer version again");
                        }
                    });
}

// Raft assumes that replicas at one position are equal, so all founders must come from the same
// backup. Later the founders are known by their data directories, and new nodes get a snapshot.
bool PeerLinks::reject_if_restored_from_other_backup(const link::Remote& peer) {
    if (!control_.model().cluster_id.empty()) {
        return false;
    }
    const auto feature =
        std::find_if(peer.features.begin(), peer.features.end(),
                     [](const auto& one) { return one.starts_with(kRestoredPrefix); });
    const std::string id =
        feature == peer.features.end() ? "" : feature->substr(kRestoredPrefix.size());
    if (id == options_.restored_from) {
        return false;
    }
    links_->reject(peer.id, peer.name + " " + origin_text(id) + ", and this node " +
                                origin_text(options_.restored_from) +
                                ": restore the same backup on every node of cluster.nodes");
    return true;
}

void PeerLinks::on_unknown(const link::Remote& peer) {
    if (peer.place.port != 0 && peer_gate_.on_unknown_peer(handshake_of(peer))) {
        update_dialed_peers();
    }
}

void PeerLinks::on_frame(NodeId from, std::uint8_t type, SharedBytes body) {
    if (!peer_gate_.is_admitted(from)) {
        return;  // The peer was rejected, and its connection is about to be closed.
    }
    auto frame = wire::decode(type, body);
    if (!frame) {
        links_->reject(from, "a malformed frame");
        return;
    }
    core_.on_frame(from, *frame);
}

void PeerLinks::add_call_handler(std::string_view method, CallHandler answer) {
    handler_by_method_[std::string(method)] = std::move(answer);
}

void PeerLinks::on_call(link::ConnectionId connection, const link::Remote& from, wire::Call call) {
    if (const auto why = peer_gate_.why_program_too_old(handshake_of(from))) {
        reply(connection, wire::Reply{call.id, false, *why});
        return;
    }
    const auto served = handler_by_method_.find(call.method);
    if (served == handler_by_method_.end() || !from.id || !control_.belongs(from.id, from.uuid)) {
        control_.on_call(connection, from.id, from.name, from.uuid, call);
        return;
    }
    served->second(call.body, [this, connection, id = call.id](const Result<std::string>& answer) {
        reply(connection,
              wire::Reply{id, answer.has_value(), answer ? *answer : answer.error().message});
    });
}

void PeerLinks::reply(std::uint64_t connection, const wire::Reply& reply) {
    if (links_) {
        links_->reply(connection, reply);
    }
}

}  // namespace causeway::node
