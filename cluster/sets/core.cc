#include "cluster/sets/core.h"

#include <algorithm>
#include <utility>

#include <absl/container/inlined_vector.h>

namespace causeway::node {
namespace {

// Three pings.
constexpr MonoMs kHearsMs = 1'500;

}  // namespace

Core::Core(const CoreOptions& options, Clock& clock, NodePorts& ports, LaneMail& mail)
    : options_(options), clock_(clock), ports_(ports), mail_(mail) {
    compare_clocks();
    for (const GroupId set : options_.founding_sets) {
        leaders_[set] = LeaderOfSet{set, NodeId{}, Term{}};
    }
}

void Core::set_disk_low(bool low) {
    if (std::exchange(disk_low_, low) != low) {
        tell_lanes([low](Lane& lane) { lane.view().disk_low = low; });
    }
}

void Core::found_mirror(GroupId parent, GroupId child) {
    const auto prepared_at = [parent, child](Lane& lane) {
        const SetReplica* held = lane.find_set(parent);
        return held != nullptr && held->is_prepared_for(child) ? held->split().kept_from : Index{};
    };
    ask_lane(parent, prepared_at, [this, parent, child](Index prepared) {
        tell_lane(child, [parent, child, prepared](Lane& lane) {
            if (SetReplica* empty = lane.find_set(child); empty != nullptr && prepared) {
                empty->found(parent, prepared);
            }
        });
    });
}

// --- time --------------------------------------------------------------------------------------

void Core::on_tick() {
    if (control_ != nullptr) {
        control_->on_tick();
    }
    // The tick of a node that rests may come a little early, and must not miss its ping.
    constexpr MonoMs kEarlyMs = 10;
    const MonoMs now = clock_.mono_ms();
    notice_stall(now);
    if (ping_due_ || now + kEarlyMs >= pinged_at_ + options_.ping_ms) {
        pinged_at_ = now;
        ping_due_ = false;
        compare_clocks();
        find_leaderless();
        send_to_all(ping());
    }
}

// What the others have said meanwhile may still be in the sockets.
void Core::notice_stall(MonoMs now) {
    constexpr MonoMs kStallMs = 2'000;
    woke_at_ = now - pinged_at_ >= kStallMs ? now : woke_at_;
}

void Core::on_appended(std::uint64_t seq) { control_->on_appended(seq); }

void Core::end_turn() {
    if (control_ != nullptr) {
        control_->end_turn();
    }
}

wire::Ping Core::ping() const {
    wire::Ping ping;
    ping.wall_ms = clock_.wall_ms();
    for (const auto& [set, term] : led_) {
        ping.led.push_back(wire::Led{set, term, Index{}});
    }
    if (control_ != nullptr) {
        control_->add_led(ping);
    }
    return ping;
}

void Core::send_to_all(const wire::Frame& frame) {
    for (const auto& [id, peer] : peers_) {
        ports_.send(id, frame);
    }
}

// A leader keeps the set's date on the clock in the middle of those it knows (the earlier of two),
// and only if a majority agrees about it: one wrong clock moves nothing.
void Core::compare_clocks() {
    constexpr std::uint64_t kApartMs = 10'000;
    constexpr MonoMs kFreshMs = 2'000;
    // What they agreed about goes on with the boot clock, whatever becomes of theirs.
    constexpr MonoMs kTrustMs = 24 * 3'600'000;
    const MonoMs now = clock_.mono_ms();
    absl::InlinedVector<std::uint64_t, 8> walls{clock_.wall_ms()};
    for (const auto& [id, peer] : peers_) {
        if (peer.wall_ms != 0 && now - peer.pinged_at <= kFreshMs) {
            walls.push_back(peer.wall_ms + (now - peer.pinged_at));
        }
    }
    std::sort(walls.begin(), walls.end());
    const std::uint64_t middle = walls[(walls.size() - 1) / 2];
    const auto first =
        std::lower_bound(walls.begin(), walls.end(), middle - std::min(middle, kApartMs));
    const auto end = std::upper_bound(first, walls.end(), middle + kApartMs);
    const bool trusted = static_cast<std::size_t>(end - first) * 2 > options_.nodes && middle > now;
    if (trusted) {
        set_wall_at_boot(middle - now, *std::prev(end) - *first);
        agreed_at_ = now;
    } else if (now - agreed_at_ >= kTrustMs) {
        set_wall_at_boot(0);
    }
}

void Core::set_wall_at_boot(std::uint64_t wall_ms, std::uint64_t error_ms) {
    if (const AgreedWallClock wall{wall_ms, error_ms}; wall != wall_) {
        wall_ = wall;
        tell_lanes([wall](Lane& lane) { lane.view().agreed_wall_clock = wall; });
    }
}

// --- who leads ---------------------------------------------------------------------------------

LeaderOfSet Core::leader_of(GroupId set) const {
    const auto found = leaders_.find(set);
    return found == leaders_.end() ? LeaderOfSet{set, {}, {}} : found->second;
}

void Core::on_led(const LeaderOfSet& leader) {
    if (leader.node) {
        led_[leader.set] = leader.term;
        learn_leader(leader);
        return;
    }
    led_.erase(leader.set);
    if (leader_of(leader.set).node == options_.self) {
        set_leader(leader);
    }
}

void Core::learn_leader(const LeaderOfSet& leader) {
    // A child is heard of before the control state has it. No more sets than slots can exist.
    if (!leader.set || (leaders_.size() >= kSlots && !leaders_.contains(leader.set))) {
        return;
    }
    const LeaderOfSet known = leader_of(leader.set);
    if (leader.term < known.term || (leader.term == known.term && leader.node == known.node)) {
        return;
    }
    ping_due_ = ping_due_ || leader.node == options_.self;
    set_leader(leader);
    ports_.queues_ready({});  // what its predecessor had to say may be lost
}

void Core::set_leader(const LeaderOfSet& leader) {
    leaders_[leader.set] = leader;
    tell_lanes([leader](Lane& lane) { lane.on_leader(leader); });
    ports_.tell_loops(leader);
}

void Core::find_leaderless() {
    const MonoMs now = clock_.mono_ms();
    std::set<GroupId> leaderless;
    for (const auto& [set, leader] : leaders_) {
        MonoMs& led_at = led_at_.try_emplace(set, now).first->second;
        const auto peer = peers_.find(leader.node);
        led_at = leader.node == options_.self ? now
                 : peer != peers_.end()       ? std::max(led_at, peer->second.heard_at)
                                              : led_at;
        if (now - std::max(led_at, woke_at_) >= kHearsMs) {
            leaderless.insert(set);
        }
    }
    if (leaderless != leaderless_) {
        leaderless_ = leaderless;
        tell_lanes([leaderless](Lane& lane) { lane.view().leaderless_sets = leaderless; });
    }
}

void Core::on_new_loop(wire::LoopId loop) {
    for (const auto& [set, leader] : leaders_) {
        ports_.tell_loop(loop, leader);
    }
}

// --- peers -------------------------------------------------------------------------------------

void Core::on_connected(NodeId peer) {
    peers_.try_emplace(peer);
    tell_lanes([peer](Lane& lane) { lane.on_outgoing_link_open(peer); });
    if (control_ != nullptr) {
        control_->on_connected(peer);
    }
    ports_.tell_loops(PeerLinkReset{peer});
    ports_.send(peer, ping());
}

void Core::on_disconnected(NodeId peer) {
    peers_.try_emplace(peer);
    if (control_ != nullptr) {
        control_->on_disconnected(peer);
    }
    ports_.tell_loops(PeerLinkReset{peer});
}

void Core::on_peer_up(NodeId id, std::uint64_t uuid, std::uint64_t boot, std::uint32_t level) {
    tell_lanes([who = NodeIncarnation{id, uuid, boot}, level](Lane& lane) { lane.on_incoming_link_open(who, level); });
    Peer& peer = peers_[id];
    peer.level = level;
    peer.uuid = uuid;
    peer.up = true;
    peer.heard_at = clock_.mono_ms();
    if (std::exchange(peer.boot, boot) != boot && control_ != nullptr) {
        control_->on_peer_restarted(id);
    }
}

void Core::on_peer_down(NodeId id) {
    Peer& peer = peers_[id];
    peer.up = false;
    peer.down_at = clock_.mono_ms();
    tell_lanes([id](Lane& lane) { lane.on_incoming_link_closed(id); });
    if (control_ != nullptr) {
        control_->on_peer_down(id);
    }
    ports_.tell_loops(PeerLinkReset{id});
}

std::uint64_t Core::uuid_of(NodeId peer) const {
    const auto found = peers_.find(peer);
    return peer == options_.self ? options_.uuid : found == peers_.end() ? 0 : found->second.uuid;
}

std::uint32_t Core::level_of(NodeId peer) const {
    const auto found = peers_.find(peer);
    return found != peers_.end() && found->second.up ? found->second.level : 0;
}

bool Core::hears(NodeId peer) const {
    const auto found = peers_.find(peer);
    return peer == options_.self || (found != peers_.end() && found->second.up &&
                                     clock_.mono_ms() - found->second.heard_at <= kHearsMs);
}

std::function<bool(NodeId)> Core::heard_now() const {
    std::vector<NodeId> heard{options_.self};
    for (const auto& [id, peer] : peers_) {
        if (hears(id)) {
            heard.push_back(id);
        }
    }
    return [heard](NodeId id) { return std::find(heard.begin(), heard.end(), id) != heard.end(); };
}

std::optional<std::int64_t> Core::clock_ahead_ms(NodeId peer) const {
    const auto found = peers_.find(peer);
    if (found == peers_.end() || found->second.wall_ms == 0 || !hears(peer)) {
        return std::nullopt;
    }
    const MonoMs since_ms = clock_.mono_ms() - found->second.pinged_at;
    return static_cast<std::int64_t>(found->second.wall_ms + since_ms - clock_.wall_ms());
}

// --- frames ------------------------------------------------------------------------------------

template <typename Message>
void Core::take(NodeId from, Message& message) {
    if constexpr (kIsOneOf<Message, wire::RaftFrame>) {
        if (message.message.from == from) {
            on_not_held(message);
        }
    } else if constexpr (kIsOneOf<Message, wire::SnapshotChunk, wire::SnapshotAck>) {
        if (control_ != nullptr) {
            control_->take(from, message);
        }
    } else if constexpr (kIsOneOf<Message, wire::StreamOpened, wire::Welcome, wire::StreamRefused,
                                  wire::StreamNews, wire::RecordsRead>) {
        const wire::LoopId loop = message.loop;
        ports_.tell_loop(loop, std::move(message));
    } else if constexpr (kIsOneOf<Message, wire::RecordsChanged, wire::SlowEntries>) {
        ports_.tell_loops(message);
    } else if constexpr (kIsOneOf<Message, wire::QueuesReady>) {
        if (!message.queues.empty()) {
            ports_.queues_ready(std::move(message.queues));
        }
    }
}

void Core::on_frame(NodeId from, wire::Frame& frame) {
    peers_[from].heard_at = clock_.mono_ms();
    // Before its ping, perhaps.
    if (const auto* items = std::get_if<wire::PeerItems>(&frame);
        items != nullptr && items->term > leader_of(items->from).term) {
        learn_leader(LeaderOfSet{items->from, from, items->term});
    }
    if (const GroupId set = set_of(frame); set != control::kControlGroup) {
        const bool raft = std::holds_alternative<wire::RaftFrame>(frame);
        if (!raft || control_ == nullptr || control_->admits_entries()) {
            mail_.frame_to_lane(options_.lane_of(set), from, frame);
        }
    } else {
        std::visit([this, from](auto& what) { this->take(from, what); }, frame);
    }
}

void Core::on_not_held(wire::RaftFrame& frame) {
    if (control_ != nullptr) {
        control_->step(frame.group, std::move(frame.message));
    }
}

void Core::take(NodeId from, wire::Ping& ping) {
    Peer& peer = peers_[from];
    peer.wall_ms = ping.wall_ms;
    peer.pinged_at = clock_.mono_ms();
    if (wall_.date_at_boot_ms == 0) {
        compare_clocks();  // else with the next ping of our own: it looks at every node
    }
    if (control_ != nullptr) {
        control_->on_ping(from, ping);
    }
    for (const wire::Led& led : ping.led) {
        learn_leader(LeaderOfSet{led.group, from, led.term});
    }
    for (const auto& [set, leader] : leaders_) {
        if (leader.node == from && std::ranges::count(ping.led, set, &wire::Led::group) == 0) {
            set_leader({set, NodeId{}, leader.term});  // it says that it does not lead any more
        }
    }
}

// --- gateways ----------------------------------------------------------------------------------

// INV-dead-gateway: 8 s of silence since its last word or since this node leads or woke, or 2 s
// after its connection was closed. Older boots of a node die with the HELLO of the newer one, or by
// silence here.
void Core::on_streams(GroupId set, MonoMs since, const std::vector<state::LiveStream>& streams) {
    const MonoMs now = clock_.mono_ms();
    notice_stall(now);
    const MonoMs listens_since = std::max(since, woke_at_);
    for (const state::LiveStream& stream : streams) {
        MonoMs heard = listens_since;
        MonoMs gone_at = 0;
        for (const auto& [node, peer] : peers_) {
            if (peer.uuid != stream.node || peer.boot != stream.boot) {
                continue;
            }
            heard = std::max(heard, peer.heard_at);
            gone_at = peer.up ? 0 : std::max(peer.down_at, listens_since);
        }
        const bool silent = now - heard >= options_.gateway_silence_ms;
        const bool gone = gone_at != 0 && now - gone_at >= options_.gateway_disconnect_grace_ms;
        if (silent || gone) {
            tell_lane(set, [set, since, dead = stream.stream](Lane& lane) {
                SetReplica* led = lane.find_set(set);
                if (led != nullptr && led->serving() && led->leadership()->leading_since == since) {
                    led->declare_dead(dead);
                }
            });
        }
    }
}

}  // namespace causeway::node
