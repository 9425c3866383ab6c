#include "cluster/members/control.h"

#include <algorithm>
#include <utility>

#include "cluster/members/address.h"
#include "cluster/members/upgrade.h"
#include "core/base/digits.h"
#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

constexpr MonoMs kCallMs = 1'000;
// A node whose last report is older is not counted on.
constexpr MonoMs kReportMs = 2'000;
constexpr MonoMs kKeepMs = 5'000;
// A split has about twenty steps, and each takes a round or two.
constexpr MonoMs kQuickRoundMs = 50;

// A node can be removed until the record names it, so it gets no vote before that.
bool waits_for_record(const placement::Step& step, const control::Model& model) {
    const control::Members& recorded = model.groups.at(step.group);
    return step.kind == placement::StepKind::kPromote &&
           !placement::contains(recorded.learners, step.node);
}

}  // namespace

std::string uuid_text(std::uint64_t uuid) { return hex_of(uuid); }

Control::Control(const ControlOptions& options, Core& core, Clock& clock, NodePorts& ports,
                 ControlPorts& control)
    : options_(options),
      core_(core),
      clock_(clock),
      ports_(ports),
      control_(control),
      group_(options.self, clock, ports, control),
      calls_(ports, clock, [this](NodeId to) { return way_to(to); }),
      founding_(options.founders, core, calls_, group_),
      balance_(options.balance_ms) {
    if (split_address(options.address).second != 0) {
        said_[options.self] = Said{options.address, options.boot};
    }
    core.attach(*this);
}

void Control::begin() {
    // A group's only voter need not wait for an election.
    const auto alone = [self = options_.self](const replica::Replica& replica) {
        const auto& voters = replica.raft().configuration().voters;
        return voters.size() == 1 && voters.front() == self;
    };
    replica::Replica* own = group_.replica();
    if (own != nullptr && alone(*own)) {
        own_log_end_ = own->status().last;
    }
    on_changed();
    if (core_.options().nodes > 1) {
        core_.distrust_clocks();  // Core may have taken this node for the only one
    }
    if (own != nullptr && alone(*own)) {
        own->campaign();
    }
    core_.tell_lanes([alone](Lane& lane) {
        for (const auto& [id, held] : lane.sets()) {
            if (alone(held->replica())) {
                held->replica().campaign();
            }
        }
    });
}

bool Control::belongs(NodeId id, std::uint64_t uuid) const {
    if (model().cluster_id.empty()) {
        return true;  // nobody has led anything yet: see settle_elections()
    }
    const auto node = model().nodes.find(id);
    return node != model().nodes.end() &&
           (node->second.uuid == uuid_text(uuid) || CAUSEWAY_BUG(kHearEmptiedDisk));
}

// --- the turn ----------------------------------------------------------------------------------

void Control::on_tick() {
    founding_.tick();
    group_.hold_elections(founding_.waits());
    group_.tick();
    calls_.on_tick();
    nudge();
    try_proposals();
    if (group_.serving()) {
        lead();
    } else {
        heard_.clear();
        recording_.clear();
        ordered_.clear();
        silent_ms_.clear();
        splits_ =
            SplitSteward({options_.split_patience_ms, options_.grow_after_ms, options_.hot_load});
        creating_ = false;
    }
    keep_addresses();
}

void Control::end_turn() {
    group_.drain();
    settle_awaited();
}

// A later level comes into force only when every node has marked it. The first is in force at once.
bool Control::admits_entries() const {
    return level_marked_ != 0 || (!model().cluster_id.empty() && model().level == 0) ||
           CAUSEWAY_BUG(kEntriesBeforeMark);
}

void Control::step(GroupId group, raft::Message message) {
    if (group == control::kControlGroup && group_.replica() != nullptr) {
        if (!founding_.waits() || !std::holds_alternative<raft::VoteRequest>(message.body)) {
            group_.step(std::move(message));
        }
        return;
    }
    // Only a leader calls a new replica to life: it knows who belongs to the group.
    const bool leads = std::holds_alternative<raft::AppendRequest>(message.body) ||
                       std::holds_alternative<raft::Heartbeat>(message.body);
    const bool to_vote =
        group != control::kControlGroup && std::holds_alternative<raft::VoteRequest>(message.body);
    const bool known = group == control::kControlGroup || model().groups.contains(group);
    if ((leads || to_vote) && known && options_.roles.core &&
        belongs(message.from, core_.uuid_of(message.from))) {
        control_.open_group(group, to_vote);
        settle_elections();
    }
}

