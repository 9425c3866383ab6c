#include "cluster/node/lane_host.h"

#include <algorithm>
#include <utility>

#include "cluster/members/level_mark.h"
#include "core/io/thread_name.h"

namespace causeway::node {
namespace {

// Returns the QoS 0 publishes that the frame brings from another set, or null if it has none.
const std::string* unlogged_items_of(const wire::Frame& frame) {
    const auto* items = std::get_if<wire::PeerItems>(&frame);
    return items != nullptr && items->first == 0 ? &items->items : nullptr;
}

}  // namespace

LaneHost::LaneHost(const LaneDependencies& share, const CoreOptions& options, std::size_t index,
                   Router& router)
    : dependencies_(share),
      own_loop_(options.lanes == 1 ? nullptr : std::make_unique<io::Loop>()),
      loop_(own_loop_ ? *own_loop_ : share.core_loop),
      mailbox_(loop_, [this](std::vector<MailboxItem>& items) { process_mailbox_items(items); }),
      applied_results_(loop_, [this](std::vector<replica::Applied>& all) { on_applied(all); }),
      batch_reader_(batch_reader_callbacks(), std::chrono::milliseconds(RecordReads::kWaitMs)),
      set_outputs_(options.self, share.loops, share.outgoing, applied_results_, batch_reader_),
      tables_(share.data, share.sets, share.measurements,
              [this](LaneMail::LaneTask task) { post(std::move(task)); }),
      lane_(options, index, NodeView{.clock = share.clock, .router = router, .ports = *this},
            share.mail),
      replica_eraser_(lane_, *this),
      tick_timer_(loop_, [this] { on_tick(); }) {
    lane_.view().configured_limits = share.data.options().limits;
    lane_.view().batching.beat_ms = share.data.options().batch_ms;
    lane_.view().disk_budget = share.data.options().disk_plan;
}

StreamBatchReader::Callbacks LaneHost::batch_reader_callbacks() {
    StreamBatchReader::Callbacks calls;
    calls.read_rows = [this](GroupId set, std::span<const std::string> keys, std::string& out) {
        return dependencies_.data.store().read_rows(set, keys, out);
    };
    calls.has_capacity = [this](NodeId to) { return link_has_room(to); };
    calls.answer = [this](GroupId set, const replica::ReadRecords& asked, RecordsFound found) {
        set_outputs_.on_records(set, asked.route, asked.question, std::move(found));
    };
    // The request goes through the lane, which knows whether the set is still on this node.
    calls.replan_after_batch_removed = [this](GroupId set, replica::ReadRecords asked) {
        post([this, set, work = std::move(asked)](Lane& lane) {
            if (lane.find_set(set) != nullptr) {
                apply_thread_.push(set, work);
            }
        });
    };
    return calls;
}

// --- the start and the end ---------------------------------------------------------------------

OpenResult LaneHost::recover_sets() {
    DataDirectory& data = dependencies_.data;
    if (auto recovered = replica_eraser_.recover(data.wal_writer().log().groups()); !recovered) {
        return refuse_start(OpenFault::kDamage, recovered.error().message);
    }
    for (const GroupId set : data.recovery().sets_to_open(data.store().groups())) {
        if (!lane_.is_lane_of(set) || replica_eraser_.has_moved_away(set)) {
            continue;
        }
        auto machine = tables_.load_table(set);
        if (!machine) {
            return refuse_start(OpenFault::kDamage, machine.error().message);
        }
        const NodeOptions& options = data.options();
        if (const std::uint32_t level = (*machine)->limits().level; level > options.level) {
            return refuse_start(
                OpenFault::kConfiguration,
                program_too_old_message("the data in " + options.data_dir, level, options.level));
        }
        auto recovered =
            data.recovery().open_replica(replica_options(set), tables_.stored_applied_index(set),
                                         data.store().snapshot_meta(set));
        if (!recovered) {
            return data.open_error_of(recovered.error());
        }
        add_set(set, recovered->start, std::move(recovered->reader), std::move(*machine));
    }
    return {};
}

void LaneHost::open_empty_replica(GroupId set, bool to_vote) {
    const bool held = lane_.find_set(set) != nullptr;
    const auto start =
        held ? std::nullopt : replica_eraser_.start_state_for_empty_replica(set, to_vote);
    if (!start) {
        return;
    }
    auto machine = tables_.load_table(set);
    if (!machine) {
        dependencies_.data.exit_as_damaged(machine.error().message);
        return;
    }
    add_set(set, *start,
            std::make_unique<replica::WalReader>(dependencies_.data.wal_writer().log(), set,
                                                 replica::WalReader::New{}),
            std::move(*machine));
}

replica::ReplicaOptions LaneHost::replica_options(GroupId set) const {
    replica::ReplicaOptions options = dependencies_.data.replica_options(set);
    options.erased = replica_eraser_.erased_log_end(set);
    options.recorder = dependencies_.data.options().recorder;
    return options;
}

void LaneHost::add_set(GroupId set, const raft::Start& start,
                       std::unique_ptr<replica::WalReader> reader,
                       std::unique_ptr<state::Machine> machine) {
    const replica::WalReader& log = tables_.keep_log_reader(set, std::move(reader));
    const replica::ReplicaOptions options = replica_options(set);
    lane_.add_set(options, start, log, *machine);
    replica::RingLimits ring;
    // A single node keeps no outputs for resending, since its loops never attach to another leader.
    ring.bytes_max = dependencies_.data.has_peer_links() ? ring.bytes_max : 0;
    auto applied = std::make_unique<replica::SetState>(set, std::move(machine), set_outputs_, ring);
    applied->record_steps(options.recorder, log.last_index());
    apply_thread_.adopt(set, std::move(applied));
    if (own_loop_ && !tick_timer_.active()) {
        tick_timer_.start(kTickMs, kTickMs);
    }
}

void LaneHost::start() {
    if (lane_.index() != 0 && std::as_const(lane_).sets().empty()) {
        return;
    }
    has_threads_ = true;
    end_of_turn_hook_ = loop_.at_turn_end([this] {
        lane_.end_turn();
        dependencies_.data.wal_writer().wake();
        if (const MonoMs at = lane_.view().batching.delayed_entries_due_at;
            at != EntryBatching::kNever) {
            proposal_wake_timer_.start(at - std::min(at, dependencies_.clock.mono_ms()));
        }
    });
    const std::string suffix = own_loop_ ? "-" + std::to_string(lane_.index()) : "";
    apply_thread_.start("apply" + suffix);
    if (own_loop_) {
        thread_ = std::thread([this, suffix] {
            io::name_thread("lane" + suffix);
            loop_.run();
        });
    }
}

void LaneHost::stop_loop() {
    if (thread_.joinable()) {
        loop_.stop();
        thread_.join();
    }
    if (const auto line = lost_message_log_.take_line_now()) {
        dependencies_.data.log_line(*line);
    }
}

void LaneHost::stop_apply() {
    apply_thread_.stop();
    tables_.loader().stop();
    batch_reader_.stop();
}

// --- what comes in -----------------------------------------------------------------------------

void LaneHost::post(NodeId from, wire::Frame frame) {
    constexpr std::size_t kUnloggedBytesMax = 16U << 20;
    if (const std::string* unlogged = unlogged_items_of(frame)) {
        if (queued_qos0_bytes_ >= kUnloggedBytesMax) {
            ByteReader in(*unlogged);
            for (std::string_view publish; next_frame(in, publish);) {
                ++dropped_qos0_count_;
            }
            return;
        }
        queued_qos0_bytes_ += unlogged->size();
    }
    enqueue(ArrivedFrame{from, std::move(frame)});
}

void LaneHost::enqueue(MailboxItem item) {
    if (has_threads_) {
        mailbox_.push(std::move(item));
        return;
    }
    mailbox_.push_quietly(std::move(item));
    dependencies_.core_loop.post([this] {
        if (has_threads_) {
            loop_.post([this] { mailbox_.drain(); });
        } else {
            mailbox_.drain();
            start();
        }
    });
}

// Applied results are drained first, because a gateway loop's request may depend on them.
Lane* LaneHost::lane_if_on_core_loop() {
    if (own_loop_) {
        return nullptr;
    }
    applied_results_.drain();
    return &lane_;
}

void LaneHost::process_mailbox_items(std::vector<MailboxItem>& items) {
    applied_results_.drain();
    for (MailboxItem& item : items) {
        if (const auto* appended = std::get_if<LogAppendSynced>(&item)) {
            lane_.on_wal_append_synced(appended->group, appended->seq);
        } else if (auto* arrived = std::get_if<ArrivedFrame>(&item)) {
            if (const std::string* unlogged = unlogged_items_of(arrived->frame)) {
                queued_qos0_bytes_ -= unlogged->size();
            }
            on_frame(arrived->from, arrived->frame);
        } else {
            std::get<LaneMail::LaneTask>(item)(lane_);
        }
    }
}

void LaneHost::on_applied(std::vector<replica::Applied>& all) {
    for (replica::Applied& applied : all) {
        // Every replica drops the same messages, so only the leader logs the loss.
        const SetReplica* held = applied.losses.empty() ? nullptr : lane_.find_set(applied.group);
        if (held != nullptr && held->serving()) {
            lost_message_log_.add(applied.losses);
        }
        if (applied.exchange.late_messages != 0 || !applied.covers.over.empty()) {
            report_covers_and_late_messages(applied);
        }
        lane_.on_applied(applied);
    }
}

void LaneHost::report_covers_and_late_messages(const replica::Applied& applied) {
    const SetReplica* led = lane_.find_set(applied.group);
    if (led == nullptr || !led->serving()) {
        return;
    }
    if (applied.exchange.late_messages != 0) {
        dependencies_.measurements.update_size_and_load(
            applied.group, [this](ReplicaSizeAndLoad& measured) {
                measured.last_late_message_at = dependencies_.clock.mono_ms();
            });
    }
    const std::string set = "set " + std::to_string(applied.group.value());
    const auto& before = led->covers().held;
    for (const CoverStatus::With& cover : applied.covers.held) {
        if (std::ranges::count(before, cover) == 0) {
            dependencies_.data.log_line(set + " covers set " + std::to_string(cover.set.value()) +
                                        ", which has no leader");
        }
    }
    for (const CoverStatus::With& cover : before) {
        if (std::ranges::count(applied.covers.held, cover.set, &CoverStatus::With::set) == 0) {
            dependencies_.data.log_line(set + " has handed back all that it held for set " +
                                        std::to_string(cover.set.value()));
        }
    }
}

void LaneHost::on_tick() {
    applied_results_.drain();
    apply_thread_.wake_for_queued();
    lane_.on_tick();
    if (load_meter_.update_loads_if_due()) {
        tables_.reclaim_split_space(lane_);
    }
    const SetCounters counters = lane_.counters();
    commands_received_.store(counters.commands + counters.qos0_publishes,
                             std::memory_order_relaxed);
    if (const auto line = lost_message_log_.take_line_if_due(dependencies_.clock.mono_ms())) {
        dependencies_.data.log_line(*line);
    }
}

// --- Ports -------------------------------------------------------------------------------------

void LaneHost::append(GroupId group, std::uint64_t seq, wal::Batch batch) {
    io::Task synced;
    if (seq != 0) {
        synced = [this, group, seq] { mailbox_.push(LogAppendSynced{group, seq}); };
    }
    // The end of the turn wakes the writer, so that the appends of all sets share an fsync.
    dependencies_.data.append(std::move(batch), std::move(synced), !has_threads_);
}

// A follower's outputs reach nobody, so its entries wait for other work or for the next tick.
void LaneHost::apply(GroupId group, replica::Work work) {
    const Lane::Sets& held = std::as_const(lane_).sets();
    const auto set = held.find(group);
    if (std::holds_alternative<replica::ApplyEntries>(work) && set != held.end() &&
        !set->second->replica().raft().leads()) {
        apply_thread_.push_quietly(group, std::move(work));
    } else {
        apply_thread_.push(group, std::move(work));
    }
}

void LaneHost::send(NodeId to, const wire::Frame& frame) {
    if (to == lane_.view().self) {
        dependencies_.send_to_local_set(frame);
    } else if (own_loop_) {
        dependencies_.outgoing.push(to, frame);
    } else {
        dependencies_.outgoing.send(to, frame);
    }
}

bool LaneHost::link_has_room(NodeId to) const {
    return to == dependencies_.data.options().self || dependencies_.outgoing.has_capacity(to);
}

void LaneHost::tell_loop(wire::LoopId loop, ToLoop message) {
    dependencies_.loops.send_to_loop(loop, std::move(message));
}

void LaneHost::queues_ready(std::vector<std::string> queues) {
    dependencies_.loops.queues_ready(std::move(queues));
}

void LaneHost::list_streams(GroupId group) {
    apply_thread_.ask(group, [this, group](replica::SetState& state) {
        post([group, streams = state.machine().live_streams()](Lane& lane) mutable {
            lane.on_command_channels_listed(group, std::move(streams));
        });
    });
}

void LaneHost::install_snapshot(GroupId group, const raft::SnapshotMeta& meta) {
    tables_.install_snapshot(group, meta);
}

std::size_t LaneHost::loops_backlog(GroupId set) const {
    return dependencies_.loops.largest_backlog_bytes(set);
}

void LaneHost::sinks_ready(GroupId set, std::vector<std::string> sinks) {
    if (auto& ready = sink_watchers_[set].on_sinks_ready) {
        std::sort(sinks.begin(), sinks.end());
        sinks.erase(std::unique(sinks.begin(), sinks.end()), sinks.end());
        ready(std::move(sinks));
    }
}

void LaneHost::role_changed(GroupId set, bool serving) {
    if (auto& notify = sink_watchers_[set].on_serving_changed) {
        notify(serving);
    }
    loop_.again();
}

// --- ReplicaEraserPorts ------------------------------------------------------------------------

void LaneHost::append_durably(wal::Batch batch, std::function<void()> done) {
    dependencies_.data.append(std::move(batch),
                              [this, done = std::move(done)] { post([done](Lane&) { done(); }); });
}

// The lane receives the old replica's last apply results before `done`, so none of them reaches a
// replica that is opened later.
void LaneHost::erase_set_table(GroupId set, std::function<void(bool)> done) {
    const char* why =
        dependencies_.sets.slots()->count(set) == 0 ? " was made for a split that was given up: "
        : replica_eraser_.is_erased_for_refill(set) ? " makes room for its leader's copy: "
                                                    : " was moved away from this node: ";
    const auto erase = [this, set, why, done = std::move(done)] {
        const Result<> freed = dependencies_.data.store().free_group(set);
        dependencies_.data.log_line(
            "set " + std::to_string(set.value()) + why +
            (freed ? "its log and state are erased"
                   : "erasing it will be tried again: " + freed.error().message));
        post([done, erased = freed.has_value()](Lane&) { done(erased); });
    };
    tables_.run_when_set_closed(set,
                                [this, erase] { dependencies_.data.run_on_eraser_thread(erase); });
}

}  // namespace causeway::node
