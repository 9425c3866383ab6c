// The control group on this node: its replica, if the node holds one, with the control machine as
// its applied side, and the newest control state this node has heard of. It is small and applied on
// the core loop at once; its snapshot is one value.
//
// Deterministic; core loop only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "cluster/control/machine.h"
#include "cluster/members/control_image.h"
#include "cluster/members/control_snapshots.h"
#include "cluster/members/report.h"
#include "cluster/members/save_schedule.h"
#include "cluster/sets/ports.h"
#include "cluster/sets/recovery.h"
#include "cluster/sets/snapshot_exchange.h"
#include "core/replica/replica.h"

namespace causeway::node {

// What the control group asks of the outside, beside Ports. Every call returns at once.
class ControlPorts {
public:
    virtual ~ControlPorts() = default;
    // Effect: the image takes the place of the one before, durably; Control::on_saved then.
    virtual void save_control(ControlImage image) = 0;
    // The cluster looks like this from now on.
    virtual void control_changed(const std::shared_ptr<const control::Model>& model) = 0;
    // A leader sends entries of a group that this node does not hold: Control::hold or
    // Core::add_set. `to_vote`: a candidate asks instead, as for ReplicaEraser::start_state_for_empty_replica().
    virtual void open_group(GroupId group, bool to_vote) = 0;
    // Effect: fills in `room_bytes`, and `load` and `bytes` of each set.
    virtual void measure(NodeReport& /*report*/) {}
    // Effect: a line for the program's log.
    virtual void note(const std::string& /*line*/) {}
    // Effect: answers a call of another node.
    virtual void reply(std::uint64_t connection, const wire::Reply& reply) = 0;
};

using SharedModel = std::shared_ptr<const control::Model>;

// Large because it is both halves of a replica. It implements the ports, and at once applies what
// they hand it, which for a set is the work of another thread.
class ControlGroup final : public replica::ReplicaPorts {
public:
    // The outcome apply decided, or nullopt: not known, ask again.
    using Done = absl::AnyInvocable<void(const std::optional<control::Outcome>&)>;

    ControlGroup(NodeId self, Clock& clock, NodePorts& ports, ControlPorts& control);

    // Effect: this node holds a replica; `machine` is what it has applied, durably.
    void hold(const replica::ReplicaOptions& options, const raft::Start& start,
              const raft::LogReader& reader, control::Machine machine);
    // Effect: what another node knows is what is known here, if it is newer; kept on the disk.
    void adopt(control::Machine machine);

    // Null: not held.
    [[nodiscard]] replica::Replica* replica() { return replica_.get(); }
    [[nodiscard]] const replica::Replica* replica() const { return replica_.get(); }
    [[nodiscard]] bool serving() const { return serving_; }
    // Whether the state is on its way to the disk: an orderly stop waits for it.
    [[nodiscard]] bool saving() const { return saving_ || save_at_once_; }
    // Effect: what the replica has applied is saved without the usual delay.
    void save_soon() {
        save_at_once_ = save_at_once_ || (!saving_ && machine_.model().applied > saved_);
    }
    // The log may be compacted up to here and no further.
    [[nodiscard]] Index compaction_limit() const;
    // The newest known.
    [[nodiscard]] const control::Machine& newest() const { return *newest_; }
    [[nodiscard]] const control::Model& model() const { return newest_->model(); }

    // Effect: proposes; `done` is called in a later turn. Precondition: serving().
    void propose(const control::Command& command, Done done);

    void tick();
    void drain();
    void step(raft::Message message);
    void on_appended(std::uint64_t seq);
    void take(NodeId from, wire::SnapshotChunk& chunk);
    void take(NodeId from, const wire::SnapshotAck& ack);
    void on_peer_reset(NodeId peer);
    void on_peer_down(NodeId peer);
    void on_peer_restarted(NodeId peer);
    // Effect: while held the replica does not stand for election.
    void hold_elections(bool held);
    void on_saved(Index applied, bool replica);

    // ReplicaPorts.
    void append(GroupId group, std::uint64_t seq, wal::Batch batch) override;
    void apply(GroupId group, std::vector<raft::Entry> entries) override;
    void send(GroupId group, const raft::Message& message) override;
    void send_snapshot(GroupId group, raft::Message message) override;
    void install(GroupId group, const raft::SnapshotMeta& meta) override;
    void on_role(GroupId group, bool serving) override;

private:
    [[nodiscard]] bool is_old_word(const control::Command& command) const;
    struct Waiting {
        Index index;
        Term term;
        Done done;
    };

    bool apply_committed();
    void install_received();
    void answer(const raft::Entry& entry, const control::Outcome& outcome);
    void publish(control::Machine machine);
    void save(std::string origin);
    void save_copy();
    void compact();

    NodeId self_;
    Clock& clock_;
    NodePorts& ports_;
    ControlPorts& control_;
    std::unique_ptr<replica::Replica> replica_;
    control::Machine machine_;                        // what the replica has applied
    std::shared_ptr<const control::Machine> newest_;  // never null
    bool serving_ = false;
    std::vector<raft::Entry> committed_;  // not applied yet
    std::deque<Waiting> waiting_;         // proposed and not applied, by index

    bool saving_ = false;
    bool save_at_once_ = false;
    Index saved_;
    ControlStateSaveSchedule schedule_;

    ControlSnapshots snapshot_store_{machine_};
    std::unique_ptr<SnapshotTransfers> snapshots_;   // null when replica_ is
    std::optional<raft::SnapshotMeta> to_install_;  // by raft, and not saved yet
    std::optional<std::string> received_;  // the state of to_install_, until its save begins
};

// Effect: `group` knows what the image says, and holds its replica if this node has one. Returns
// the reader of that replica's log, or null.
tl::expected<std::unique_ptr<replica::WalReader>, RecoveryError> recover_control(
    ReplicaRecovery& recovery, const replica::ReplicaOptions& options,
    const std::optional<ControlImage>& image, ControlGroup& group);

}  // namespace causeway::node
