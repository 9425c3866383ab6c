// The control group at work on this node: brings commands to whoever leads it, answers the calls of
// other nodes, fetches the control state where no replica brings it, and, on the leader, sees to
// the cluster (control_leader.h).
//
// control.cc the turn and the state · control_calls.cc calls and requests ·
// control_spread.cc a change is known everywhere before it is answered · control_growth.cc splits.
// Deterministic; core loop only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "cluster/members/calls.h"
#include "cluster/members/cluster_view.h"
#include "cluster/members/control_group.h"
#include "cluster/members/control_leader.h"
#include "cluster/members/founding.h"
#include "cluster/members/split_coordinator.h"
#include "cluster/members/state_waits.h"
#include "cluster/sets/core.h"

namespace causeway::node {

struct ControlOptions {
    NodeId self;
    std::uint64_t uuid = 0;
    std::uint64_t boot = 0;
    std::string name;     // of this node
    std::string address;  // ADDRESS:PORT where others reach it
    control::Roles roles;
    std::string version;  // of the program
    std::string cluster;
    // Those the cluster begins with, in order of their ids 1, 2, 3 …; empty on a node that joined.
    std::vector<Founder> founders;
    std::uint32_t sets = 1;
    std::uint32_t voters_per_set = 3;
    MonoMs balance_ms = 30'000;    // 0: leaderships are not spread
    std::uint32_t level = kLevel;  // as in NodeOptions
    MonoMs finish_upgrade_ms = 3'600'000;
    MonoMs gateways_leave_ms = 0;  // as in NodeOptions
    // So often the leader asks for reports and acts on them. An order or a record that had no
    // effect is given again after two rounds.
    MonoMs round_ms = 500;
    MonoMs grow_after_ms = 0;  // a set that is hot for so long splits by itself; 0: none does
    std::uint32_t hot_load = kHotLoadPermille;
    MonoMs spread_after_ms = 0;  // a prefix that is busy for so long is spread; 0: none is
    // A split is given up when a node of it is silent, or its child gets no further, for so long.
    MonoMs split_patience_ms = 30'000;
};

// The call by which the programs of two nodes speak, beside the control group.
inline constexpr std::string_view kAskMethod = "ask";

// What an operator is told while Control::awaits_rise() holds.
inline constexpr std::string_view kAwaitsRise =
    "the data is of an older release, and is upgraded before the hub serves; that needs a "
    "majority of the control group, so stop every node that runs the older program, and start it "
    "with this one";

// The name of a data directory among the nodes: its random number.
std::string uuid_text(std::uint64_t uuid);

// Large because a command takes one way through it, from any node to the leader and, once it is
// known everywhere, back. Each step of that way waits on the same state and leader.
class Control final : public ControlEnd {
public:
    Control(const ControlOptions& options, Core& core, Clock& clock, NodePorts& ports,
            ControlPorts& control);

    [[nodiscard]] ControlGroup& group() { return group_; }
    [[nodiscard]] Calls& calls() { return calls_; }
    [[nodiscard]] Founding& founding() { return founding_; }
    [[nodiscard]] ControlStateWaits& waits() { return waits_; }
    [[nodiscard]] const control::Model& model() const { return group_.model(); }
    // Effect: what the disk held is known, and who may lead is settled. Once, before any event.
    void begin();
    // Whether a node that shows this name, id and data directory is the one we know. A wiped disk
    // has another number, so what it says is not heard: it once said things it has forgotten.
    [[nodiscard]] bool belongs(NodeId id, std::uint64_t uuid) const;
    // Whether the data is below kLevelServedMin, and this node knows of no rise yet.
    [[nodiscard]] bool awaits_rise() const;
    // Of the control group; 0: none is known.
    [[nodiscard]] NodeId leader() const;
    // Whether this node is meant to have a link with that one. Two that are only gateways have
    // none.
    [[nodiscard]] bool links_to(NodeId peer) const;
    // The node that is sent the calls for that one.
    [[nodiscard]] NodeId way_to(NodeId node) const;
    // Nothing waits for a tick, so one with each ping is enough.
    [[nodiscard]] bool rests() const {
        return group_.replica() == nullptr && calls_.empty() && proposals_.empty() &&
               waits_.empty();
    }
    // Effect: `take` gets what this node says of itself, once its lanes have answered.
    void own_report(absl::AnyInvocable<void(NodeReport)> take);
    // Effect: this node founds the set, if it is the founder of such a newcomer.
    void found_newcomer(GroupId set);
    // Effect: asks that node for the control state, and takes it if it is newer.
    void fetch(NodeId from);

