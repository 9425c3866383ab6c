// Sends the coordinator's orders to the sets' leaders, one at a time per set, and remembers the
// CampusStatus with which each set answered. Only orders change that status, so it stays valid
// until an order's outcome is unknown. Core loop of the control group's leader.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cluster/campus/ports.h"

namespace causeway::campus {

class Orders {
public:
    explicit Orders(const Site& site) : site_(site) {}

    // Effect: orders carry this coordinator number from now on, and all statuses are forgotten.
    void begin(std::uint64_t coordinator);
    // The number from begin(). 0: there is none, or a set knows a higher one, see highest().
    [[nodiscard]] std::uint64_t coordinator() const {
        return highest_ > coordinator_ ? 0 : coordinator_;
    }
    [[nodiscard]] std::uint64_t highest() const { return highest_; }

    // The set's status. Null: an order is in flight. If it is unknown, an empty order is sent.
    [[nodiscard]] const CampusStatus* look(GroupId set);
    // The status that the set last reported, which may be stale.
    [[nodiscard]] const CampusStatus* last_heard(GroupId set) const;
    // Effect: sends the order with its number and the recorded cut, unless one is in flight.
    void give(GroupId set, CampusOrder order);
    // The node that took the set's last order.
    [[nodiscard]] NodeId leader_of(GroupId set) const;
    // Describes a set that has taken no order for some seconds; empty: there is none.
    [[nodiscard]] std::string trouble() const;
    // Returns and clears why the set refused the last chunk or entries; empty: no new refusal.
    [[nodiscard]] std::string take_refusal(GroupId set);

private:
    struct Known {
        std::optional<CampusStatus> status;
        bool current = false;
        bool under_way = false;
        NodeId node;
        NodeId turn;  // the node that was last tried without being known as the leader
        MonoMs next_at = 0;
        MonoMs failing_since = 0;
        std::string fault;
        bool stages = false;  // the last order carried a chunk or entries
        std::string refusal;
    };
    NodeId next_node(GroupId set, Known& known);
    void on_answer(GroupId set, OrderNumber number, const Result<Replicas>& answer);

    const Site& site_;
    std::uint64_t coordinator_ = 0;
    std::uint64_t highest_ = 0;
    std::uint64_t count_ = 0;
    std::map<GroupId, Known> sets_;
    Guard guard_;
};

// The set's position in the recorded cut; empty: the set is a newcomer, or there is no cut.
[[nodiscard]] Position position_in(const Cut& cut, GroupId set);
// A node that has the entries of a sealed set. The one that sealed it may have gone since.
[[nodiscard]] NodeId holder_of(const Site& site, const control::SetInCut& sealed);

}  // namespace causeway::campus
