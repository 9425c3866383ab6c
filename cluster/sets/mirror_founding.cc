#include "cluster/sets/mirror_founding.h"

#include <algorithm>
#include <utility>

namespace causeway::node {

bool MirrorFounding::begin(Index prepared) {
    if (in_progress() || child_.term() || child_.applied()) {
        return false;
    }
    stage_ = Stage::kOpening;
    index_ = prepared;
    next_ = {};
    return true;
}

void MirrorFounding::begin_with_chunk(std::string chunk) {
    if (begin(Index(1))) {
        stage_ = Stage::kAllRead;
        store_.take_snapshot(child_.group(), true);
        add(0, SharedBytes::take(std::move(chunk)));
    }
}

void MirrorFounding::on_opened(Index applied) {
    if (applied < index_) {
        give_up();  // the parent was moved away meanwhile
        return;
    }
    index_ = applied;
    stage_ = Stage::kCopying;
    store_.take_snapshot(child_.group(), true);
    read_next();
}

// Reads one chunk at a time, since the entries of the lane's other sets wait behind the read.
void MirrorFounding::read_next() {
    if (stage_ != Stage::kCopying || pending_store_calls_ != 0 || pace_.allowed_bytes() == 0) {
        return;
    }
    const replica::SnapshotSenderOptions& limits = child_.options().snapshots;
    const auto bytes = std::min<std::uint64_t>(state::kChunkBytesMax, pace_.allowed_bytes());
    ++pending_store_calls_;
    store_.read_snapshot(child_.group(), child_.raft().id(), 0,
                         {next_, limits.window_chunks, bytes, limits.piece_bytes_max});
}

void MirrorFounding::on_pieces(const replica::SnapshotPieces& pieces) {
    --pending_store_calls_;
    for (const replica::SnapshotPiece& piece : pieces) {
        add(piece.at.number, piece.bytes);
        next_ = piece.next;
        if (piece.last) {
            const std::uint64_t number = piece.at.number + 1;
            add(number, SharedBytes::take(state::mirror_chunk(number, child_.group(), index_)));
            stage_ = Stage::kAllRead;
        }
    }
}

void MirrorFounding::add(std::uint64_t number, const SharedBytes& chunk) {
    ++pending_store_calls_;
    pace_.spend(chunk.size());
    store_.add_snapshot(child_.group(), 0, number, chunk);
}

void MirrorFounding::on_added(bool added) {
    stage_ = added ? stage_ : Stage::kFailed;
    if (--pending_store_calls_ != 0) {
        return;
    }
    if (stage_ == Stage::kFailed) {
        give_up();
    } else if (stage_ == Stage::kAllRead) {
        install();
    } else {
        read_next();
    }
}

// The child's log goes on from the parent's index, so no index that a gateway has seen of the
// parent is higher than those of the child.
void MirrorFounding::install() {
    stage_ = Stage::kInstalling;
    store_.close_snapshot(child_.group());
    const NodeId self = child_.raft().id();
    raft::InstallSnapshot snapshot{{index_, Term(1), {}}};
    snapshot.meta.configuration.voters.push_back(self);
    child_.step(raft::Message{kPlaceholderLeader, self, Term(1), std::move(snapshot)});
    child_.report_disconnected(kPlaceholderLeader);  // so it stands for election soon
}

void MirrorFounding::on_installed() { stage_ = Stage::kIdle; }

void MirrorFounding::give_up() {
    stage_ = Stage::kIdle;
    store_.take_snapshot(child_.group(), false);
    store_.close_snapshot(child_.group());
}

}  // namespace causeway::node
