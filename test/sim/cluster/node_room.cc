// What a simulated node does about the room on a small disk (small_disks.h), as DiskSpaceKeeper
// does.
#include <algorithm>

#include "core/raft/quorum.h"
#include "test/sim/cluster/node.h"
#include "test/sim/kv/memory_snapshot.h"

namespace causeway::sim {
namespace {

std::uint64_t bytes_of_rows(const MemoryKv::Table& rows) {
    std::uint64_t bytes = 0;
    for (const auto& [key, value] : rows) {
        bytes += key.size() + value.size();
    }
    return bytes;
}

}  // namespace

bool SimNode::takes_room(GroupId set) const {
    return settings_.small_disks && !settings_.small_disks->all_are_large() && set &&
           set.value() <= settings_.sets;
}

void SimNode::note_size(GroupId set) {
    if (takes_room(set)) {
        settings_.small_disks->note(id_, set, bytes_of_rows(kvs_.at(set).committed()));
    }
}

std::uint64_t SimNode::free_room() const {
    std::uint64_t used = 0;
    for (const auto& [set, kv] : kvs_) {
        used += takes_room(set) ? bytes_of_rows(kv.committed()) : 0;
    }
    for (const auto& [set, held] : process_->held) {
        const auto* taken = dynamic_cast<const MemorySnapshotInstaller*>(held.installer.get());
        used += takes_room(set) && taken != nullptr ? bytes_of_rows(taken->staged()) : 0;
    }
    const std::uint64_t capacity = settings_.small_disks->capacity(id_);
    return capacity - std::min(capacity, used);
}

// A split would wait for room, so there a node reports its room only while a snapshot arrives.
void SimNode::measure(node::NodeReport& report) {
    report.log_writes = log_writes_;
    if (!settings_.small_disks) {
        return;
    }
    std::uint64_t kept = 0;  // by the snapshots that it sends
    for (const auto& [set, held] : process_->held) {
        if (held.snapshot) {
            kept = std::max(kept, process_->log->status().bytes_written - held.logged_before);
        }
    }
    const std::uint64_t room = free_room();
    if (settings_.splits == 0 || std::ranges::any_of(sets(), [](const node::SetReplica* held) {
            return held->snapshots().arriving_index() != Index{};
        })) {
        report.room_bytes = room - std::min(room, kept);
    }
    for (node::GroupReport& group : report.groups) {
        group.bytes = takes_room(group.group) ? bytes_of_rows(kv(group.group).committed()) : 0;
    }
}

bool SimNode::has_room_for(GroupId set, std::uint64_t bytes) {
    if (!takes_room(set) || free_room() >= bytes) {
        return true;
    }
    process_->chunk_refused = true;
    return false;
}

// A replica keeps its table unless the others are a majority without it. If they never will be, the
// manual has the operator make room.
bool SimNode::needs_an_operator(const node::SetReplica& held) {
    const auto& voters = checker_.members(held.id()).voters;
    const Index snapshot = held.snapshots().arriving_index();
    const auto others = std::ranges::count_if(voters, [&](NodeId voter) {
        return voter != id_ && !settings_.small_disks->given_up.contains(voter) &&
               checker_.durable_end(voter, held.id()) >= snapshot &&
               checker_.lacks(voter, held.id()) == replica::LogEnd{};
    });
    return snapshot && !raft::is_majority(static_cast<std::size_t>(others), voters.size());
}

void SimNode::watch_room() {
    if (!settings_.small_disks) {
        return;
    }
    for (const node::SetReplica* held : sets()) {
        note_size(held->id());
        if (needs_an_operator(*held)) {
            settings_.small_disks->enlarge(id_);
        }
    }
    const std::uint64_t room = free_room();
    const bool takes = !std::exchange(process_->chunk_refused, false) &&
                       room > settings_.small_disks->capacity(id_) / 16;
    process_->core->tell_lanes([takes](node::Lane& lane) {
        lane.view().disk_pressure.has_space_for_snapshot_chunks = takes;
    });
    if (!process_->pace.should_request_reports(process_->log->status().bytes_written, room,
                                               mono_ms())) {
        return;
    }
    process_->control->view([this](const node::ClusterView& view) {
        const std::set<NodeId> pressed = process_->pace.nodes_to_throttle(view.reports, mono_ms());
        totals.paced_for_snapshots += pressed.size();
        process_->core->tell_lanes([pressed](node::Lane& lane) {
            lane.view().disk_pressure.nodes_with_filling_disk = pressed;
        });
    });
}

}  // namespace causeway::sim
