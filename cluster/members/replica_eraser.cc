#include "cluster/members/replica_eraser.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/encoding.h"
#include "core/message/level.h"
#include "core/raft/quorum.h"

namespace causeway::node {
namespace {

constexpr MonoMs kErasureCheckMs = 2'000;

bool excludes_node(const auto& members, NodeId node) {
    return !members.voters.empty() &&
           std::count(members.voters.begin(), members.voters.end(), node) == 0 &&
           std::count(members.learners.begin(), members.learners.end(), node) == 0;
}

const wal::GroupSummary* summary_in(const std::vector<wal::GroupSummary>& log, GroupId group) {
    const auto found = std::ranges::find(log, group, &wal::GroupSummary::group);
    return found == log.end() ? nullptr : &*found;
}

// Returns whether the disk holds all arriving snapshots, and a quarter more for log and compaction.
bool snapshots_fit(const Reports& reports, NodeId self) {
    std::uint64_t bytes = 0;
    for (const auto& [id, node] : reports) {
        for (const GroupReport& group : node.groups) {
            const auto own = std::ranges::find(group.members, self, &MemberReport::id);
            bytes += own != group.members.end() && own->refilled ? group.bytes : 0;
        }
    }
    const auto own = reports.find(self);
    return own == reports.end() || own->second.room_bytes.value_or(UINT64_MAX) >= bytes + bytes / 4;
}

// Returns whether the replica can be erased safely: its current leader is refilling it, and has a
// healthy majority without it whose logs are ahead of this replica's.
bool is_dispensable(const raft::Raft& raft, const GroupReport& leader) {
    bool refilled = false;
    std::size_t others = 0;
    for (const MemberReport& member : leader.members) {
        if (member.id == raft.id()) {
            refilled = member.refilled;
        } else if (std::ranges::count(leader.voters, member.id) != 0 && is_fit(leader, member.id) &&
                   member.match > raft.log().last()) {
            ++others;
        }
    }
    return refilled && leader.settled && leader.term == raft.term() &&
           raft::is_majority(others, leader.voters.size());
}

// Returns the index of the arriving snapshot that will replace the replica's table, or 0.
Index replacing_snapshot_index(const SetReplica& held) {
    const replica::Replica& replica = held.replica();
    const Index index = held.snapshots().arriving_index();
    const bool replaces = replica.applied() && !held.is_mirror() && !replica.installing() &&
                          replica.raft().log().last() < index;
    return replaces ? index : Index{};
}

bool has_snapshot(const std::map<GroupId, Index>& snapshots, GroupId set, Index index) {
    const auto found = snapshots.find(set);
    return found != snapshots.end() && found->second == index;
}

}  // namespace

wal::Batch ReplicaEraser::make_erasure_record(GroupId set, const Erasure& erasure, bool erased) {
    std::string bytes;
    ByteWriter out(bytes);
    out.u8(erased ? 1 : 0);
    out.u64(erasure.hard_state.term.value());
    out.u64(erasure.hard_state.vote.value());
    out.u64(erasure.log_end.term.value());
    out.u64(erasure.log_end.index.value());
    wal::Batch batch;
    batch.group = erasure_record_group_of(set);
    batch.hard_state = SharedBytes::take(std::move(bytes));
    if (erasure.raft_configuration) {
        batch.configuration = raft::encode(*erasure.raft_configuration);
    }
    return batch;
}

Result<ReplicaEraser::Erasure> ReplicaEraser::read_erasure_record(
    GroupId set, const std::vector<wal::GroupSummary>& log) {
    Erasure erasure;
    const wal::GroupSummary* kept = summary_in(log, erasure_record_group_of(set));
    if (kept == nullptr) {
        return erasure;
    }
    ByteReader in(kept->hard_state);
    if (in.u8() != 0) {
        erasure.stage = summary_in(log, set) == nullptr ? Stage::kErased : Stage::kReturned;
    }
    erasure.hard_state.term = Term(in.u64());
    erasure.hard_state.vote = NodeId(in.u64());
    erasure.log_end.term = Term(in.u64());
    erasure.log_end.index = Index(in.u64());
    erasure.raft_configuration = raft::decode_configuration(kept->configuration);
    erasure.remains_raft_member = erasure.raft_configuration.has_value();
    if (in.failed()) {
        return fail("the log's record that set " + std::to_string(set.value()) +
                    " was moved away is damaged");
    }
    return erasure;
}

Result<> ReplicaEraser::recover(const std::vector<wal::GroupSummary>& log) {
    for (const wal::GroupSummary& kept : log) {
        const GroupId set(kept.group.value() & ~kRemovedReplicaRecordBit);
        if (!set || kept.group != erasure_record_group_of(set) || !lane_.is_lane_of(set)) {
            continue;
        }
        auto erasure = read_erasure_record(set, log);
        if (!erasure) {
            return fail(erasure.error().message);
        }
        erasure_by_set_[set] = std::move(*erasure);
    }
    return {};
}

Result<wal::Batch> ReplicaEraser::erasure_request_batch(GroupId set,
                                                        const std::vector<wal::GroupSummary>& log) {
    const std::string name = "set " + std::to_string(set.value());
    const wal::GroupSummary* held = summary_in(log, set);
    if (!set || set == erasure_record_group_of(set) || held == nullptr) {
        return fail("this node holds no replica of " + name);
    }
    auto erasure = read_erasure_record(set, log);
    if (!erasure) {
        return fail(erasure.error().message);
    }
    if (!held->hard_state.empty() &&
        !replica::decode_hard_state(held->hard_state, erasure->hard_state)) {
        return fail("the hard state of " + name + " is damaged: replace the whole node");
    }
    erasure->log_end = std::max(erasure->log_end, {held->last_term, held->last});
    erasure->raft_configuration = raft::decode_configuration(held->configuration);
    return make_erasure_record(set, *erasure, false);
}

Result<replica::LogEnd> ReplicaEraser::erased_log_end(GroupId set,
                                                      const std::vector<wal::GroupSummary>& log) {
    return read_erasure_record(set, log).map(
        [](const Erasure& erasure) { return erasure.log_end; });
}

bool ReplicaEraser::is_erased_for_refill(GroupId set) const {
    const auto found = erasure_by_set_.find(set);
    return found != erasure_by_set_.end() && found->second.remains_raft_member;
}

bool ReplicaEraser::has_moved_away(GroupId set) const {
    const auto found = erasure_by_set_.find(set);
    return found != erasure_by_set_.end() && found->second.stage != Stage::kReturned;
}

replica::LogEnd ReplicaEraser::erased_log_end(GroupId set) const {
    const auto found = erasure_by_set_.find(set);
    return found == erasure_by_set_.end() ? replica::LogEnd{} : found->second.log_end;
}

// The set is recorded in the log again before anything of it is written to the store.
std::optional<raft::Start> ReplicaEraser::start_state_for_empty_replica(GroupId set, bool to_vote) {
    const auto found = erasure_by_set_.find(set);
    if (found == erasure_by_set_.end()) {
        return to_vote ? std::nullopt : std::optional(raft::Start{});
    }
    Erasure& erasure = found->second;
    if (erasure.stage == Stage::kReturned) {
        // The stored configuration may be newer, but the replica campaigns only once caught up.
        raft::Start start{erasure.hard_state, Index{}, {}};
        if (erasure.raft_configuration) {
            start.configurations.push_back({Index{}, *erasure.raft_configuration});
        }
        return start;
    }
    if (erasure.stage == Stage::kErased) {
        erasure.stage = Stage::kReturning;
        // The record has the Raft configuration.
        wal::Batch batch = make_erasure_record(set, erasure, true);
        batch.group = set;
        batch.hard_state = SharedBytes::take(replica::encode_hard_state(erasure.hard_state));
        ports_.append_durably(std::move(batch), [&erasure] { erasure.stage = Stage::kReturned; });
    }
    return std::nullopt;
}

bool ReplicaEraser::tick_needs_reports(const control::Model& model) {
    const MonoMs now = lane_.view().clock.mono_ms();
    // Below this format level an older program could return, which cannot read erasure records.
    if (awaits_node_reports_ || model.level < kLevelServedMin) {
        return false;
    }
    if (now - moves_checked_at_ < kErasureCheckMs) {
        awaits_node_reports_ = snapshot_may_not_fit(false);
        return awaits_node_reports_;
    }
    moves_checked_at_ = now;
    for (const auto& [set, erasure] : erasure_by_set_) {
        if (erasure.stage == Stage::kErasureInterrupted) {
            erase_replica(set);
        }
    }
    erase_children_of_abandoned_splits(model);
    messages_heard_by_moved_set_.clear();
    for (const auto& [set, held] : lane_.sets()) {
        const auto members = model.groups.find(set);
        if (members != model.groups.end() && excludes_node(members->second, lane_.view().self)) {
            messages_heard_by_moved_set_[set] = held->messages_heard();
        }
    }
    awaits_node_reports_ = !messages_heard_by_moved_set_.empty() || snapshot_may_not_fit(true);
    return awaits_node_reports_;
}

bool ReplicaEraser::snapshot_may_not_fit(bool rechecks) const {
    const bool waits = !lane_.view().disk_pressure.has_space_for_snapshot_chunks;
    return std::ranges::any_of(std::as_const(lane_).sets(), [&](const auto& held) {
        const Index index = replacing_snapshot_index(*held.second);
        return index &&
               (rechecks ? waits || !has_snapshot(fitting_snapshot_index_by_set_, held.first, index)
                         : !has_snapshot(checked_snapshot_by_set_, held.first, index));
    });
}

// Free space shrinks while a snapshot arrives, so one that did fit is not checked by size again.
void ReplicaEraser::erase_replicas_to_fit_snapshots(const Reports& reports) {
    const NodeView& view = lane_.view();
    const bool fit = snapshots_fit(reports, view.self);
    const Lane::Sets& sets = lane_.sets();
    for (auto next = sets.begin(); next != sets.end();) {
        const SetReplica& held = *(next++)->second;
        const Index index = replacing_snapshot_index(held);
        if (!index) {
            continue;
        }
        checked_snapshot_by_set_[held.id()] = index;
        const GroupReport* leader = leading(reports, held.id());
        if (leader == nullptr) {
            continue;
        }
        if (view.disk_pressure.has_space_for_snapshot_chunks &&
            (fit || has_snapshot(fitting_snapshot_index_by_set_, held.id(), index))) {
            fitting_snapshot_index_by_set_[held.id()] = index;
        } else if (is_dispensable(held.replica().raft(), *leader)) {
            begin_erasing_replica(held.id(), held.replica().raft(), true);
        }
    }
}

void ReplicaEraser::erase_children_of_abandoned_splits(const control::Model& model) {
    const Lane::Sets& sets = lane_.sets();
    for (auto next = sets.begin(); next != sets.end();) {
        const replica::Replica& held = (next++)->second->replica();
        if (control::is_abandoned(model, held.group()) && !held.installing()) {
            begin_erasing_replica(held.group(), held.raft());
        }
    }
}

// The control state may be stale, so the report of the set's leader decides. A replica that has
// received a message since the request may have been added back and have acknowledged entries.
void ReplicaEraser::on_reports(const Reports& reports) {
    awaits_node_reports_ = false;
    for (const auto& [set, received] : std::exchange(messages_heard_by_moved_set_, {})) {
        const SetReplica& held = *lane_.find_set(set);
        const raft::Raft& raft = held.replica().raft();
        const GroupReport* leader = leading(reports, set);
        const bool left = leader != nullptr && leader->settled && leader->term >= raft.term() &&
                          excludes_node(*leader, raft.id());
        if (left && held.messages_heard() == received && !raft.leads() &&
            !held.snapshots().is_receiving()) {
            begin_erasing_replica(set, raft);
        }
    }
    erase_replicas_to_fit_snapshots(reports);
}

void ReplicaEraser::begin_erasing_replica(GroupId set, const raft::Raft& raft,
                                          bool remains_member) {
    Erasure& erasure = erasure_by_set_[set];
    erasure.remains_raft_member = remains_member;
    if (remains_member && !raft.configuration().voters.empty()) {
        erasure.raft_configuration = raft.configuration();
    }
    erasure.stage = Stage::kErasing;
    erasure.hard_state = raft::HardState{raft.term(), raft.status().vote, Index{}};
    // A replica may leave a second time before it has caught up with the log that it first had.
    erasure.log_end = std::max(erasure.log_end, {raft.log().last_term(), raft.log().last()});
    lane_.remove_set(set);
    ports_.close_set(set);
    ports_.append_durably(make_erasure_record(set, erasure, false),
                          [this, set] { erase_replica(set); });
}

void ReplicaEraser::erase_replica(GroupId set) {
    erasure_by_set_.at(set).stage = Stage::kErasing;
    wal::Batch forget;
    forget.group = set;
    forget.remove = true;
    ports_.append_durably(std::move(forget), [this, set] {
        ports_.erase_set_table(set, [this, set](bool erased) { on_replica_erased(set, erased); });
    });
}

void ReplicaEraser::on_replica_erased(GroupId set, bool erased) {
    Erasure& erasure = erasure_by_set_.at(set);
    if (erased) {
        ports_.append_durably(make_erasure_record(set, erasure, true),
                              [&erasure] { erasure.stage = Stage::kErased; });
    } else {
        erasure.stage = Stage::kErasureInterrupted;
    }
}

}  // namespace causeway::node
