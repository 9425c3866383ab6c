#include "core/state/splitting.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/state/machine.h"
#include "core/state/table/covering.h"
#include "core/state/table/rows.h"
#include "core/state/table/snapshot.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

// Self items and groups are divided one by one, so a set that has more declines to split.
constexpr std::uint64_t kDividedSelfItemsMax = 1'024;
constexpr std::size_t kDividedGroupsMax = 16'384;
// A gateway loop that has not switched to the new layout by then has given its channel up.
constexpr SetMs kCrossingMs = 40'000;
// One step handles at most this many sessions and subscriptions, or interests.
constexpr std::size_t kSplitSlice = 1'024;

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
    if ((context_.kv.get(key_of(Table::kSplit), bytes) && !decode(bytes, row_)) ||
        (context_.kv.get(key_of(Table::kMirror), bytes) && !decode(bytes, mirror_))) {
        return false;
    }
    stored_ = row_;
    set_half();
    return true;
}

void Splitting::flush() {
    std::string bytes;
    if (row_ != stored_) {
        encode(row_, bytes);
        context_.kv.put(key_of(Table::kSplit), bytes);
        stored_ = row_;
    }
    if (is_mirror()) {
        bytes.clear();
        encode(mirror_, bytes);
        context_.kv.put(key_of(Table::kMirror), bytes);
    }
}

void Splitting::set_half() {
    const bool child = context_.layout.self() == row_.child;
    context_.half = row_.stage == SplitStage::kHalf
                        ? Half{child ? row_.parent : row_.child, child, false, row_.first_epoch}
                        : Half{};
}

SplitStatus Splitting::status() const {
    const auto sets = static_cast<std::uint32_t>(context_.layout.others().size() + 1);
    if (is_mirror()) {
        return {
            SplitStage::kMirror, row_.parent, mirror_.child, false, sets, mirror_.followed, {}, {}};
    }
    return {row_.stage, row_.parent, row_.child, row_.divided, sets, {}, row_.kept_from, row_.born};
}

bool Splitting::advance_mirror(Index index) {
    const bool next = is_mirror() && index == mirror_.followed.next();
    mirror_.followed = next ? index : mirror_.followed;
    return next;
}

// --- up to the entry that divides ----------------------------------------------------------------

ResultCode Splitting::apply(const Split& command, Index index) {
    const SetLayout* layout = context_.layout.held();
    if (context_.below_level_12() || command.child <= command.parent ||
        (layout != nullptr && layout->self != command.parent)) {
        return ResultCode::kInvalid;
    }
    const bool prepared = row_.stage == SplitStage::kPrepared && row_.child == command.child;
    const bool is_new = row_.stage == SplitStage::kSettled && row_.child < command.child &&
                        (layout == nullptr || layout->slots.count(command.child) == 0);
    if (divides_ || !(prepared || is_new)) {
        return ResultCode::kStale;
    }
    if (command.action == Split::Action::kAbandon) {
        row_.begin(SplitStage::kSettled, command.parent, command.child, false);
    } else if (prepared) {
        row_.kept_from = std::max(row_.kept_from, command.followed);
        divides_ = command.action == Split::Action::kDivide;
    } else if (command.action == Split::Action::kPrepare &&
               (layout == nullptr || layout->slots.count(command.parent) > 1)) {
        row_.begin(SplitStage::kPrepared, command.parent, command.child, false);
        row_.kept_from = is_mirror() ? mirror_.followed : index;
    } else {
        return ResultCode::kInvalid;
    }
    return ResultCode::kOk;
}

bool Splitting::end_entry(Index index) {
    if (!std::exchange(divides_, false) || row_.stage != SplitStage::kPrepared) {
        return false;
    }
    const Queue* self = uses_.queues.find(QueueKind::kSelf, "self");
    // The child copies the items that wait for other sets, and they use up its own capacity.
    const auto crowded = [this](GroupId set) { return uses_.peers.crowded(set); };
    if ((self != nullptr && self->messages > kDividedSelfItemsMax) ||
        uses_.sessions.groups.size() > kDividedGroupsMax || context_.spread.is_pending() ||
        std::ranges::any_of(context_.layout.others(), crowded) ||
        !Covering(context_, uses_.peers).status().held.empty()) {
        return false;
    }
    divide(index);
    return true;
}

