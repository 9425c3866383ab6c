#include "cluster/sets/mirror_founding.h"

#include <algorithm>
#include <utility>

namespace causeway::node {

bool MirrorFounding::begin_copying_parent(Index split_prepared_at) {
    if (in_progress() || child_replica_.term() || child_replica_.applied()) {
        return false;
    }
    copy_stage_ = CopyStage::kOpening;
    parent_applied_index_ = split_prepared_at;
    next_read_position_ = {};
    return true;
}

void MirrorFounding::found_from_single_chunk(std::string chunk) {
    if (begin_copying_parent(Index(1))) {
        copy_stage_ = CopyStage::kAllRead;
        snapshot_store_.take_snapshot(child_replica_.group(), true);
        add_chunk_to_child(0, SharedBytes::take(std::move(chunk)));
    }
}

void MirrorFounding::on_parent_table_opened(Index applied) {
    if (applied < parent_applied_index_) {
        abort_founding();  // The parent's replica has left this node meanwhile.
        return;
    }
    parent_applied_index_ = applied;
    copy_stage_ = CopyStage::kCopying;
    snapshot_store_.take_snapshot(child_replica_.group(), true);
    read_next_chunk();
}

// Reads one chunk at a time, since the entries of the lane's other sets wait behind the read.
void MirrorFounding::read_next_chunk() {
    if (copy_stage_ != CopyStage::kCopying || pending_store_calls_ != 0 ||
        rate_limiter_.allowed_bytes() == 0) {
        return;
    }
    const replica::SnapshotSenderOptions& limits = child_replica_.options().snapshots;
    const auto bytes =
        std::min<std::uint64_t>(state::kChunkBytesMax, rate_limiter_.allowed_bytes());
    ++pending_store_calls_;
    snapshot_store_.read_snapshot(
        child_replica_.group(), child_replica_.raft().id(), 0,
        {next_read_position_, limits.window_chunks, bytes, limits.piece_bytes_max});
}

void MirrorFounding::on_chunks_read(const replica::SnapshotPieces& pieces) {
    --pending_store_calls_;
    for (const replica::SnapshotPiece& piece : pieces) {
        add_chunk_to_child(piece.at.number, piece.bytes);
        next_read_position_ = piece.next;
        if (piece.last) {
            const std::uint64_t number = piece.at.number + 1;
            add_chunk_to_child(number, SharedBytes::take(state::mirror_chunk(
                                           number, child_replica_.group(), parent_applied_index_)));
            copy_stage_ = CopyStage::kAllRead;
        }
    }
}

void MirrorFounding::add_chunk_to_child(std::uint64_t number, const SharedBytes& chunk) {
    ++pending_store_calls_;
    rate_limiter_.spend_bytes(chunk.size());
    snapshot_store_.add_snapshot(child_replica_.group(), 0, number, chunk);
}

void MirrorFounding::on_chunk_added(bool added) {
    copy_stage_ = added ? copy_stage_ : CopyStage::kFailed;
    if (--pending_store_calls_ != 0) {
        return;
    }
    if (copy_stage_ == CopyStage::kFailed) {
        abort_founding();
    } else if (copy_stage_ == CopyStage::kAllRead) {
        install_copied_table();
    } else {
        read_next_chunk();
    }
}

// The child's log goes on from the parent's index, so no index that a gateway has seen of the
// parent is higher than those of the child.
void MirrorFounding::install_copied_table() {
    copy_stage_ = CopyStage::kInstalling;
    snapshot_store_.close_snapshot(child_replica_.group());
    const NodeId self = child_replica_.raft().id();
    raft::InstallSnapshot snapshot{{parent_applied_index_, Term(1), {}}};
    snapshot.meta.configuration.voters.push_back(self);
    child_replica_.step(raft::Message{kPlaceholderLeader, self, Term(1), std::move(snapshot)});
    child_replica_.report_disconnected(kPlaceholderLeader);  // It then campaigns soon.
}

void MirrorFounding::on_installed() { copy_stage_ = CopyStage::kIdle; }

void MirrorFounding::abort_founding() {
    copy_stage_ = CopyStage::kIdle;
    snapshot_store_.take_snapshot(child_replica_.group(), false);
    snapshot_store_.close_snapshot(child_replica_.group());
}

}  // namespace causeway::node
