// A split in the parent and in the child (docs/decisions/0051-splits.md). Both halves begin with
// the whole table. What belongs to the other half stays as a ghost, so that the entry which divides
// does no work for each session or message, and steps erase it later. Apply thread only.
//
// Invariants (INV-one-set-acts):
// - Nothing acts on a ghost. Its subscriptions stand for the interests of the other half, and its
//   epoch is a fence.
// - Ghosts stay until the other half has told its interests to all sets, and until no gateway holds
//   a command from before the split.
// - The parent confirms no item from after the split to a set that does not know of the child.
#pragma once

#include <cstdint>
#include <string>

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
        Streams& streams;
        WorkList& work;
        Peers& peers;
        Interests& interests;
        SessionParts& sessions;
        Queues& queues;
        QueueService& queue_service;
        KeyedState& keys;
        StreamService& stream_service;
        Retained& retained;
        Records& records;
        ShadowService& shadows;
    };
    Splitting(Context& context, const Uses& uses) : context_(context), uses_(uses) {}

    // Call after the layout is loaded and before every other part. False: a row is damaged.
    bool load();
    void flush();
    [[nodiscard]] SplitStatus status() const;

    [[nodiscard]] bool mirrors() const { return mirror_.child.value() != 0; }
    // For a mirror. True: `index` is the parent's next entry, and the caller must apply it.
    [[nodiscard]] bool follow(Index index);

    // `index` is that of the current entry, in this set's own log.
    ResultCode perform(const Split& command, Index index);
    // True: the set has divided, and the parts must end the entry once more.
    bool end_entry(Index index);

    ResultCode crossed(StreamId stream);
    // Call before each item from another set. Effect: sets Half::for_both.
    void arrives(GroupId from, PeerItemKind kind);
    // The number up to which the other set is told that its peer items were applied.
    [[nodiscard]] std::uint64_t confirmed(const Peer& peer) const;

    [[nodiscard]] bool has_work() const;
    [[nodiscard]] SetMs next_timer() const;
    void step();

    // For broken_split.h. Effect: the parent or its mirror divides where it stands.
    void divide_now(GroupId parent, GroupId child, Index index);
    // Effect: a half tells its interests at once, and goes on to erase its ghosts.
    void stop_waiting();

private:
    void set_half();
    void divide(Index index);
    void count_anew();
    void divide_groups();
    // True: the current SplitPhase is over.
    bool do_slice();
    bool walk_sessions(bool ghosts);
    void end_phase();

    Context& context_;
    SplitRow& row_ = context_.split;
    Uses uses_;
    SplitRow stored_;
    MirrorRow mirror_;
    bool divides_ = false;  // the set divides at the end of the current entry
};

}  // namespace causeway::state
