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
    // Returns the coordinator's number, or 0 if it has none or a set knows a higher one.
    [[nodiscard]] std::uint64_t coordinator() const {
        return highest_coordinator_ > coordinator_ ? 0 : coordinator_;
    }
    [[nodiscard]] std::uint64_t highest_coordinator() const { return highest_coordinator_; }

    // Returns the set's status, or null while it is unknown. An empty order then asks for it.
    [[nodiscard]] const CampusStatus* current_status(GroupId set);
    // Returns the status that the set last reported, which may be stale, or null.
    [[nodiscard]] const CampusStatus* last_status(GroupId set) const;
    // Effect: sends the order with its number and the recorded cut, unless one is in flight.
    void send_order(GroupId set, CampusOrder order);
    // Returns the node to which the set's orders are sent.
    [[nodiscard]] NodeId leader_of(GroupId set) const;
    // Returns a text about a set that has accepted no order for some seconds, or an empty one.
    [[nodiscard]] std::string stuck_set_text() const;
    // Returns and clears the reason why the set refused the last chunk or entries, if it did.
    [[nodiscard]] std::string take_refusal(GroupId set);

private:
    struct SetProgress {
        std::optional<CampusStatus> status;
        bool status_is_current = false;
        bool in_flight = false;
        NodeId node;
        NodeId last_tried;  // the last node that was tried in the search for the leader
        MonoMs next_at = 0;
        MonoMs failing_since = 0;
        std::string fault;
        bool carries_data = false;  // the last order carried a chunk or entries
        std::string refusal;
    };
    NodeId next_node(GroupId set, SetProgress& known);
    void on_answer(GroupId set, OrderNumber number, const Result<Replicas>& answer);

    const Site& site_;
    std::uint64_t coordinator_ = 0;
    std::uint64_t highest_coordinator_ = 0;
    std::uint64_t order_count_ = 0;
    std::map<GroupId, SetProgress> sets_;
    CallbackGuard guard_;
};

// Returns the set's position in the cut, or an empty position if the cut lacks the set.
[[nodiscard]] Position position_in(const Cut& cut, GroupId set);
// Returns a reachable voter of a sealed set, if possible the node that sealed it.
[[nodiscard]] NodeId node_with_sealed_log(const Site& site, const control::SetInCut& sealed);

}  // namespace causeway::campus
