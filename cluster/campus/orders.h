// Brings the coordinator's orders to the leaders of the sets, one at a time for each, and knows
// what each set said after the last. Nothing else changes a CampusStatus, so that stays true until
// an order's outcome is unknown. Core loop of the control group's leader.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cluster/campus/ports.h"

namespace causeway::campus {

class Orders {
public:
    explicit Orders(const Site& site) : site_(site) {}

    // Effect: orders carry this number from now on, and all that was known is forgotten.
    void begin(std::uint64_t coordinator);
    // 0: none has begun, or a set has heard of a higher one, which highest() then says.
    [[nodiscard]] std::uint64_t coordinator() const {
        return highest_ > coordinator_ ? 0 : coordinator_;
    }
    [[nodiscard]] std::uint64_t highest() const { return highest_; }

    // Null: an order is under way. If nothing is known, this gives one that only looks.
    [[nodiscard]] const CampusStatus* look(GroupId set);
    // The last that was heard, which may be old.
    [[nodiscard]] const CampusStatus* last_heard(GroupId set) const;
    // Effect: gives it with its number and the recorded cut. Nothing happens if one is under way.
    void give(GroupId set, CampusOrder order);
    // That took the last order.
    [[nodiscard]] NodeId leader_of(GroupId set) const;
    // Of a set that has taken no order for some seconds; empty: there is none.
    [[nodiscard]] std::string trouble() const;
    // Why the set has not taken the last chunk or entries; empty: it has, or this was asked before.
    [[nodiscard]] std::string take_refusal(GroupId set);

private:
    struct Known {
        std::optional<CampusStatus> status;
        bool current = false;
        bool under_way = false;
        NodeId node;
        NodeId turn;  // that was last asked without being named as the leader
        MonoMs next_at = 0;
        MonoMs failing_since = 0;
        std::string fault;
        bool stages = false;  // the last order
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

// Where the recorded cut has the set; nothing: it is a newcomer, or there is no cut.
[[nodiscard]] Position position_in(const Cut& cut, GroupId set);
// A node that has the entries of a sealed set. The one that sealed it may have gone since.
[[nodiscard]] NodeId holder_of(const Site& site, const control::SetInCut& sealed);

}  // namespace causeway::campus
