#include "cluster/sets/set_replica.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cluster/client/news_backlog.h"
#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

constexpr MonoMs kHandOverAgainMs = 1'000;
// So long until the other nodes' clocks should be known.
constexpr MonoMs kTimeWaitMs = 1'000;
// So long after a start a set with a time waits for clocks that agree; then it goes on with the
// time it has, late by what it does not know of. Who ran longer has seen the time pass.
constexpr MonoMs kStartMs = 10'000;
// So long at most long work waits for links that are crowded: one may be to a node that hangs.
constexpr MonoMs kCrowdedMs = 500;

}  // namespace

SetReplica::SetReplica(const replica::ReplicaOptions& options, const raft::Start& start,
                       const raft::LogReader& reader, NodeView& view, const state::Machine& machine)
    : options_(options),
      view_(view),
      replica_(options, start, reader, *this),
      snapshots_(replica_, view.ports.snapshots(), view.ports,
                 [this](NodeId node) { return performs_alike(node); }),
      split_(machine.split()),
      campus_(replica_, order_, machine.campus()),
      fence_(machine.covers()),
      applied_limits_(machine.limits()),
      on_disk_{.used = machine.disk_use(), .allowed = shares_of(view.disk)} {
    replica_.observe_time(machine.time(), view_.clock.mono_ms());
    had_time_at_ = started_at_ = awake_at_ = view_.clock.mono_ms();
}

void SetReplica::check_time() {
    const bool ran = view_.clock.mono_ms() - started_at_ >= kStartMs;
    replica_.know_time(view_.wall_at_boot_ms != 0 || (ran && replica_.set_time() != 0));
}

LeaderIs SetReplica::leader() const {
    if (serving_) {
        return LeaderIs{id(), view_.self, replica_.term()};
    }
    return LeaderIs{id(), NodeId{}, replica_.term()};
}

SetMs SetReplica::now() {
    const MonoMs now = view_.clock.mono_ms();
    return replica_.stamp(now, view_.wall_at_boot_ms == 0 ? 0 : view_.wall_at_boot_ms + now);
}

void SetReplica::tick(MonoMs now_ms) {
    notice_stall();
    replica_.tick();
    campus_.tick(now_ms);
    const bool stalls = replica_.log_stalls() && replica_.raft().leads();
    if (!replica_.lacks_time()) {
        had_time_at_ = now_ms;
    }
    const bool waits = now_ms - had_time_at_ >= kTimeWaitMs;
    if ((stalls || waits) && now_ms - handed_over_at_ >= kHandOverAgainMs) {
        handed_over_at_ = now_ms;
        replica_.hand_over();
    }
    counters_.braked_ms += ways_.tick(now_ms);
    snapshots_.tick(now_ms, is_mirror() ? view_.copy_bytes_per_s : 0);
    if (serving_ && step_at_ != 0 && step_at_ <= now()) {
        propose_step();
    }
    if (work_since_ != 0) {
        go_on_with_work();
    }
    if (serving_) {
        propose_limits();  // the rules may ask for other events than before
        prepare_streams();
        for (const CoverOrder& order : fence_.overdue(now_ms)) {
            scratch_.clear();
            encode(CommandHeader{}, order, scratch_);
            propose(scratch_);
        }
    }
}

void SetReplica::step(raft::Message message) {
    ++messages_heard_;
    if (performs_alike(message.from)) {
        snapshots_.step(std::move(message));
    }
}

void SetReplica::drain() {
    check_time();
    propose_in_order();
    if (follower_) {
        follower_->go_on();
    }
    replica_.drain();
    snapshots_.after_drain();
    feed_.answer();
}

void SetReplica::nudge() {
    if (follower_ || (campus_.status().standby && replica_.serving())) {
        (void)replica_.propose(SharedBytes{});
    }
    propose_step();
}

Index SetReplica::compaction_limit() const {
    const Index limit = snapshots_.compaction_limit();
    const bool feeds = split_.kept_from && !is_mirror() && !campus_.status().standby;
    return feeds ? std::min(limit, split_.kept_from) : limit;
}

// --- splits ------------------------------------------------------------------------------------

bool SetReplica::is_mirror() const {
    return split_.stage == SplitStage::kMirror ||
           (!replica_.applied() && view_.slots.count(id()) == 0);
}

