#include "cluster/members/control.h"

#include <algorithm>
#include <utility>

#include "cluster/members/address.h"
#include "cluster/members/upgrade.h"
#include "core/base/digits.h"
#include "core/base/seeded_bug.h"

namespace causeway::node {
namespace {

constexpr MonoMs kKeepMs = 5'000;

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
      founding_(options.founders, core, calls_, group_) {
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
    founding_.query_founders_if_due();
    group_.hold_elections(founding_.must_wait_for_founders());
    group_.tick();
    calls_.on_tick();
    nudge();
    try_proposals();
    if (group_.serving()) {
        leader_.start_report_round_if_due();
    } else {
        leader_.reset();
    }
    keep_addresses();
}

void Control::end_turn() {
    group_.drain();
    // A leader has all that was committed once it has applied its own log.
    const auto needed = group_.serving() ? std::optional(group_.replica()->raft().log().last())
                        : leader()       ? std::optional(behind_)
                                         : std::nullopt;
    waits_.finish_due_waits(needed, [this](NodeId from) { fetch(from); });
}

// A later level comes into force only when every node has marked it. That of a new cluster, and
// kLevelServedMin for old data, are in force at once.
bool Control::admits_entries() const {
    return level_marked_ >= kLevelServedMin || CAUSEWAY_BUG(kEntriesBeforeMark);
}

// Restored data has its sets and its level before the cluster is created.
bool Control::awaits_rise() const {
    return model().sets != 0 && std::max(model().level_required, level_marked_) < kLevelServedMin;
}

void Control::set_level_marked(std::uint32_t level) {
    if (std::exchange(level_marked_, level) != level && !model().cluster_id.empty()) {
        settle_elections();
    }
}

void Control::step(GroupId group, raft::Message message) {
    if (group == control::kControlGroup && group_.replica() != nullptr) {
        if (!founding_.must_wait_for_founders() || !std::holds_alternative<raft::VoteRequest>(message.body)) {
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
        led_ = LeaderOfSet{led.group, from, led.term};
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
    leader_.on_disconnected(peer);
    if (led_.node == peer) {
        led_.node = NodeId{};
    }
}

// --- the state ---------------------------------------------------------------------------------

void Control::fetch(NodeId from) {
    if (std::exchange(fetching_, true)) {
        return;
    }
    calls_.call(from, "state", "", kControlCallTimeoutMs, [this](bool ok, std::string_view body) {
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
    // No set is led before the rise, so a leader may count on it even if this model lags.
    const std::uint32_t level = std::max(model().level, kLevelServedMin);
    core_.tell_lanes([level, rate = model().growth.bytes_per_s, keeps](Lane& lane) {
        lane.view().followed_by_other_campus = keeps;
        lane.view().mirror_limits.copy_bytes_per_s = rate;
        lane.view().cluster_format_level = level;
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
// node alone knows which those are only when it has replayed its log. Nor does a node whose
// data directory still admits a program below kLevelServedMin. And who is no member of a group any
// more has no reason to stand.
void Control::settle_elections() {
    const bool fit = !model().cluster_id.empty() && admits_entries() &&
                     model().applied >= own_log_end_ &&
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
    if (now() - nudged_at_ < (model().growth.split.child ? kReportIntervalDuringSplitMs : options_.round_ms)) {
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
            groups.back().mirror.copied_bytes = held->mirror().copied_bytes;
            groups.back().mirror.stranded = held->mirror().stranded;
            if (auto* leadership = held->leadership()) {
                groups.back().prefixes = leadership->admission.prefix_sampler().hot_prefixes();
            }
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
