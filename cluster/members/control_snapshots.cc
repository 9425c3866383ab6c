#include "cluster/members/control_snapshots.h"

#include <utility>

namespace causeway::node {
namespace {

constexpr std::size_t kControlPieceBytes = 256U << 10;

}  // namespace

void ControlSnapshots::answer(SnapshotExchange& exchange) {
    while (!answers_.empty()) {
        const auto next = std::move(answers_.front());
        answers_.pop_front();
        next(exchange);
    }
}

std::string ControlSnapshots::take_received() { return std::exchange(taker_, {}).take(); }

void ControlSnapshots::open_snapshot(GroupId) {
    const Index index = applied_.model().applied;
    reader_.emplace(index, applied_.snapshot());
    answers_.emplace_back([index](SnapshotExchange& exchange) { exchange.on_opened(index); });
}

void ControlSnapshots::close_snapshot(GroupId) { reader_.reset(); }

void ControlSnapshots::read_snapshot(GroupId, NodeId to, replica::TransferId transfer,
                                     const replica::SnapshotRead& read) {
    if (reader_) {
        answers_.emplace_back(
            [to, transfer, pieces = replica::read_pieces(*reader_, read, kControlPieceBytes)](
                SnapshotExchange& exchange) { exchange.on_pieces(to, transfer, pieces); });
    }
}

void ControlSnapshots::take_snapshot(GroupId, bool) { taker_ = {}; }

void ControlSnapshots::add_snapshot(GroupId, replica::TransferId transfer, std::uint64_t number,
                                    const SharedBytes& bytes) {
    const bool added = taker_.add(bytes.view());
    answers_.emplace_back([transfer, number, added](SnapshotExchange& exchange) {
        exchange.on_added(transfer, number, added);
    });
}

}  // namespace causeway::node
