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

constexpr MonoMs kReportAgeMsMax = 2'000;
// A node can be removed until the control group records it as a learner, so it gets no vote before.
bool waits_for_recorded_learner(const placement::Step& step, const control::Model& model) {
    const control::Members& recorded = model.groups.at(step.group);
    return step.kind == placement::StepKind::kPromote &&
           !placement::contains(recorded.learners, step.node);
}

}  // namespace

ControlLeader::ControlLeader(Control& control)
    : control_(control),
      leadership_balance_(control.options_.balance_ms),
      slow_disk_detector_(std::max(control.options_.balance_ms, kReportAgeMsMax)),
      split_coordinator_(new_split_coordinator()),
      auto_spread_(control.options_.spread_after_ms) {}

SplitCoordinator ControlLeader::new_split_coordinator() const {
    const ControlOptions& options = control_.options_;
    return SplitCoordinator({options.split_patience_ms, options.grow_after_ms, options.hot_load});
}

void ControlLeader::reset() {
    reports_by_node_.clear();
    last_membership_proposal_by_group_.clear();
    last_membership_order_by_group_.clear();
    gateway_silence_ms_.clear();
    split_coordinator_ = new_split_coordinator();
    auto_spread_.reset();
    blocking_proposal_in_flight_ = false;
}

void ControlLeader::on_disconnected(NodeId peer) {
    if (const auto received = reports_by_node_.find(peer); received != reports_by_node_.end()) {
        received->second.report.finish_in_ms.reset();  // The peer may return with another program.
    }
}

void ControlLeader::start_report_round_if_due() {
    if (control_.model().cluster_id.empty()) {
        create_cluster();
        return;
    }
    if (const auto raise = level_raise_before_serving(control_.model())) {
        propose_before_other_work(*raise);
        return;
    }
    if (awaits_own_report_ || control_.now() - reports_requested_at_ <
                                  (split_coordinator_.wants_frequent_reports(control_.now())
                                       ? kReportIntervalDuringSplitMs
                                       : control_.options_.round_ms)) {
        return;
    }
    advance_set_splits();
    reports_requested_at_ = control_.now();
    awaits_own_report_ = true;
    control_.own_report([this](NodeReport own) {
        awaits_own_report_ = false;
        if (control_.group_.serving()) {
            coordinate_from_node_reports(std::move(own));
        }
    });
}

Reports ControlLeader::recent_node_reports() const {
    Reports reports;
    for (const auto& [id, received] : reports_by_node_) {
        if (control_.now() - received.at <= kReportAgeMsMax &&
            control_.model().nodes.contains(id)) {
            reports.emplace(id, received.report);
        }
    }
    return reports;
}

void ControlLeader::coordinate_from_node_reports(NodeReport own) {
    reports_by_node_[control_.options_.self] = ReceivedNodeReport{std::move(own), control_.now()};
    const Reports reports = recent_node_reports();
    const bool whole_round =
        reports_requested_at_ - gateway_reports_requested_at_ >= control_.options_.round_ms;
    request_node_reports(whole_round);
    if (whole_round) {
        gateway_reports_requested_at_ = reports_requested_at_;
        remove_silent_gateways(reports);
        spread_busy_prefixes(reports);
    }
    // While the cluster grows, a Raft group gets its next membership change without a pause.
    const auto is_due = [this](LastMembershipAction& last, Index configuration_index) {
        const bool next =
            control::is_growing(control_.model()) && configuration_index > last.configuration_index;
        const bool due = next || control_.now() - last.at >= 2 * control_.options_.round_ms;
        last = due ? LastMembershipAction{configuration_index, control_.now()} : last;
        return due;
    };
    for (const control::SetMembers& members : to_record(control_.model(), reports)) {
        if (is_due(last_membership_proposal_by_group_[members.group], members.members.at)) {
            control_.propose(members, [](const Answer&) {});
        }
    }
    // Control::propose() is avoided, because its retry could overwrite a newer zone.
    for (const control::SetZone& zone : zones_to_record(control_.model(), reports)) {
        control_.group_.propose(zone, [](const std::optional<control::Outcome>&) {});
    }
    const std::set<NodeId> slow =
        slow_disk_detector_.nodes_with_slow_disks(reports, control_.now());
    std::vector<Order> orders = off_unfit_leaders(control_.model(), reports, slow);
    for (const Order& step : steps(control_.model(), reports)) {
        orders.push_back(step);
    }
    for (const Order& step : orders) {
        if (!waits_for_recorded_learner(step.step, control_.model()) &&
            is_due(last_membership_order_by_group_[step.step.group], step.configuration_at)) {
            send_order(step);
        }
    }
    // Control::propose() is avoided, because it would retry when these reports are stale.
    if (const auto raise = due_level_raise(control_.model(), reports)) {
        control_.group_.propose(*raise, [](const std::optional<control::Outcome>&) {});
    }
    if (const auto transfer =
            leadership_balance_.next(control_.model(), reports, control_.now(), slow)) {
        send_order(*transfer);
    }
}

