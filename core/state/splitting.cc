#include "core/state/splitting.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/state/machine.h"
#include "core/state/table/hinted_handoff_holder.h"
#include "core/state/table/rows.h"
#include "core/state/table/snapshot.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// Items that wait for the rules, and shared subscriptions, are divided one by one in a single
// entry. So a set that has more than this declines to split.
constexpr std::uint64_t kRuleBacklogItemsAtSplitMax = 1'024;
constexpr std::size_t kSharedSubscriptionsAtSplitMax = 16'384;
// A gateway loop that has not switched to the new layout by then has given its channel up.
constexpr SetMs kLayoutSwitchTimeoutMs = 40'000;
// One step handles at most this many sessions and subscriptions, or interests.
constexpr std::size_t kSplitSliceItems = 1'024;

}  // namespace

std::string mirror_chunk(std::uint64_t number, GroupId child, Index followed) {
    std::string row;
    encode(MirrorRow{child, followed}, row);
    std::string chunk;
    ChunkWriter writer(chunk, number, kChunkBytesMax);
    writer.add(key_of(Table::kMirror), row);
    writer.seal();
    return chunk;
}

bool Splitting::load() {
    std::string bytes;
    if ((context_.kv.get(key_of(Table::kSplit), bytes) && !decode(bytes, split_row_)) ||
        (context_.kv.get(key_of(Table::kMirror), bytes) && !decode(bytes, mirror_row_))) {
        return false;
    }
    flushed_split_row_ = split_row_;
    update_split_role_in_context();
    return true;
}

void Splitting::flush() {
    std::string bytes;
    if (split_row_ != flushed_split_row_) {
        encode(split_row_, bytes);
        context_.kv.put(key_of(Table::kSplit), bytes);
        flushed_split_row_ = split_row_;
    }
    if (is_mirror()) {
        bytes.clear();
        encode(mirror_row_, bytes);
        context_.kv.put(key_of(Table::kMirror), bytes);
    }
}

void Splitting::update_split_role_in_context() {
    const bool child = context_.layout.self() == split_row_.child;
    context_.half = split_row_.stage == SplitStage::kHalf
                        ? Half{child ? split_row_.parent : split_row_.child, child, false,
                               split_row_.first_epoch_after_split}
                        : Half{};
}

SplitStatus Splitting::status() const {
    const auto sets = static_cast<std::uint32_t>(context_.layout.others().size() + 1);
    if (is_mirror()) {
        return {SplitStage::kMirror,
                split_row_.parent,
                mirror_row_.child,
                false,
                sets,
                mirror_row_.last_applied_parent_index,
                {},
                {}};
    }
    return {split_row_.stage,
            split_row_.parent,
            split_row_.child,
            split_row_.divided,
            sets,
            {},
            split_row_.log_kept_from,
            split_row_.mirror_end_index};
}

bool Splitting::try_advance_mirror_to(Index index) {
    const bool next = is_mirror() && index == mirror_row_.last_applied_parent_index.next();
    mirror_row_.last_applied_parent_index = next ? index : mirror_row_.last_applied_parent_index;
    return next;
}

// --- up to the entry that divides ----------------------------------------------------------------

ResultCode Splitting::apply(const Split& command, Index index) {
    const SetLayout* layout = context_.layout.held();
    if (context_.below_level_12() || command.child <= command.parent ||
        (layout != nullptr && layout->self != command.parent)) {
        return ResultCode::kInvalid;
    }
    const bool prepared =
        split_row_.stage == SplitStage::kPrepared && split_row_.child == command.child;
    const bool is_new = split_row_.stage == SplitStage::kSettled &&
                        split_row_.child < command.child &&
                        (layout == nullptr || layout->slots.count(command.child) == 0);
    if (divides_at_entry_end_ || !(prepared || is_new)) {
        return ResultCode::kStale;
    }
    if (command.action == Split::Action::kAbandon) {
        split_row_.reset_for_split(SplitStage::kSettled, command.parent, command.child, false);
    } else if (prepared) {
        split_row_.log_kept_from = std::max(split_row_.log_kept_from, command.followed);
        divides_at_entry_end_ = command.action == Split::Action::kDivide;
    } else if (command.action == Split::Action::kPrepare &&
               (layout == nullptr || layout->slots.count(command.parent) > 1)) {
        split_row_.reset_for_split(SplitStage::kPrepared, command.parent, command.child, false);
        split_row_.log_kept_from = is_mirror() ? mirror_row_.last_applied_parent_index : index;
    } else {
        return ResultCode::kInvalid;
    }
    return ResultCode::kOk;
}

