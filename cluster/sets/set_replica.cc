#include "cluster/sets/set_replica.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cluster/client/notification_backlog.h"
#include "core/base/check.h"
#include "core/base/seeded_bug.h"
#include "core/message/command_parts.h"
#include "core/message/peer.h"

namespace causeway::node {
namespace {

constexpr MonoMs kHandOverAgainMs = 1'000;
// So long until the other nodes' clocks should be known.
constexpr MonoMs kTimeWaitMs = 1'000;
// So long at most long work waits for links that are crowded: one may be to a node that hangs.
constexpr MonoMs kCrowdedMs = 500;

void note_changed(NodeView& view, GroupId set, Index applied, std::vector<std::string>& keys) {
    if (keys.empty()) {
        return;
    }
    constexpr std::size_t kNamed = 1'024;
    NodeView::ChangedRecordKeys& changed = view.pending_broadcast.changed_records[set];
    changed.applied_index = applied;
    changed.too_many_to_list = changed.too_many_to_list || changed.keys.size() + keys.size() > kNamed;
    if (changed.too_many_to_list) {
        changed.keys.clear();
        return;
    }
    for (std::string& key : keys) {
        changed.keys.insert(std::move(key));
    }
}

// In frames of about PeerChannelLimits::batch_bytes. What a link has no room for is dropped: a full
// one is reset, with everything on it. Returns how many publishes were dropped.
std::uint64_t send_unlogged(NodeView& view, GroupId from, Term term,
                            std::vector<state::UnloggedPeers>& all) {
    struct Batch {
        std::string frames;
        std::uint64_t publishes = 0;
    };
    std::uint64_t dropped = 0;
    std::map<GroupId, Batch> batches;
    const auto send_to = [&](GroupId set, Batch& batch) {
        const auto leader = view.leader_by_set.find(set);
        const NodeId node = leader == view.leader_by_set.end() ? NodeId{} : leader->second.node;
        if (!node || !view.ports.link_has_room(node)) {
            dropped += batch.publishes;
        } else {
            view.ports.send(node, wire::PeerItems{from, set, 0, std::move(batch.frames), term});
        }
        batch = Batch{};
    };
    for (const state::UnloggedPeers& one : all) {
        if (one.term != term) {
            dropped += one.sets.size();
            continue;  // apply stood still, and another led meanwhile
        }
        for (const GroupId set : one.sets) {
            Batch& batch = batches[set];
            append_frame(one.frame, batch.frames);
            ++batch.publishes;
            if (batch.frames.size() >= view.peer_channel_limits.batch_bytes) {
                send_to(set, batch);
            }
        }
    }
    for (auto& [set, batch] : batches) {
        if (batch.publishes != 0) {
            send_to(set, batch);
        }
    }
    return dropped;
}

// Apply does not know whether a rule has read a message that came without the log or from afar.
void note_refusals(NodeView& view, const Router& readers, const auto& exchange) {
    for (const state::UnservedPublish& one : exchange.unserved) {
        if (!readers.interested(one.topic)) {
            view.router.note_unserved(one.client_id, one.topic, view.clock.mono_ms());
        }
    }
    for (const std::string& client_id : exchange.refused_qos0) {
        view.router.note_refused_qos0(client_id, {}, view.clock.mono_ms());
    }
}

}  // namespace

SetReplica::SetReplica(const replica::ReplicaOptions& options, const raft::Start& start,
                       const raft::LogReader& reader, NodeView& view, const state::Machine& machine)
    : view_(view),
      replica_(options, start, reader, *this),
      snapshots_(replica_, view.ports.snapshots(), view.ports,
                 [this](NodeId node) { return performs_alike(node); }),
      split_(machine.split()),
      campus_(replica_, order_, machine.campus()),
      fence_(machine.covers()),
      applied_limits_(machine.limits()),
      on_disk_{.used = machine.disk_use(), .allowed = allowance_of_sole_set(view.disk_budget)} {
    replica_.observe_time(machine.time(), view_.clock.mono_ms());
    time_.observe_applied_state(machine.time(), machine.calendar(), level(), view_.read_clocks());
    had_time_at_ = view_.clock.mono_ms();
}

LeaderOfSet SetReplica::leader() const {
    if (leadership_) {
        return LeaderOfSet{id(), view_.self, replica_.term()};
    }
    return LeaderOfSet{id(), NodeId{}, replica_.term()};
}

SetMs SetReplica::now() {
    const ClockReading clock = view_.read_clocks();
    return replica_.stamp(clock.mono_ms, time_.estimate_set_time(clock));
}

void SetReplica::tick(MonoMs now_ms) {
    if (leadership_) {
        leadership_->admission.drop_attachments_if_stalled();
    } else {
        awake_at_ = view_.clock.mono_ms();
    }
    replica_.tick();
    campus_.tick(now_ms);
    if (!replica_.lacks_time()) {
        had_time_at_ = now_ms;
    }
    const bool waits = now_ms - had_time_at_ >= kTimeWaitMs;
    if (waits && now_ms - handed_over_at_ >= kHandOverAgainMs) {
        handed_over_at_ = now_ms;
        replica_.hand_over();
    }
    if (leadership_) {
        leadership_->peer_channels.tick(now_ms);
        counters_.braked_ms += leadership_->peer_channels.braked() ? now_ms - ticked_at_ : 0;
    }
    ticked_at_ = now_ms;
    snapshots_.tick(now_ms, is_mirror() ? std::optional(view_.mirror_limits.copy_bytes_per_s) : std::nullopt);
    if (!leadership_) {
        return;
    }
    Leadership& lead = *leadership_;
    if (lead.next_step_at != 0 && lead.next_step_at <= now()) {
        propose_step();
    }
    if (lead.long_work_pending_since != 0 && (lead.has_work_sending_nothing || !sending_waits()) &&
        !lead.step_pacer.must_delay_long_work(now_ms)) {
        propose_step();
    }
    if (const auto command = time_.correction_if_due(now(), view_.read_clocks())) {
        propose_own(*command);
    }
    lead.config_proposer.propose_limits();  // the rules may ask for other events than before
    lead.config_proposer.propose_declared_streams();
    for (const CoverOrder& order : fence_.take_partner_timeout_orders(now_ms)) {
        propose_own(order);
    }
    lead.admission.update_spread_pause();
    lead.admission.prefix_sampler().end_window_if_over(now_ms);
}

void SetReplica::step(raft::Message message) {
    ++messages_heard_;
    if (performs_alike(message.from)) {
        snapshots_.step(std::move(message));
    }
}

void SetReplica::drain() {
    replica_.know_time(time_.can_stamp_entries(view_.read_clocks()));
    propose_in_order();
    if (follower_) {
        follower_->propose_and_fetch();
    }
    replica_.drain(delay_.is_delaying_open_entry());
    if (leadership_) {
        leadership_->admission.adjust_brake();
    }
    snapshots_.drop_unwanted_snapshot();
    feed_.answer_due_fetches();
}

void SetReplica::nudge() {
    if (follower_ || (campus_.status().standby && replica_.serving())) {
        (void)replica_.propose(SharedBytes{});
    }
    propose_step();
}

Index SetReplica::compaction_limit() const {
    const Index limit = snapshots_.compaction_limit();
    const bool feeds = split_.kept_from && !is_mirror() && !campus_.status().standby;
    return feeds ? std::min(limit, split_.kept_from) : limit;
}

// What follows from an entry is proposed behind what the entry left for the rules: apply tells of
// that first. So a device's "online" comes behind what rules make of its last connection's will.
void SetReplica::take(const NodeIncarnation& from, wire::Commands& commands) {
    if (leadership_ && !leadership_->proposal_queue.empty()) {
        leadership_->proposal_queue.emplace_back(Leadership::QueuedCommands{from, std::move(commands)});
        return;
    }
    delay_.add_commands(commands.batched, [&] {
        if (leadership_) {
            leadership_->admission.propose_commands(from, commands);
        } else {
            refuse_attachment(view_, replica_, from.node, commands.loop, commands.attachment);
        }
    });
}

void SetReplica::propose(std::string_view command) {
    if (leadership_) {
        append_frame(command, replica_.open_entry(now()));
    }
}

std::uint64_t SetReplica::await(Leadership::OnResult done) {
    CW_CHECK(serving());
    leadership_->callback_by_command_seq[next_seq_] = std::move(done);
    return next_seq_++;
}

void SetReplica::propose_step() {
    if (!leadership_ || leadership_->step_pacer.is_step_in_flight()) {
        return;
    }
    leadership_->config_proposer.propose_what_new_rules_need();
    const bool quiet = sending_waits();
    leadership_->step_pacer.on_step_proposed(view_.clock.mono_ms());
    leadership_->next_step_at = 0;
    leadership_->long_work_pending_since = quiet ? leadership_->long_work_pending_since : 0;
    scratch_.clear();
    const auto answered = [this](const CommandResult& result) {
        leadership_->step_pacer.on_step_applied(!result.detail.empty(), view_.clock.mono_ms());
    };
    encode_step(await(answered), scratch_, quiet);
    propose(scratch_);
}

// Some items a turn: a new leader may find tens of thousands, and each may be evaluated by the
// rules. What is proposed brings the next turn. A will that no rule wants costs next to nothing, so
// thousands of them keep no command waiting beyond this turn.
void SetReplica::propose_in_order() {
    constexpr std::size_t kTurn = 8'192;
    constexpr std::size_t kEvaluated = 32;  // counts for so many
    std::size_t items = 0;
    while (leadership_ && items < kTurn && !leadership_->proposal_queue.empty()) {
        auto& next = leadership_->proposal_queue.front();
        if (auto* behind = std::get_if<Leadership::QueuedCommands>(&next)) {
            leadership_->admission.propose_commands(behind->from, behind->commands);
        } else if (const auto* sent = std::get_if<Leadership::QueuedPeerItems>(&next)) {
            propose_items(sent->from, sent->items);
        } else {
            const auto& item = std::get<state::SelfItem>(next);
            items += leadership_->admission.propose_will_or_event(item) ? kEvaluated : 1;
        }
        leadership_->proposal_queue.pop_front();
    }
}

void SetReplica::declare_dead(StreamId stream) {
    if (!leadership_ || fence_.is_blocking_commands()) {  // A will comes behind what its client has published.
        return;
    }
    ++counters_.gateways_declared_dead;
    scratch_.clear();
    encode_gateway_down(stream, scratch_);
    propose(scratch_);
}

bool SetReplica::performs_alike(NodeId node) const {
    if (applied_limits_.level == 0 || node == view_.self) {
        return true;
    }
    const auto known = view_.level_by_linked_peer.find(node);
    return known != view_.level_by_linked_peer.end() && known->second >= applied_limits_.level;
}

// --- splits ------------------------------------------------------------------------------------

bool SetReplica::is_mirror() const {
    return split_.stage == SplitStage::kMirror ||
           (!replica_.applied() && view_.founding_slot_map.count(id()) == 0);
}

MirrorProgress SetReplica::mirror() const {
    return {snapshots_.is_founding_mirror(), snapshots_.copied_bytes(), follower_ && follower_->needs_compacted_entries()};
}

bool SetReplica::order(const Split& command) {
    if (!leadership_ || command.parent != id()) {
        return false;
    }
    if (command.action != Split::Action::kDivide) {
        feed_.cancel_division();
        propose_split(command);
    } else if (is_prepared_for(command.child)) {
        feed_.request_division();
    }
    return true;
}

void SetReplica::propose_split(const Split& command) {
    scratch_.clear();
    encode(CommandHeader{}, command, scratch_);
    if (command.action == Split::Action::kDivide) {
        order_.propose_after_all_qos0(scratch_, now());
    } else {
        propose(scratch_);
    }
}

void SetReplica::found(GroupId parent, Index prepared) {
    if (snapshots_.begin_founding_mirror(prepared)) {
        view_.ports.open_parent_snapshot(id(), parent);
    }
}

void SetReplica::take(NodeId from, const wire::FetchEntries& fetch) {
    if (const auto command = feed_.on_fetch(from, fetch)) {
        propose_split(*command);
    }
}

void SetReplica::take(NodeId from, const wire::ParentEntries& given) {
    if (follower_) {
        follower_->on_parent_entries(from, given);
    }
}

// --- ReplicaPorts ------------------------------------------------------------------------------

void SetReplica::append(GroupId group, std::uint64_t seq, wal::Batch batch) {
    view_.ports.append(group, seq, std::move(batch));
}

void SetReplica::apply(GroupId, std::vector<raft::Entry> entries) {
    campus_.on_entries_committed(std::move(entries));
}

void SetReplica::give_to_apply(replica::Work work) {
    if (const auto* from_peer = std::get_if<replica::UnloggedFromPeer>(&work)) {
        from_peers_bytes_ += from_peer->frames.size();
    }
    view_.ports.apply(id(), std::move(work));
}

void SetReplica::send(GroupId group, const raft::Message& message) {
    if (message.to != MirrorFounding::kPlaceholderLeader && performs_alike(message.to)) {
        view_.ports.send(message.to, wire::RaftFrame{group, message});
    }
}

void SetReplica::send_snapshot(GroupId, raft::Message message) {
    snapshots_.begin_sending(std::move(message));
}

void SetReplica::install(GroupId group, const raft::SnapshotMeta& meta) {
    campus_.release_held_entries();
    view_.ports.install_snapshot(group, meta);
}

void SetReplica::on_role(GroupId group, bool leads) {
    follower_.reset();
    feed_.cancel_division();
    campus_.release_held_entries();
    if (leads) {
        snapshots_.discard_received_snapshot();  // of a leader before
    }
    const bool serving = leads && (!campus_.status().standby || CAUSEWAY_BUG(kStandbyServes));
    if (split_.stage == SplitStage::kMirror) {
        if (serving) {
            follower_.emplace(replica_, split_, view_);
        }
        return;
    }
    leadership_.reset();  // who leads next reads the items anew, and is sent the commands
    fence_.restart_partner_timeouts(view_.clock.mono_ms());
    order_.drop_waiting_qos0();
    // Numbers no other leader uses: what it proposed may still come to be applied here.
    // In the same term they go on: what it proposed before it tried to hand over is in flight.
    const std::uint64_t first = (replica_.term().value() << 32U) + 1;
    if (serving) {
        CW_CHECK(replica_.serving(), "INV-reattach: an entry of the own term comes first");
        proposed_level_ = next_seq_ < first ? 0 : proposed_level_;
        const CommandAdmission::Dependencies uses{*this,  view_,      replica_,  order_,   fence_,
                                costs_, capturing_, counters_, awake_at_};
        leadership_ = std::make_unique<Leadership>(uses, delay_, applied_limits_, proposed_level_);
    }
    view_.ports.apply(group, replica::Serve{serving, ++reign_});
    view_.ports.role_changed(group, serving);
    if (leadership_) {
        next_seq_ = std::max(next_seq_, first);
        if (const auto command = time_.correction_for_new_leader(now(), view_.read_clocks())) {
            propose_own(*command);
        }
        leadership_->config_proposer.propose_founding_slot_map();
        leadership_->config_proposer.propose_limits();
        leadership_->config_proposer.propose_declared_queues();
        leadership_->config_proposer.propose_declared_streams();
    }
}

// --- apply -------------------------------------------------------------------------------------

void SetReplica::on_applied(replica::Applied& applied) {
    applied_limits_ = applied.limits;
    on_disk_.used = applied.disk_use;
    const bool other_captures = capturing_.set_captures(applied.captures);
    replica_.observe_time(applied.time, view_.clock.mono_ms());
    time_.observe_applied_state(applied.time, applied.calendar, level(), view_.read_clocks());
    replica_.on_applied(applied.index);
    split_ = applied.split;
    if (fence_.on_applied(std::move(applied.covers)) && leadership_) {
        leadership_->admission.drop_attachments();
    }
    const bool stood_by = campus_.status().standby;
    campus_.on_applied(applied.campus);
    const bool born = follower_ && split_.stage != SplitStage::kMirror;
    if (born || (stood_by != applied.campus.standby && replica_.serving())) {
        on_role(id(), true);
    }
    counters_.qos0_dropped_between_sets += applied.exchange.unlogged_dropped;
    from_peers_bytes_ -= std::min(from_peers_bytes_, applied.exchange.from_peers_done);
    if (!leadership_) {
        return;
    }
    Leadership& lead = *leadership_;
    lead.peer_receiver.update_item_costs(applied.exchange.item_costs);
    for (const CommandResult& result : applied.leader) {
        if (auto found = lead.callback_by_command_seq.extract(result.seq)) {
            found.mapped()(result);
        }
    }
    if (other_captures) {
        lead.config_proposer.propose_what_new_rules_need();
    }
    if (applied.reign == reign_) {
        costs_.update_subscription_counts(applied.exchange.widths, applied.exchange.accepted.has_value());
        costs_.price_in_delivery_events(applied.limits.events);
        std::move(applied.self_items.begin(), applied.self_items.end(),
                  std::back_inserter(lead.proposal_queue));
        if (applied.exchange.accepted) {
            lead.peer_receiver.set_applied_item_numbers(*applied.exchange.accepted);
        }
    }
    if (!applied.ready.queues.empty()) {
        view_.pending_broadcast.ready_queues.insert(applied.ready.queues.begin(), applied.ready.queues.end());
        view_.ports.queues_ready(std::move(applied.ready.queues));
    }
    if (!applied.ready.sinks.empty()) {
        view_.ports.sinks_ready(id(), std::move(applied.ready.sinks));
    }
    // In front of the items that came behind it.
    counters_.qos0_dropped_between_sets +=
        send_unlogged(view_, id(), replica_.term(), applied.exchange.unlogged_peers);
    lead.peer_channels.on_applied(applied);
    lead.admission.update_spread_pause(applied.exchange.spread_turn);
    note_changed(view_, id(), replica_.applied(), applied.changed_records);
    note_refusals(view_, capturing_.publish_router(), applied.exchange);
    lead.next_step_at = applied.next_timer;
    if (!applied.work.any) {
        lead.long_work_pending_since = 0;
        return;
    }
    lead.long_work_pending_since = lead.long_work_pending_since == 0 ? view_.clock.mono_ms() : lead.long_work_pending_since;
    lead.has_work_sending_nothing = applied.work.quiet;
    if ((lead.has_work_sending_nothing || !sending_waits()) &&
        !lead.step_pacer.must_delay_long_work(view_.clock.mono_ms())) {
        propose_step();
    }
}

// What waits for clients comes out of it faster than a slow link takes it, and one that is full is
// reset: all behind it would come back, and ask for the same again.
bool SetReplica::sending_waits() const {
    const MonoMs since = leadership_->long_work_pending_since;
    return since != 0 && view_.clock.mono_ms() - since < kCrowdedMs &&
           (view_.ports.links_crowded() || leadership_->proposal_queue.size() > kForRulesMax ||
            view_.ports.loops_backlog(id()) > NotificationBacklog::kBytesPerLoopTurn);
}

void SetReplica::hold(bool held) {
    const bool released = held_ && !held;
    held_ = held;
    snapshots_.hold_elections(held);
    const auto& voters = replica_.raft().configuration().voters;
    if (released && voters.size() == 1 && voters.front() == view_.self) {
        replica_.campaign();  // nobody else could be waited for
    }
}

bool SetReplica::idle() const {
    const raft::Status status = replica_.status();
    return !leadership_ ||
           (leadership_->proposal_queue.empty() && replica_.waiting_bytes() == 0 &&
            status.applied == status.last);
}

void SetReplica::beat() {
    if (!leadership_) {
        return;
    }
    view_.ports.apply(id(), replica::Beat{});
    leadership_->peer_channels.ask_senders_to_keep_braking();
    // Whichever replica of a covered set leads next must know before a gateway reaches it.
    for (const auto& [set, cover] : fence_.status().held) {
        const wire::Frame frame = wire::PeerItems{id(), set, 0, {}, replica_.term(), cover};
        view_.ports.send(view_.self, frame);
        for (const auto& [node, level] : view_.level_by_linked_peer) {
            view_.ports.send(node, frame);
        }
    }
}

}  // namespace causeway::node
