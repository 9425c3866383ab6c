// One set on this node: its replica, and, while it leads, the one order in which everything goes
// into its entries. CommandAdmission takes the commands of gateways, ConfigurationProposer proposes settings,
// and exchange.cc has the items of other sets. What only a leader has is in its Leadership.
// Deterministic; its lane's loop only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/sets/campus_side.h"
#include "cluster/sets/capturing_router.h"
#include "cluster/sets/cover_fence.h"
#include "cluster/sets/leadership.h"
#include "cluster/sets/mirror_feed.h"
#include "cluster/sets/mirror_follower.h"
#include "cluster/sets/node_view.h"
#include "cluster/sets/proposal_delay.h"
#include "cluster/sets/snapshot_exchange.h"
#include "cluster/sets/unlogged_order.h"
#include "core/message/router.h"
#include "core/replica/replica.h"

namespace causeway::node {

// What a replica of a mirror says of its work, beside its SplitStatus.
struct MirrorProgress {
    bool founding = false;
    std::uint64_t copied_bytes = 0;  // by this process: to found it, and to other replicas
    bool stranded = false;           // MirrorFollower::needs_compacted_entries()
};

// Large because it is the one owner of the order in which commands, items of other sets and the
// leader's own commands go into the entries of a set.
class SetReplica final : public replica::ReplicaPorts {
public:
    SetReplica(const replica::ReplicaOptions& options, const raft::Start& start,
               const raft::LogReader& reader, NodeView& view, const state::Machine& machine);

    [[nodiscard]] GroupId id() const { return replica_.group(); }
    replica::Replica& replica() { return replica_; }
    [[nodiscard]] const replica::Replica& replica() const { return replica_; }
    // It leads and takes commands, which a mirror and a set that stands by do not.
    [[nodiscard]] bool serving() const { return leadership_ != nullptr; }
    // Returns null unless serving().
    [[nodiscard]] Leadership* leadership() { return leadership_.get(); }
    [[nodiscard]] const SetCounters& counters() const { return counters_; }
    // Who leads as far as the replica knows: 0 nobody.
    [[nodiscard]] LeaderOfSet leader() const;
    [[nodiscard]] std::uint32_t level() const { return applied_limits_.level; }
    // The set keeps its use of the disk true, and the node tells it what it is allowed.
    SetDiskUsage& on_disk() { return on_disk_; }
    // The set's time at this moment, which may be long after its last entry. Leader only.
    [[nodiscard]] SetMs now();
    [[nodiscard]] const Timekeeper& time() const { return time_; }

    void tick(MonoMs now);
    // Effect: proposes what waits, and performs what raft asks for. At the end of each turn.
    void drain();
    void on_applied(replica::Applied& applied);

    // From gateway loops. The leader's CommandAdmission takes all their other frames.
    void take(const NodeIncarnation& from, wire::Commands& commands);

    // Between replicas.
    void step(raft::Message message);
    [[nodiscard]] std::uint64_t messages_heard() const { return messages_heard_; }
    SnapshotTransfers& snapshots() { return snapshots_; }
    [[nodiscard]] const SnapshotTransfers& snapshots() const { return snapshots_; }
    // The log may be compacted up to here and no further.
    [[nodiscard]] Index compaction_limit() const;

    // Between sets.
    void take(const NodeIncarnation& from, wire::PeerItems& items);
    void take(const wire::PeerItemsAck& ack);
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
    // second. It may be repeated. False: it does not lead.
    bool order(const Split& command);
    // For Core::found_mirror().
    void found(GroupId parent, Index prepared);
    void take(NodeId from, const wire::FetchEntries& fetch);
    void take(NodeId from, const wire::ParentEntries& given);

    // A second campus (docs/decisions/0052-second-campus.md).
    ReplicaCampusControl& campus() { return campus_; }
    [[nodiscard]] const ReplicaCampusControl& campus() const { return campus_; }
    // Its log is kept behind this entry for the other campus, while there is room; 0: it is not.
    [[nodiscard]] Index kept_for_campus() const {
        return view_.followed_by_other_campus ? campus_.status().kept : Index{};
    }

    // Effect: proposes a command of the node's own; dropped when this node does not lead.
    void propose(std::string_view command);
    template <typename Command>
    void propose_own(const Command& command) {
        scratch_.clear();
        encode(CommandHeader{}, command, scratch_);
        propose(scratch_);
    }
    // Returns the number for a command of the leader's own. `done` gets its result, unless the
    // leadership ends first. Precondition: serving().
    std::uint64_t await(Leadership::OnResult done);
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
    SnapshotTransfers snapshots_;
    Qos0CommandOrder order_{replica_, [this](replica::Work work) { give_to_apply(std::move(work)); }};
    PublishCosts costs_;
    SplitStatus split_;
    ReplicaCampusControl campus_;
    CoverFence fence_;
    MirrorFeed feed_{replica_, split_, view_};
    std::optional<MirrorFollower> follower_;  // while it leads a mirror
    CapturingRouter capturing_{view_.router};
    bool held_ = false;
    std::uint64_t messages_heard_ = 0;
    std::size_t from_peers_bytes_ = 0;  // QoS 0 given to apply, not handed out
    MonoMs handed_over_at_ = 0;         // because the log stalls or there is no time
    MonoMs had_time_at_ = 0;            // see Replica::lacks_time()
    Timekeeper time_{view_.clock.mono_ms()};
    StateLimits applied_limits_;
    SetDiskUsage on_disk_;
    SetCounters counters_;
    MonoMs ticked_at_ = 0;
    std::string scratch_;
    // These outlive a leadership: a hand-over that fails begins another one in the same term.
    std::uint64_t reign_ = 0;  // counts how often the role changed
    std::uint64_t next_seq_ = 1;
    std::uint32_t proposed_level_ = 0;         // in this term; it may not be applied yet
    MonoMs awake_at_ = view_.clock.mono_ms();  // when the lane was last seen to run
    std::unique_ptr<Leadership> leadership_;
};

}  // namespace causeway::node
