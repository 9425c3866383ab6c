// What happens to the volume of a simulated node while its process is stopped: a bit flips where
// the log must notice it or where it cannot, the volume is lost, or it is not mounted for a while.
#include <algorithm>
#include <utility>

#include <absl/strings/str_cat.h>

#include "test/sim/cluster/node.h"

namespace causeway::sim {
namespace {

std::pair<Term, NodeId> vote_in(const wal::GroupSummary& log) {
    raft::HardState state;
    replica::decode_hard_state(log.hard_state, state);
    return {state.term, state.vote};
}

// Whether the second log differs only in that it lacks the last entries, or knows of fewer commits.
bool only_shorter(const wal::GroupSummary& was, const wal::GroupSummary& is) {
    return was.group == is.group && vote_in(was) == vote_in(is) &&
           was.configuration == is.configuration && was.compaction == is.compaction &&
           was.epoch == is.epoch;
}

}  // namespace

// --- damage that the log notices ---------------------------------------------------------------

bool SimNode::crash_damaged() {
    if (!process_) {
        return false;
    }
    crash(true);
    const auto names = disk_->list();
    for (int tries = 0; tries < 20 && !names->empty(); ++tries) {
        Damage damage;
        damage.file = (*names)[world_.random.below(names->size())];
        const std::string& content = disk_->content(damage.file);
        if (content.empty()) {
            continue;
        }
        damage.offset = world_.random.below(content.size());
        damage.bit = static_cast<unsigned>(world_.random.below(8));
        if (content[damage.offset] != 0 && refuses(damage)) {
            disk_->flip_bit(damage.file, damage.offset, damage.bit);
            damage_ = damage;
            return true;
        }
    }
    return false;
}

// What is behind the last whole batch, or free, may be anything: only damage that the log must
// notice is done to a node. That it notices all it must is shown by test/core/wal.
bool SimNode::refuses(const Damage& damage) const {
    const std::unique_ptr<SimDisk> copy = disk_->kill();
    copy->flip_bit(damage.file, damage.offset, damage.bit);
    const auto log = wal::Log::open(*copy, log_options());
    return !log && log.error().fault == wal::LogFault::kCorrupt;
}

void SimNode::repair() {
    if (damage_) {
        disk_->flip_bit(damage_->file, damage_->offset, damage_->bit);
        damage_.reset();
    }
}

// --- damage that passes for a torn write -------------------------------------------------------

Index SimNode::stored_end(GroupId group) const {
    if (group != control::kControlGroup) {
        return kvs_.at(group).flushed_applied();
    }
    const auto image = node::load_control(*files_).value();
    return image && image->replica ? image->applied : Index{};
}

bool SimNode::lose_last_batch(absl::FunctionRef<bool(GroupId, replica::LogEnd)> may_lose) {
    std::unique_ptr<SimDisk> damaged = disk_->kill();
    const auto whole = wal::recover(*damaged, log_options());
    if (!whole || whole->last_batch.empty()) {
        return false;
    }
    damaged->flip_bit(wal::segment_name(whole->segments[whole->written - 1].seq),
                      whole->last_batch_at + world_.random.below(whole->last_batch.size()),
                      static_cast<unsigned>(world_.random.below(8)));
    const auto groups_of = [this](const SimDisk& disk) {
        const std::unique_ptr<SimDisk> copy = disk.kill();
        const auto log = wal::Log::open(*copy, log_options());
        return log ? (*log)->groups() : std::vector<wal::GroupSummary>{};
    };
    const auto before = groups_of(*disk_);
    const auto after = groups_of(*damaged);
    if (!std::ranges::equal(before, after, only_shorter)) {
        return false;
    }
    std::map<GroupId, Index> ends;
    for (std::size_t i = 0; i < before.size(); ++i) {
        const wal::GroupSummary& was = before[i];
        if (after[i].last == was.last) {
            continue;
        }
        // A node whose state is ahead of its log knows of the loss, and refuses to start.
        if (was.group.value() >= node::kRemovedReplicaRecordBit ||
            after[i].last < stored_end(was.group) ||
            !checker_.ends_at(id_, was.group, {was.last_term, was.last}) ||
            !may_lose(was.group, {was.last_term, was.last})) {
            return false;
        }
        ends[was.group] = after[i].last;
    }
    if (ends.empty()) {
        return false;
    }
    for (const auto& [group, last] : ends) {
        world_.note(absl::StrCat("node ", id_.value(), " loses the entries of set ", group.value(),
                                 " behind ", last.value()));
        checker_.lost(id_, group, last);
    }
    disk_ = std::move(damaged);
    return true;
}

// Until a leader has told the node what it had confirmed, nothing in the product keeps it from
// electing a log without those entries (docs/internals/invariants.md, INV-erased-vote). The network
// loses the requests that could do so. Those that the node itself must refuse do arrive.
bool SimNode::is_in_blind_vote(const wire::RaftFrame& frame) {
    const auto* request = std::get_if<raft::VoteRequest>(&frame.message.body);
    if (request == nullptr || is_stranger()) {
        return false;
    }
    const replica::LogEnd end{request->last_term, request->last_index};
    return end < checker_.lacks(id_, frame.group) && end >= process_->told_of[frame.group].end;
}

void SimNode::hear_of_commit(const wire::RaftFrame& frame) {
    const auto* append = std::get_if<raft::AppendRequest>(&frame.message.body);
    if (append == nullptr || append->prev_index > append->commit) {
        return;
    }
    const replica::LogEnd end{append->prev_term, append->prev_index};
    if (Told& told = process_->told_of[frame.group]; end > told.end) {
        told = Told{end, process_->ticks};
    }
}

// A replica decides at a tick to stand, and says so at the end of that turn.
void SimNode::check_own_vote(const wire::RaftFrame& frame) {
    const auto* request = std::get_if<raft::VoteRequest>(&frame.message.body);
    if (request == nullptr || !request->pre) {
        return;
    }
    const Told& told = process_->told_of[frame.group];
    if (replica::LogEnd{request->last_term, request->last_index} < told.end &&
        told.tick < process_->ticks) {
        world_.fail(absl::StrCat("INV-erased-vote: node ", id_.value(), " stands for set ",
                                 frame.group.value(), " without committed entry ",
                                 told.end.index.value()));
    }
}

// --- another volume ----------------------------------------------------------------------------

SimNode::Volume SimNode::take_volume() {
    Volume taken{std::exchange(disk_, std::make_unique<SimDisk>()),
                 std::exchange(files_, std::make_unique<SimDisk>()),
                 std::exchange(kvs_, {}),
                 std::exchange(uuid_, world_.random.next() | 1U),
                 std::exchange(boot_, 0),
                 std::exchange(level_marked_, 0),
                 std::exchange(remembers_cluster_, false)};
    for (const auto& [set, kv] : taken.kvs) {
        kvs_.try_emplace(set);
    }
    return taken;
}

void SimNode::start_emptied() {
    take_volume();
    damage_.reset();
    begin_process();
}

void SimNode::unmount() {
    crash(world_.random.chance(1, 2));
    world_.note(absl::StrCat("node ", id_.value(), " is without its volume"));
    unmounted_ = take_volume();
}

void SimNode::mount() {
    if (!unmounted_ || given_up_) {
        return;
    }
    crash(false);
    world_.note(absl::StrCat("node ", id_.value(), " has its volume again"));
    disk_ = std::move(unmounted_->disk);
    files_ = std::move(unmounted_->files);
    kvs_ = std::move(unmounted_->kvs);
    uuid_ = unmounted_->uuid;
    boot_ = unmounted_->boot;
    level_marked_ = unmounted_->level_marked;
    remembers_cluster_ = unmounted_->remembers_cluster;
    unmounted_.reset();
}

}  // namespace causeway::sim
