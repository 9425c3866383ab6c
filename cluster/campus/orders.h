// Sends the coordinator's orders to the sets' leaders, one at a time per set, and remembers the
// CampusStatus with which each set answered. Only orders change that status, so it stays valid
// until an order's outcome is unknown. Core loop of the control group's leader.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cluster/campus/ports.h"

namespace causeway::campus {

class SetOrderSender {
public:
    explicit SetOrderSender(const CampusContext& context) : context_(context) {}

    // Sets the fencing number that all further orders carry, and forgets the sets' statuses.
    void use_coordinator_number(std::uint64_t coordinator);
    // Returns the coordinator's number, or 0 if it has none or a set knows a higher one.
    [[nodiscard]] std::uint64_t coordinator_number() const {
        return highest_coordinator_number_ > coordinator_number_ ? 0 : coordinator_number_;
    }
    [[nodiscard]] std::uint64_t highest_coordinator_number() const {
        return highest_coordinator_number_;
    }

    // Returns the set's status, or null while it is unknown. An empty order then asks for it.
    [[nodiscard]] const CampusStatus* current_status(GroupId set);
    // Returns the status that the set last reported, which may be stale, or null.
    [[nodiscard]] const CampusStatus* last_status(GroupId set) const;
    // Sends the order with its number and the recorded cut, unless one is in flight.
    void send_order(GroupId set, CampusOrder order);
    // Returns the node to which the set's orders are sent.
    [[nodiscard]] NodeId leader_of(GroupId set) const;
    // Returns a text about a set that has accepted no order for some seconds, or an empty one.
    [[nodiscard]] std::string describe_set_accepting_no_orders() const;
    [[nodiscard]] std::string take_entries_refusal_reason(GroupId set);

private:
    struct OrderProgress {
        std::optional<CampusStatus> status;
        bool status_is_current = false;
        bool order_in_flight = false;
        NodeId presumed_leader;
        NodeId last_tried_node;  // The search for the set's leader continues after this node.
        MonoMs next_order_at = 0;
        MonoMs failing_since = 0;
        std::string last_error;
        bool last_order_had_entries_or_chunk = false;
        std::string entries_refusal_reason;
    };
    NodeId next_node_to_try(GroupId set, OrderProgress& known);
    void on_order_answer(GroupId set, OrderNumber number,
                         const Result<ReplicaProgressList>& answer);

    const CampusContext& context_;
    std::uint64_t coordinator_number_ = 0;
    std::uint64_t highest_coordinator_number_ = 0;
    std::uint64_t orders_sent_ = 0;
    std::map<GroupId, OrderProgress> progress_by_set_;
    CallbackGuard callback_guard_;
};

// Returns the set's position in the cut, or an empty position if the cut lacks the set.
[[nodiscard]] Position position_in(const Cut& cut, GroupId set);
// Returns a reachable voter of a sealed set, if possible the node that sealed it.
[[nodiscard]] NodeId node_with_sealed_log(const CampusContext& context,
                                          const control::SetInCut& sealed);

}  // namespace causeway::campus
