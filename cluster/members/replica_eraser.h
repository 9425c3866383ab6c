// Frees the log and the state of replicas that were moved away from this node. It keeps their term,
// vote and last log position, so that they can safely come back empty (docs/decisions/0027). It
// also frees the child of an abandoned split, a replica that is to be refilled, and one that leaves
// no disk space for the snapshot that it is sent (docs/decisions/0086).
//
// Each step is durable before the next: the record says "erasing", the log forgets the set, the
// store erases it, and the record says "erased". A start that finds "erasing" repeats them.
//
// Deterministic; one for each lane, on that lane's loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "cluster/members/coordination.h"
#include "cluster/sets/lane.h"
#include "cluster/sets/recovery.h"
#include "core/base/result.h"

namespace causeway::node {

// The I/O of ReplicaEraser. Every call returns at once, and `done` is called in a later turn.
class ReplicaEraserPorts {
public:
    virtual ~ReplicaEraserPorts() = default;
    // Appends to the node's log, in order with Ports::append; `done` when it is synced.
    virtual void append_durably(wal::Batch batch, std::function<void()> done) = 0;
    // Closes the state machine of a set that has left the lane, after its queued work.
    virtual void close_set(GroupId set) = 0;
    // Durably erases the closed set from the store. `done` gets false if that has failed for now.
    virtual void erase_set_table(GroupId set, std::function<void(bool)> done) = 0;
};

class ReplicaEraser {
public:
    ReplicaEraser(Lane& lane, ReplicaEraserPorts& ports) : lane_(lane), ports_(ports) {}

    // Reads the erasure records from the log, before any set opens. Fails if one is damaged.
    Result<> recover(const std::vector<wal::GroupSummary>& log);
    // Returns whether the set was moved away and has not come back. A start must not open it.
    [[nodiscard]] bool has_moved_away(GroupId set) const;
    [[nodiscard]] bool is_erased_for_refill(GroupId set) const;
    // Returns where the log of the erased replica ended, for ReplicaOptions::erased.
    [[nodiscard]] replica::LogEnd erased_log_end(GroupId set) const;
    // Returns the start state of an empty replica for a set that this node does not hold, or
    // nullopt while that is prepared, in which case the leader retries. With `to_vote` the caller
    // is a candidate that may not know that this voter left, and only an erased replica is
    // reopened.
    std::optional<raft::Start> start_state_for_empty_replica(GroupId set, bool to_vote = false);

    // Resumes interrupted erasures. Call it a few times a second. If it returns true, ask all nodes
    // for their reports, and pass those that arrive to on_reports().
    [[nodiscard]] bool tick_needs_reports(const control::Model& model);
    void on_reports(const Reports& reports);

    // Returns a batch that, appended to a stopped node's log, makes the node erase its replica at
    // the next start. It stays a member, and the leader refills it. Errors: set not in log; damage.
    static Result<wal::Batch> erasure_request_batch(GroupId set,
                                                    const std::vector<wal::GroupSummary>& log);
    // Returns where an erased replica's log ended, from a stopped node's log. Fails on damage.
    static Result<replica::LogEnd> erased_log_end(GroupId set,
                                                  const std::vector<wal::GroupSummary>& log);

    // Returns the group id under which the log keeps a set's erasure record. No set has that id.
    static constexpr GroupId erasure_record_group_of(GroupId set) {
        return GroupId(set.value() | kRemovedReplicaRecordBit);
    }

private:
    enum class Stage : std::uint8_t {
        kErasureInterrupted,
        kErasing,
        kErased,
        kReturning,
        kReturned
    };
    struct Erasure {
        Stage stage = Stage::kErasureInterrupted;
        raft::HardState hard_state;
        replica::LogEnd log_end;
        // A replica that is to be refilled keeps its Raft configuration, which the log may lack.
        std::optional<raft::Configuration> raft_configuration;
        bool remains_raft_member = false;
    };

    // Returns whether some replica is being sent a snapshot that may not fit. With `rechecks`, one
    // that was found to fit counts too if the disk accepts no more chunks.
    [[nodiscard]] bool snapshot_may_not_fit(bool rechecks) const;
    void erase_replicas_to_fit_snapshots(const Reports& reports);
    void begin_erasing_replica(GroupId set, const raft::Raft& raft, bool remains_member = false);
    void erase_replica(GroupId set);
    void on_replica_erased(GroupId set, bool erased);
    void erase_children_of_abandoned_splits(const control::Model& model);
    static wal::Batch make_erasure_record(GroupId set, const Erasure& erasure, bool erased);
    static Result<Erasure> read_erasure_record(GroupId set,
                                               const std::vector<wal::GroupSummary>& log);

    Lane& lane_;
    ReplicaEraserPorts& ports_;
    std::map<GroupId, Erasure> erasure_by_set_;
    // The count of Raft messages that each replica had received when it seemed to be moved away.
    std::map<GroupId, std::uint64_t> messages_heard_by_moved_set_;
    std::map<GroupId, Index> checked_snapshot_by_set_;
    std::map<GroupId, Index> fitting_snapshot_index_by_set_;
    MonoMs moves_checked_at_ = 0;
    bool awaits_node_reports_ = false;
};

}  // namespace causeway::node
