// How the process of a simulated node begins, from what its disks hold.
#include <absl/strings/str_cat.h>

#include "core/base/check.h"
#include "test/sim/cluster/node.h"

namespace causeway::sim {

wal::LogOptions SimNode::log_options() const {
    wal::LogOptions options = settings_.bounds.log;
    options.log_id = uuid_;
    return options;
}

replica::ReplicaOptions SimNode::replica_options(GroupId group) {
    replica::ReplicaOptions options = settings_.bounds.replica;
    options.group = group;
    options.erased = lane_of(group).eraser->erased_log_end(group);
    options.raft.id = id_;
    options.raft.seed = world_.random.next();
    return options;
}

bool SimNode::open_log() {
    fill_disk(false);  // without room there is no start
    auto log = wal::Log::open(*disk_, log_options());
    // A damaged last batch looks torn. If it had made an older segment needless, the log can only
    // tell that it lacks the entries of that one.
    if (!log && damage_ && log.error().fault == wal::LogFault::kCorrupt &&
        (log.error().file == damage_->file || log.error().text().ends_with("is in no segment"))) {
        world_.note("node " + std::to_string(id_.value()) + " stops: " + log.error().text());
        ++totals.damaged_stops;
        process_.reset();
        return false;
    }
    if (!log || damage_) {
        world_.fail(absl::StrCat(
            "INV-whole-recovery: node ", id_.value(),
            log ? " opens its log" : " cannot use its log: " + log.error().text(),
            damage_ ? absl::StrCat("; it is damaged in ", damage_->file, " at ", damage_->offset)
                    : ""));
        return false;
    }
    process_->log = std::move(*log);
    return true;
}

Result<> SimNode::append_at_start(const wal::Batch& batch) {
    wal::Log& log = *process_->log;
    log.run_jobs();
    CW_CHECK(log.stage(batch).has_value() && log.commit().has_value());
    if (batch.replaces_log) {
        ++totals.snapshots_recorded_late;
        checker_.appending(id_, batch);
        checker_.durable(id_, batch);
    }
    return {};
}

bool SimNode::open_set(GroupId set, node::ReplicaRecovery& recovery) {
    MemoryKv& kv = kvs_[set];
    kv.small_rows = id_.value() % 2 == 0 ? 64 : 0;  // Replicas store at different entries.
    note_table(set);
    auto recovered = recovery.open_replica(replica_options(set), kv.applied(), kv.snapshot_meta());
    if (!recovered) {
        world_.fail("INV-whole-recovery: a set cannot start: " + recovered.error().message);
        return false;
    }
    process_->readers[set] = std::move(recovered->reader);
    return add_set(set, recovered->start);
}

bool SimNode::add_set(GroupId set, const raft::Start& start) {
    auto machine = std::make_unique<state::Machine>(kvs_[set]);
    if (const auto loaded = machine->load(); !loaded) {
        world_.fail("a table is damaged: " + loaded.error().message);
        return false;
    }
    auto& reader = process_->counted[set];
    reader = std::make_unique<CountedReader>(*process_->readers.at(set), totals.slow_ways);
    lane_of(set).lane->add_set(replica_options(set), start, *reader, *machine);
    process_->states[set] = std::make_unique<replica::SetState>(set, std::move(machine), *this,
                                                                settings_.bounds.ring, 3);
    control_check_.starts(id_, set, replica_of(set)->raft());
    return true;
}

bool SimNode::open_control(node::ReplicaRecovery& recovery) {
    node::ControlOptions options;
    options.self = id_;
    options.uuid = uuid_;
    options.boot = boot_;
    options.name = name_;
    options.address = greeting().address;
    options.roles = roles_;
    options.cluster = "simulated";
    options.sets = settings_.sets;
    options.level = program_level_;
    options.round_ms = settings_.round_ms;
    options.split_patience_ms = settings_.split_patience_ms;
    options.balance_ms = settings_.balance_ms;
    options.finish_upgrade_ms = settings_.finish_upgrade_ms;
    for (std::size_t id = 1; is_founder() && id <= settings_.founders; ++id) {
        options.founders.push_back({absl::StrCat("n", id), absl::StrCat("n", id, ":7000"), roles_});
    }
    node::Core& core = *process_->core;
    process_->control = std::make_unique<node::Control>(options, core, *this, *this, *this);
    process_->gate = std::make_unique<node::PeerGate>(core, *process_->control, "");
    auto reader =
        node::recover_control(recovery, replica_options(control::kControlGroup),
                              node::load_control(*files_).value(), process_->control->group());
    if (!reader) {
        world_.fail("INV-whole-recovery: the control group cannot start: " +
                    reader.error().message);
        return false;
    }
    process_->readers[control::kControlGroup] = std::move(*reader);
    if (const replica::Replica* control = replica_of(control::kControlGroup)) {
        control_check_.starts(id_, control::kControlGroup, control->raft());
    }
    if (!is_founder() && model().sets == 0) {
        world_.fail("INV-whole-recovery: a node that joined does not know the sets of its cluster");
    }
    return true;
}

bool SimNode::open_groups() {
    node::CoreOptions options;
    options.self = id_;
    options.uuid = uuid_;
    options.boot = boot_;
    options.nodes = is_founder() ? settings_.founders : 1;
    options.founding_slots = SlotMap::even(GroupId(1), settings_.sets);
    options.founding_sets = options.founding_slots.sets();
    options.lanes = 1 + world_.random.below(settings_.sets + std::min(settings_.splits, 1U));
    for (std::size_t index = 0; index < options.lanes; ++index) {
        SimLane& one = process_->lanes.emplace_back();
        one.rules = settings_.stream_rules ? settings_.stream_rules() : nullptr;
        node::NodeView view{
            .clock = *this, .router = one.rules ? *one.rules : router_, .ports = *this};
        view.batching.beat_ms = settings_.bounds.streams.batcher.beat_ms;
        settings_.narrow.put_into(view.configured_limits);
        view.configured_limits.queue.messages_max = settings_.queue_messages_max;
        view.configured_limits.streams_bytes_max = settings_.streams_bytes_max;
        view.configured_limits.peer.unfolded_filters_max = settings_.unfolded_filters_max;
        view.configured_limits.cover_bytes_max = settings_.cover_bytes_max;
        view.peer_channel_limits = settings_.bounds.exchange;
        one.lane = std::make_unique<node::Lane>(options, index, std::move(view), *this);
        one.eraser = std::make_unique<node::ReplicaEraser>(*one.lane, *this);
        CW_CHECK(one.eraser->recover(process_->log->groups()).has_value());
    }
    process_->core = std::make_unique<node::Core>(options, *this, *this, *this);
    std::uint32_t last_set =
        std::max(settings_.sets, control_check_.truth().growth.last_child.value());
    for (const control::Newcomer& one : control_check_.truth().campus.newcomers) {
        last_set = std::max(last_set, one.set.value());
    }
    for (std::uint32_t group = 0; group <= last_set && !is_stranger(); ++group) {
        checker_.recovered(id_, GroupId(group), *process_->log);
    }
    node::ReplicaRecovery recovery(
        *process_->log, is_founder() ? checker_.founders() : raft::Configuration{}, settings_.sets,
        [this](const wal::Batch& batch) { return append_at_start(batch); });
    std::vector<GroupId> stored;
    for (GroupId set(1); set.value() <= last_set; set = set.next()) {
        if (kvs_[set].applied() || recovery.has_replica(set)) {
            stored.push_back(set);
        }
    }
    for (const GroupId set : recovery.sets_to_open(std::move(stored))) {
        if (!lane_of(set).eraser->has_moved_away(set) && !open_set(set, recovery)) {
            return false;
        }
    }
    return open_control(recovery);
}

void SimNode::start() {
    if (!process_ && !given_up_) {
        begin_process();
    }
}

void SimNode::begin_process() {
    ++life_.incarnation;
    ++totals.starts;
    boot_ += 1 + world_.random.below(3);
    log_writes_ = {};
    process_ = std::make_unique<Process>();
    process_->disk_watch.emplace(settings_.bounds.log.segment_bytes,
                                 settings_.bounds.log.segment_bytes);
    world_.note("node " + std::to_string(id_.value()) + " starts");
    read_level_mark();
    if (!open_log() || !open_groups()) {
        process_.reset();
        return;
    }
    node::StreamsOptions streams = settings_.bounds.streams;
    streams.boot = boot_;
    streams.slots =
        model().growth.splits != 0 ? model().slots : process_->core->options().founding_slots;
    streams.sets = streams.slots.sets();
    process_->gateway = std::make_unique<SimGateway>(world_, *this, streams, settings_.limits,
                                                     world_.random.next());
    process_->gateway->run_bytes_max =
        (process_->log->batch_bytes_max() - settings_.bounds.replica.entry_bytes_max - 512) /
        settings_.run_growth_max;
    process_->gateway->has_standbys = settings_.covers;
    if (settings_.stream_rules) {
        process_->gateway->serve_streams();
    }
    later(0, [this] {
        process_->core->on_new_loop(0);
        maintain();
    });
    open_campus();
    process_->control->begin();
    turn();
    tick();
    network_.started(id_);
}

void SimNode::give_up() {
    crash(true);
    given_up_ = true;
    if (settings_.small_disks) {
        settings_.small_disks->given_up.insert(id_);
    }
    world_.note(absl::StrCat("node ", id_.value(), " is given up"));
}

}  // namespace causeway::sim
