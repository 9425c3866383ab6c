#include "cluster/client/split_order_guard.h"

#include <algorithm>
#include <utility>

#include "core/message/run.h"

namespace causeway::node {

SplitOrderGuard::Routing SplitOrderGuard::routing_of(std::string_view command) {
    const auto kind = static_cast<CommandKind>(command.front());
    ByteReader in(command.substr(1));
    if (PublishRun run; kind == CommandKind::kRun && decode(in, run)) {
        return {run.at_home ? Path::kForwarded : Path::kDirect, run.client_id, {run.topic}};
    }
    if (Publish one; kind == CommandKind::kPublish && decode(in, one) && one.epoch != 0) {
        return {one.qos == 2 || one.at_home ? Path::kForwarded : Path::kDirect,
                one.client_id,
                {one.topic}};
    }
    if (Subscribe subscribe; kind == CommandKind::kSubscribe && decode(in, subscribe)) {
        Routing routing{Path::kFilter};
        for (const SubscriptionRequest& request : subscribe.filters) {
            routing.names.push_back(request.filter);
        }
        return routing;
    }
    if (Unsubscribe leave; kind == CommandKind::kUnsubscribe && decode(in, leave)) {
        return {Path::kFilter, {}, {leave.filters.begin(), leave.filters.end()}};
    }
    if (Close close; kind == CommandKind::kClose && decode(in, close)) {
        return {close.reason == CloseReason::kNormal ? Path::kNone : Path::kAfterPublishes};
    }
    if (kind == CommandKind::kBarrier) {
        return {Path::kAfterPublishes};
    }
    if (Open open; kind == CommandKind::kOpen && decode(in, open)) {
        return {Path::kNone, open.client_id};
    }
    return {};
}

bool SplitOrderGuard::try_add_in_flight(ConnectionOrder& order, const Routing& routing) const {
    InFlight& before = order.in_flight;
    switch (routing.path) {
        case Path::kNone:
            return true;
        case Path::kAfterPublishes:
            return before.foreign_topics.empty();
        case Path::kFilter:
            if (!before.foreign_topics.empty() ||
                std::ranges::any_of(routing.names,
                                    [&](auto filter) { return before.filters.contains(filter); })) {
                return false;
            }
            for (const std::string_view filter : routing.names) {
                before.filters.emplace(filter);
            }
            return true;
        case Path::kDirect:
        case Path::kForwarded:
            break;
    }
    const std::string_view topic = routing.names.front();
    return before.filters.empty() &&
           (slots_.set_of(topic) == slots_.owner(order.home) ||
            before.foreign_topics.emplace(topic, routing.path).first->second == routing.path);
}

std::vector<UnnumberedCommand> SplitOrderGuard::begin(const std::vector<GroupId>& halves,
                                                      MonoMs now) {
    dividing_ = true;
    begun_at_ = now;
    halves_.insert(halves.begin(), halves.end());
    held_clients_.clear();
    return take_if([](const UnnumberedCommand&) { return true; });
}

void SplitOrderGuard::end() {
    dividing_ = false;
    drop_idle_connections();
}

void SplitOrderGuard::drop_idle_connections() {
    std::erase_if(connections_, [](const auto& item) { return item.second.held.empty(); });
    std::erase_if(held_clients_,
                  [this](const auto& item) { return !connections_.contains(item.second); });
    if (connections_.empty()) {
        halves_.clear();
    }
}

bool SplitOrderGuard::hold_if_overtaking(UnnumberedCommand& one) {
    const Routing routing = routing_of(one.command);
    std::uint64_t connection = connection_of(one.tag);
    // The client's next OPEN must not pass the end of its last connection.
    if (const auto earlier = held_clients_.find(routing.client_id);
        routing.path == Path::kNone && earlier != held_clients_.end()) {
        connection = earlier->second;
    }
    if (!connections_.contains(connection) && (!dividing_ || routing.path == Path::kNone)) {
        return false;
    }
    ConnectionOrder& order = connections_[connection];
    if (!routing.client_id.empty()) {
        order.client_id = routing.client_id;
        order.home = slot_of(routing.client_id);
    } else if (routing.path != Path::kNone && one.slot != kNoSlot) {
        order.home = one.slot;
    }
    if (order.held.empty()) {
        if (try_add_in_flight(order, routing)) {
            return false;
        }
        order.stage = Stage::kAnswers;
        order.since = begun_at_;
    }
    if (!order.client_id.empty()) {
        held_clients_[order.client_id] = connection;
    }
    order.held.push_back(std::move(one));
    return true;
}

void SplitOrderGuard::add_barriers(std::uint64_t connection, ConnectionOrder& order,
                                   std::vector<UnnumberedCommand>& out) const {
    const bool outward = order.stage == Stage::kAnswers;
    order.stage = outward ? Stage::kOutward : Stage::kBack;
    const CommandTag tag{static_cast<std::uint32_t>(connection >> 32U), 0,
                         static_cast<std::uint32_t>(connection)};
    const GroupId home = slots_.owner(order.home);
    for (const GroupId other : halves_) {
        if (other != home) {
            const Barrier barrier{order.client_id, {outward ? other : home}};
            out.push_back({tag, encode_headerless(barrier), kNoSlot, outward ? home : other});
        }
    }
}

std::vector<UnnumberedCommand> SplitOrderGuard::release_ready(const std::set<std::uint64_t>& busy,
                                                              MonoMs now) {
    std::vector<UnnumberedCommand> out;
    for (auto& [connection, order] : connections_) {
        const bool timed_out = now - order.since >= kHoldMsMax;
        if (busy.contains(connection) && !timed_out) {
            continue;
        }
        order.since = now;
        if (order.stage != Stage::kBack && !timed_out) {
            add_barriers(connection, order, out);
            continue;
        }
        order.stage = Stage::kAnswers;
        order.in_flight = {};
        while (!order.held.empty() &&
               (timed_out || try_add_in_flight(order, routing_of(order.held.front().command)))) {
            out.push_back(std::move(order.held.front()));
            order.held.pop_front();
        }
    }
    drop_idle_connections();
    return out;
}

std::vector<UnnumberedCommand> SplitOrderGuard::take_if(
    const std::function<bool(const UnnumberedCommand&)>& chosen) {
    std::vector<UnnumberedCommand> taken;
    for (auto& [connection, order] : connections_) {
        for (UnnumberedCommand& one : std::exchange(order.held, {})) {
            if (chosen(one)) {
                taken.push_back(std::move(one));
            } else {
                order.held.push_back(std::move(one));
            }
        }
    }
    if (!dividing_) {
        drop_idle_connections();
    }
    return taken;
}

}  // namespace causeway::node