bool Splitting::divide_if_requested(Index index) {
    if (!std::exchange(divides_at_entry_end_, false) || split_row_.stage != SplitStage::kPrepared) {
        return false;
    }
    const Queue* self = uses_.queues.find(QueueKind::kSelf, "self");
    // The child copies the items that wait for other sets, and they use up its own capacity.
    const auto crowded = [this](GroupId set) { return uses_.peer_channels.crowded(set); };
    if ((self != nullptr && self->messages > kRuleBacklogItemsAtSplitMax) ||
        uses_.sessions.subscription_groups.size() > kSharedSubscriptionsAtSplitMax ||
        context_.spread.has_prefix_being_spread() ||
        std::ranges::any_of(context_.layout.others(), crowded) ||
        !HintedHandoffHolder(context_, uses_.peer_channels).status().held.empty()) {
        return false;
    }
    divide_set(index);
    return true;
}

void Splitting::divide_set(Index index) {
    const bool child = mirror_row_.child == split_row_.child;
    Peers& peers = uses_.peer_channels;
    for (const GroupId set : context_.layout.others()) {
        const std::uint64_t mark =
            peers.signal(set, PeerItemKind::kSplit, split_row_.child.value());
        split_row_.observers.push_back({set, mark, peers.find(set)->accepted, mark, false});
    }
    const SetLayout* before = context_.layout.held();
    SetLayout layout{child ? split_row_.child : split_row_.parent,
                     before == nullptr ? SlotMap::even(split_row_.parent, 1) : before->slots};
    layout.slots.divide(split_row_.parent, split_row_.child);
    context_.layout.set(layout, context_.kv);
    split_row_.stage = SplitStage::kHalf;
    split_row_.divided = true;
    split_row_.first_epoch_after_split = context_.meta.next_epoch;
    split_row_.gateway_layout_switch_deadline = context_.now() + kLayoutSwitchTimeoutMs;
    split_row_.command_channels_on_old_layout = uses_.command_channels.leap();
    update_split_role_in_context();
    for (const StreamId stream : split_row_.command_channels_on_old_layout) {
        context_.out->stream(stream).child = split_row_.child;
    }
    if (child) {
        mirror_row_ = {};
        context_.kv.erase(key_of(Table::kMirror));
        split_row_.log_kept_from = {};
        split_row_.mirror_end_index = index;
        reset_child_counters();
        for (const SplitObserverProgress& channel : split_row_.observers) {
            peers.inherit(channel.set);
        }
        peers.signal(split_row_.parent, PeerItemKind::kMark);
        uses_.work_list.disown_purges();
    }
    uses_.work_list.repeat_replays(GroupId(), context_.half.other);
    divide_shared_subscriptions();
    uses_.sessions.inbox_store.audience_logs().apply_split();
    uses_.queues.divide();
    uses_.queue_service.apply_split();
    uses_.keyed_state.reset_counters_in_split_child();
    uses_.shadows.apply_split();
    uses_.stream_service.apply_split();
}

// Resets the child's counters to what is pending. Finished work counts only in the parent.
void Splitting::reset_child_counters() {
    Counters counters;
    counters.inbox.made = uses_.sessions.inbox_store.totals().messages();
    for (const QueueStatus& queue : uses_.queue_service.queue_statuses()) {
        counters.queue.made += queue.messages;
    }
    for (const auto& [set, peer] : uses_.peer_channels.all()) {
        counters.peer.made += peer.messages;
    }
    context_.counters() = counters;
    context_.meta.losses = {};
    context_.meta.expiries = {};
}

