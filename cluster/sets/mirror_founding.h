// Founds a mirror: copies this node's table of the parent to the child's empty replica, which then
// installs it as a snapshot of term 1 with itself as the only voter.
//
// Until that installation nothing is durable, so after a crash the copy begins again. From then on
// the replica has a term, which it keeps even when it is erased, and is never founded again.
//
// Deterministic; the child's lane only.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/sets/copy_pace.h"
#include "cluster/sets/ports.h"
#include "core/replica/replica.h"

namespace causeway::node {

class MirrorFounding {
public:
    // Raft takes a snapshot only from a leader, so this id stands in for one. No node has it.
    static constexpr NodeId kPlaceholderLeader{~std::uint64_t{0}};

    MirrorFounding(replica::Replica& child, SnapshotStore& store, CopyRateLimiter& pace)
        : child_replica_(child), snapshot_store_(store), rate_limiter_(pace) {}

    // Returns true if the founding has begun. The caller then opens the parent's table, which must
    // have applied the entry `split_prepared_at`.
    [[nodiscard]] bool begin_copying_parent(Index split_prepared_at);
    void found_from_single_chunk(std::string chunk);
    // While this is true, the store answers this object, and the replica takes no Raft messages.
    [[nodiscard]] bool in_progress() const { return copy_stage_ != CopyStage::kIdle; }
    void read_next_chunk();  // Call it at each tick.

    void on_parent_table_opened(Index applied);
    void on_chunks_read(const replica::SnapshotPieces& pieces);
    void on_chunk_added(bool added);
    void on_installed();

private:
    enum class CopyStage : std::uint8_t {
        kIdle,
        kOpening,
        kCopying,
        kAllRead,
        kFailed,
        kInstalling
    };

    void add_chunk_to_child(std::uint64_t number, const SharedBytes& chunk);
    void install_copied_table();
    void abort_founding();

    replica::Replica& child_replica_;
    SnapshotStore& snapshot_store_;
    CopyRateLimiter& rate_limiter_;
    CopyStage copy_stage_ = CopyStage::kIdle;
    Index parent_applied_index_;  // Until the table is open, this is the lowest acceptable index.
    state::SnapshotPosition next_read_position_;
    std::uint64_t pending_store_calls_ = 0;  // one read, or the adds of its chunks
};

}  // namespace causeway::node
