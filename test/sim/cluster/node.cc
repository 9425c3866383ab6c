#include "test/sim/cluster/node.h"

#include <algorithm>
#include <limits>

#include <absl/strings/str_cat.h>

namespace causeway::sim {
namespace {

constexpr TimeUs kNodeTick = 10 * kMs;
constexpr TimeUs kMaintenance = 200 * kMs;
constexpr TimeUs kStalled = 20 * kMs;  // until a commit without space is tried again
constexpr std::uint64_t kWallStart = 1'800'000'000'000;

}  // namespace

std::vector<GroupId> Surroundings::sets() const {
    std::vector<GroupId> all = groups();
    std::erase_if(all, [this](GroupId group) {
        return !group || control::is_mirror(control_check.truth(), group);
    });
    return all;
}

std::vector<GroupId> Surroundings::groups() const {
    std::vector<GroupId> all;
    for (std::uint32_t group = 0; group <= settings.sets; ++group) {
        all.emplace_back(group);
    }
    for (const auto& [group, members] : control_check.truth().groups) {
        if (group > all.back()) {
            all.push_back(group);
        }
    }
    return all;
}

SimNode::SimNode(const Surroundings& around, NodeId id, std::string name, control::Roles roles)
    : world_(around.world),
      network_(around.network),
      checker_(around.checker),
      control_check_(around.control_check),
      split_check_(around.split_check),
      router_(around.router),
      settings_(around.settings),
      campus_(around.campus),
      id_(id),
      name_(std::move(name)),
      roles_(roles),
      disk_(std::make_unique<SimDisk>()),
      files_(std::make_unique<SimDisk>()),
      uuid_(world_.random.next() | 1U) {
    for (std::uint32_t set = 1; set <= settings_.sets; ++set) {
        kvs_.try_emplace(GroupId(set));
    }
}

SimNode::~SimNode() = default;

std::uint64_t SimNode::wall_ms() const {
    return static_cast<std::uint64_t>(static_cast<std::int64_t>(kWallStart + mono_ms()) +
                                      wall_offset_ms_);
}

std::vector<node::SetReplica*> SimNode::sets() const {
    std::vector<node::SetReplica*> held;
    for (const SimLane& one : process_->lanes) {
        for (const auto& [id, set] : std::as_const(*one.lane).sets()) {
            held.push_back(set.get());
        }
    }
    return held;
}

SimGateway* SimNode::gateway() { return process_ ? process_->gateway.get() : nullptr; }
state::Machine& SimNode::machine(GroupId set) { return process_->states.at(set)->machine(); }

replica::Replica* SimNode::replica_of(GroupId group) {
    if (!process_) {
        return nullptr;
    }
    if (group == control::kControlGroup) {
        return process_->control->group().replica();
    }
    const node::Lane::Sets& sets = std::as_const(*lane_of(group).lane).sets();
    const auto set = sets.find(group);
    return set == sets.end() ? nullptr : &set->second->replica();
}

// --- the process -------------------------------------------------------------------------------

void SimNode::later(TimeUs delay, Action&& action) {
    if (process_) {
        world_.after(delay, std::move(action), &life_);
    }
}

void SimNode::freeze() {
    if (process_ && !life_.frozen) {
        life_.frozen = true;
        network_.stopped(id_);
    }
}

void SimNode::thaw() {
    if (!life_.frozen) {
        return;
    }
    life_.frozen = false;
    network_.resumed(id_);
    std::deque<Action> deferred;
    deferred.swap(life_.deferred);
    for (Action& action : deferred) {
        if (process_) {
            action();
        }
    }
}

void SimNode::crash(bool power) {
    if (!process_) {
        return;
    }
    world_.note("node " + std::to_string(id_.value()) + (power ? " loses power" : " is killed"));
    if (power && !process_->committing.empty() && world_.random.chance(2, 3)) {
        crash_in_commit();
    } else {
        if (!process_->committing.empty() && world_.random.chance(1, 2)) {
            commit_staged();  // it is on the disk, and nobody was told
        }
        disk_ = power ? disk_->crash(world_.random) : disk_->kill();
    }
    files_ = power ? files_->crash(world_.random) : files_->kill();
    set_capacity();
    // Not under the process any more: its gateway tells its devices.
    ++life_.incarnation;
    life_.frozen = false;
    life_.deferred.clear();
    if (process_->gateway) {
        process_->gateway->die(power);
    }
    count_process();
    process_.reset();
    for (auto& [set, kv] : kvs_) {
        kv.crash();
    }
    network_.died(id_, power && world_.random.chance(1, 3));
}

// The power fails at one of the writes, syncs and renames of the commit under way.
void SimNode::crash_in_commit() {
    ++totals.crashes_in_commit;
    std::unique_ptr<SimDisk> left;
    std::uint64_t countdown = world_.random.below(6);
    SimDisk* disk = disk_.get();
    disk->on_change([&] {
        if (!left && countdown-- == 0) {
            left = disk->crash(world_.random);
        }
    });
    commit_staged();
    disk->on_change({});
    disk_ = left ? std::move(left) : disk_->crash(world_.random);
}

void SimNode::count_process() {
    for (const node::SetReplica* group : sets()) {
        totals.gateways_down += group->counters().gateways_declared_dead;
        totals.slow_ways.count_if(group->counters().braked_ms != 0, SlowWay::kBraked);
        totals.slow_ways.count(SlowWay::kAppendRefused,
                               group->replica().raft().counters().entries_refused);
    }
    if (process_->gateway) {
        totals.streams_lost += process_->gateway->streams().streams_lost();
        totals.sent_twice += process_->gateway->streams().sent_twice();
        totals.slow_ways.count(SlowWay::kStreamWindowFull, process_->gateway->windows_reopened());
    }
}

void SimNode::turn() {
    if (!process_ || process_->turn_pending) {
        return;
    }
    process_->turn_pending = true;
    later(world_.random.below(50), [this] {
        process_->turn_pending = false;
        end_turn();
    });
}

void SimNode::end_turn() {
    process_->core->end_turn();
    for (SimLane& one : process_->lanes) {
        settings_.narrow.put_into(one.lane->view().configured_limits);
        one.lane->end_turn();
        one.ticked_in_turn = false;
    }
    for (const node::SetReplica* group : sets()) {
        observe(group->replica());
        if (campus_ != nullptr) {
            campus_->committed(group->id(), group->replica().raft().log().commit());
        }
    }
    if (const replica::Replica* control = process_->control->group().replica()) {
        observe(*control);
    }
}

void SimNode::observe(const replica::Replica& replica) {
    if (!replica.raft().leads()) {
        return;
    }
    if (is_stranger()) {
        return;  // append() has reported it
    }
    const GroupId group = replica.group();
    const Term term = replica.term();
    if (std::exchange(process_->led[group], term) != term) {
        world_.note(absl::StrCat("node ", id_.value(), " leads set ", group.value()));
        checker_.leads(id_, group, term);
    }
    if (replica.serving() && std::exchange(process_->served[group], term) != term) {
        checker_.serves(id_, group, term, replica.status().applied);
    }
    if (world_.random.chance(1, 8)) {
        const raft::Status status = replica.status();
        checker_.status(id_, group, status);
        totals.slow_ways.leading(replica, status);
    }
}

void SimNode::tick() {
    later(kNodeTick * 1000 / rate_, [this] {
        ++process_->ticks;
        for (std::size_t index = 0; index < process_->lanes.size(); ++index) {
            to_lane(index,
                    [this, index, old = rules_active() != model().active_rules](node::Lane& lane) {
                        SimLane& one = process_->lanes[index];
                        const bool first = !std::exchange(one.ticked_in_turn, true);
                        one.ticked_with_old_rules = old && (first || one.ticked_with_old_rules);
                        lane.on_tick();
                    });
        }
        process_->core->on_tick();
        tick_campus();
        if (!process_->turn_pending) {
            end_turn();
        }
        tick();
    });
}

// Flushes the tables now and then, and lets the log forget what is flushed: who is further behind
// is given the state.
void SimNode::maintain() {
    later(kMaintenance, [this] { maintain(); });
    watch_disk();
    update_level_mark();
    watch_room();
    watch_departures();
    const bool over_limit = process_->log->status().over_limit;
    totals.slow_ways.count_if(over_limit, SlowWay::kLogOverLimit);
    if (!over_limit && !world_.random.chance(kMaintenance, settings_.flush_every)) {
        return;
    }
    const std::uint64_t kept = over_limit ? 0 : settings_.bounds.kept_entries;
    for (node::SetReplica* group : sets()) {
        const GroupId set = group->id();
        process_->states.at(set)->store();
        MemoryKv& kv = kvs_.at(set);
        kv.flush();
        note_table(set);
        Index limit = std::min(kv.flushed_applied(), group->compaction_limit());
        if (group->kept_for_campus() && (!over_limit || campus_->has_room())) {
            limit = std::min(limit, group->kept_for_campus());
        }
        compact(group->replica(), limit, kept);
    }
    if (node::ControlGroup& control = process_->control->group(); control.replica() != nullptr) {
        compact(*control.replica(), control.compaction_limit(), kept);
    }
    turn();
}

void SimNode::compact(replica::Replica& replica, Index limit, std::uint64_t kept) {
    const std::uint64_t upto = std::min(limit, replica.applied()).value();
    if (auto batch = replica.compact(Index(upto - std::min(upto, kept)))) {
        ++totals.compactions;
        append(replica.group(), 0, std::move(*batch));
    }
}

void SimNode::watch_disk() {
    wal::WriterStatus log;
    log.log = process_->log->status();
    log.stalled = process_->stalled;
    (void)process_->disk_watch->update_free_space(*disk_->free_bytes(), log, world_.now() / 1000);
    process_->core->set_disk_low(process_->disk_watch->is_disk_low());
}

void SimNode::fill_disk(bool full) {
    disk_full_ = full;
    set_capacity();
}

void SimNode::set_capacity() {
    for (SimDisk* disk : {disk_.get(), files_.get()}) {
        disk->set_capacity(disk_full_ ? disk->used_bytes()
                                      : std::numeric_limits<std::uint64_t>::max());
    }
}

void SimNode::transfer(GroupId set, NodeId to) {
    if (process_ && !life_.frozen) {
        replica_of(set)->transfer_leadership(to);
        (void)lane_of(set).lane->find_set(set);  // It has work now.
        turn();
    }
}

void SimNode::end_deliveries(GroupId set, std::string_view sink,
                             const std::vector<state::OutboxItem>& items) {
    std::vector<std::string> commands;
    const std::uint64_t most = kOutboxFollowingMax;
    for (std::size_t at = 0; at < items.size();) {
        OutboxDone done{sink, items[at].n, true, {}, {}};
        while (++at < items.size() && items[at].n == items[at - 1].n + 1 && done.following < most) {
            ++done.following;
        }
        encode(CommandHeader{}, done, commands.emplace_back());
    }
    propose(set, commands);
}

void SimNode::propose(GroupId set, const std::vector<std::string>& commands) {
    node::SetReplica& led = *lane_of(set).lane->find_set(set);
    if (led.replica().waiting_bytes() != 0) {
        return;
    }
    for (const std::string& command : commands) {
        led.propose(command);
    }
    turn();
}

// --- the log -----------------------------------------------------------------------------------

void SimNode::append(GroupId group, std::uint64_t seq, wal::Batch batch) {
    if (is_stranger()) {
        // A replica writes nothing before it votes or follows.
        world_.fail(absl::StrCat("INV-one-cluster: node ", id_.value(), " takes part in set ",
                                 group.value(), " with an empty data directory"));
        return;
    }
    checker_.appending(id_, batch);
    const std::uint64_t bytes_max = process_->log->batch_bytes_max();
    if (wal::Log::staged_bytes_of(batch) <= bytes_max) {
        process_->to_append.push_back(Append{group, seq, std::move(batch)});
    } else {
        totals.slow_ways.count(SlowWay::kBatchInParts);
        for (wal::Batch& part : wal::in_parts(std::move(batch), bytes_max)) {
            process_->to_append.push_back(Append{group, 0, std::move(part)});
        }
        process_->to_append.back().seq = seq;
    }
    begin_commit();
}

void SimNode::begin_commit() {
    if (!process_->committing.empty() || process_->to_append.empty()) {
        return;
    }
    for (Append& append : process_->to_append) {
        process_->committing.push_back(std::move(append));
    }
    process_->to_append.clear();
    after_sync([this, began = world_.now()] {
        log_writes_ = {log_writes_.count + 1, log_writes_.us + (world_.now() - began)};
        finish_commit();
    });
}

void SimNode::after_sync(Action then, TimeUs waited) {
    if (waited >= disk_extra_) {
        later(world_.delay(settings_.sync_min, settings_.sync_max), std::move(then));
        return;
    }
    const TimeUs step = std::min(disk_extra_ - waited, 50 * kMs);
    later(step, [this, then = std::move(then), waited = waited + step]() mutable {
        after_sync(std::move(then), waited);
    });
}

// Stages and commits all that is under way; after kNoSpace it goes on where it was.
SimNode::Commit SimNode::commit_staged() {
    wal::Log& log = *process_->log;
    const auto commit = [&] {
        auto done = log.commit();
        for (int tries = 0; !done && done.error().fault == wal::LogFault::kNoSpace && tries < 4;
             ++tries) {
            log.run_jobs();
            done = log.commit();
        }
        ++totals.syncs;
        if (done) {
            return Commit::kDone;
        }
        if (disk_full_ && done.error().fault == wal::LogFault::kNoSpace) {
            ++totals.stalls;
            return Commit::kNoSpace;
        }
        world_.fail("the log of node " + std::to_string(id_.value()) +
                    " failed: " + done.error().text());
        return Commit::kFailed;
    };
    log.run_jobs();
    for (; process_->staged < process_->committing.size(); ++process_->staged) {
        const wal::Batch& batch = process_->committing[process_->staged].batch;
        if (log.staged_bytes() != 0 &&
            log.staged_bytes() + wal::Log::staged_bytes_of(batch) > log.batch_bytes_max()) {
            if (const Commit done = commit(); done != Commit::kDone) {
                return done;
            }
        }
        if (const auto staged = log.stage(batch); !staged) {
            world_.fail("an append was refused: " + staged.error().text());
            return Commit::kFailed;
        }
    }
    return commit();
}

void SimNode::finish_commit() {
    const std::uint64_t moved = process_->log->status().bytes_moved;
    const Commit outcome = commit_staged();
    totals.slow_ways.count_if(process_->log->status().bytes_moved > moved, SlowWay::kEntriesMoved);
    process_->stalled = outcome == Commit::kNoSpace;
    if (process_->stalled) {
        later(kStalled, [this] { finish_commit(); });
    }
    if (outcome != Commit::kDone) {
        return;
    }
    process_->staged = 0;
    std::vector<Append> done;
    done.swap(process_->committing);
    for (const Append& append : done) {
        if (append.group.value() < node::kRemovedReplicaRecordBit) {  // else it is the record of a departure
            checker_.durable(id_, append.batch);
        }
        if (append.done) {
            later(process_->appended.next(world_.now(), world_.random.below(100)), append.done);
        }
        if (append.batch.replaces_log) {
            step(SnapshotStep::kLogged);
        }
        if (append.seq != 0) {
            later(process_->appended.next(world_.now(), world_.random.below(100)),
                  [this, group = append.group, seq = append.seq] {
                      group == control::kControlGroup
                          ? process_->core->on_appended(seq)
                          : lane_of(group).lane->on_wal_append_synced(group, seq);
                      turn();
                  });
        }
    }
    begin_commit();
}

}  // namespace causeway::sim
