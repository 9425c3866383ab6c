// What a node says to the other nodes and knows of them: who is heard, whose clocks agree, and
// which node leads each set. It passes frames on to the lanes that hold the sets (lane.h), and
// tells them what they need of all that. Everything comes in as an event and leaves through ports,
// so that the same code runs on threads and sockets and in the simulation.
//
// Deterministic; core loop only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <type_traits>
#include <utility>
#include <vector>

#include "cluster/control/model.h"
#include "cluster/sets/lane.h"

namespace causeway::node {

// The control group's end on this node (control.h), as Core sees it: what concerns the group, and
// what a node hears of others. Core loop.
class ControlEnd {
public:
    virtual ~ControlEnd() = default;
    virtual void on_tick() = 0;
    virtual void end_turn() = 0;
    // False: an older program could still open the data directory, so it follows no set.
    [[nodiscard]] virtual bool admits_entries() const = 0;
    virtual void on_appended(std::uint64_t seq) = 0;
    // For the control group, or for a set that this node does not hold.
    virtual void step(GroupId group, raft::Message message) = 0;
    virtual void take(NodeId from, wire::SnapshotChunk& chunk) = 0;
    virtual void take(NodeId from, const wire::SnapshotAck& ack) = 0;
    virtual void on_ping(NodeId from, const wire::Ping& ping) = 0;
    // Effect: names the control group in a ping if it is led here.
    virtual void add_led(wire::Ping& ping) const = 0;
    virtual void on_connected(NodeId peer) = 0;
    virtual void on_disconnected(NodeId peer) = 0;
    virtual void on_peer_down(NodeId peer) = 0;
    virtual void on_peer_restarted(NodeId peer) = 0;
};

// Large because it is the one place where the events of links, lanes and the control group meet.
class Core {
public:
    // The lanes must exist.
    Core(const CoreOptions& options, Clock& clock, NodePorts& ports, LaneMail& mail);

    // Effect: what concerns the control group goes there. Before the first event; without it
    // nothing of the kind is known. It must outlive this object.
    void attach(ControlEnd& control) { control_ = &control; }
    [[nodiscard]] const CoreOptions& options() const { return options_; }
    [[nodiscard]] Clock& clock() const { return clock_; }
    // Effect: so many nodes hold sets.
    void set_nodes(std::size_t nodes) { options_.nodes = nodes; }
    // Effect: the clocks have to agree anew.
    void distrust_clocks() { set_wall_at_boot(0); }
    void set_disk_low(bool low);  // as DiskWatch has it
    [[nodiscard]] bool disk_low() const { return disk_low_; }

    // The random number of a peer's data directory as it said itself; 0: not heard yet.
    [[nodiscard]] std::uint64_t uuid_of(NodeId peer) const;
    // The highest level that a peer's program knows; 0: it is not there.
    [[nodiscard]] std::uint32_t level_of(NodeId peer) const;
    // The peer spoke a moment ago.
    [[nodiscard]] bool hears(NodeId peer) const;
    // Says the same of this moment, on any thread.
    [[nodiscard]] std::function<bool(NodeId)> heard_now() const;
    // Of the peer's wall clock, against ours; nullopt: it has not told it lately.
    [[nodiscard]] std::optional<std::int64_t> clock_ahead_ms(NodeId peer) const;
    [[nodiscard]] LeaderOfSet leader_of(GroupId set) const;

    // --- to the lanes --------------------------------------------------------------------------

    // Effect: every lane runs a copy of `task`.
    template <typename Task>
    void tell_lanes(const Task& task) {
        for (std::size_t lane = 0; lane < options_.lanes; ++lane) {
            mail_.to_lane(lane, task);
        }
    }
    // Effect: `question` runs on the lane of `set`, and `take` here with what it returned.
    template <typename Question, typename Take>
    void ask_lane(GroupId set, Question question, Take take) {
        ask(options_.lane_of(set), std::move(question), std::move(take));
    }
    // The same for every lane. `take` gets a vector of their answers.
    template <typename Question, typename Take>
    void ask_lanes(const Question& question, Take take);
    void tell_lane(GroupId set, LaneMail::LaneTask task) {
        mail_.to_lane(options_.lane_of(set), std::move(task));
    }

