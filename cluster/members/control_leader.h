// The work of the control group's leader: it creates the cluster, asks the nodes for reports in
// rounds, and gives the orders that follow from them. Deterministic; core loop only.
#pragma once

#include <map>

#include "cluster/members/auto_spread.h"
#include "cluster/members/slow_nodes.h"
#include "cluster/members/split_coordinator.h"

namespace causeway::node {

inline constexpr MonoMs kControlCallTimeoutMs = 1'000;
// The interval of the nodes' reports during a split, each of whose twenty steps needs one or two.
inline constexpr MonoMs kReportIntervalDuringSplitMs = 50;

class Control;

class ControlLeader {
public:
    explicit ControlLeader(Control& control);

    // Asks all nodes for their reports if that is due. Call it at each tick while this node leads.
    void start_report_round_if_due();
    // Drops the collected reports and pending orders. Call it at each tick while not leading.
    void reset();
    void on_disconnected(NodeId peer);

private:
    [[nodiscard]] SplitCoordinator new_split_coordinator() const;
    [[nodiscard]] Reports recent_node_reports() const;
    void create_cluster();
    // Proposes a command that must precede all other work, unless one is in flight.
    void propose_before_other_work(const control::Command& command);
    void coordinate_from_node_reports(NodeReport own);
    void advance_set_splits();
    void spread_busy_prefixes(const Reports& reports);
    void request_node_reports(bool gateways_too);
    void remove_silent_gateways(const Reports& reports);
    void send_order(const Order& order);

    Control& control_;
    Balance leadership_balance_;
    SlowDiskDetector slow_disk_detector_;
    SplitCoordinator split_coordinator_;
    AutoSpread auto_spread_;
    bool blocking_proposal_in_flight_ = false;
    bool awaits_own_report_ = false;  // The round waits for this node's lanes.
    struct ReceivedNodeReport {
        NodeReport report;
        MonoMs at = 0;
    };
    std::map<NodeId, ReceivedNodeReport> reports_by_node_;
    MonoMs reports_requested_at_ = 0;
    MonoMs gateway_reports_requested_at_ = 0;  // The frequent rounds of a split skip gateways.
    struct LastMembershipAction {
        Index configuration_index;
        MonoMs at = 0;
    };
    std::map<GroupId, LastMembershipAction> last_membership_proposal_by_group_;
    std::map<GroupId, LastMembershipAction> last_membership_order_by_group_;
    std::map<NodeId, MonoMs> gateway_silence_ms_;  // Only gateway-only nodes have an entry.
};

}  // namespace causeway::node