void Splitting::divide(Index index) {
    const bool child = mirror_.child == row_.child;
    Peers& peers = uses_.peers;
    for (const GroupId set : context_.layout.others()) {
        const std::uint64_t mark = peers.signal(set, PeerItemKind::kSplit, row_.child.value());
        row_.peer_channels.push_back({set, mark, peers.find(set)->accepted, mark, false});
    }
    const SetLayout* before = context_.layout.held();
    SetLayout layout{child ? row_.child : row_.parent,
                     before == nullptr ? SlotMap::even(row_.parent, 1) : before->slots};
    layout.slots.divide(row_.parent, row_.child);
    context_.layout.set(layout, context_.kv);
    row_.stage = SplitStage::kHalf;
    row_.divided = true;
    row_.first_epoch = context_.meta.next_epoch;
    row_.loops_until = context_.now() + kCrossingMs;
    row_.uncrossed = uses_.streams.leap();
    set_half();
    for (const StreamId stream : row_.uncrossed) {
        context_.out->stream(stream).child = row_.child;
    }
    if (child) {
        mirror_ = {};
        context_.kv.erase(key_of(Table::kMirror));
        row_.kept_from = {};
        row_.born = index;
        reset_counters();
        for (const SplitPeerChannel& channel : row_.peer_channels) {
            peers.inherit(channel.set);
        }
        peers.signal(row_.parent, PeerItemKind::kMark);
        uses_.work.disown_purges();
    }
    uses_.work.repeat_replays(GroupId(), context_.half.other);
    divide_groups();
    uses_.queues.divide();
    uses_.queue_service.apply_split();
    uses_.keys.divide();
    uses_.shadows.apply_split();
    uses_.stream_service.apply_split();
}

// Resets the child's counters to what is pending. Finished work counts only in the parent.
void Splitting::reset_counters() {
    Counters counters;
    counters.inbox.made = uses_.sessions.store.total_messages();
    for (const QueueStatus& queue : uses_.queue_service.status()) {
        counters.queue.made += queue.messages;
    }
    for (const auto& [set, peer] : uses_.peers.all()) {
        counters.peer.made += peer.messages;
    }
    context_.counters() = counters;
    context_.meta.losses = {};
    context_.meta.expiries = {};
}

// A message for a shared subscription goes to one set only, so an orphaned session cannot stand in.
// Observers take both halves for members at the mark, and are corrected right after it.
void Splitting::divide_groups() {
    SessionParts& sessions = uses_.sessions;
    for (Group* group = sessions.groups.after({}); group != nullptr;
         group = sessions.groups.after(group->filter)) {
        sessions.index.replace_orphaned_members(*group);
        if (sessions.index.has_own_subscription(group->filter)) {
            uses_.interests.fit(group->filter);
        } else {
            uses_.interests.drop(group->filter);
        }
        sessions.sharing.on_layout_changed(group->filter);
    }
}

// --- what a half receives ------------------------------------------------------------------------

ResultCode Splitting::on_channel_crossed(StreamId stream) {
    std::erase(row_.uncrossed, stream);
    return context_.below_level_12() ? ResultCode::kInvalid : ResultCode::kOk;
}

void Splitting::before_peer_item(GroupId from, PeerItemKind kind) {
    if (row_.stage != SplitStage::kHalf) {
        return;
    }
    const auto channel = std::ranges::find(row_.peer_channels, from, &SplitPeerChannel::set);
    if (channel != row_.peer_channels.end()) {
        context_.half.for_both = !channel->known;
        channel->known = channel->known || kind == PeerItemKind::kSplitKnown;
    } else if (from == context_.half.other) {
        row_.kept_from = {};  // the child has committed the split
        row_.ready = row_.ready || kind == PeerItemKind::kSplitReady;
    }
}

std::uint64_t Splitting::confirmed_upto(const Peer& peer) const {
    const SplitPeerChannel* channel =
        context_.half.child ? nullptr : row_.peer_channel_to(peer.set);
    return channel != nullptr && !channel->known && peer.acked < channel->mark ? channel->accepted
                                                                               : peer.accepted;
}

// --- the steps of a half -------------------------------------------------------------------------

