// One set on this node: its replica, and, while it leads, the one order in which everything goes
// into its entries. Intake takes the commands of gateways, Declarations proposes the configuration,
// and exchange.cc has the items of other sets.
// Deterministic; its lane's loop only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <absl/container/flat_hash_map.h>
#include <absl/functional/any_invocable.h>

#include "cluster/sets/campus_side.h"
#include "cluster/sets/capturing_router.h"
#include "cluster/sets/cover_fence.h"
#include "cluster/sets/declarations.h"
#include "cluster/sets/intake.h"
#include "cluster/sets/mirror_feed.h"
#include "cluster/sets/mirror_follower.h"
#include "cluster/sets/node_view.h"
#include "cluster/sets/peer_arrivals.h"
#include "cluster/sets/proposal_delay.h"
#include "cluster/sets/snapshot_exchange.h"
#include "cluster/sets/step_pace.h"
#include "cluster/sets/unlogged_order.h"
#include "cluster/sets/ways.h"
#include "core/message/router.h"
#include "core/replica/replica.h"

namespace causeway::node {

// What a replica of a mirror says of its work, beside its SplitStatus.
struct MirrorProgress {
    bool founding = false;
    std::uint64_t copied_bytes = 0;  // by this process: to found it, and to other replicas
    bool stranded = false;           // MirrorFollower::stranded()
};

// Large because all that a leader does for a set must end together when it loses the lead, and goes
// into one line of entries in an order that only one owner can keep.
class SetReplica final : public replica::ReplicaPorts {
public:
    SetReplica(const replica::ReplicaOptions& options, const raft::Start& start,
               const raft::LogReader& reader, NodeView& view, const state::Machine& machine);

    [[nodiscard]] GroupId id() const { return replica_.group(); }
    replica::Replica& replica() { return replica_; }
    [[nodiscard]] const replica::Replica& replica() const { return replica_; }
    // It leads and takes commands, which a mirror and a set that stands by do not.
    [[nodiscard]] bool serving() const { return serving_; }
    [[nodiscard]] const SetCounters& counters() const { return counters_; }
    // Who leads as far as the replica knows: 0 nobody.
    [[nodiscard]] LeaderIs leader() const;
    [[nodiscard]] MonoMs serving_since() const { return serving_since_; }
    [[nodiscard]] std::uint32_t level() const { return applied_limits_.level; }
    // The set keeps its use of the disk true, and the node tells it what it is allowed.
    SetOnDisk& on_disk() { return on_disk_; }
    // The set's time at this moment, which may be long after its last entry. Leader only.
    [[nodiscard]] SetMs now();
    [[nodiscard]] const Timekeeper& time() const { return time_; }

    void tick(MonoMs now);
    // Effect: proposes what waits, and performs what raft asks for. At the end of each turn.
    void drain();
    void on_applied(replica::Applied& applied);

    // From gateway loops. The intake takes all their other frames.
    Intake& intake() { return intake_; }
    void take(const Sender& from, wire::Commands& commands);

    // Between replicas.
    void step(raft::Message message);
    [[nodiscard]] std::uint64_t messages_heard() const { return messages_heard_; }
    SnapshotExchange& snapshots() { return snapshots_; }
    [[nodiscard]] const SnapshotExchange& snapshots() const { return snapshots_; }
    // The log may be compacted up to here and no further.
    [[nodiscard]] Index compaction_limit() const;

    // Between sets.
    void take(const Sender& from, wire::PeerItems& items);
    void take(const wire::PeerItemsAck& ack);
    Ways& ways() { return ways_; }
    [[nodiscard]] const CoverStatus& covers() const { return fence_.status(); }

    // Splits (docs/decisions/0051-splits.md). The status is the one applied here.
    [[nodiscard]] const SplitStatus& split() const { return split_; }
    [[nodiscard]] bool is_prepared_for(GroupId child) const {
        return split_.stage == SplitStage::kPrepared && split_.child == child;
    }
    // Also true of a child's replica that is still empty, and so cannot know.
    [[nodiscard]] bool is_mirror() const;
    [[nodiscard]] MirrorProgress mirror() const;
    // Effect: the parent proposes it; kDivide only if the mirror is heard close behind within a
    // second. It may be repeated. False: it does not lead, or is below the level of splits.
    bool order(const Split& command);
    // For Core::found_mirror().
    void found(GroupId parent, Index prepared);
    void take(NodeId from, const wire::FetchEntries& fetch);
    void take(NodeId from, const wire::ParentEntries& given);