MirrorProgress SetReplica::mirror() const {
    return {snapshots_.founds(), snapshots_.copied_bytes(), follower_ && follower_->stranded()};
}

bool SetReplica::order(const Split& command) {
    if (!serving_ || level() < kLevelOfSplits || command.parent != id()) {
        return false;
    }
    if (command.action != Split::Action::kDivide) {
        feed_.forget_division();
        propose_split(command);
    } else if (is_prepared_for(command.child)) {
        feed_.want_division();
    }
    return true;
}

void SetReplica::propose_split(const Split& command) {
    scratch_.clear();
    encode(CommandHeader{}, command, scratch_);
    if (command.action == Split::Action::kDivide) {
        order_.propose_behind_all(scratch_, now());
    } else {
        propose(scratch_);
    }
}

void SetReplica::found(GroupId parent, Index prepared) {
    if (snapshots_.begin_founding(prepared)) {
        view_.ports.open_parent_snapshot(id(), parent);
    }
}

void SetReplica::take(NodeId from, const wire::FetchEntries& fetch) {
    if (const auto command = feed_.take(from, fetch)) {
        propose_split(*command);
    }
}

void SetReplica::take(NodeId from, const wire::ParentEntries& given) {
    if (follower_) {
        follower_->take(from, given);
    }
}

// --- ReplicaPorts ------------------------------------------------------------------------------

void SetReplica::append(GroupId group, std::uint64_t seq, wal::Batch batch) {
    view_.ports.append(group, seq, std::move(batch));
}

void SetReplica::apply(GroupId, std::vector<raft::Entry> entries) {
    campus_.committed(std::move(entries));
}

void SetReplica::give_to_apply(replica::Work work) {
    if (const auto* from_peer = std::get_if<replica::UnloggedFromPeer>(&work)) {
        from_peers_bytes_ += from_peer->frames.size();
    }
    view_.ports.apply(id(), std::move(work));
}

void SetReplica::send(GroupId group, const raft::Message& message) {
    if (message.to != MirrorFounding::kNobody && performs_alike(message.to)) {
        view_.ports.send(message.to, wire::RaftFrame{group, message});
    }
}

void SetReplica::send_snapshot(GroupId, raft::Message message) {
    snapshots_.send(std::move(message));
}

void SetReplica::install(GroupId group, const raft::SnapshotMeta& meta) {
    campus_.release();
    view_.ports.install_snapshot(group, meta);
}

void SetReplica::on_role(GroupId group, bool leads) {
    follower_.reset();
    feed_.forget_division();
    campus_.release();
    if (leads) {
        snapshots_.abandon();  // of a leader before
    }
    const bool serving = leads && (!campus_.status().standby || CAUSEWAY_BUG(kStandbyServes));
    if (split_.stage == SplitStage::kMirror) {
        if (serving) {
            follower_.emplace(replica_, split_, view_);
        }
        return;
    }
    serving_ = serving;
    serving_since_ = view_.clock.mono_ms();
    fence_.on_lead(serving_since_);
    attached_.clear();
    waiting_.clear();
    ways_.reset();
    order_.reset();
    arrivals_.reset();
    in_order_.clear();  // who leads next reads the items anew, and is sent the commands
    step_under_way_ = false;
    step_at_ = 0;
    work_since_ = 0;
    proposed_limits_.reset();
    announced_ = 0;
    prepared_ = 0;
    view_.ports.apply(group, replica::Serve{serving, ++reign_});
    view_.ports.role_changed(group, serving);
    if (serving) {
        // Numbers no other leader uses: what it proposed may still come to be applied here.
        // In the same term they go on: what it proposed before it tried to hand over is under way.
        const std::uint64_t first = (replica_.term().value() << 32U) + 1;
        if (next_seq_ < first) {
            next_seq_ = first;
            proposed_level_ = 0;
        }
        propose_layout();
        propose_limits();
        propose_queues();
        prepare_streams();
    }
}

// --- apply -------------------------------------------------------------------------------------