NodeId Control::leader() const {
    if (group_.serving()) {
        return options_.self;
    }
    return led_.node == options_.self ? NodeId{} : led_.node;
}

void Control::on_ping(NodeId from, const wire::Ping& ping) {
    if (led_.node == from) {
        led_.node = NodeId{};  // unless it says so again
    }
    for (const wire::Led& led : ping.led) {
        if (led.group != control::kControlGroup || led.term < led_.term) {
            continue;
        }
        led_ = LeaderIs{led.group, from, led.term};
        // A replica is told by its log; what it was not told since the ping before, it asks for.
        if (behind_.value() != 0 && model().applied < behind_) {
            fetch(from);
        }
        behind_ = model().applied < led.applied ? led.applied : Index{};
    }
    if (!leader() && !CAUSEWAY_BUG(kStateOnlyFromLeader)) {
        looking_.pinged.insert(from);
        look_for_state();
    }
}

void Control::add_led(wire::Ping& ping) const {
    if (group_.serving()) {
        ping.led.push_back(
            wire::Led{control::kControlGroup, group_.replica()->term(), group_.model().applied});
    }
}

void Control::on_connected(NodeId peer) { group_.on_peer_reset(peer); }

void Control::on_disconnected(NodeId peer) {
    calls_.on_disconnected(peer);
    if (const auto heard = heard_.find(peer); heard != heard_.end()) {
        heard->second.report.finish_in_ms.reset();  // it may come back with another program
    }
    if (led_.node == peer) {
        led_.node = NodeId{};
    }
}

// --- the state ---------------------------------------------------------------------------------

void Control::fetch(NodeId from) {
    if (std::exchange(fetching_, true)) {
        return;
    }
    calls_.call(from, "state", "", kCallMs, [this](bool ok, std::string_view body) {
        fetching_ = false;
        control::Machine machine;
        if (ok && machine.restore(body)) {
            group_.adopt(std::move(machine));
        }
    });
}

void Control::on_changed() {
    tell_of_growth();
    const control::CampusRole role = model().campus.role;
    const bool keeps = role != control::CampusRole::kAlone && role != control::CampusRole::kSecond;
    core_.tell_lanes([level = model().level, rate = model().growth.bytes_per_s, keeps](Lane& lane) {
        lane.view().keeps_for_campus = keeps;
        lane.view().copy_bytes_per_s = rate;
        lane.view().level = level;
        lane.view().router.keep_to_level(level);
    });
    const auto cores = std::count_if(model().nodes.begin(), model().nodes.end(),
                                     [](const auto& node) { return node.second.roles.core; });
    if (cores != 0) {
        core_.set_nodes(static_cast<std::size_t>(cores));
    }
    settle_elections();
}

void Control::set_rules_active(std::uint64_t version) {
    rules_active_ = version;
    settle_elections();
}

// Nobody leads a set before all founders have met and the control group has written down their
// data directories: whoever comes with another one later is told apart from the start. Nor does a
// node whose router does not evaluate the active rules: what it led would be routed by others. A
// node alone knows which those are only when it has replayed its log. And
// who is no member of a group any more has no reason to stand.
void Control::settle_elections() {
    const bool fit = !model().cluster_id.empty() && model().applied >= own_log_end_ &&
                     (rules_active_ == model().active_rules || CAUSEWAY_BUG(kStandWithOldRules));
    std::map<GroupId, Index> left_at;
    for (const auto& [id, known] : model().groups) {
        if (!known.voters.empty() && !placement::contains(known.voters, options_.self)) {
            left_at[id] = known.at;
        }
    }
    core_.tell_lanes([fit, left_at](Lane& lane) {
        for (const auto& [id, own] : lane.sets()) {
            const auto left = left_at.find(id);
            own->hold(!fit || (left != left_at.end() &&
                               left->second >= own->replica().raft().configuration_index()));
        }
    });
}

// After a change of who belongs, an entry behind it shows that the new majority holds all there is.
void Control::nudge() {
    if (now() - nudged_at_ < (model().growth.split.child ? kQuickRoundMs : options_.round_ms)) {
        return;
    }
    nudged_at_ = now();
    const auto waits = [](const replica::Replica& replica) {
        const raft::Raft& raft = replica.raft();
        return raft.leads() && raft.log().commit() == raft.configuration_index() &&
               raft.log().last() == raft.log().commit();
    };
    core_.tell_lanes([waits](Lane& lane) {
        for (const auto& [id, held] : lane.sets()) {
            if (waits(held->replica())) {
                held->nudge();
            }
        }
    });
    if (group_.serving() && waits(*group_.replica())) {
        (void)group_.replica()->propose(SharedBytes{});
    }
}

