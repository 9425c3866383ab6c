#include "cluster/members/control_group.h"

#include <algorithm>
#include <utility>

#include "cluster/control/paused_sinks.h"
#include "cluster/members/sealed_control.h"
#include "core/base/seeded_bug.h"
#include "core/replica/snapshot_install.h"

namespace causeway::node {
namespace {

// Entries kept for replicas that were away.
constexpr std::uint64_t kKeptEntries = 1'000;
constexpr std::size_t kProposalsMax = 1'024;

std::map<NodeId, std::string> addresses_in(const control::Model& model) {
    std::map<NodeId, std::string> addresses;
    for (const auto& [id, node] : model.nodes) {
        addresses.emplace(id, node.address);
    }
    return addresses;
}

}  // namespace

ControlGroup::ControlGroup(NodeId self, Clock& clock, NodePorts& ports, ControlPorts& control)
    : self_(self),
      clock_(clock),
      ports_(ports),
      control_(control),
      newest_(std::make_shared<const control::Machine>()) {}

void ControlGroup::hold(const replica::ReplicaOptions& options, const raft::Start& start,
                        const raft::LogReader& reader, control::Machine machine) {
    machine_ = std::move(machine);
    saved_ = machine_.model().applied;
    schedule_ = ControlStateSaveSchedule(machine_.model());
    replica_ = std::make_unique<replica::Replica>(options, start, reader, *this);
    // A program that cannot read the control state is refused its link.
    snapshots_ = std::make_unique<SnapshotTransfers>(*replica_, snapshot_store_, ports_,
                                                    [](NodeId) { return true; });
    publish(machine_);
}

void ControlGroup::adopt(control::Machine machine) {
    if (machine.model().applied <= model().applied) {
        return;
    }
    publish(std::move(machine));
    save_copy();
}

// A replica's own state is what its log goes on behind: no copy may take its place.
void ControlGroup::save_copy() {
    if (!replica_ && !saving_) {
        saving_ = true;
        control_.save_control(ControlImage{false, model().applied, "", newest_->snapshot()});
    }
}

void ControlGroup::publish(control::Machine machine) {
    if (machine.model().applied > model().applied) {
        newest_ = std::make_shared<const control::Machine>(std::move(machine));
        control_.control_changed(SharedModel(newest_, &newest_->model()));
    }
}

// What a node said of itself when it started, heard once more by who did not know that it is
// written down. An operator may have said otherwise since.
bool ControlGroup::is_old_word(const control::Command& command) const {
    const auto* moved = std::get_if<control::UpdateNode>(&command);
    if (moved == nullptr || moved->boot == 0) {
        return false;
    }
    const auto node = machine_.model().nodes.find(moved->node);
    return node != machine_.model().nodes.end() && node->second.boot >= moved->boot;
}

void ControlGroup::propose(const control::Command& command, Done done) {
    if (is_old_word(command)) {
        done(control::Outcome{});
        return;
    }
    auto index = waiting_.size() < kProposalsMax
                     ? replica_->propose(SharedBytes::take(control::encode(command)))
                     : tl::unexpected(raft::ProposeError::kWindowFull);
    if (!index) {
        done(std::nullopt);
        return;
    }
    waiting_.push_back(Waiting{*index, replica_->term(), std::move(done)});
}

// --- the turn ----------------------------------------------------------------------------------

void ControlGroup::tick() {
    if (!replica_) {
        return;
    }
    replica_->tick();
    snapshots_->tick(clock_.mono_ms());
    if (!saving_ && !to_install_ && schedule_.is_due(machine_.model(), saved_, clock_.mono_ms())) {
        save("");
    }
}

void ControlGroup::drain() {
    if (!replica_) {
        return;
    }
    snapshot_store_.deliver_queued_results(*snapshots_);
    do {
        replica_->drain();
    } while (apply_committed());
    if (received_ && !saving_) {
        install_received();
    }
    // At once who the nodes are and where. The log does not do: a node that starts again needs them
    // to find a leader, and a leader to learn how much of its log is committed. Likewise which
    // rules are active: what waits in its sets must not be given to earlier ones. And which keys
    // a start needs, and which sinks are paused.
    if (save_at_once_ && !saving_ && !to_install_) {
        save("");
    }
    snapshots_->drop_unwanted_snapshot();
}

bool ControlGroup::apply_committed() {
    if (committed_.empty()) {
        return false;
    }
    const auto addresses = addresses_in(machine_.model());
    const std::uint64_t rules = machine_.model().active_rules;
    const keyring::Agreement keys = key_agreement_in(machine_.model());
    const control::Growth growth = machine_.model().growth;
    const control::CampusRole role = machine_.model().campus.role;
    const std::set<std::string> paused = control::paused_sinks(machine_.model().documents);
    for (const raft::Entry& entry : std::exchange(committed_, {})) {
        if (entry.kind == raft::EntryKind::kCommand) {
            answer(entry, machine_.apply(entry.index, entry.payload.view()));
        } else {
            machine_.advance(entry.index);
        }
    }
    replica_->on_applied(machine_.model().applied);
    save_at_once_ = save_at_once_ || addresses != addresses_in(machine_.model()) ||
                    rules != machine_.model().active_rules || growth != machine_.model().growth ||
                    keys != key_agreement_in(machine_.model()) ||
                    role != machine_.model().campus.role ||
                    paused != control::paused_sinks(machine_.model().documents);
    schedule_.on_applied(clock_.mono_ms());
    publish(machine_);
    return true;
}

void ControlGroup::answer(const raft::Entry& entry, const control::Outcome& outcome) {
    while (!waiting_.empty() && waiting_.front().index <= entry.index) {
        Waiting waiting = std::move(waiting_.front());
        waiting_.pop_front();
        const bool own = waiting.index == entry.index && waiting.term == entry.term;
        waiting.done(own ? std::optional(outcome) : std::nullopt);
    }
}

// --- ReplicaPorts ------------------------------------------------------------------------------

void ControlGroup::append(GroupId group, std::uint64_t seq, wal::Batch batch) {
    ports_.append(group, seq, std::move(batch));
}

void ControlGroup::on_appended(std::uint64_t seq) {
    if (replica_) {
        replica_->on_append_done(seq);
    }
}

void ControlGroup::apply(GroupId, std::vector<raft::Entry> entries) {
    std::move(entries.begin(), entries.end(), std::back_inserter(committed_));
}

void ControlGroup::send(GroupId group, const raft::Message& message) {
    ports_.send(message.to, wire::RaftFrame{group, message});
}

void ControlGroup::on_role(GroupId, bool serving) {
    serving_ = serving;
    if (!serving) {
        for (Waiting& waiting : std::exchange(waiting_, {})) {
            waiting.done(CAUSEWAY_BUG(kAnswerWithoutCommit) ? std::optional(control::Outcome{})
                                                            : std::nullopt);
        }
    }
}

// --- on the disk -------------------------------------------------------------------------------

void ControlGroup::save(std::string origin) {
    saving_ = true;
    schedule_.on_saving(machine_.model(), clock_.mono_ms());
    save_at_once_ = false;
    control_.save_control(
        ControlImage{true, machine_.model().applied, std::move(origin), machine_.snapshot()});
}

void ControlGroup::on_saved(Index applied, bool replica) {
    saving_ = false;
    if (!replica) {
        if (applied < model().applied) {
            save_copy();  // a newer one came meanwhile
        }
        return;
    }
    saved_ = applied;
    if (to_install_ && to_install_->index == applied) {
        to_install_.reset();
        snapshots_->on_installed();
        replica_->on_applied(applied);
        return;
    }
    if (!to_install_) {
        compact();
    }
}

void ControlGroup::compact() {
    const raft::Configuration& members = replica_->raft().configuration();
    const bool alone = members.voters.size() + members.learners.size() <= 1;
    const Index upto(saved_.value() - std::min(saved_.value(), alone ? 0 : kKeptEntries));
    if (auto batch = replica_->compact(std::min(upto, compaction_limit()))) {
        ports_.append(control::kControlGroup, 0, std::move(*batch));
    }
}

Index ControlGroup::compaction_limit() const {
    return snapshots_ ? std::min(saved_, snapshots_->compaction_limit()) : saved_;
}

// --- other nodes -------------------------------------------------------------------------------

void ControlGroup::step(raft::Message message) {
    if (snapshots_) {
        snapshots_->step(std::move(message));
    }
}

void ControlGroup::take(NodeId from, wire::SnapshotChunk& chunk) {
    if (snapshots_) {
        snapshots_->take(from, chunk);
    }
}

void ControlGroup::take(NodeId from, const wire::SnapshotAck& ack) {
    if (snapshots_) {
        snapshots_->take(from, ack);
    }
}

void ControlGroup::on_peer_reset(NodeId peer) {
    if (snapshots_) {
        snapshots_->on_peer_reset(peer);
    }
}

void ControlGroup::on_peer_down(NodeId peer) {
    if (replica_) {
        replica_->report_disconnected(peer);
    }
}

void ControlGroup::on_peer_restarted(NodeId peer) {
    if (replica_) {
        replica_->report_restarted(peer);
    }
}

void ControlGroup::hold_elections(bool held) {
    if (snapshots_) {
        snapshots_->hold_elections(held);
    }
}

void ControlGroup::send_snapshot(GroupId, raft::Message message) {
    snapshots_->begin_sending(std::move(message));
}

// The state is taken now: while a save is under way, a newer transfer may begin.
void ControlGroup::install(GroupId, const raft::SnapshotMeta& meta) {
    to_install_ = meta;
    received_ = snapshot_store_.take_received_state();
}

// What was received becomes the state, and is durable before the log speaks of it.
void ControlGroup::install_received() {
    control::Machine machine;
    // The chunks had their checksums; what does not decode is of a version this one cannot read,
    // and the replica stays where it is.
    if (!machine.restore(*std::exchange(received_, std::nullopt)) ||
        machine.model().applied != to_install_->index) {
        return;
    }
    machine_ = std::move(machine);
    save(replica::encode(*to_install_));
    publish(machine_);
}

tl::expected<std::unique_ptr<replica::WalReader>, RecoveryError> recover_control(
    ReplicaRecovery& recovery, const replica::ReplicaOptions& options,
    const std::optional<ControlImage>& image, ControlGroup& group) {
    control::Machine machine;
    if (image && !machine.restore(image->state)) {
        return tl::unexpected(RecoveryError{{"control is of a version this program cannot read"},
                                            RecoveryFault::kWrittenByNewerVersion});
    }
    const bool own = image && image->replica;
    if (image && !own) {
        group.adopt(std::exchange(machine, control::Machine()));
    }
    if (!own && !recovery.has_replica(control::kControlGroup)) {
        return nullptr;
    }
    auto recovered =
        recovery.open_replica(options, machine.model().applied, own ? image->origin : "");
    if (!recovered) {
        return tl::unexpected(recovered.error());
    }
    group.hold(options, recovered->start, *recovered->reader, std::move(machine));
    return std::move(recovered->reader);
}

}  // namespace causeway::node
