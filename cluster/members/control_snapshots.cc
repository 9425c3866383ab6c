#include "cluster/members/control_snapshots.h"

#include <utility>

namespace causeway::node {
namespace {

constexpr std::size_t kControlPieceBytes = 256U << 10;

}  // namespace

void ControlSnapshots::deliver_queued_results(SnapshotTransfers& exchange) {
    while (!queued_results_.empty()) {
        const auto next = std::move(queued_results_.front());
        queued_results_.pop_front();
        next(exchange);
    }
}

std::string ControlSnapshots::take_received_state() {
    return std::exchange(snapshot_assembler_, {}).take();
}

void ControlSnapshots::open_snapshot(GroupId) {
    const Index index = applied_state_.model().applied;
    snapshot_reader_.emplace(index, applied_state_.snapshot());
    queued_results_.emplace_back(
        [index](SnapshotTransfers& exchange) { exchange.on_snapshot_reader_opened(index); });
}

void ControlSnapshots::close_snapshot(GroupId) { snapshot_reader_.reset(); }

void ControlSnapshots::read_snapshot(GroupId, NodeId to, replica::TransferId transfer,
                                     const replica::SnapshotRead& read) {
    if (snapshot_reader_) {
        queued_results_.emplace_back(
            [to, transfer,
             pieces = replica::read_pieces(*snapshot_reader_, read, kControlPieceBytes)](
                SnapshotTransfers& exchange) {
                exchange.on_snapshot_chunks_read(to, transfer, pieces);
            });
    }
}

void ControlSnapshots::take_snapshot(GroupId, bool) { snapshot_assembler_ = {}; }

void ControlSnapshots::add_snapshot(GroupId, replica::TransferId transfer, std::uint64_t number,
                                    const SharedBytes& bytes) {
    const bool added = snapshot_assembler_.add(bytes.view());
    queued_results_.emplace_back([transfer, number, added](SnapshotTransfers& exchange) {
        exchange.on_received_chunk_stored(transfer, number, added);
    });
}

}  // namespace causeway::node