void Control::hear_address(NodeId peer, std::uint64_t boot, std::string address) {
    if (std::exchange(said_boot_[peer], boot) != boot) {
        said_[peer] = Said{std::move(address), boot};
        kept_at_ = 0;
    }
}

// A node knows best where it listens, so what it says when it starts replaces what was known. Not
// every node may reach the leader at first: who hears it tells.
void Control::keep_addresses() {
    if (kept_at_ != 0 && now() - kept_at_ < kKeepMs) {
        return;
    }
    kept_at_ = now();
    settle_elections();
    for (const auto& [id, said] : std::map(said_)) {  // a copy: an answer takes its own out
        const auto node = model().nodes.find(id);
        if (node == model().nodes.end()) {
            continue;
        }
        if (node->second.boot < said.boot) {
            propose(control::UpdateNode{id, said.address, said.boot},
                    [this, id = id, boot = said.boot](const Answer& answer) {
                        const auto told = said_.find(id);
                        if (answer.ok && told != said_.end() && told->second.boot == boot) {
                            said_.erase(told);
                        }
                    });
        } else if (leader()) {
            said_.erase(id);  // written down, and an operator may have said otherwise since
        }
    }
}

// --- the leader --------------------------------------------------------------------------------

void Control::lead() {
    if (model().cluster_id.empty()) {
        create();
        return;
    }
    if (reporting_ ||
        now() - asked_at_ < (splits_.hurries(now()) ? kQuickRoundMs : options_.round_ms)) {
        return;
    }
    steer_growth();
    asked_at_ = now();
    reporting_ = true;
    own_report([this](NodeReport own) {
        reporting_ = false;
        if (group_.serving()) {
            steer(std::move(own));
        }
    });
}

Reports Control::recent_reports() const {
    Reports reports;
    for (const auto& [id, heard] : heard_) {
        if (now() - heard.at <= kReportMs && model().nodes.contains(id)) {
            reports.emplace(id, heard.report);
        }
    }
    return reports;
}

void Control::steer(NodeReport own) {
    heard_[options_.self] = Heard{std::move(own), now()};
    const Reports reports = recent_reports();
    const bool whole_round = asked_at_ - asked_all_at_ >= options_.round_ms;
    ask_all(whole_round);
    if (whole_round) {
        asked_all_at_ = asked_at_;
        remove_silent_gateways(reports);
    }
    // While the cluster grows, a group that has taken one step gets the next without a pause.
    const auto is_due = [this](Sent& last, Index configuration_at) {
        const bool next = control::is_growing(model()) && configuration_at > last.configuration_at;
        const bool due = next || now() - last.at >= 2 * options_.round_ms;
        last = due ? Sent{configuration_at, now()} : last;
        return due;
    };
    for (const control::SetMembers& members : to_record(model(), reports)) {
        if (is_due(recording_[members.group], members.members.at)) {
            propose(members, [](const Answer&) {});
        }
    }
    // Not by propose(), whose late try could undo a newer zone.
    for (const control::SetZone& zone : zones_to_record(model(), reports)) {
        group_.propose(zone, [](const std::optional<control::Outcome>&) {});
    }
    std::vector<Order> orders = off_unfit_leaders(model(), reports);
    for (const Order& step : steps(model(), reports)) {
        orders.push_back(step);
    }
    for (const Order& step : orders) {
        if (!waits_for_record(step.step, model()) &&
            is_due(ordered_[step.step.group], step.configuration_at)) {
            order(step);
        }
    }
    // Not by propose(), which tries again when these reports are old.
    if (const auto raise = raise_due(model(), reports)) {
        group_.propose(*raise, [](const std::optional<control::Outcome>&) {});
    }
    if (const auto transfer = balance_.next(model(), reports, now())) {
        order(*transfer);
    }
}

// Silence is counted in rounds of this leader, so that a stop of its own is not taken for it.
void Control::remove_silent_gateways(const Reports& reports) {
    const auto gone = [this](const auto& item) { return !model().nodes.contains(item.first); };
    std::erase_if(heard_, gone);
    std::erase_if(silent_ms_, gone);
    std::vector<NodeId> due;
    for (const auto& [id, node] : model().nodes) {
        if (options_.gateways_leave_ms == 0 || node.roles.core || reports.contains(id)) {
            silent_ms_.erase(id);
        } else if ((silent_ms_[id] += options_.round_ms) >= options_.gateways_leave_ms) {
            due.push_back(id);
        }
    }
    for (const NodeId id : due) {
        silent_ms_.erase(id);
        group_.propose(control::RemoveNode{id}, [](const std::optional<control::Outcome>&) {});
    }
}