    // --- from Core -----------------------------------------------------------------------------
    void on_tick() override;
    void end_turn() override;
    [[nodiscard]] bool admits_entries() const override;
    void on_appended(std::uint64_t seq) override { group_.on_appended(seq); }
    void step(GroupId group, raft::Message message) override;
    void take(NodeId from, wire::SnapshotChunk& chunk) override { group_.take(from, chunk); }
    void take(NodeId from, const wire::SnapshotAck& ack) override { group_.take(from, ack); }
    void on_ping(NodeId from, const wire::Ping& ping) override;
    void add_led(wire::Ping& ping) const override;
    void on_connected(NodeId peer) override;
    void on_disconnected(NodeId peer) override;
    void on_peer_down(NodeId peer) override { group_.on_peer_down(peer); }
    void on_peer_restarted(NodeId peer) override { group_.on_peer_restarted(peer); }

    // --- from ControlPorts and the links -------------------------------------------------------
    void on_saved(Index applied, bool replica) { group_.on_saved(applied, replica); }
    // Effect: the cluster looks otherwise: who may lead, how many nodes there are.
    void on_changed();
    // `from` 0: a node that joins; `name` and `uuid` are what its certificate and hello say.
    void on_call(std::uint64_t connection, NodeId from, std::string_view name, std::uint64_t uuid,
                 const wire::Call& call);
    void on_reply(NodeId from, const wire::Reply& reply) { calls_.on_reply(from, reply); }

    // Effect: the control group is told where the peer, at its `boot`-th start, says that it
    // listens. Once: an operator may say something else afterwards (UpdateNode).
    void hear_address(NodeId peer, std::uint64_t boot, std::string address);

    // --- from an operator ----------------------------------------------------------------------
    using Answered = absl::AnyInvocable<void(Answer)>;
    // Effect: the command is applied, by way of the leader, within 5 s. A change of documents or
    // of the active rules is known to the nodes that the leader hears when it is answered.
    void propose(const control::Command& command, Answered answered);
    // Effect: asks the leader of the set to hand over to a voter of it.
    void transfer(GroupId group, NodeId to, Answered answered);
    // Effect: asks every node. At most 1 s.
    void view(absl::AnyInvocable<void(ClusterView)> take);
    // Effect: puts the question to every other node's program. At most 1 s; one that is not heard
    // is not waited for.
    void ask_nodes(const std::string& question,
                   absl::AnyInvocable<void(std::vector<NodeAnswer>)> take);
    void set_rules_active(std::uint64_t version);
    // The data directory takes no program below this level any more.
    void set_level_marked(std::uint32_t level);

private:
    friend class ControlLeader;
    struct Proposal {
        control::Command command;
        Answered answered;
        MonoMs until = 0;
        MonoMs again_at = 0;  // when it is proposed once more
    };

    [[nodiscard]] MonoMs now() const { return clock_.mono_ms(); }
    void look_for_state();
    void perform(const SplitOrder& order);
    void on_split(std::uint64_t connection, const wire::Call& call);
    void tell_of_growth();
    void perform(const Order& order, Answered answered);
    void keep_addresses();
    void nudge();
    void settle_elections();
    void try_proposals();
    void try_proposal(std::uint64_t id);
    void finish(std::uint64_t id, Answer answer);
    // On the leader: ControlGroup::propose, and then spread() where the command asks for it.
    void decide(const control::Command& command, ControlGroup::Done done);
    void spread(Index index, absl::AnyInvocable<void()> done);
    void on_await(std::uint64_t connection, NodeId from, const wire::Call& call);
    void on_join(std::uint64_t connection, std::string_view name, std::uint64_t uuid,
                 const wire::Call& call);
    void reply(std::uint64_t connection, std::uint64_t id, const Answer& answer);

    ControlOptions options_;
    Core& core_;
    Clock& clock_;
    NodePorts& ports_;
    ControlPorts& control_;
    ControlGroup group_;
    Calls calls_;
    Founding founding_;
    ControlLeader leader_{*this};
    control::Growth noted_;  // as the loops and the program's log know it
    LeaderOfSet led_;           // the control group, as its leader says itself
    std::uint64_t rules_active_ = 0;
    Index own_log_end_;  // at the start, if this node is the control group's only voter
    std::uint32_t level_marked_ = 0;
    MonoMs started_at_ = now();

    // While no leader is known: who has pinged since one was asked, and who that was.
    struct Looking {
        std::set<NodeId> pinged;
        NodeId asked;
        MonoMs next_at = 0;
    } looking_;
    bool fetching_ = false;
    Index behind_;  // what the leader had applied a ping ago and is not known here
    MonoMs kept_at_ = 0;
    struct Said {
        std::string address;
        std::uint64_t boot = 0;
    };
    std::map<NodeId, Said> said_;                // where nodes are, and not written down yet
    std::map<NodeId, std::uint64_t> said_boot_;  // of the start they said it at
    MonoMs nudged_at_ = 0;
    std::map<std::uint64_t, Proposal> proposals_;
    std::uint64_t next_proposal_ = 1;
    ControlStateWaits waits_{options_.self, group_, clock_};
};

}  // namespace causeway::node