// A message for a shared subscription goes to one set only, so an orphaned session cannot stand in.
// The other sets count both halves as subscribers when they learn of the split, and are corrected
// right afterwards.
void Splitting::divide_shared_subscriptions() {
    SessionParts& sessions = uses_.sessions;
    for (Group* group = sessions.subscription_groups.after({}); group != nullptr;
         group = sessions.subscription_groups.after(group->filter)) {
        sessions.subscription_index.replace_members_moved_by_split(*group);
        if (sessions.subscription_index.has_local_subscription(group->filter)) {
            uses_.interests.fit(group->filter);
        } else {
            uses_.interests.drop(group->filter);
        }
        sessions.shared_subscriptions.on_layout_changed(group->filter);
    }
}

// --- what a half receives ------------------------------------------------------------------------

ResultCode Splitting::on_gateway_switched_layout(StreamId stream) {
    std::erase(split_row_.command_channels_on_old_layout, stream);
    return context_.below_level_12() ? ResultCode::kInvalid : ResultCode::kOk;
}

void Splitting::note_item_from_split_peer(GroupId from, PeerItemKind kind) {
    if (split_row_.stage != SplitStage::kHalf) {
        return;
    }
    const auto channel = std::ranges::find(split_row_.observers, from, &SplitObserverProgress::set);
    if (channel != split_row_.observers.end()) {
        context_.half.for_both = !channel->knows_of_split;
        channel->knows_of_split = channel->knows_of_split || kind == PeerItemKind::kSplitKnown;
    } else if (from == context_.half.other) {
        split_row_.log_kept_from = {};  // The child has committed the split.
        split_row_.has_received_split_interests =
            split_row_.has_received_split_interests || kind == PeerItemKind::kSplitReady;
    }
}

std::uint64_t Splitting::last_peer_item_to_acknowledge(const Peer& peer) const {
    const SplitObserverProgress* channel =
        context_.half.child ? nullptr : split_row_.progress_of_observer(peer.set);
    return channel != nullptr && !channel->knows_of_split &&
                   peer.acked < channel->split_mark_item_number
               ? channel->last_item_received_before_split
               : peer.accepted;
}

// --- the steps of a half -------------------------------------------------------------------------

bool Splitting::has_work() const {
    if (split_row_.stage != SplitStage::kHalf) {
        return false;
    }
    switch (split_row_.phase) {
        case SplitPhase::kAwaitGateways:
            return split_row_.gateway_layout_switch_deadline <= context_.now() ||
                   std::ranges::none_of(
                       split_row_.command_channels_on_old_layout,
                       [this](StreamId id) { return uses_.command_channels.alive(id); });
        case SplitPhase::kAwaitObservers:
            return std::ranges::all_of(
                split_row_.observers, [this](const SplitObserverProgress& channel) {
                    return channel.knows_of_split &&
                           uses_.peer_channels.acknowledged(
                               channel.set, channel.item_awaited_before_erasing_orphans);
                });
        case SplitPhase::kAwaitOtherHalf:
            return split_row_.has_received_split_interests || CAUSEWAY_BUG(kWithdrawEarly);
        default:
            return uses_.peer_channels.slice_has_arrived() && !uses_.work_list.has_disowned_purge();
    }
}

SetMs Splitting::next_timer() const {
    return split_row_.phase == SplitPhase::kAwaitGateways
               ? split_row_.gateway_layout_switch_deadline
               : 0;
}

void Splitting::step() {
    if (has_work() && run_phase_slice()) {
        end_phase();
    }
}