void ControlLeader::spread_busy_prefixes(const Reports& reports) {
    const control::Model& model = control_.model();
    for (const std::string& prefix :
         auto_spread_.prefixes_to_spread(model, reports, control_.now())) {
        control_.control_.note("the prefix " + shell_word(prefix) +
                               " keeps a set busy, so the hub asks to spread it");
        const NodeId to = control_.core_.leader_of(model.slots.owner(kSpreadListSlot)).node;
        if (to == control_.options_.self) {
            propose_spread_prefix(control_.core_, model, prefix);
        } else if (to) {
            control_.calls_.call(to, std::string(kSpreadMethod), prefix, kControlCallTimeoutMs,
                                 [](bool, std::string_view) {});
        }
    }
}

// A gateway's silence grows only while it is asked for reports, so a stalled leader removes none.
void ControlLeader::remove_silent_gateways(const Reports& reports) {
    const auto gone = [this](const auto& item) {
        return !control_.model().nodes.contains(item.first);
    };
    std::erase_if(reports_by_node_, gone);
    std::erase_if(gateway_silence_ms_, gone);
    std::vector<NodeId> due;
    for (const auto& [id, node] : control_.model().nodes) {
        if (control_.options_.gateways_leave_ms == 0 || node.roles.core || reports.contains(id)) {
            gateway_silence_ms_.erase(id);
        } else if ((gateway_silence_ms_[id] += control_.options_.round_ms) >=
                   control_.options_.gateways_leave_ms) {
            due.push_back(id);
        }
    }
    for (const NodeId id : due) {
        gateway_silence_ms_.erase(id);
        control_.group_.propose(control::RemoveNode{id},
                                [](const std::optional<control::Outcome>&) {});
    }
}

void ControlLeader::request_node_reports(bool gateways_too) {
    for (const auto& [id, node] : control_.model().nodes) {
        if (id == control_.options_.self || !(gateways_too || node.roles.core)) {
            continue;
        }
        control_.calls_.call(id, "report", "", kControlCallTimeoutMs,
                             [this, id = id](bool ok, std::string_view body) {
                                 auto report = ok ? decode_report_of(id, body) : std::nullopt;
                                 if (report) {
                                     reports_by_node_[id] =
                                         ReceivedNodeReport{std::move(*report), control_.now()};
                                 }
                             });
    }
}

// Creates the cluster once every founder is reachable, and records each one's data directory.
void ControlLeader::create_cluster() {
    control::CreateCluster command;
    command.cluster_id = control_.options_.cluster.empty() ? "alone" : control_.options_.cluster;
    command.sets = control_.options_.sets;
    command.voters_per_set = control_.options_.voters_per_set;
    command.level = control_.options_.level;
    std::uint64_t id = 0;
    for (const Founder& founder : control_.options_.founders) {
        const std::uint64_t uuid = control_.core_.uuid_of(NodeId(++id));
        if (uuid == 0 || !control_.core_.hears(NodeId(id)) ||
            control_.founding_.must_wait_for_founders()) {
            return;
        }
        if (NodeId(id) != control_.options_.self) {
            command.level = std::min(command.level, control_.core_.level_of(NodeId(id)));
        }
        command.founders.push_back(
            control::NewNode{uuid_text(uuid), founder.name, founder.address, founder.roles, ""});
    }
    if (!command.founders.empty()) {
        propose_before_other_work(command);
    }
}

void ControlLeader::propose_before_other_work(const control::Command& command) {
    if (!std::exchange(blocking_proposal_in_flight_, true)) {
        control_.group_.propose(command, [this](const std::optional<control::Outcome>&) {
            blocking_proposal_in_flight_ = false;
        });
    }
}

void ControlLeader::send_order(const Order& order) {
    if (order.leader == control_.options_.self) {
        control_.perform(order, [](const Answer&) {});
    } else {
        control_.calls_.call(order.leader, "order", encode(order), kControlCallTimeoutMs,
                             [](bool, std::string_view) {});
    }
}

// This runs before the round asks for new reports, so that all reports are of one moment and a
// mirror's position can be compared with its parent's.
void ControlLeader::advance_set_splits() {
    Reports reports = recent_node_reports();
    if (reports.empty()) {
        return;
    }
    std::erase_if(reports, [this](const auto& node) { return !control_.core_.hears(node.first); });
    const SplitCoordinator::Actions actions =
        split_coordinator_.next_actions(control_.model(), reports, control_.now());
    for (const control::Command& command : actions.commands) {
        control_.decide(command, [](const std::optional<control::Outcome>&) {});
    }
    if (actions.order && actions.order->node == control_.options_.self) {
        control_.perform(*actions.order);
    } else if (actions.order) {
        control_.calls_.call(actions.order->node, std::string(kSplitMethod), encode(*actions.order),
                             kControlCallTimeoutMs, [](bool, std::string_view) {});
    }
}

}  // namespace causeway::node
