#include "test/sim/cluster/network.h"

namespace causeway::sim {

void Network::send(NodeId from, NodeId to, std::string bytes) {
    if (const Way& way = this->way(from, to); way.open) {
        deliver(from, to, Packet{{from, way.connection}, std::move(bytes)});
    }
}

void Network::reply(NodeId from, const Link& over, std::string bytes) {
    deliver(from, over.from, Packet{over, std::move(bytes)});
}

void Network::deliver(NodeId from, NodeId to, Packet packet) {
    Way& way = this->way(from, to);
    const NodeId dialer = packet.over.from;
    const NodeId accepter = dialer == from ? to : from;
    const NodeId relay = this->way(dialer, accepter).relay;
    if (relay && !can_relay(relay, dialer, accepter)) {
        return reset(dialer, accepter);
    }
    if (way.blocked && !relay) {
        way.held.push_back(std::move(packet));
        return;
    }
    const TimeUs delay = way.lane.next(
        world_.now(), way.extra + world_.delay(options_.delay_min, options_.delay_max));
    world_.after(delay, [this, from, to, packet = std::move(packet)]() mutable {
        const Way& dialed = packet.over.from == from ? this->way(from, to) : this->way(to, from);
        if (dialed.connection != packet.over.number) {
            return;
        }
        NetworkEnd* end = ends_.at(to);
        if (!end->frozen()) {
            end->on_bytes(from, packet.over, packet.bytes);
            return;
        }
        end->later(0, [end, from, packet = std::move(packet)] {
            end->on_bytes(from, packet.over, packet.bytes);
        });
    });
}

void Network::dial(NodeId from, NodeId to, TimeUs delay) {
    Way& way = this->way(from, to);
    if (way.up || way.dialing) {
        return;
    }
    way.dialing = true;
    world_.after(delay, [this, from, to] {
        this->way(from, to).dialing = false;
        try_connect(from, to);
    });
}

bool Network::can_relay(NodeId relay, NodeId from, NodeId to) {
    return is_open(from, relay) && is_open(relay, to) && !is_cut(from, relay) &&
           !is_cut(relay, to) && !stopped_[relay];
}

NodeId Network::find_relay(NodeId from, NodeId to) {
    for (const auto& [id, end] : ends_) {
        if (can_relay(id, from, to) && end->alive()) {
            return id;
        }
    }
    return {};
}

void Network::try_connect(NodeId from, NodeId to) {
    Way& way = this->way(from, to);
    if (way.up || way.end_owed || !ends_.at(from)->alive()) {
        return;
    }
    const NodeId relay = is_cut(from, to) ? find_relay(from, to) : NodeId{};
    const bool reachable =
        ends_.at(to)->alive() && !stopped_[to] && (relay || !is_cut(from, to)) && !stopped_[from];
    const bool arrives = reachable && ends_.at(from)->dials(to);
    if (NetworkEnd* end = ends_.at(to); !arrives || !end->knows(from)) {
        if (arrives) {
            end->later(0, [end, hello = ends_.at(from)->greeting()] { end->on_unknown(hello); });
        }
        dial(from, to, world_.delay(50 * kMs, options_.backoff_max));
        return;
    }
    way.up = true;
    way.relay = relay;
    relayed_ += relay ? 1 : 0;
    ++way.connection;
    NetworkEnd* receiver = ends_.at(to);
    if (way.down_owed) {
        way.down_owed = false;
        receiver->later(0, [receiver, from] { receiver->on_peer_down(from); });
    }
    NetworkEnd* sender = ends_.at(from);
    receiver->later(0, [receiver, hello = sender->greeting()] { receiver->on_peer_up(hello); });
    sender->later(
        world_.delay(options_.delay_min, options_.delay_max),
        [this, sender, from, to, connection = way.connection, hello = receiver->greeting()] {
            if (this->way(from, to).connection == connection) {
                this->way(from, to).open = true;
                sender->on_connected(hello);
            }
        });
}

void Network::close(NodeId from, NodeId to, TimeUs told_from, TimeUs told_to) {
    Way& way = this->way(from, to);
    if (!way.up) {
        return;
    }
    way.up = way.open = false;
    way.relay = {};
    const std::uint64_t closed = ++way.connection;
    way.down_owed = way.end_owed = true;
    NetworkEnd* sender = ends_.at(from);
    sender->later(told_from, [this, sender, from, to] {
        this->way(from, to).end_owed = false;
        sender->on_disconnected(to);
        dial(from, to, world_.delay(25 * kMs, options_.backoff_max / 4));
    });
    NetworkEnd* receiver = ends_.at(to);
    receiver->later(told_to, [this, receiver, from, to, closed] {
        Way& then = this->way(from, to);
        if (then.down_owed && then.connection == closed) {
            then.down_owed = false;
            receiver->on_peer_down(from);
        }
    });
}

void Network::started(NodeId id) {
    stopped_[id] = false;
    ++stops_[id];
    for (const auto& [peer, end] : ends_) {
        if (peer != id) {
            way(id, peer).dialing = way(id, peer).end_owed = false;
            way(peer, id).down_owed = false;  // whoever was told is dead
            dial(id, peer, world_.delay(1 * kMs, 100 * kMs));
            if (way(peer, id).connection == 0) {  // it may be new
                dial(peer, id, world_.delay(1 * kMs, 100 * kMs));
            }
        }
    }
}

void Network::died(NodeId id, bool silent) {
    for (const auto& [peer, end] : ends_) {
        if (peer == id) {
            continue;
        }
        const TimeUs told = silent ? options_.silence : world_.delay(1 * kMs, 20 * kMs);
        close(id, peer, 0, told);
        close(peer, id, told, 0);
    }
}

void Network::stopped(NodeId id) {
    stopped_[id] = true;
    const std::uint64_t stop = ++stops_[id];
    world_.after(options_.silence, [this, id, stop] {
        if (stops_[id] == stop && stopped_[id]) {
            died(id, false);
        }
    });
}

void Network::resumed(NodeId id) {
    stopped_[id] = false;
    ++stops_[id];
}

void Network::block(NodeId from, NodeId to, bool blocked) {
    Way& way = this->way(from, to);
    if (way.blocked == blocked) {
        return;
    }
    way.blocked = blocked;
    if (!blocked) {
        for (const auto& [a, b] : {std::pair(from, to), std::pair(to, from)}) {
            if (this->way(a, b).relay && !is_cut(a, b)) {
                reset(a, b);
            }
        }
        for (Packet& packet : std::exchange(way.held, {})) {
            deliver(from, to, std::move(packet));
        }
        return;
    }
    way.blocked_since = ++blockades_;
    world_.after(options_.silence, [this, from, to, since = way.blocked_since] {
        const Way& then = this->way(from, to);
        if (then.blocked && then.blocked_since == since) {
            reset(from, to);
            reset(to, from);
        }
    });
}

void Network::slow(NodeId from, NodeId to, TimeUs extra) { way(from, to).extra = extra; }

void Network::reset(NodeId from, NodeId to) {
    close(from, to, world_.delay(0, 50 * kMs), world_.delay(0, 50 * kMs));
}

void Network::heal() {
    for (const auto& [from, end] : ends_) {
        for (const auto& [to, other] : ends_) {
            if (from != to) {
                block(from, to, false);
                slow(from, to, 0);
            }
        }
    }
    options_.backoff_max = 200 * kMs;
}

}  // namespace causeway::sim