bool Splitting::run_phase_slice() {
    switch (split_row_.phase) {
        case SplitPhase::kSendInterests:
            return erase_or_announce_sessions_slice(false);
        case SplitPhase::kEraseSessions:
            return erase_or_announce_sessions_slice(true);
        case SplitPhase::kEraseInterests:
            return uses_.sessions.subscription_index.erase_interests_moved_by_split(
                split_row_.phase_cursor, kSplitSliceItems);
        case SplitPhase::kEraseRetained:
            return uses_.retained_messages.erase_ghosts(split_row_.phase_cursor);
        case SplitPhase::kEraseRecords:
            return uses_.records.erase_ghosts(split_row_.phase_cursor);
        case SplitPhase::kEraseRuleKeys:
            return uses_.keyed_state.erase_keys_moved_by_split(split_row_.phase_cursor);
        case SplitPhase::kEraseQueues:
            return uses_.queue_service.erase_orphaned_rows(split_row_.phase_cursor);
        case SplitPhase::kErasePartitions:
            return uses_.stream_service.erase_orphaned_rows(split_row_.phase_cursor);
        case SplitPhase::kEraseShadows:
            return uses_.shadows.erase_orphaned_rows(split_row_.phase_cursor);
        default:
            return true;
    }
}

bool Splitting::erase_or_announce_sessions_slice(bool orphans) {
    SessionParts& sessions = uses_.sessions;
    std::uint64_t after = ByteReader(split_row_.phase_cursor).varint();
    const std::uint64_t made = context_.counters().peer.made;
    for (std::size_t done = 0; done < kSplitSliceItems && !slice_is_full(context_, made);) {
        const auto next = sessions.table.all().upper_bound(after);
        if (next == sessions.table.all().end()) {
            return true;
        }
        after = next->first;
        Session& session = *next->second;
        done += 1 + session.subscriptions.size();
        if (const bool orphaned = context_.is_ghost(session.client_id); orphaned && orphans) {
            sessions.lifecycle.erase_ghost(session);
        } else if (!orphaned && !orphans) {
            sessions.subscriptions.refresh_interests(session);
        }
    }
    uses_.peer_channels.end_slice(made);
    split_row_.phase_cursor.clear();
    ByteWriter(split_row_.phase_cursor).varint(after);
    return false;
}

void Splitting::end_phase() {
    if (split_row_.phase == SplitPhase::kEraseShadows ||
        (split_row_.phase == SplitPhase::kErasePartitions && uses_.shadows.totals().rows == 0)) {
        split_row_.reset_for_split(SplitStage::kSettled, split_row_.parent, split_row_.child, true);
        update_split_role_in_context();
        return;
    }
    if (split_row_.phase == SplitPhase::kAwaitGateways && context_.half.child) {
        for (SplitObserverProgress& channel : split_row_.observers) {
            channel.item_awaited_before_erasing_orphans =
                uses_.peer_channels.signal(channel.set, PeerItemKind::kSplitReady);
        }
    } else if (split_row_.phase == SplitPhase::kAwaitObservers) {
        uses_.peer_channels.signal(context_.half.other, PeerItemKind::kSplitReady);
    }
    split_row_.phase_cursor.clear();
    split_row_.phase = static_cast<SplitPhase>(static_cast<int>(split_row_.phase) + 1);
}

void Splitting::divide_now(GroupId parent, GroupId child, Index index) {
    split_row_.reset_for_split(SplitStage::kPrepared, parent, child, false);
    divide_set(index);
}

void Splitting::skip_waiting_phases() {
    if (split_row_.stage != SplitStage::kHalf || split_row_.phase >= SplitPhase::kEraseSessions) {
        return;
    }
    while (split_row_.phase == SplitPhase::kSendInterests && !run_phase_slice()) {
    }
    for (SplitObserverProgress& channel : split_row_.observers) {
        channel.knows_of_split = true;
    }
    split_row_.has_received_split_interests = true;
    split_row_.log_kept_from = {};
    split_row_.command_channels_on_old_layout.clear();
    split_row_.phase_cursor.clear();
    split_row_.phase = SplitPhase::kEraseSessions;
}

}  // namespace causeway::state
