#include "cluster/members/control_leader.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/members/control.h"
#include "cluster/members/upgrade.h"
#include "core/base/shell_word.h"
#include "core/message/spread.h"

namespace causeway::node {

namespace {

// A node whose last report is older is not counted on.
constexpr MonoMs kReportMs = 2'000;
// A node can be removed until the record names it, so it gets no vote before that.
bool waits_for_record(const placement::Step& step, const control::Model& model) {
    const control::Members& recorded = model.groups.at(step.group);
    return step.kind == placement::StepKind::kPromote &&
           !placement::contains(recorded.learners, step.node);
}

}  // namespace

ControlLeader::ControlLeader(Control& control)
    : control_(control),
      balance_(control.options_.balance_ms),
      slow_nodes_(std::max(control.options_.balance_ms, kReportMs)),
      splits_(fresh_splits()),
      auto_spread_(control.options_.spread_after_ms) {}

SplitCoordinator ControlLeader::fresh_splits() const {
    const ControlOptions& options = control_.options_;
    return SplitCoordinator({options.split_patience_ms, options.grow_after_ms, options.hot_load});
}

void ControlLeader::forget() {
    heard_.clear();
    recording_.clear();
    ordered_.clear();
    silent_ms_.clear();
    splits_ = fresh_splits();
    auto_spread_.forget();
    creating_ = false;
}

void ControlLeader::on_disconnected(NodeId peer) {
    if (const auto heard = heard_.find(peer); heard != heard_.end()) {
        heard->second.report.finish_in_ms.reset();  // it may come back with another program
    }
}

void ControlLeader::lead() {
    if (control_.model().cluster_id.empty()) {
        create();
        return;
    }
    if (reporting_ ||
        control_.now() - asked_at_ <
            (splits_.hurries(control_.now()) ? kQuickRoundMs : control_.options_.round_ms)) {
        return;
    }
    steer_growth();
    asked_at_ = control_.now();
    reporting_ = true;
    control_.own_report([this](NodeReport own) {
        reporting_ = false;
        if (control_.group_.serving()) {
            steer(std::move(own));
        }
    });
}

Reports ControlLeader::recent_reports() const {
    Reports reports;
    for (const auto& [id, heard] : heard_) {
        if (control_.now() - heard.at <= kReportMs && control_.model().nodes.contains(id)) {
            reports.emplace(id, heard.report);
        }
    }
    return reports;
}

void ControlLeader::steer(NodeReport own) {
    heard_[control_.options_.self] = Heard{std::move(own), control_.now()};
    const Reports reports = recent_reports();
    const bool whole_round = asked_at_ - asked_all_at_ >= control_.options_.round_ms;
    ask_all(whole_round);
    if (whole_round) {
        asked_all_at_ = asked_at_;
        remove_silent_gateways(reports);
        spread_busy_prefixes(reports);
    }
    // While the cluster grows, a group that has taken one step gets the next without a pause.
    const auto is_due = [this](Sent& last, Index configuration_at) {
        const bool next =
            control::is_growing(control_.model()) && configuration_at > last.configuration_at;
        const bool due = next || control_.now() - last.at >= 2 * control_.options_.round_ms;
        last = due ? Sent{configuration_at, control_.now()} : last;
        return due;
    };
    for (const control::SetMembers& members : to_record(control_.model(), reports)) {
        if (is_due(recording_[members.group], members.members.at)) {
            control_.propose(members, [](const Answer&) {});
        }
    }
    // Not by propose(), whose late try could undo a newer zone.
    for (const control::SetZone& zone : zones_to_record(control_.model(), reports)) {
        control_.group_.propose(zone, [](const std::optional<control::Outcome>&) {});
    }
    const std::set<NodeId> slow = slow_nodes_.next(reports, control_.now());
    std::vector<Order> orders = off_unfit_leaders(control_.model(), reports, slow);
    for (const Order& step : steps(control_.model(), reports)) {
        orders.push_back(step);
    }
    for (const Order& step : orders) {
        if (!waits_for_record(step.step, control_.model()) &&
            is_due(ordered_[step.step.group], step.configuration_at)) {
            order(step);
        }
    }
    // Not by propose(), which tries again when these reports are old.
    if (const auto raise = raise_due(control_.model(), reports)) {
        control_.group_.propose(*raise, [](const std::optional<control::Outcome>&) {});
    }
    if (const auto transfer = balance_.next(control_.model(), reports, control_.now(), slow)) {
        order(*transfer);
    }
}

void ControlLeader::spread_busy_prefixes(const Reports& reports) {
    const control::Model& model = control_.model();
    for (const std::string& prefix : auto_spread_.due(model, reports, control_.now())) {
        control_.control_.note("the prefix " + shell_word(prefix) +
                               " keeps a set busy, so the hub asks to spread it");
        const NodeId to = control_.core_.leader_of(model.slots.owner(kSpreadListSlot)).node;
        if (to == control_.options_.self) {
            list_prefix(control_.core_, model, prefix);
        } else if (to) {
            control_.calls_.call(to, std::string(kSpreadMethod), prefix, kCallMs,
                                 [](bool, std::string_view) {});
        }
    }
}

// Silence is counted in rounds of this leader, so that a stop of its own is not taken for it.
void ControlLeader::remove_silent_gateways(const Reports& reports) {
    const auto gone = [this](const auto& item) {
        return !control_.model().nodes.contains(item.first);
    };
    std::erase_if(heard_, gone);
    std::erase_if(silent_ms_, gone);
    std::vector<NodeId> due;
    for (const auto& [id, node] : control_.model().nodes) {
        if (control_.options_.gateways_leave_ms == 0 || node.roles.core || reports.contains(id)) {
            silent_ms_.erase(id);
        } else if ((silent_ms_[id] += control_.options_.round_ms) >=
                   control_.options_.gateways_leave_ms) {
            due.push_back(id);
        }
    }
    for (const NodeId id : due) {
        silent_ms_.erase(id);
        control_.group_.propose(control::RemoveNode{id},
                                [](const std::optional<control::Outcome>&) {});
    }
}

void ControlLeader::ask_all(bool gateways_too) {
    for (const auto& [id, node] : control_.model().nodes) {
        if (id == control_.options_.self || !(gateways_too || node.roles.core)) {
            continue;
        }
        control_.calls_.call(id, "report", "", kCallMs,
                             [this, id = id](bool ok, std::string_view body) {
                                 auto report = ok ? control_.report_from(id, body) : std::nullopt;
                                 if (report) {
                                     heard_[id] = Heard{std::move(*report), control_.now()};
                                 }
                             });
    }
}

// When every founder is heard: from then on it is known by its data directory.
void ControlLeader::create() {
    control::CreateCluster command;
    command.cluster_id = control_.options_.cluster.empty() ? "alone" : control_.options_.cluster;
    command.sets = control_.options_.sets;
    command.voters_per_set = control_.options_.voters_per_set;
    command.level = control_.options_.level;
    std::uint64_t id = 0;
    for (const Founder& founder : control_.options_.founders) {
        const std::uint64_t uuid = control_.core_.uuid_of(NodeId(++id));
        if (uuid == 0 || !control_.core_.hears(NodeId(id)) || control_.founding_.waits()) {
            return;
        }
        command.level = std::min(command.level, control_.level_of(NodeId(id)));
        command.founders.push_back(
            control::NewNode{uuid_text(uuid), founder.name, founder.address, founder.roles, ""});
    }
    command.level = command.level < kLevelOfClusterLevels ? 0 : command.level;
    if (!command.founders.empty() && !std::exchange(creating_, true)) {
        control_.group_.propose(
            command, [this](const std::optional<control::Outcome>&) { creating_ = false; });
    }
}

void ControlLeader::order(const Order& order) {
    if (order.leader == control_.options_.self) {
        control_.perform(order, [](const Answer&) {});
    } else {
        control_.calls_.call(order.leader, "order", encode(order), kCallMs,
                             [](bool, std::string_view) {});
    }
}

// Before the round's own questions, so that all reports are of one moment and a mirror's position
// can be compared with its parent's.
void ControlLeader::steer_growth() {
    Reports reports = recent_reports();
    if (reports.empty()) {
        return;
    }
    std::erase_if(reports, [this](const auto& node) { return !control_.core_.hears(node.first); });
    const SplitCoordinator::Actions actions =
        splits_.next(control_.model(), reports, control_.now());
    for (const control::Command& command : actions.commands) {
        control_.decide(command, [](const std::optional<control::Outcome>&) {});
    }
    if (actions.order && actions.order->node == control_.options_.self) {
        control_.perform(*actions.order);
    } else if (actions.order) {
        control_.calls_.call(actions.order->node, std::string(kSplitMethod), encode(*actions.order),
                             kCallMs, [](bool, std::string_view) {});
    }
}

}  // namespace causeway::node
