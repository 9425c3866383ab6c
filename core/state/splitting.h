// Applies a split in the parent and in the child (docs/decisions/0051-splits.md). Both halves begin
// with the whole table. The other half's rows stay as orphaned rows, which steps erase later, so
// the entry that divides does no work for each session or message. Apply thread only.
//
// Invariants (INV-one-set-acts):
// - Nothing acts on an orphaned session. Its subscriptions stand for the interests of the other
//   half, and its epoch is a fence.
// - Orphaned rows stay until the other half has sent its interests to all sets, and until no
//   gateway holds a command from before the split.
// - The parent confirms no item from after the split to a set that does not know of the child.
#pragma once

#include <cstdint>

#include "core/state/keyed_state.h"
#include "core/state/partition/service.h"
#include "core/state/queue/service.h"
#include "core/state/records.h"
#include "core/state/session/retained.h"
#include "core/state/session/session_parts.h"
#include "core/state/shadow/service.h"
#include "core/state/table/context.h"

namespace causeway::state {

class Splitting {
public:
    struct Uses {
        Streams& command_channels;
        WorkList& work_list;
        Peers& peer_channels;
        Interests& interests;
        SessionParts& sessions;
        Queues& queues;
        QueueService& queue_service;
        KeyedState& keyed_state;
        StreamService& stream_service;
        Retained& retained_messages;
        Records& records;
        ShadowService& shadows;
    };
    Splitting(Context& context, const Uses& uses) : context_(context), uses_(uses) {}

    // Returns false if a row is damaged. Call after loading the layout, before all other parts.
    bool load();
    void flush();
    [[nodiscard]] SplitStatus status() const;

    [[nodiscard]] bool is_mirror() const { return mirror_row_.child.value() != 0; }
    // Returns true if `index` is the parent's next entry, which this mirror must then apply.
    [[nodiscard]] bool try_advance_mirror_to(Index index);

    // Applies a Split command. `index` is that of the current entry, in this set's own log.
    ResultCode apply(const Split& command, Index index);
    // Returns true if the set has divided, and the parts must end the entry once more.
    bool divide_if_requested(Index index);

    ResultCode on_gateway_switched_layout(StreamId stream);
    // Call before each item from another set. Sets Half::for_both.
    void note_item_from_split_peer(GroupId from, PeerItemKind kind);
    [[nodiscard]] std::uint64_t last_peer_item_to_acknowledge(const Peer& peer) const;

    [[nodiscard]] bool has_work() const;
    [[nodiscard]] SetMs next_timer() const;
    void step();

    // Divides the parent or its mirror at once, in its current state. broken_split.h uses it.
    void divide_now(GroupId parent, GroupId child, Index index);
    // Makes a half send its interests at once, and go on to erase its orphaned rows.
    void skip_waiting_phases();

private:
    void update_split_role_in_context();
    void divide_set(Index index);
    void reset_child_counters();
    void divide_shared_subscriptions();
    // Does one slice of the current SplitPhase, and returns true if that phase is over.
    bool run_phase_slice();
    bool erase_or_announce_sessions_slice(bool orphans);
    void end_phase();

    Context& context_;
    SplitRow& split_row_ = context_.split;
    Uses uses_;
    SplitRow flushed_split_row_;
    MirrorRow mirror_row_;
    bool divides_at_entry_end_ = false;
};

}  // namespace causeway::state
