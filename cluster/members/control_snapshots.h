// Sends and receives snapshots of the control state. That is in memory, so all work is done at
// once. Only the results wait until deliver_queued_results(), so that the SnapshotTransfers is not
// re-entered.
//
// Deterministic; core loop only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "cluster/control/machine.h"
#include "cluster/members/control_image.h"
#include "cluster/sets/snapshot_exchange.h"

namespace causeway::node {

class ControlSnapshots final : public SnapshotStore {
public:
    explicit ControlSnapshots(const control::Machine& applied) : applied_state_(applied) {}

    // Delivers all queued results to the exchange, also those to requests that it makes meanwhile.
    void deliver_queued_results(SnapshotTransfers& exchange);
    // Returns and clears the state that the received chunks form, which is empty if there is none.
    std::string take_received_state();

    void open_snapshot(GroupId group) override;
    void close_snapshot(GroupId group) override;
    void read_snapshot(GroupId group, NodeId to, replica::TransferId transfer,
                       const replica::SnapshotRead& read) override;
    void take_snapshot(GroupId group, bool begin) override;
    void add_snapshot(GroupId group, replica::TransferId transfer, std::uint64_t number,
                      const SharedBytes& bytes) override;

private:
    const control::Machine& applied_state_;
    std::optional<StateReader> snapshot_reader_;
    StateTaker snapshot_assembler_;
    // The results of one turn. The exchange has only one request open for each transfer.
    std::deque<std::function<void(SnapshotTransfers&)>> queued_results_;
};

}  // namespace causeway::node