void Control::ask_all(bool gateways_too) {
    for (const auto& [id, node] : model().nodes) {
        if (id == options_.self || !(gateways_too || node.roles.core)) {
            continue;
        }
        calls_.call(id, "report", "", kCallMs, [this, id = id](bool ok, std::string_view body) {
            auto report = ok ? report_from(id, body) : std::nullopt;
            if (report) {
                heard_[id] = Heard{std::move(*report), now()};
            }
        });
    }
}

// When every founder is heard: from then on it is known by its data directory.
void Control::create() {
    control::CreateCluster command;
    command.cluster_id = options_.cluster.empty() ? "alone" : options_.cluster;
    command.sets = options_.sets;
    command.voters_per_set = options_.voters_per_set;
    command.level = options_.level;
    std::uint64_t id = 0;
    for (const Founder& founder : options_.founders) {
        const std::uint64_t uuid = core_.uuid_of(NodeId(++id));
        if (uuid == 0 || !core_.hears(NodeId(id)) || founding_.waits()) {
            return;
        }
        command.level = std::min(command.level, level_of(NodeId(id)));
        command.founders.push_back(
            control::NewNode{uuid_text(uuid), founder.name, founder.address, founder.roles, ""});
    }
    command.level = command.level < kLevelOfClusterLevels ? 0 : command.level;
    if (!command.founders.empty() && !std::exchange(creating_, true)) {
        group_.propose(command,
                       [this](const std::optional<control::Outcome>&) { creating_ = false; });
    }
}

void Control::order(const Order& order) {
    if (order.leader == options_.self) {
        perform(order, [](const Answer&) {});
    } else {
        calls_.call(order.leader, "order", encode(order), kCallMs, [](bool, std::string_view) {});
    }
}

std::uint32_t Control::level_of(NodeId node) const {
    return node == options_.self ? options_.level : core_.level_of(node);
}

std::optional<NodeReport> Control::report_from(NodeId node, std::string_view body) const {
    auto report = decode_report(body);
    if (!report || report->id != node) {
        return std::nullopt;
    }
    if (report->level == 0) {  // a program of level 1 says so only in its handshake
        report->level = std::min(level_of(node), kLevelOfClusterLevels - 1);
    }
    return report;
}

void Control::own_report(absl::AnyInvocable<void(NodeReport)> take) {
    NodeReport report;
    report.id = options_.self;
    report.name = options_.name;
    report.version = options_.version;
    report.boot = options_.boot;
    report.disk_low = core_.disk_low();
    report.control_applied = model().applied;
    report.rules_active = rules_active_;
    report.level = options_.level;
    report.level_marked = level_marked_;
    report.lanes = static_cast<std::uint32_t>(core_.options().lanes);
    report.voters_per_set = options_.voters_per_set;
    if (const MonoMs wait_ms = options_.finish_upgrade_ms; wait_ms != 0) {
        report.finish_in_ms = wait_ms - std::min(wait_ms, now() - started_at_);
    }
    const auto hears = core_.heard_now();
    if (group_.replica() != nullptr) {
        report.groups.push_back(report_of(control::kControlGroup, *group_.replica(), hears));
        report.groups.back().level = model().level;
    }
    const auto of_lane = [hears](Lane& lane) {
        NodeReport part;
        std::vector<GroupReport>& groups = part.groups;
        for (const auto& [id, held] : lane.sets()) {
            groups.push_back(report_of(id, held->replica(), hears));
            groups.back().level = held->level();
            groups.back().split = held->split();
            groups.back().copied_bytes = held->mirror().copied_bytes;
            groups.back().stranded = held->mirror().stranded;
            for (const CoverStatus::With& cover : held->covers().held) {
                part.covers.push_back({id, cover.set});
            }
            groups.back().lane = static_cast<std::uint32_t>(lane.index());
        }
        return part;
    };
    core_.ask_lanes(of_lane, [this, report = std::move(report), take = std::move(take)](
                                 const std::vector<NodeReport>& lanes) mutable {
        for (const NodeReport& part : lanes) {
            report.groups.insert(report.groups.end(), part.groups.begin(), part.groups.end());
            report.covers.insert(report.covers.end(), part.covers.begin(), part.covers.end());
        }
        std::sort(report.groups.begin(), report.groups.end(),
                  [](const GroupReport& a, const GroupReport& b) { return a.group < b.group; });
        control_.measure(report);
        take(std::move(report));
    });
}

}  // namespace causeway::node