    // Effect: the empty replica of `child` is filled from this node's table of `parent`, and is
    // its only voter. Nothing happens unless the parent is prepared for it here, and the replica
    // has never been in any term. Only one node may ever be told so for a child.
    void found_mirror(GroupId parent, GroupId child);

    // --- events --------------------------------------------------------------------------------

    // Every 10 ms of the boot clock, or every `ping_ms` on a node where nothing waits. After a
    // stall once.
    void on_tick();
    // An append of the control group is durable.
    void on_appended(std::uint64_t seq);
    void on_frame(NodeId from, wire::Frame& frame);
    // A gateway loop of this node was made: it is told who leads.
    void on_new_loop(wire::LoopId loop);
    // The way out to a peer is open, or was reset with all that was under way.
    void on_connected(NodeId peer);
    void on_disconnected(NodeId peer);
    // The peer's way to us: who it is and what it knows, and that it was reset.
    void on_peer_up(NodeId peer, std::uint64_t uuid, std::uint64_t boot,
                    std::uint32_t level = kLevel);
    void on_peer_down(NodeId peer);
    // Once at the end of each turn with any event.
    void end_turn();

    // --- from the lanes ------------------------------------------------------------------------

    // This node began to serve the set, or with no node in `leader` ceased to.
    void on_led(const LeaderOfSet& leader);
    // For a set of which the node has no replica.
    void on_not_held(wire::RaftFrame& frame);
    // The streams of other processes to a set that is served here since `since`.
    void on_streams(GroupId set, MonoMs since, const std::vector<state::LiveStream>& streams);
    void send_to_all(const wire::Frame& frame);

private:
    struct Peer {
        std::uint64_t uuid = 0;
        std::uint64_t boot = 0;
        std::uint32_t level = 0;
        bool up = false;  // their way to us
        MonoMs heard_at = 0;
        MonoMs down_at = 0;
        std::uint64_t wall_ms = 0;  // as of pinged_at
        MonoMs pinged_at = 0;
    };

    template <typename Question, typename Take>
    void ask(std::size_t index, Question question, Take take);
    void take(NodeId from, wire::Ping& ping);
    template <typename Message>
    void take(NodeId from, Message& message);
    void learn_leader(const LeaderOfSet& leader);
    void set_leader(const LeaderOfSet& leader);
    [[nodiscard]] wire::Ping ping() const;
    void compare_clocks();
    void notice_stall(MonoMs now);
    void find_leaderless();
    void set_wall_at_boot(std::uint64_t wall_ms, std::uint64_t error_ms = 0);

    CoreOptions options_;
    Clock& clock_;
    NodePorts& ports_;
    LaneMail& mail_;
    ControlEnd* control_ = nullptr;
    std::map<NodeId, Peer> peers_;
    std::map<GroupId, LeaderOfSet> leaders_;  // of the founding sets, and of all that were heard of
    std::map<GroupId, Term> led_;          // the sets that are served here
    std::map<GroupId, MonoMs> led_at_;     // when a leader of each was last heard
    std::set<GroupId> leaderless_;
    bool disk_low_ = false;
    AgreedWallClock wall_;
    MonoMs pinged_at_ = 0;
    MonoMs woke_at_ = 0;     // from its last stall
    MonoMs agreed_at_ = 0;   // a majority of the clocks
    bool ping_due_ = false;  // who leads has changed
};

template <typename Question, typename Take>
void Core::ask(std::size_t index, Question question, Take take) {
    mail_.to_lane(index, [&mail = mail_, question = std::move(question),
                          take = std::move(take)](Lane& lane) mutable {
        mail.to_core([answer = question(lane), take = std::move(take)](Core&) mutable {
            take(std::move(answer));
        });
    });
}

template <typename Question, typename Take>
void Core::ask_lanes(const Question& question, Take take) {
    using Told = std::invoke_result_t<const Question&, Lane&>;
    const auto all =
        std::make_shared<std::pair<std::vector<Told>, Take>>(std::vector<Told>(), std::move(take));
    for (std::size_t lane = 0; lane < options_.lanes; ++lane) {
        ask(lane, question, [all, lanes = options_.lanes](Told answer) {
            all->first.push_back(std::move(answer));
            if (all->first.size() == lanes) {
                all->second(std::move(all->first));
            }
        });
    }
}

}  // namespace causeway::node
