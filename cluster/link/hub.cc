#include "cluster/link/hub.h"

#include <algorithm>
#include <utility>

#include "cluster/link/incoming.h"
#include "cluster/link/outgoing.h"
#include "core/base/check.h"
#include "core/io/beat.h"

namespace causeway::link {
namespace {

// Whether the connections of one line of the table serve the next line of that id.
bool goes_on(const PeerAddress& before, const PeerAddress& now) {
    return before.name == now.name && (now.dialed || !before.dialed) &&
           (!now.name.empty() || before == now);
}

}  // namespace

Hub::Hub(io::Loop& on, const LinkOptions& with, LinkEvents& to)
    : loop(on),
      options(with),
      server(with.server),
      client(with.client),
      events(to),
      random(with.seed),
      loops(on, with.loops),
      hook_(on.at_turn_end([this] { turn_end(); })) {
    CW_CHECK(server != nullptr && client != nullptr && options.times.backoff_min_ms > 0);
}

Hub::~Hub() = default;

Result<> Hub::listen() {
    io::ListenOptions listening;
    listening.host = options.host;
    listening.port = options.port;
    auto listener = io::TcpListener::listen(
        loop, listening, [this](io::StreamPtr stream) { accept(std::move(stream)); });
    if (!listener) {
        return tl::unexpected(listener.error());
    }
    listener_ = std::move(*listener);
    return {};
}

void Hub::accept(io::StreamPtr stream) {
    if (incoming_.size() >= options.accepted_max ||
        !io::TcpStream::place(stream, io::SocketUse::kLink)) {
        ++accepted.turned_away;
        return;
    }
    ++accepted.accepted;
    const ConnectionId id = next_connection_++;
    incoming_.emplace(id, std::make_unique<Incoming>(*this, id, std::move(stream)));
}

void Hub::set_peers(std::vector<PeerAddress> peers) {
    next_peers_ = std::move(peers);
    loop.again();
}

void Hub::set_contexts(std::shared_ptr<ssl_ctx_st> for_server,
                       std::shared_ptr<ssl_ctx_st> for_client, bool again) {
    server = std::move(for_server);
    client = std::move(for_client);
    again_ = again_ || again;
    loop.again();
}

void Hub::disconnected_later(NodeId peer) {
    disconnected_.push_back(peer);
    loop.again();
}

void Hub::close_later(ConnectionId connection, std::string why) {
    to_close_.emplace_back(connection, std::move(why));
    loop.again();
}

void Hub::reject(NodeId peer, std::string_view why) {
    const Peer* found = find(peer);
    if (found != nullptr && found->up) {
        close_later(*found->up, std::string(why));
    }
}

// Events may ask for more of all this; that is for the next turn's end.
void Hub::turn_end() {
    for (const NodeId peer : std::exchange(disconnected_, {})) {
        events.on_disconnected(peer);
    }
    for (const auto& [id, why] : std::exchange(to_close_, {})) {
        if (Incoming* connection = incoming(id); connection != nullptr) {
            connection->close_malformed(why);
        }
    }
    for (const NodeId id : std::exchange(left_, {})) {
        if (Peer* peer = find(id); peer != nullptr) {
            peer->outgoing->want(peer->address.dialed);
        }
    }
    if (next_peers_) {
        apply_peers();
    }
    if (std::exchange(again_, false)) {
        begin_again();
    }
    retired_.clear();
}

void Hub::apply_peers() {
    const std::vector<PeerAddress> wanted = *std::exchange(next_peers_, std::nullopt);
    std::map<NodeId, std::unique_ptr<Peer>> before;
    for (auto& peer : std::exchange(peers_, {})) {
        const NodeId id = peer->address.id;
        before.emplace(id, std::move(peer));
    }
    by_id_.clear();
    for (const PeerAddress& address : wanted) {
        if (!address.id || address.id == options.self || find(address.id) != nullptr) {
            continue;
        }
        const auto same = before.find(address.id);
        if (same != before.end() && goes_on(same->second->address, address)) {
            peers_.push_back(std::move(same->second));
            before.erase(same);
            if (Peer& peer = *peers_.back(); peer.address != address) {
                peer.address = address;
                peer.outgoing->set_address(address);
                if (address.dialed) {
                    peer.outgoing->want(true);
                }
            }
        } else {
            peers_.push_back(std::make_unique<Peer>());
            peers_.back()->address = address;
            peers_.back()->outgoing = std::make_unique<Outgoing>(*this, address);
        }
        by_id_.emplace(address.id, peers_.back().get());
    }
    for (auto& [id, peer] : before) {
        drop(std::move(peer));
    }
}

void Hub::begin_again() {
    for (const auto& peer : peers_) {
        peer->outgoing->begin_again();
    }
    std::vector<ConnectionId> open;  // The table changes while they are closed.
    for (const auto& [id, connection] : incoming_) {
        open.push_back(id);
    }
    for (const ConnectionId id : open) {
        if (Incoming* connection = incoming(id);
            connection != nullptr && !connection->is_still_trusted()) {  // The owner is told.
            connection->close();
        }
    }
}

void Hub::drop(std::unique_ptr<Peer> peer) {
    const bool was_open = peer->outgoing->in_use().is_open();
    peer->outgoing.reset();
    if (was_open) {
        events.on_disconnected(peer->address.id);
    }
    if (peer->up) {
        incoming(*peer->up)->close();
        events.on_peer_down(peer->address.id);
    }
}

Hub::Peer* Hub::find(NodeId id) {
    const auto found = by_id_.find(id);
    return found != by_id_.end() ? found->second : nullptr;
}

const Hub::Peer* Hub::find(NodeId id) const { return const_cast<Hub*>(this)->find(id); }

Outgoing* Hub::outgoing(NodeId peer) {
    Peer* found = find(peer);
    return found != nullptr ? &found->outgoing->in_use() : nullptr;
}

Incoming* Hub::incoming(ConnectionId connection) {
    const auto found = incoming_.find(connection);
    return found != incoming_.end() ? found->second.get() : nullptr;
}

std::unique_ptr<Transport> Hub::connect(const Place& place, std::shared_ptr<ssl_ctx_st> tls,
                                      Transport::Handler& owner) {
    io::ConnectOptions to;
    to.host = place.host;
    to.port = place.port;
    to.tls = std::move(tls);
    to.any_server_name = true;  // Who it is: certified_name().
    return loops.connect({to, static_cast<unsigned>(options.times.silence_ms)}, owner);
}

MonoMs Hub::until_tick(MonoMs silence_ms) const {
    return io::until_beat(loop.now_ms(), std::max<MonoMs>(silence_ms / kSilentTicksMax, 1));
}

std::optional<DirectlyLinkedPeer> Hub::neighbour(NodeId peer) const {
    const Peer* found = find(peer);
    if (found == nullptr || found->address.name.empty() || !found->outgoing->is_open()) {
        return std::nullopt;
    }
    return found->outgoing->first_hop();
}

std::vector<DirectlyLinkedPeer> Hub::relays() const {
    std::vector<DirectlyLinkedPeer> all;
    for (const auto& peer : peers_) {
        if (peer->outgoing->can_relay()) {
            all.push_back(peer->outgoing->first_hop());
        }
    }
    return all;
}

bool Hub::knows(NodeId id, std::string_view name) const {
    const Peer* found = find(id);
    return found != nullptr && !found->address.name.empty() && found->address.name == name;
}

void Hub::came_up(Incoming& connection) {
    Peer* peer = find(connection.remote().id);
    if (peer == nullptr) {
        return;  // A joining node.
    }
    if (peer->up) {
        ++accepted.replaced;
        incoming(*peer->up)->close();
    }
    peer->up = connection.id();
    events.on_peer_up(connection.remote());
    peer->outgoing->hurry(connection.remote().place);
}

void Hub::stays(const Incoming& connection) {
    if (Peer* peer = find(connection.remote().id); peer != nullptr) {
        peer->outgoing->want(true);
    }
}

void Hub::retire(Incoming& connection) {
    const auto found = incoming_.find(connection.id());
    retired_.push_back(std::move(found->second));
    incoming_.erase(found);
    loop.again();
    Peer* peer = find(connection.remote().id);
    if (peer == nullptr || peer->up != connection.id()) {
        return;
    }
    peer->up.reset();
    if (!peer->address.dialed) {
        left_.push_back(peer->address.id);
    }
    peer->bytes_received += connection.bytes_received;
    peer->frames_received += connection.frames_received;
    events.on_peer_down(peer->address.id);
}

Status Hub::status() const {
    Status status;
    status.accepted = accepted;
    status.accepted.connections = incoming_.size();
    for (const auto& peer : peers_) {
        PeerStatus& one = status.peers.emplace_back();
        peer->outgoing->fill(one);
        one.up = peer->up.has_value();
        one.bytes_received = peer->bytes_received;
        one.frames_received = peer->frames_received;
        if (peer->up) {
            const Incoming& connection = *incoming_.at(*peer->up);
            one.bytes_received += connection.bytes_received;
            one.frames_received += connection.frames_received;
        }
    }
    return status;
}

}  // namespace causeway::link
