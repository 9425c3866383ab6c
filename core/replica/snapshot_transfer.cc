#include "core/replica/snapshot_transfer.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/check.h"

namespace causeway::replica {

SnapshotPieces read_pieces(state::SnapshotReader& reader, const SnapshotRead& read,
                           std::size_t bytes_max) {
    SnapshotPieces pieces;
    reader.seek(read.from);
    std::uint64_t bytes = 0;
    for (bool more = true; more && pieces.size() < read.count && bytes < read.bytes;) {
        state::SnapshotPosition at = reader.position();
        std::string chunk;
        more = reader.next(chunk, std::min(bytes_max, read.piece_bytes_max));
        bytes += chunk.size();
        pieces.push_back(SnapshotPiece{std::move(at), reader.position(), !more,
                                       SharedBytes::take(std::move(chunk))});
    }
    return pieces;
}

SnapshotSender::SnapshotSender(const SnapshotSenderOptions& options, TransferId transfer,
                               raft::Message install)
    : options_(options),
      transfer_(transfer),
      install_(std::move(install)),
      positions_(1),
      bytes_before_(1) {
    CW_CHECK(std::holds_alternative<raft::InstallSnapshot>(install_.body));
    CW_CHECK(options_.window_chunks > 0 && options_.window_bytes > 0);
}

const raft::SnapshotMeta& SnapshotSender::meta() const {
    return std::get<raft::InstallSnapshot>(install_.body).meta;
}

std::uint64_t SnapshotSender::window_end() const {
    return acked_ + (resyncing_ ? 1 : options_.window_chunks);
}

std::optional<SnapshotRead> SnapshotSender::next_read() {
    const bool all_sent = cursor_ == count_;
    if (state_ != TransferState::kSending || reading_ || all_sent || cursor_ >= window_end()) {
        return std::nullopt;
    }
    const std::uint64_t under_way =
        bytes_before_[cursor_] - bytes_before_[std::min(acked_, cursor_)];
    if (under_way >= options_.window_bytes) {
        return std::nullopt;
    }
    reading_ = cursor_;
    return SnapshotRead{positions_[cursor_], window_end() - cursor_,
                        options_.window_bytes - under_way, options_.piece_bytes_max};
}

std::vector<SnapshotChunk> SnapshotSender::on_pieces(const SnapshotPieces& pieces) {
    CW_CHECK(!pieces.empty() && reading_ == pieces.front().at.number);
    reading_.reset();
    std::vector<SnapshotChunk> chunks;
    for (const SnapshotPiece& piece : pieces) {
        const std::uint64_t number = piece.at.number;
        if (piece.last) {
            count_ = number + 1;
        } else if (positions_.size() == number + 1) {
            positions_.push_back(piece.next);
            bytes_before_.push_back(bytes_before_.back() + piece.bytes.size());
        }
        if (state_ == TransferState::kSending && number == cursor_ && number < window_end()) {
            ++cursor_;
            chunks.push_back(SnapshotChunk{meta(), transfer_, number, piece.last, piece.bytes});
        }
    }
    return chunks;
}

void SnapshotSender::on_ack(const SnapshotAck& ack) {
    if (ack.transfer != transfer_ || state_ != TransferState::kSending) {
        return;
    }
    if (ack.refused && ++refusals_ > options_.refusals_max) {
        state_ = TransferState::kFailed;
        return;
    }
    if (ack.next == kNothingWanted || ack.next == count_) {
        state_ = TransferState::kDelivered;
        return;
    }
    if (ack.next >= positions_.size()) {
        return;  // Beyond what was ever sent.
    }
    if (ack.next > acked_ || resyncing_) {
        // The receiver may be behind, if it has restarted, or ahead of where we asked.
        if (ack.next != acked_) {
            idle_ticks_ = 0;
        }
        cursor_ = resyncing_ ? ack.next : std::max(cursor_, ack.next);
        acked_ = ack.next;
        resyncing_ = false;
        retry_elapsed_ = 0;
        went_back_.reset();
    } else if (ack.next == acked_ && cursor_ > acked_ && went_back_ != acked_) {
        went_back_ = acked_;  // Once: each chunk behind the missing one asks for it.
        cursor_ = acked_;
    }
    if (ack.refused) {
        cursor_ = std::min(cursor_, ack.next);
    }
}

void SnapshotSender::on_reset() { resync(); }

void SnapshotSender::resync() {
    resyncing_ = true;
    went_back_.reset();
    retry_elapsed_ = 0;
    cursor_ = acked_;
}

void SnapshotSender::tick() {
    if (state_ != TransferState::kSending) {
        return;
    }
    ++idle_ticks_;
    if (idle_ticks_ >= options_.give_up_ticks) {
        state_ = TransferState::kFailed;
        return;
    }
    if (++retry_elapsed_ >= options_.retry_ticks) {
        resync();
    }
}

}  // namespace causeway::replica
