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
    void lead();
    // Effect: drops all that the rounds have gathered. Call at each tick while not leading.
    void forget();
    void on_disconnected(NodeId peer);

private:
    [[nodiscard]] SplitCoordinator fresh_splits() const;
    [[nodiscard]] Reports recent_reports() const;
    void create();
    void steer(NodeReport own);
    void steer_growth();
    void spread_busy_prefixes(const Reports& reports);
    void ask_all(bool gateways_too);
    void remove_silent_gateways(const Reports& reports);
    void order(const Order& order);

    Control& control_;
    Balance balance_;
    SlowNodes slow_nodes_;
    SplitCoordinator splits_;
    AutoSpread auto_spread_;
    bool creating_ = false;
    bool reporting_ = false;  // the lanes are asked for this round
    struct Heard {
        NodeReport report;
        MonoMs at = 0;
    };
    std::map<NodeId, Heard> heard_;
    MonoMs asked_at_ = 0;
    MonoMs asked_all_at_ = 0;  // the quick rounds of a split leave out the gateways
    struct Sent {
        Index configuration_at;
        MonoMs at = 0;
    };
    std::map<GroupId, Sent> recording_;
    std::map<GroupId, Sent> ordered_;
    std::map<NodeId, MonoMs> silent_ms_;  // of members that are only gateways
};

}  // namespace causeway::node
