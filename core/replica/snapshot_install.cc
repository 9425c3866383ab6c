#include "core/replica/snapshot_install.h"

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/raft/stored_fields.h"
#include "core/replica/replica.h"

namespace causeway::replica {

std::string encode(const raft::SnapshotMeta& meta) {
    std::string out;
    flat::write(meta, out);
    return out;
}

std::optional<raft::SnapshotMeta> decode_snapshot_meta(std::string_view bytes) {
    raft::SnapshotMeta meta;
    if (!flat::read_exactly(bytes, meta)) {
        return std::nullopt;
    }
    return meta;
}

wal::Batch snapshot_batch(GroupId group, const raft::SnapshotMeta& meta) {
    wal::Batch batch;
    batch.group = group;
    batch.replaces_log = true;
    batch.compaction = wal::CompactionPoint{meta.index, meta.term};
    batch.configuration = raft::encode(meta.configuration);
    return batch;
}

// raft installs only what its log does not hold, and the log says so by its compaction point. The
// hard state of the same Ready may be lost with the batch: its term was at least the snapshot's,
// and nothing was said in it yet.
Result<std::optional<wal::Batch>> unrecorded_snapshot(GroupId group,
                                                      const std::optional<wal::GroupSummary>& held,
                                                      std::string_view origin) {
    if (origin.empty()) {
        return std::nullopt;
    }
    const auto meta = decode_snapshot_meta(origin);
    raft::HardState state;
    if (!meta ||
        (held && !held->hard_state.empty() && !decode_hard_state(held->hard_state, state))) {
        return fail("a record of the state of set " + std::to_string(group.value()) +
                    " is damaged: refill this node from its peers or a backup");
    }
    if (held && held->compaction.index >= meta->index) {
        return std::nullopt;
    }
    wal::Batch batch = snapshot_batch(group, *meta);
    if (state.term < meta->term) {
        state.term = meta->term;
        state.vote = NodeId();
    }
    state.commit = meta->index;
    batch.hard_state = SharedBytes::take(encode_hard_state(state));
    return batch;
}

}  // namespace causeway::replica
