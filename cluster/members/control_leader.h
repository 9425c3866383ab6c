// The work of the control group's leader: it creates the cluster, asks the nodes for reports in
// rounds, and gives the orders that follow from them. Deterministic; core loop only.
#pragma once

#include <map>

#include "cluster/members/auto_spread.h"
#include "cluster/members/slow_nodes.h"
#include "cluster/members/split_coordinator.h"

namespace causeway::node {

inline constexpr MonoMs kCallMs = 1'000;
// The time between rounds during a split, which has about twenty steps of a round or two each.
inline constexpr MonoMs kQuickRoundMs = 50;

class Control;

class ControlLeader {
public:
    explicit ControlLeader(Control& control);

    // Effect: begins a round if one is due. Call at each tick while this node leads.
    void start_round_if_due();
    // Effect: drops all that the rounds have gathered. Call at each tick while not leading.
    void reset();
    void on_disconnected(NodeId peer);

private:
    [[nodiscard]] SplitCoordinator new_split_coordinator() const;
    [[nodiscard]] Reports recent_reports() const;
    void create_cluster();
    // Effect: proposes a command that must precede all other work, unless one is in flight.
    void propose_prerequisite(const control::Command& command);
    void act_on_reports(NodeReport own);
    void advance_growth();
    void spread_busy_prefixes(const Reports& reports);
    void request_reports(bool gateways_too);
    void remove_silent_gateways(const Reports& reports);
    void send_order(const Order& order);

    Control& control_;
    Balance balance_;
    SlowNodes slow_nodes_;
    SplitCoordinator splits_;
    AutoSpread auto_spread_;
    bool prerequisite_in_flight_ = false;  // a command of propose_prerequisite() is in flight
    bool awaits_own_report_ = false;       // this round waits for the lanes' report
    struct ReceivedReport {
        NodeReport report;
        MonoMs at = 0;
    };
    std::map<NodeId, ReceivedReport> received_;
    MonoMs asked_at_ = 0;
    MonoMs asked_all_at_ = 0;  // when the gateways were last asked, which quick rounds skip
    struct LastSent {
        Index configuration_at;
        MonoMs at = 0;
    };
    std::map<GroupId, LastSent> proposed_members_;
    std::map<GroupId, LastSent> sent_orders_;
    std::map<NodeId, MonoMs> silent_ms_;  // for how long each gateway-only member has been silent
};

}  // namespace causeway::node
