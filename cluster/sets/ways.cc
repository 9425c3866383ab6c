#include "cluster/sets/ways.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"

namespace causeway::node {

void Ways::reset() {
    ways_.clear();
    feeders_.clear();
    behind_ = overloaded_ = braked_ = false;
}

void Ways::on_applied(replica::Applied& applied) {
    for (const state::PeerStatus& status : applied.ready.peers) {
        way_to(status.set).on_appended(status);
    }
    for (replica::PeerRead& read : applied.exchange.peer_reads) {
        send(read);
        pump(read.set);
    }
    for (const state::PeerStatus& status : applied.ready.peers) {
        pump(status.set);
    }
    if (!applied.ready.peers.empty()) {
        adjust_brake();
    }
}

// The receiver of a hand-back paces it frame by frame.
void Ways::pump(GroupId set) {
    const NodeId leader = view_.leader_of(set).node;
    const bool pipelined = has_backpressure() && fence_.held_for(set) == 0 && leader &&
                           view_.ports.link_has_room(leader);
    if (const auto read = way_to(set).next_read(pipelined)) {
        view_.ports.apply(set_, *read);
    }
}

void Ways::send(replica::PeerRead& read) {
    bool ahead = way_to(read.set).on_read(read, view_.clock.mono_ms());
    const NodeId leader = view_.leader_of(read.set).node;
    if (!leader) {
        return;
    }
    const bool batched = delay_.is_batching() && !ahead && read.batches.size() == 1 &&
                         fence_.held_for(read.set) == 0;
    for (state::PeerBatch& batch : read.batches) {
        view_.ports.send(
            leader, wire::PeerItems{set_, read.set, batch.first, std::move(batch.items),
                                    replica_.term(), fence_.held_for(read.set), ahead, batched});
        ahead = true;
    }
}

bool Ways::take(const wire::PeerItemsAck& ack, bool splitting) {
    Way& way = way_to(ack.to);
    const MonoMs now = view_.clock.mono_ms();
    const bool progress = way.on_ack(ack, now);
    if (!progress && splitting) {
        way.retry_soon(now);
    }
    pump(ack.to);
    adjust_brake();
    return progress;
}

void Ways::retry(GroupId set) {
    if (ways_.contains(set)) {
        way_to(set).go_back();
        pump(set);
    }
}

MonoMs Ways::tick(MonoMs now) {
    for (auto& [set, way] : ways_) {
        way.tick(now);
        pump(set);
    }
    adjust_brake();
    const MonoMs passed = now - std::exchange(ticked_at_, now);
    return braked_ ? passed : 0;
}

void Ways::beat() {
    for (const auto& [set, leader] : feeders_) {
        view_.ports.send(leader, wire::PeerItemsAck{set, set_, 0, behind_});
    }
}

void Ways::acknowledge(NodeId leader, GroupId from, std::uint64_t accepted, bool feed) {
    const bool behind = behind_ && (feed || feeders_.contains(from));
    if (behind) {
        feeders_[from] = leader;
    }
    view_.ports.send(leader, wire::PeerItemsAck{from, set_, accepted, behind});
}

void Ways::set_overloaded(bool overloaded) {
    if (std::exchange(overloaded_, overloaded) != overloaded) {
        adjust_brake();
    }
}

MonoMs Ways::acked_at(GroupId set) const {
    const auto found = ways_.find(set);
    return found == ways_.end() ? 0 : found->second.acked_at();
}

bool Ways::has_backlog() const {
    return std::ranges::any_of(ways_, [](const auto& way) { return way.second.has_backlog(); });
}

bool Ways::is_any_away() const {
    const MonoMs now = view_.clock.mono_ms();
    return std::ranges::any_of(ways_, [now](const auto& way) { return way.second.is_away(now); });
}

// A set says that it is behind only because of its own ways, so no circle of sets can hold itself.
void Ways::adjust_brake() {
    if (!has_backpressure()) {
        return;
    }
    const MonoMs now = view_.clock.mono_ms();
    bool feeds = false;
    behind_ = false;
    for (const auto& [set, way] : ways_) {
        behind_ = behind_ || way.is_long(now);
        feeds = feeds || way.feeds_long_way(now);
    }
    behind_ = behind_ || (feeds && CAUSEWAY_BUG(kBrakePassedOn));
    if (!behind_) {
        for (const auto& [set, leader] : std::exchange(feeders_, {})) {
            view_.ports.send(leader, wire::PeerItemsAck{set, set_, 0, false});
        }
    }
    const raft::Configuration& members = replica_.raft().configuration();
    const bool pressed = std::ranges::any_of(view_.snapshot_room.pressed, [&members](NodeId node) {
        return members.has_voter(node) || members.has_learner(node);
    });
    if (braked_ != (behind_ || feeds || overloaded_ || pressed)) {
        braked_ = !braked_;
        view_.ports.apply(set_, replica::SetBrake{braked_});
    }
}

}  // namespace causeway::node
