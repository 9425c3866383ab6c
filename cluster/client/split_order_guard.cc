#include "cluster/client/split_order_guard.h"

#include <algorithm>
#include <utility>

#include "core/message/run.h"

namespace causeway::node {

SplitOrderGuard::CommandRoute SplitOrderGuard::route_of(std::string_view command) {
    const auto kind = kind_of_headerless(command);
    ByteReader in(command.substr(1));
    if (PublishRun run; kind == CommandKind::kRun && decode(in, run)) {
        return {run.at_home ? OrderingKind::kForwarded : OrderingKind::kDirect,
                run.client_id,
                {run.topic}};
    }
    if (Publish one; kind == CommandKind::kPublish && decode(in, one) && one.epoch != 0) {
        return {one.qos == 2 || one.at_home ? OrderingKind::kForwarded : OrderingKind::kDirect,
                one.client_id,
                {one.topic}};
    }
    if (Subscribe subscribe; kind == CommandKind::kSubscribe && decode(in, subscribe)) {
        CommandRoute routing{OrderingKind::kFilter};
        for (const SubscriptionRequest& request : subscribe.filters) {
            routing.topic_or_filters.push_back(request.filter);
        }
        return routing;
    }
    if (Unsubscribe leave; kind == CommandKind::kUnsubscribe && decode(in, leave)) {
        return {OrderingKind::kFilter, {}, {leave.filters.begin(), leave.filters.end()}};
    }
    if (Close close; kind == CommandKind::kClose && decode(in, close)) {
        return {close.reason == CloseReason::kNormal ? OrderingKind::kNone
                                                     : OrderingKind::kAfterPublishes};
    }
    if (kind == CommandKind::kBarrier) {
        return {OrderingKind::kAfterPublishes};
    }
    if (Open open; kind == CommandKind::kOpen && decode(in, open)) {
        return {OrderingKind::kNone, open.client_id};
    }
    return {};
}

bool SplitOrderGuard::try_add_in_flight(ConnectionCommands& order,
                                        const CommandRoute& routing) const {
    InFlightCommands& before = order.in_flight;
    switch (routing.ordering_kind) {
        case OrderingKind::kNone:
            return true;
        case OrderingKind::kAfterPublishes:
            return before.topics_outside_home.empty();
        case OrderingKind::kFilter:
            if (!before.topics_outside_home.empty() ||
                std::ranges::any_of(routing.topic_or_filters,
                                    [&](auto filter) { return before.filters.contains(filter); })) {
                return false;
            }
            for (const std::string_view filter : routing.topic_or_filters) {
                before.filters.emplace(filter);
            }
            return true;
        case OrderingKind::kDirect:
        case OrderingKind::kForwarded:
            break;
    }
    const std::string_view topic = routing.topic_or_filters.front();
    return before.filters.empty() &&
           (slot_map_.set_of(topic) == slot_map_.owner(order.home_slot) ||
            before.topics_outside_home.emplace(topic, routing.ordering_kind).first->second ==
                routing.ordering_kind);
}

std::vector<UnnumberedCommand> SplitOrderGuard::begin_rerouting(const std::vector<GroupId>& halves,
                                                                MonoMs now) {
    rerouting_in_progress_ = true;
    rerouting_began_at_ = now;
    split_halves_.insert(halves.begin(), halves.end());
    connection_by_held_client_.clear();
    return take_held_commands_if([](const UnnumberedCommand&) { return true; });
}

void SplitOrderGuard::end_rerouting() {
    rerouting_in_progress_ = false;
    drop_idle_connections();
}

void SplitOrderGuard::drop_idle_connections() {
    std::erase_if(commands_by_connection_,
                  [](const auto& item) { return item.second.held_commands.empty(); });
    std::erase_if(connection_by_held_client_, [this](const auto& item) {
        return !commands_by_connection_.contains(item.second);
    });
    if (commands_by_connection_.empty()) {
        split_halves_.clear();
    }
}

bool SplitOrderGuard::hold_if_overtaking(UnnumberedCommand& one) {
    const CommandRoute routing = route_of(one.command);
    std::uint64_t connection = connection_of(one.tag);
    // The client's next OPEN must not pass the end of its last connection.
    if (const auto earlier = connection_by_held_client_.find(routing.client_id);
        routing.ordering_kind == OrderingKind::kNone &&
        earlier != connection_by_held_client_.end()) {
        connection = earlier->second;
    }
    if (!commands_by_connection_.contains(connection) &&
        (!rerouting_in_progress_ || routing.ordering_kind == OrderingKind::kNone)) {
        return false;
    }
    ConnectionCommands& order = commands_by_connection_[connection];
    if (!routing.client_id.empty()) {
        order.client_id = routing.client_id;
        order.home_slot = slot_of(routing.client_id);
    } else if (routing.ordering_kind != OrderingKind::kNone && one.slot != kNoSlot) {
        order.home_slot = one.slot;
    }
    if (order.held_commands.empty()) {
        if (try_add_in_flight(order, routing)) {
            return false;
        }
        order.stage = BarrierStage::kAwaitingAnswers;
        order.held_since = rerouting_began_at_;
    }
    if (!order.client_id.empty()) {
        connection_by_held_client_[order.client_id] = connection;
    }
    order.held_commands.push_back(std::move(one));
    return true;
}

void SplitOrderGuard::add_barriers(std::uint64_t connection, ConnectionCommands& order,
                                   std::vector<UnnumberedCommand>& out) const {
    const bool outward = order.stage == BarrierStage::kAwaitingAnswers;
    order.stage = outward ? BarrierStage::kBarrierToOtherHalf : BarrierStage::kBarrierToHome;
    const CommandTag tag{static_cast<std::uint32_t>(connection >> 32U), 0,
                         static_cast<std::uint32_t>(connection)};
    const GroupId home = slot_map_.owner(order.home_slot);
    for (const GroupId other : split_halves_) {
        if (other != home) {
            const Barrier barrier{order.client_id, {outward ? other : home}};
            out.push_back({tag, encode_headerless(barrier), kNoSlot, outward ? home : other});
        }
    }
}

std::vector<UnnumberedCommand> SplitOrderGuard::release_ready_commands(
    const std::set<std::uint64_t>& busy, MonoMs now) {
    std::vector<UnnumberedCommand> out;
    for (auto& [connection, order] : commands_by_connection_) {
        const bool timed_out = now - order.held_since >= kHoldMsMax;
        if (busy.contains(connection) && !timed_out) {
            continue;
        }
        order.held_since = now;
        if (order.stage != BarrierStage::kBarrierToHome && !timed_out) {
            add_barriers(connection, order, out);
            continue;
        }
        order.stage = BarrierStage::kAwaitingAnswers;
        order.in_flight = {};
        while (!order.held_commands.empty() &&
               (timed_out ||
                try_add_in_flight(order, route_of(order.held_commands.front().command)))) {
            out.push_back(std::move(order.held_commands.front()));
            order.held_commands.pop_front();
        }
    }
    drop_idle_connections();
    return out;
}

std::vector<UnnumberedCommand> SplitOrderGuard::take_held_commands_if(
    const std::function<bool(const UnnumberedCommand&)>& chosen) {
    std::vector<UnnumberedCommand> taken;
    for (auto& [connection, order] : commands_by_connection_) {
        for (UnnumberedCommand& one : std::exchange(order.held_commands, {})) {
            if (chosen(one)) {
                taken.push_back(std::move(one));
            } else {
                order.held_commands.push_back(std::move(one));
            }
        }
    }
    if (!rerouting_in_progress_) {
        drop_idle_connections();
    }
    return taken;
}

}  // namespace causeway::node