    // A second campus (docs/decisions/0052-second-campus.md).
    CampusSide& campus() { return campus_; }
    [[nodiscard]] const CampusSide& campus() const { return campus_; }
    // Its log is kept behind this entry for the other campus, while there is room; 0: it is not.
    [[nodiscard]] Index kept_for_campus() const {
        return view_.keeps_for_campus ? campus_.status().kept : Index{};
    }

    // Effect: proposes a command of the node's own; dropped when this node does not lead.
    void propose(std::string_view command);
    template <typename Command>
    void propose_own(const Command& command) {
        scratch_.clear();
        encode(CommandHeader{}, command, scratch_);
        propose(scratch_);
    }
    // Returns the number for a command of the leader's own. `done` gets its result in this reign.
    using Done = absl::AnyInvocable<void(const CommandResult&)>;
    std::uint64_t await(Done done);
    Declarations& declarations() { return declarations_; }
    void declare_dead(StreamId stream);
    void beat();

    // Effect: while held this replica votes and does not stand for election.
    void hold(bool held);
    // Effect: proposes something that changes nothing, so that there is an entry behind the last.
    void nudge();
    // The node's program performs entries as this replica does: it knows the level applied here.
    // Who does not would drift apart, so the set neither tells it anything nor hears it.
    [[nodiscard]] bool performs_alike(NodeId node) const;
    // Nothing of the leader's waits to be committed or applied.
    [[nodiscard]] bool idle() const;

    // ReplicaPorts.
    void append(GroupId group, std::uint64_t seq, wal::Batch batch) override;
    void apply(GroupId group, std::vector<raft::Entry> entries) override;
    void send(GroupId group, const raft::Message& message) override;
    void send_snapshot(GroupId group, raft::Message message) override;
    void install(GroupId group, const raft::SnapshotMeta& meta) override;
    void on_role(GroupId group, bool leads) override;

private:
    // Hand-backs and long work wait while more items than this wait for the rules.
    static constexpr std::size_t kForRulesMax = 8'192;
    // Commands of a gateway that wait for what was born before they were asked for.
    struct Behind {
        Sender from;
        wire::Commands commands;
    };
    // The same for the items of another set.
    struct ItemsBehind {
        NodeId from;
        wire::PeerItems items;
    };
    // exchange.cc
    void propose_items(NodeId from, const wire::PeerItems& items);
    // True: the frame is done with, or its sender is to send it again later.
    bool meets_cover(const wire::PeerItems& items);

    void propose_split(const Split& command);
    void give_to_apply(replica::Work work);
    void propose_step();
    // Long work that sends gateways something waits for the links and the loops.
    [[nodiscard]] bool sending_waits() const;
    void propose_in_order();

    NodeView& view_;
    replica::Replica replica_;
    ProposalDelay delay_{replica_, view_};
    SnapshotExchange snapshots_;
    UnloggedOrder order_{replica_, [this](replica::Work work) { give_to_apply(std::move(work)); }};
    PublishCosts costs_;
    PeerArrivals arrivals_{replica_, order_, costs_, view_.exchange};
    SplitStatus split_;
    CampusSide campus_;
    CoverFence fence_;
    MirrorFeed feed_{replica_, split_, view_};
    std::optional<MirrorFollower> follower_;  // while it leads a mirror
    CapturingRouter capturing_{view_.router};
    bool serving_ = false;
    bool held_ = false;
    std::uint64_t messages_heard_ = 0;
    MonoMs serving_since_ = 0;
    absl::flat_hash_map<std::uint64_t, Done> waiting_;  // of the leader's own commands
    std::uint64_t next_seq_ = 1;
    std::size_t from_peers_bytes_ = 0;  // QoS 0 given to apply, not handed out
    MonoMs handed_over_at_ = 0;         // because the log stalls or there is no time
    MonoMs had_time_at_ = 0;            // see Replica::lacks_time()
    Timekeeper time_{view_.clock.mono_ms()};
    StepPace step_pace_;
    SetMs step_at_ = 0;        // 0: no timer
    MonoMs work_since_ = 0;    // long work waits for the links; 0: none does
    bool quiet_work_ = false;  // some of it sends gateways nothing
    StateLimits applied_limits_;
    Ways ways_{view_, replica_, fence_, delay_, applied_limits_};
    SetOnDisk on_disk_;
    // To be proposed in this order: items of the set's stream to itself, as many as the state has,
    // and what gateways and other sets sent behind them, as much as their windows let.
    std::deque<std::variant<state::SelfItem, Behind, ItemsBehind>> in_order_;
    std::uint64_t reign_ = 0;  // counts how often the role changed
    SetCounters counters_;
    Declarations declarations_{*this, view_, capturing_, applied_limits_};
    Intake intake_{{*this, view_, replica_, order_, fence_, costs_, capturing_, counters_}};
    std::string scratch_;
};

}  // namespace causeway::node