void SetReplica::on_applied(replica::Applied& applied) {
    applied_limits_ = applied.limits;
    on_disk_.used = applied.disk_use;
    const bool other_captures = capturing_.use(applied.captures);
    replica_.observe_time(applied.time, view_.clock.mono_ms());
    replica_.on_applied(applied.index);
    split_ = applied.split;
    if (fence_.on_applied(std::move(applied.covers))) {
        drop_attachments();
    }
    const bool stood_by = campus_.status().standby;
    campus_.on_applied(applied.campus);
    const bool born = follower_ && split_.stage != SplitStage::kMirror;
    if (born || (stood_by != applied.campus.standby && replica_.serving())) {
        on_role(id(), true);
    }
    counters_.unlogged_dropped += applied.unlogged_dropped;
    from_peers_bytes_ -= std::min(from_peers_bytes_, applied.from_peers_done);
    for (const CommandResult& result : applied.leader) {
        if (auto found = waiting_.extract(result.seq)) {
            found.mapped()(result);
        }
    }
    if (!serving_) {
        return;
    }
    if (other_captures) {
        notice_new_rules();
    }
    if (applied.reign == reign_) {
        costs_.update(applied.widths, applied.accepted.has_value());
        std::move(applied.self_items.begin(), applied.self_items.end(),
                  std::back_inserter(in_order_));
        if (applied.accepted) {
            arrivals_.begin(*applied.accepted);
        }
    }
    if (!applied.ready_queues.empty()) {
        view_.ready_queues.insert(applied.ready_queues.begin(), applied.ready_queues.end());
        view_.ports.queues_ready(std::move(applied.ready_queues));
    }
    if (!applied.ready_sinks.empty()) {
        view_.ports.sinks_ready(id(), std::move(applied.ready_sinks));
    }
    send_unlogged(applied.unlogged_peers);  // in front of the items that came behind it
    ways_.on_applied(applied);
    note_changed(applied.changed_records);
    step_at_ = applied.next_timer;
    if (!applied.has_work) {
        work_since_ = 0;
        return;
    }
    work_since_ = work_since_ == 0 ? view_.clock.mono_ms() : work_since_;
    quiet_work_ = applied.has_quiet_work;
    go_on_with_work();
}

void SetReplica::go_on_with_work() {
    if (quiet_work_ || !sending_waits()) {
        propose_step();
    }
}

// What waits for clients comes out of it faster than a slow link takes it, and one that is full is
// reset: all behind it would come back, and ask for the same again.
bool SetReplica::sending_waits() const {
    return work_since_ != 0 && view_.clock.mono_ms() - work_since_ < kCrowdedMs &&
           (view_.ports.links_crowded() || in_order_.size() > kForRulesMax ||
            view_.ports.loops_backlog(id()) > NewsBacklog::kTurnBytes);
}

void SetReplica::note_changed(std::vector<std::string>& keys) {
    if (keys.empty()) {
        return;
    }
    constexpr std::size_t kNamed = 1'024;
    NodeView::Changed& changed = view_.changed_records[id()];
    changed.index = replica_.applied();
    changed.all = changed.all || changed.keys.size() + keys.size() > kNamed;
    if (changed.all) {
        changed.keys.clear();
        return;
    }
    for (std::string& key : keys) {
        changed.keys.insert(std::move(key));
    }
}

void SetReplica::hold(bool held) {
    const bool released = held_ && !held;
    held_ = held;
    snapshots_.hold_elections(held);
    const auto& voters = replica_.raft().configuration().voters;
    if (released && voters.size() == 1 && voters.front() == view_.self) {
        replica_.campaign();  // nobody else could be waited for
    }
}

bool SetReplica::idle() const {
    const raft::Status status = replica_.status();
    return !serving_ ||
           (in_order_.empty() && !replica_.has_waiting() && status.applied == status.last);
}

void SetReplica::beat() {
    if (!serving_) {
        return;
    }
    view_.ports.apply(id(), replica::Beat{});
    ways_.beat();
    // Whichever replica of a covered set leads next must know before a gateway reaches it.
    for (const auto& [set, cover] : fence_.status().held) {
        const wire::Frame frame = wire::PeerItems{id(), set, 0, {}, replica_.term(), cover};
        view_.ports.send(view_.self, frame);
        for (const auto& [node, level] : view_.levels) {
            view_.ports.send(node, frame);
        }
    }
}

}  // namespace causeway::node