bool Splitting::has_work() const {
    if (row_.stage != SplitStage::kHalf) {
        return false;
    }
    switch (row_.phase) {
        case SplitPhase::kAwaitLoops:
            return row_.loops_until <= context_.now() ||
                   std::ranges::none_of(row_.uncrossed,
                                        [this](StreamId id) { return uses_.streams.alive(id); });
        case SplitPhase::kAwaitObservers:
            return std::ranges::all_of(row_.peer_channels, [this](const SplitPeerChannel& channel) {
                return channel.known && uses_.peers.acknowledged(channel.set, channel.ready);
            });
        case SplitPhase::kAwaitOtherHalf:
            return row_.ready || CAUSEWAY_BUG(kWithdrawEarly);
        default:
            return uses_.peers.slice_has_arrived() && !uses_.work.has_disowned_purge();
    }
}

SetMs Splitting::next_timer() const {
    return row_.phase == SplitPhase::kAwaitLoops ? row_.loops_until : 0;
}

void Splitting::step() {
    if (has_work() && run_phase_slice()) {
        end_phase();
    }
}

bool Splitting::run_phase_slice() {
    switch (row_.phase) {
        case SplitPhase::kTell:
            return walk_sessions(false);
        case SplitPhase::kSessions:
            return walk_sessions(true);
        case SplitPhase::kInterests:
            return uses_.sessions.index.erase_orphaned_interests(row_.cursor, kSplitSlice);
        case SplitPhase::kRetained:
            return uses_.retained.erase_ghosts(row_.cursor);
        case SplitPhase::kRecords:
            return uses_.records.erase_ghosts(row_.cursor);
        case SplitPhase::kKeys:
            return uses_.keys.erase_orphaned_keys(row_.cursor);
        case SplitPhase::kQueues:
            return uses_.queue_service.erase_orphaned_rows(row_.cursor);
        case SplitPhase::kPartitions:
            return uses_.stream_service.erase_orphaned_rows(row_.cursor);
        case SplitPhase::kShadows:
            return uses_.shadows.erase_orphaned_rows(row_.cursor);
        default:
            return true;
    }
}

// Erases a slice of the orphaned sessions, or sends the interests of the other sessions.
bool Splitting::walk_sessions(bool orphans) {
    SessionParts& sessions = uses_.sessions;
    std::uint64_t after = ByteReader(row_.cursor).varint();
    const std::uint64_t made = context_.counters().peer.made;
    for (std::size_t done = 0; done < kSplitSlice && !slice_is_full(context_, made);) {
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
    uses_.peers.end_slice(made);
    row_.cursor.clear();
    ByteWriter(row_.cursor).varint(after);
    return false;
}

void Splitting::end_phase() {
    if (row_.phase == SplitPhase::kShadows ||
        (row_.phase == SplitPhase::kPartitions && uses_.shadows.totals().rows == 0)) {
        row_.begin(SplitStage::kSettled, row_.parent, row_.child, true);
        set_half();
        return;
    }
    if (row_.phase == SplitPhase::kAwaitLoops && context_.half.child) {
        for (SplitPeerChannel& channel : row_.peer_channels) {
            channel.ready = uses_.peers.signal(channel.set, PeerItemKind::kSplitReady);
        }
    } else if (row_.phase == SplitPhase::kAwaitObservers) {
        uses_.peers.signal(context_.half.other, PeerItemKind::kSplitReady);
    }
    row_.cursor.clear();
    row_.phase = static_cast<SplitPhase>(static_cast<int>(row_.phase) + 1);
}

void Splitting::divide_now(GroupId parent, GroupId child, Index index) {
    row_.begin(SplitStage::kPrepared, parent, child, false);
    divide(index);
}

void Splitting::stop_waiting() {
    if (row_.stage != SplitStage::kHalf || row_.phase >= SplitPhase::kSessions) {
        return;
    }
    while (row_.phase == SplitPhase::kTell && !run_phase_slice()) {
    }
    for (SplitPeerChannel& channel : row_.peer_channels) {
        channel.known = true;
    }
    row_.ready = true;
    row_.kept_from = {};
    row_.uncrossed.clear();
    row_.cursor.clear();
    row_.phase = SplitPhase::kSessions;
}

}  // namespace causeway::state
