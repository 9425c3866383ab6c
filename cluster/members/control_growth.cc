// What a node does on the orders of a split, which come from the control group's leader.
#include <algorithm>
#include <utility>

#include "cluster/members/control.h"

namespace causeway::node {

void Control::on_split(std::uint64_t connection, const wire::Call& call) {
    const auto decoded = decode_split_order(call.body);
    if (decoded) {
        perform(*decoded);
    }
    control_.reply(connection,
                   wire::Reply{call.id, decoded.has_value(), decoded ? "" : "a malformed order"});
}

void Control::perform(const SplitOrder& order) {
    if (order.kind == SplitOrder::Kind::kFound) {
        const control::Splitting& split = model().growth.split;
        if (control::is_mirror(model(), order.child) && split.founder == options_.self &&
            split.giving_up == control::GiveUp::kNone &&
            model().groups.at(order.child).voters.empty()) {
            control_.open_group(split.child, false);
            settle_elections();
            core_.found_mirror(split.parent, split.child);
        }
        return;
    }
    const Split split{static_cast<Split::Action>(order.kind), order.parent, order.child};
    core_.tell_lane(order.parent, [split](Lane& lane) {
        if (SetReplica* parent = lane.find_set(split.parent)) {
            parent->order(split);
        }
    });
}

void Control::found_newcomer(GroupId set) {
    if (std::ranges::count(model().campus.newcomers, control::Newcomer{set, options_.self}) == 0 ||
        !model().groups.at(set).voters.empty()) {
        return;
    }
    control_.open_group(set, false);
    settle_elections();
    core_.tell_lane(set, [set](Lane& lane) {
        if (SetReplica* empty = lane.find_set(set)) {
            // This node becomes the only voter of the new standby set. No other node may do so.
            empty->snapshots().found_set_from_single_chunk(state::standby_chunk());
        }
    });
}

void Control::tell_of_growth() {
    const control::Growth before = std::exchange(noted_, model().growth);
    if (before.splits != noted_.splits) {
        ports_.tell_loops(SlotMapUpdate{std::make_shared<const SlotMap>(model().slots)});
    }
    if (group_.serving() && before != noted_) {
        if (const std::string line = growth_log_line(before, model()); !line.empty()) {
            control_.note(line);
        }
    }
}

}  // namespace causeway::node
