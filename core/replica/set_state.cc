#include "core/replica/set_state.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/replica/long_call.h"

namespace causeway::replica {
namespace {

bool is_inside(std::string_view part, std::string_view whole) {
    return !whole.empty() && part.data() >= whole.data() &&
           part.data() + part.size() <= whole.data() + whole.size();
}

// What one kept record weighs beyond the bytes of its entry. Most messages are slices of that;
// those that waited in the table are copies.
std::size_t weight_of(const StreamOutputs& outputs, std::string_view entry) {
    std::size_t bytes = sizeof(StreamOutputs) + outputs.deliveries.size() * sizeof(Delivery) +
                        outputs.messages.size() * sizeof(Message) +
                        outputs.results.size() * sizeof(CommandResult) +
                        outputs.takeovers.size() * sizeof(Takeover);
    for (const CommandResult& result : outputs.results) {
        bytes += result.detail.size();
    }
    for (const Message& message : outputs.messages) {
        if (!is_inside(message.body.view(), entry)) {
            bytes += message.topic.size() + message.body.size();
        }
    }
    return bytes;
}

template <typename T>
void move_to_end(std::vector<T>& from, std::vector<T>& to) {
    if (to.empty()) {
        to.swap(from);
        return;
    }
    for (T& item : from) {
        to.push_back(std::move(item));
    }
    from.clear();
}

}  // namespace

SetState::SetState(GroupId group, std::unique_ptr<state::Machine> machine, SetSink& sink,
                   const RingLimits& limits, std::size_t unlogged_slice)
    : group_(group),
      machine_(std::move(machine)),
      sink_(sink),
      limits_(limits),
      unlogged_slice_(unlogged_slice),
      ring_from_(machine_->applied()) {
    outputs_.meter = &meter_;
}

void SetState::take(Work& work) {
    std::visit([this](auto& what) { perform(what); }, work);
}

bool SetState::try_take(Work& work) {
    if (auto* first = std::get_if<UnloggedFirst>(&work)) {
        return hand_out_first(*first, true);
    }
    auto* committed = std::get_if<ApplyEntries>(&work);
    if (committed == nullptr || !serving_) {
        take(work);
        return true;
    }
    std::vector<raft::Entry>& entries = committed->entries;
    for (auto next = entries.begin(); next != entries.end(); ++next) {
        if (sink_.entries_wait(group_) || has_had_its_turn()) {
            entries.erase(entries.begin(), next);
            return false;
        }
        apply(*next);
    }
    return true;
}

void SetState::perform(ApplyEntries& work) {
    for (const raft::Entry& entry : work.entries) {
        apply(entry);
    }
}

void SetState::apply(const raft::Entry& entry) {
    const bool command = entry.kind == raft::EntryKind::kCommand;
    const SetMs before = machine_->time();
    before_entry_ = machine_->applied();
    machine_->apply(entry.index, command ? entry.payload : SharedBytes{}, outputs_);
    before_entry_.reset();
    if (std::exchange(new_leader_, entry.kind == raft::EntryKind::kEmpty) && before != 0) {
        leaderless_ms_ += machine_->time() - before;
    }
    touched_ = true;
    hand_out_steps(entry.index);
    hand_out_outputs(entry.index, entry.payload.view());
    // The entries of a burst all have the same time, so by time their rows would pile up in memory.
    if (meter_.total_cost - stored_at_cost_ >= state::kApplyCostPerSlice &&
        machine_->batch() == state::Kv::Batch::kLarge) {
        store();
    }
}

void SetState::hand_out_steps(Index index) {
    std::vector<trace::Step>& steps = outputs_.steps.all();
    if (steps.empty()) {
        return;
    }
    // The outcome of a command is known last, but is the cause of the rest.
    std::stable_partition(steps.begin(), steps.end(), [](const trace::Step& step) {
        return step.kind == trace::StepKind::kApplied;
    });
    for (trace::Step& step : steps) {
        step.set = group_.value();
        step.index = index.value();
        step.replayed = index != Index{} && index <= replayed_;
        step.follower = !serving_;
    }
    outputs_.steps.give_to(recorder_);
}

// Hands out and keeps what one entry gave.
void SetState::hand_out_outputs(Index index, std::string_view entry) {
    move_to_end(outputs_.leader, news_.leader);
    move_to_end(outputs_.ready_queues, news_.ready.queues);
    move_to_end(outputs_.ready_sinks, news_.ready.sinks);
    move_to_end(outputs_.changed_records, news_.changed_records);
    if (!outputs_.refused_qos0.empty()) {
        move_to_end(outputs_.refused_qos0, news_.exchange.refused_qos0);
    }
    if (!outputs_.unserved.empty()) {
        move_to_end(outputs_.unserved, news_.exchange.unserved);
    }
    if (!outputs_.losses.empty()) {
        news_.losses.add(std::exchange(outputs_.losses, {}));
    }
    const std::uint64_t gave_way = std::exchange(outputs_.unlogged_dropped, 0);
    news_.exchange.unlogged_dropped += serving_ ? gave_way : 0;
    outputs_.opened.clear();
    news_.exchange.late_messages += std::exchange(outputs_.late_messages, 0);
    outputs_.closed.clear();
    // The leader knows of these before any gateway can act on this entry.
    if (serving_ && (!outputs_.self_items.empty() || machine_->captures() != reported_captures_)) {
        move_to_end(outputs_.self_items, news_.self_items);
        report();
    }
    outputs_.self_items.clear();  // who leads next reads them from the state
    std::size_t entry_bytes = entry.size();
    for (StreamOutputs& stream : outputs_.streams) {
        if (stream.empty()) {
            continue;
        }
        const StreamId id = stream.stream;
        const bool dead = stream.dead;
        const auto outputs = std::make_shared<const StreamOutputs>(std::move(stream));
        if (const auto route = routes_.find(id); route != routes_.end()) {
            sink_.on_news(group_, route->second, index, outputs);
            if (dead) {
                routes_.erase(route);
            }
        }
        keep(index, entry_bytes + weight_of(*outputs, entry), outputs);
        entry_bytes = 0;
    }
    outputs_.streams.clear();
    if (outputs_.slow_readers != brake_.slow_readers) {
        brake_.slow_readers = outputs_.slow_readers;
        SetBrake same{brake_.shut, brake_.wide_filters};
        perform(same);
    }
}

void SetState::keep(Index index, std::size_t bytes,
                    const std::shared_ptr<const StreamOutputs>& outputs) {
    if (ring_.empty() && ring_bytes_max() == 0) {
        forget(*outputs, index);
        return;
    }
    ring_.push_back(Kept{index, machine_->time() - leaderless_ms_, bytes, outputs});
    ring_bytes_ += bytes;
    trim();
}

// Who attaches to a stream that ended is refused without looking here.
void SetState::forget(const StreamOutputs& outputs, Index index) {
    if (outputs.dead) {
        trimmed_.erase(outputs.stream);
    } else {
        trimmed_[outputs.stream] = index;
    }
}

// A half settles only when every stream has crossed, for which it must have attached.
std::size_t SetState::ring_bytes_max() const {
    if (limits_.bytes_max != 0) {
        return limits_.bytes_max;
    }
    const SplitStatus split = machine_->split();
    return split.stage == SplitStage::kHalf && split.child == group_ ? RingLimits{}.bytes_max : 0;
}

void SetState::trim() {
    const std::size_t bytes_max = ring_bytes_max();
    const SetMs now = machine_->time() - leaderless_ms_;
    while (!ring_.empty() &&
           (ring_bytes_ > bytes_max || ring_.front().time + limits_.age_ms_max < now)) {
        const Kept& oldest = ring_.front();
        forget(*oldest.outputs, oldest.index);
        ring_bytes_ -= oldest.bytes;
        ring_.pop_front();
    }
}

void SetState::perform(ApplyUnlogged& work) {
    unlogged_.push_back(
        Unlogged{work.stream, std::move(work.frames), work.term, work.batch, work.logged_bytes});
}

void SetState::perform(UnloggedFromPeer& work) {
    unlogged_.push_back(Unlogged{0, std::move(work.frames), work.term, work.batch});
}

void SetState::perform(UnloggedFirst& work) { hand_out_first(work, false); }

bool SetState::hand_out_first(UnloggedFirst& work, bool polite) {
    const auto is_due = [&work](const Unlogged& one) { return one.batch <= work.batch; };
    for (; work.slices_left != 0 && std::ranges::any_of(unlogged_, is_due) &&
           !CAUSEWAY_BUG(kLogPassesUnlogged);
         --work.slices_left) {
        if (polite && sink_.unlogged_waits(group_)) {
            return false;
        }
        perform_unlogged_slice();
        report();
    }
    return true;
}

void SetState::drop_unlogged() {
    while (!unlogged_.empty()) {
        end_first_unlogged();
    }
}

void SetState::end_first_unlogged() {
    if (unlogged_.front().stream == 0) {
        news_.exchange.from_peers_done += unlogged_.front().frames.size();
        touched_ = true;
    }
    unlogged_.pop_front();
}

void SetState::perform_unlogged_slice() {
    std::size_t publishes = 0;
    std::size_t bytes = 0;
    const auto full = [this, &publishes, &bytes, began = meter_.total_cost] {
        std::size_t cost = bytes < kUnloggedSliceBytes ? publishes : unlogged_slice_;
        for (const StreamOutputs& stream : outputs_.streams) {
            cost += stream.deliveries.size();
        }
        return cost >= unlogged_slice_ || meter_.total_cost - began >= state::kApplyCostPerSlice;
    };
    while (!unlogged_.empty() && !full()) {
        Unlogged& next = unlogged_.front();
        next.position = machine_->stream_position(next.stream).value_or(0);
        const std::size_t done = next.done;
        ByteReader in(next.frames.view().substr(done));
        std::string_view command;
        bool more = true;
        while (!full() && (more = next_frame(in, command))) {
            ++publishes;
            bytes += publish_unlogged(command, next);
        }
        next.done = more ? next.frames.size() - in.rest().size() : next.frames.size();
        if (next.stream != 0) {
            outputs_.stream(next.stream).unlogged_bytes_done +=
                next.done - done + std::exchange(next.logged_bytes, 0);
        }
        if (next.done == next.frames.size()) {
            end_first_unlogged();
        }
    }
    hand_out_unlogged();
}

std::size_t SetState::publish_unlogged(std::string_view command, const Unlogged& from) {
    ByteReader fields(command);
    CommandHeader header;
    Publish publish;
    std::size_t bytes = command.size();
    if (from.stream != 0 ? !decode_without_tags(command, header, publish)
                         : !decode_header(fields, header) || !decode(fields, publish)) {
        return bytes;
    }
    // It was routed before a leap, and would pass the commands that its loop now sends again.
    if (header.seq != 0 && header.seq + kSplitLeap / 2 < from.position) {
        ++news_.exchange.unlogged_dropped;
        touched_ = true;
        return bytes;
    }
    const std::size_t named = outputs_.unlogged_peers.size();
    machine_->publish_unlogged(publish, from.frames, outputs_, from.stream == 0);
    for (std::size_t i = named; i < outputs_.unlogged_peers.size(); ++i) {
        state::UnloggedPeers& peers = outputs_.unlogged_peers[i];
        peers.term = from.term;
        bytes += peers.frame.size() * peers.sets.size();
    }
    return bytes;
}

void SetState::hand_out_unlogged() {
    hand_out_steps(Index{});
    for (StreamOutputs& stream : outputs_.streams) {
        const auto route = routes_.find(stream.stream);
        if (route != routes_.end() && !stream.empty()) {
            sink_.on_unlogged_news(group_, route->second, machine_->applied(),
                                   std::make_shared<const StreamOutputs>(std::move(stream)));
        }
    }
    outputs_.streams.clear();
    news_.exchange.unlogged_dropped += std::exchange(outputs_.unlogged_dropped, 0);
    if (!outputs_.unserved.empty()) {
        move_to_end(outputs_.unserved, news_.exchange.unserved);
        touched_ = true;
    }
    if (!outputs_.unlogged_peers.empty()) {
        move_to_end(outputs_.unlogged_peers, news_.exchange.unlogged_peers);
        touched_ = true;
    }
}

void SetState::perform(ReadPeer& work) {
    PeerRead& read = news_.exchange.peer_reads.emplace_back(PeerRead{work.set, work.after});
    for (std::uint64_t bytes = 0;
         read.batches.size() < work.batches_max && bytes <= work.bytes_max;) {
        state::PeerBatch batch = machine_->read_peer(work.set, work.after, work.batch_bytes);
        if (batch.last == 0) {
            break;
        }
        work.after = batch.last;
        bytes += batch.items.size();
        read.batches.push_back(std::move(batch));
    }
    touched_ = true;
}

void SetState::perform(SetBrake& work) {
    brake_.shut = work.shut;
    brake_.wide_filters = std::move(work.wide_filters);
    for (const auto& [stream, route] : routes_) {
        tell_brake(stream, route);
    }
}

void SetState::tell_brake(StreamId stream, const Route& route) {
    auto outputs = std::make_shared<StreamOutputs>();
    outputs->stream = stream;
    outputs->brake = brake_.shut ? Brake::kShut : Brake::kOpen;
    outputs->slow_readers = brake_.slow_readers;
    outputs->wide_filters = brake_.wide_filters;
    sink_.on_news(group_, route, machine_->applied(), std::move(outputs));
}

void SetState::perform(ReadRecords& work) {
    if (!serving_) {
        return;
    }
    state::RecordReadPlan plan = sink_.reads_batches()
                               ? machine_->plan_read(work.query)
                               : state::RecordReadPlan{machine_->read_records(work.query), {}};
    if (plan.rows.empty()) {
        sink_.on_records(group_, work.route, work.question, std::move(plan.partial_answer));
    } else {
        store();
        sink_.on_read_plan(group_, work, plan);
    }
}

void SetState::perform(Serve& work) {
    serving_ = work.serving;
    brake_.shut = false;
    brake_.wide_filters.clear();
    reign_ = work.reign;
    routes_.clear();
    drop_unlogged();  // of those who were attached
    if (serving_) {
        // Wills, delayed messages and events that wait for a leader, and what sinks are owed.
        constexpr std::uint64_t kAll = ~std::uint64_t{0};
        news_.self_items = machine_->read_self(0, kAll);
        for (const QueueStatus& outbox : machine_->statistics().outboxes) {
            if (outbox.messages != 0) {
                news_.ready.sinks.push_back(outbox.name);
            }
        }
        news_.exchange.accepted.emplace();
        for (const state::PeerStatus& peer : machine_->peers()) {
            news_.exchange.accepted->emplace(peer.set, peer.accepted);
            if (peer.messages != 0) {
                outputs_.ready_peers.push_back(peer.set);
            }
        }
        touched_ = true;
        report();  // before any gateway is welcome
    }
}

void SetState::perform(OpenRoute& work) {
    if (!serving_) {
        return;
    }
    routes_[work.stream] = work.route;
    OpenedStream opened{work.stream, machine_->applied()};
    opened.spread = machine_->spread().spread_prefixes.all();
    const SetLayout* layout = machine_->layout();
    if ((layout != nullptr && machine_->split().child) || !opened.spread.empty()) {
        opened.applied = machine_->stream_position(work.stream).value_or(0);
        encode(CommandHeader{},
               layout != nullptr ? *layout : SetLayout{group_, SlotMap::even(group_, 1)},
               opened.layout);
    }
    sink_.on_opened(group_, work.route, opened);
    if (brake_.holds_any() || !brake_.wide_filters.empty()) {
        tell_brake(work.stream, work.route);
    }
}

void SetState::perform(AttachRoute& work) {
    if (!serving_) {
        return;
    }
    const auto position = machine_->stream_position(work.stream);
    if (!position) {
        sink_.on_refused(group_, work.route, AttachRefusal::kDead);
        return;
    }
    work.received = work.received ? work.received : machine_->split().born;
    const auto trimmed = trimmed_.find(work.stream);
    if (work.received < ring_from_ ||
        (trimmed != trimmed_.end() && work.received < trimmed->second)) {
        sink_.on_refused(group_, work.route, AttachRefusal::kGap);
        return;
    }
    routes_[work.stream] = work.route;
    sink_.on_welcome(group_, work.route, *position);
    for (const Kept& kept : ring_) {
        if (kept.index > work.received && kept.outputs->stream == work.stream) {
            sink_.on_news(group_, work.route, kept.index, kept.outputs);
        }
    }
    sink_.on_news(group_, work.route, machine_->applied(), nullptr);
    if (brake_.holds_any() || !brake_.wide_filters.empty()) {
        tell_brake(work.stream, work.route);
    }
}

void SetState::perform(Beat&) {
    if (!before_entry_) {
        trim();
    }
    for (const auto& [stream, route] : routes_) {
        sink_.on_news(group_, route, before_entry_.value_or(machine_->applied()), nullptr);
    }
}

void SetState::replace(std::unique_ptr<state::Machine> machine) {
    machine_ = std::move(machine);
    outputs_.clear();
    outputs_.meter = &meter_;
    ring_.clear();
    ring_bytes_ = 0;
    leaderless_ms_ = 0;
    drop_unlogged();
    trimmed_.clear();
    ring_from_ = machine_->applied();
    touched_ = true;
}

bool SetState::finish() {
    const bool slice = !unlogged_.empty() && !sink_.unlogged_waits(group_);
    if (slice) {
        perform_unlogged_slice();
    }
    if (store_is_due()) {
        store();
    }
    report();
    finished_at_cost_ = meter_.total_cost;
    return slice && !unlogged_.empty();
}

bool SetState::store_is_due() const {
    if (machine_ == nullptr) {
        return false;
    }
    using enum state::Kv::Batch;
    const state::Kv::Batch batch = machine_->batch();
    return machine_->time() >= stored_at_ + (batch == kLarge   ? kStoreEveryMs
                                             : batch == kSmall ? kStoreSmallEveryMs
                                                               : kStoreTransientEveryMs);
}

void SetState::store() {
    if (machine_ == nullptr) {
        return;
    }
    if (meter_.on_cost_slice_end && meter_.total_cost - stored_at_cost_ >= 4 * state::kApplyCostPerSlice) {
        // As in the middle of an entry, a beat then touches nothing that the commit does.
        std::function<void()> beat = std::exchange(meter_.on_cost_slice_end, nullptr);
        before_entry_ = machine_->applied();
        call_with_beats([this] { machine_->commit(); }, beat);
        before_entry_.reset();
        meter_.on_cost_slice_end = std::move(beat);
    } else {
        machine_->commit();
    }
    stored_at_ = machine_->time();
    stored_at_cost_ = meter_.total_cost;
}

void SetState::report() {
    if (!touched_) {
        return;
    }
    touched_ = false;
    news_.group = group_;
    news_.reign = reign_;
    news_.index = machine_->applied();
    news_.time = machine_->time();
    news_.calendar = machine_->calendar();
    news_.next_timer = machine_->next_timer();
    news_.work.any = machine_->has_work();
    news_.work.quiet = machine_->has_quiet_work();
    news_.limits = machine_->limits();
    news_.disk_use = machine_->disk_use();
    news_.exchange.widths = machine_->take_width_changes(news_.exchange.accepted.has_value());
    news_.exchange.item_costs = std::exchange(meter_.item_costs, {});
    news_.exchange.spread_turn = machine_->spread().leader_action;
    news_.captures = reported_captures_ = machine_->captures();
    for (const GroupId set : outputs_.ready_peers) {
        if (serving_) {
            news_.ready.peers.push_back(machine_->peer(set));
        }
    }
    outputs_.ready_peers.clear();
    news_.urgent =
        serving_ && (brake_.holds_any() || news_.work.any || !news_.leader.empty() ||
                     !news_.self_items.empty() || !news_.ready.sinks.empty() ||
                     !news_.ready.peers.empty() || !news_.exchange.unlogged_peers.empty() ||
                     !news_.exchange.peer_reads.empty() || news_.exchange.accepted ||
                     !news_.changed_records.empty() || !news_.exchange.widths.empty());
    news_.split = machine_->split();
    if (news_.split.stage != reported_split_.stage || news_.split.child != reported_split_.child) {
        store();  // who is told of a prepare may copy the table
    }
    news_.urgent = std::exchange(reported_split_, news_.split) != news_.split || news_.urgent;
    news_.campus = machine_->campus();
    news_.covers = machine_->covers();
    news_.urgent = std::exchange(reported_covers_, news_.covers) != news_.covers || news_.urgent;
    news_.urgent =
        std::exchange(reported_order_, news_.campus.last) != news_.campus.last || news_.urgent;
    sink_.on_applied(news_);
    news_ = Applied{};
}

}  // namespace causeway::replica
