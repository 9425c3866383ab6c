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

// Reports that are older than this are ignored.
constexpr MonoMs kReportAgeMsMax = 2'000;
// A node can be removed until the control group records it as a learner, so it gets no vote before.
bool waits_for_record(const placement::Step& step, const control::Model& model) {
    const control::Members& recorded = model.groups.at(step.group);
    return step.kind == placement::StepKind::kPromote &&
           !placement::contains(recorded.learners, step.node);
}

}  // namespace

ControlLeader::ControlLeader(Control& control)
    : control_(control),
      balance_(control.options_.balance_ms),
      slow_nodes_(std::max(control.options_.balance_ms, kReportAgeMsMax)),
      splits_(new_split_coordinator()),
      auto_spread_(control.options_.spread_after_ms) {}

SplitCoordinator ControlLeader::new_split_coordinator() const {
    const ControlOptions& options = control_.options_;
    return SplitCoordinator({options.split_patience_ms, options.grow_after_ms, options.hot_load});
}

void ControlLeader::reset() {
    received_.clear();
    proposed_members_.clear();
    sent_orders_.clear();
    silent_ms_.clear();
    splits_ = new_split_coordinator();
    auto_spread_.reset();
    prerequisite_in_flight_ = false;
}

void ControlLeader::on_disconnected(NodeId peer) {
    if (const auto received = received_.find(peer); received != received_.end()) {
        received->second.report.finish_in_ms.reset();  // The peer may return with another program.
    }
}

void ControlLeader::start_round_if_due() {
    if (control_.model().cluster_id.empty()) {
        create_cluster();
        return;
    }
    if (const auto raise = raise_before_serving(control_.model())) {
        propose_prerequisite(*raise);
        return;
    }
    if (awaits_own_report_ ||
        control_.now() - asked_at_ < (splits_.wants_quick_round(control_.now())
                                          ? kQuickRoundMs
                                          : control_.options_.round_ms)) {
        return;
    }
    advance_growth();
    asked_at_ = control_.now();
    awaits_own_report_ = true;
    control_.own_report([this](NodeReport own) {
        awaits_own_report_ = false;
        if (control_.group_.serving()) {
            act_on_reports(std::move(own));
        }
    });
}

Reports ControlLeader::recent_reports() const {
    Reports reports;
    for (const auto& [id, received] : received_) {
        if (control_.now() - received.at <= kReportAgeMsMax &&
            control_.model().nodes.contains(id)) {
            reports.emplace(id, received.report);
        }
    }
    return reports;
}

void ControlLeader::act_on_reports(NodeReport own) {
    received_[control_.options_.self] = ReceivedReport{std::move(own), control_.now()};
    const Reports reports = recent_reports();
    const bool whole_round = asked_at_ - asked_all_at_ >= control_.options_.round_ms;
    request_reports(whole_round);
    if (whole_round) {
        asked_all_at_ = asked_at_;
        remove_silent_gateways(reports);
        spread_busy_prefixes(reports);
    }
    // While the cluster grows, a group that has taken one step gets the next without a pause.
    const auto is_due = [this](LastSent& last, Index configuration_at) {
        const bool next =
            control::is_growing(control_.model()) && configuration_at > last.configuration_at;
        const bool due = next || control_.now() - last.at >= 2 * control_.options_.round_ms;
        last = due ? LastSent{configuration_at, control_.now()} : last;
        return due;
    };
    for (const control::SetMembers& members : to_record(control_.model(), reports)) {
        if (is_due(proposed_members_[members.group], members.members.at)) {
            control_.propose(members, [](const Answer&) {});
        }
    }
    // Control::propose() is avoided, because its retry could overwrite a newer zone.
    for (const control::SetZone& zone : zones_to_record(control_.model(), reports)) {
        control_.group_.propose(zone, [](const std::optional<control::Outcome>&) {});
    }
    const std::set<NodeId> slow = slow_nodes_.update(reports, control_.now());
    std::vector<Order> orders = off_unfit_leaders(control_.model(), reports, slow);
    for (const Order& step : steps(control_.model(), reports)) {
        orders.push_back(step);
    }
    for (const Order& step : orders) {
        if (!waits_for_record(step.step, control_.model()) &&
            is_due(sent_orders_[step.step.group], step.configuration_at)) {
            send_order(step);
        }
    }
    // Control::propose() is avoided, because it would retry when these reports are stale.
    if (const auto raise = raise_if_due(control_.model(), reports)) {
        control_.group_.propose(*raise, [](const std::optional<control::Outcome>&) {});
    }
    if (const auto transfer = balance_.next(control_.model(), reports, control_.now(), slow)) {
        send_order(*transfer);
    }
}

void ControlLeader::spread_busy_prefixes(const Reports& reports) {
    const control::Model& model = control_.model();
    for (const std::string& prefix : auto_spread_.due_prefixes(model, reports, control_.now())) {
        control_.control_.note("the prefix " + shell_word(prefix) +
                               " keeps a set busy, so the hub asks to spread it");
        const NodeId to = control_.core_.leader_of(model.slots.owner(kSpreadListSlot)).node;
        if (to == control_.options_.self) {
            propose_spread_prefix(control_.core_, model, prefix);
        } else if (to) {
            control_.calls_.call(to, std::string(kSpreadMethod), prefix, kCallMs,
                                 [](bool, std::string_view) {});
        }
    }
}

// Silence is counted in rounds, so that a pause of this leader does not count against a gateway.
void ControlLeader::remove_silent_gateways(const Reports& reports) {
    const auto gone = [this](const auto& item) {
        return !control_.model().nodes.contains(item.first);
    };
    std::erase_if(received_, gone);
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

void ControlLeader::request_reports(bool gateways_too) {
    for (const auto& [id, node] : control_.model().nodes) {
        if (id == control_.options_.self || !(gateways_too || node.roles.core)) {
            continue;
        }
        control_.calls_.call(
            id, "report", "", kCallMs, [this, id = id](bool ok, std::string_view body) {
                auto report = ok ? decode_report_of(id, body) : std::nullopt;
                if (report) {
                    received_[id] = ReceivedReport{std::move(*report), control_.now()};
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
        if (uuid == 0 || !control_.core_.hears(NodeId(id)) || control_.founding_.must_wait()) {
            return;
        }
        if (NodeId(id) != control_.options_.self) {
            command.level = std::min(command.level, control_.core_.level_of(NodeId(id)));
        }
        command.founders.push_back(
            control::NewNode{uuid_text(uuid), founder.name, founder.address, founder.roles, ""});
    }
    if (!command.founders.empty()) {
        propose_prerequisite(command);
    }
}

void ControlLeader::propose_prerequisite(const control::Command& command) {
    if (!std::exchange(prerequisite_in_flight_, true)) {
        control_.group_.propose(command, [this](const std::optional<control::Outcome>&) {
            prerequisite_in_flight_ = false;
        });
    }
}

void ControlLeader::send_order(const Order& order) {
    if (order.leader == control_.options_.self) {
        control_.perform(order, [](const Answer&) {});
    } else {
        control_.calls_.call(order.leader, "order", encode(order), kCallMs,
                             [](bool, std::string_view) {});
    }
}

// This runs before the round asks for new reports, so that all reports are of one moment and a
// mirror's position can be compared with its parent's.
void ControlLeader::advance_growth() {
    Reports reports = recent_reports();
    if (reports.empty()) {
        return;
    }
    std::erase_if(reports, [this](const auto& node) { return !control_.core_.hears(node.first); });
    const SplitCoordinator::Actions actions =
        splits_.next_actions(control_.model(), reports, control_.now());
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
