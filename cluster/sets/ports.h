// What a node's Core and its lanes ask of the outside, with a real implementation (cluster/node)
// and a simulated one. Every call returns at once; what it leads to comes back later as an event of
// the caller, in the order given at each call.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/client/streams.h"
#include "cluster/wire/frames.h"
#include "core/replica/set_state.h"
#include "core/replica/snapshot_transfer.h"
#include "core/wal/types.h"

namespace causeway::node {

// Where snapshots are read from and collected, in order with the entries that are applied there.
class SnapshotStore {
public:
    virtual ~SnapshotStore() = default;
    // Effect: a reader of the state as it is then; SnapshotTransfers::on_snapshot_reader_opened.
    virtual void open_snapshot(GroupId group) = 0;
    virtual void close_snapshot(GroupId group) = 0;
    // Effect: reads chunks; SnapshotTransfers::on_snapshot_chunks_read. Between open and close.
    virtual void read_snapshot(GroupId group, NodeId to, replica::TransferId transfer,
                               const replica::SnapshotRead& read) = 0;
    // Effect: what was taken so far is dropped; `begin`: another one is taken from now on.
    virtual void take_snapshot(GroupId group, bool begin) = 0;
    // Effect: adds one chunk; SnapshotTransfers::on_received_chunk_stored.
    virtual void add_snapshot(GroupId group, replica::TransferId transfer, std::uint64_t number,
                              const SharedBytes& bytes) = 0;
};

// What both Core and the lanes use.
class NodePorts {
public:
    virtual ~NodePorts() = default;
    // Effect: appends to the node's log, in order; on_appended() when it is synced, unless seq is
    // 0.
    virtual void append(GroupId group, std::uint64_t seq, wal::Batch batch) = 0;
    // Effect: sends to a node, which may be this one; lost when there is no connection. In order
    // per node and set.
    virtual void send(NodeId to, const wire::Frame& frame) = 0;
    // False: what may be dropped is not sent to this node; nothing is, or much waits already.
    [[nodiscard]] virtual bool link_has_room(NodeId) const { return true; }
    // Effect: tells one gateway loop of this node, or all of them. In order.
    virtual void tell_loop(wire::LoopId loop, ToLoop message) = 0;
    virtual void tell_loops(const ToLoop& message) = 0;
    // Names of queues that got something, on the node that leads and on any node that was told so;
    // none: any queue may have, look.
    virtual void queues_ready(std::vector<std::string> queues) = 0;
};

// Of one lane.
class Ports : public NodePorts {
public:
    virtual SnapshotStore& snapshots() = 0;
    // Effect: hands work to the set's state, in order per set; Lane::on_applied after each batch.
    virtual void apply(GroupId group, replica::Work work) = 0;
    // Effect: Lane::on_command_channels_listed with the living streams of the set.
    virtual void list_streams(GroupId group) = 0;
    // Effect: what was taken becomes the state; SnapshotTransfers::on_installed when it is durable.
    virtual void install_snapshot(GroupId group, const raft::SnapshotMeta& meta) = 0;
    // Effect: as SnapshotStore::open_snapshot(child), but the reader is of the parent's table as
    // the store has it then. The parent may be on another lane, or be gone.
    virtual void open_parent_snapshot(GroupId child, GroupId parent) = 0;
    // So much waits to be sent to some node that what can wait should.
    [[nodiscard]] virtual bool links_crowded() const { return false; }
    // The most that a gateway loop of this node has yet to take of the set: NotificationBacklog::bytes().
    [[nodiscard]] virtual std::size_t loops_backlog(GroupId) const { return 0; }
    // Names of sinks that got something, on the node that leads.
    virtual void sinks_ready(GroupId set, std::vector<std::string> sinks) = 0;
    // This node began to lead the set and takes commands, or ceased to.
    virtual void role_changed(GroupId set, bool serving) = 0;
};

}  // namespace causeway::node
