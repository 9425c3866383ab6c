#include "cluster/node/gateway_loops.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace causeway::node {

std::unique_ptr<GatewayLink> GatewayLoops::add_loop(
    absl::AnyInvocable<std::unique_ptr<GatewayLink>(wire::LoopId)> make) {
    const std::lock_guard lock(mutex_);
    CW_CHECK(loop_count_ < kLoopsMax, "a node has at most 256 gateway loops");
    std::unique_ptr<GatewayLink> link = make(loop_count_);
    link_by_loop_[loop_count_++].store(link.get(), std::memory_order_release);
    return link;
}

GatewayLink* GatewayLoops::link_of(wire::LoopId loop) const {
    return loop < kLoopsMax ? link_by_loop_[loop].load(std::memory_order_acquire) : nullptr;
}

std::size_t GatewayLoops::largest_backlog_bytes(GroupId set) const {
    std::size_t most = 0;
    for (wire::LoopId loop = 0; GatewayLink* link = link_of(loop); ++loop) {
        most = std::max(most, link->backlog().bytes(set));
    }
    return most;
}

bool GatewayLoops::must_pause_qos0(GroupId set) const {
    for (wire::LoopId loop = 0; GatewayLink* link = link_of(loop); ++loop) {
        if (link->backlog().must_pause_qos0(set)) {
            return true;
        }
    }
    return false;
}

bool GatewayLoops::any_loop_is_behind() const {
    for (wire::LoopId loop = 0; GatewayLink* link = link_of(loop); ++loop) {
        if (link->backlog().is_loop_lagging()) {
            return true;
        }
    }
    return false;
}

bool GatewayLoops::poll_backlogs_for_progress() {
    bool goes_on = false;
    for (wire::LoopId loop = 0; GatewayLink* link = link_of(loop); ++loop) {
        goes_on = link->backlog().check_for_new_stall() || goes_on;
    }
    return goes_on;
}

// `outputs` points to the outputs inside `notifications`.
template <typename Notifications>
void GatewayLoops::deliver_if_backlog_has_capacity(wire::LoopId loop, Notifications& notifications,
                                                   const StreamOutputs* outputs,
                                                   bool carries_qos0) {
    GatewayLink* link = link_of(loop);
    if (link == nullptr) {
        return;
    }
    const NotificationBacklog::NotificationSize weight{
        notifications.set, NotificationBacklog::bytes_of(outputs), carries_qos0};
    const NotificationBacklog::Verdict verdict =
        link->backlog().admit(weight, notifications.attachment);
    if (verdict == NotificationBacklog::Verdict::kPass) {
        link->deliver_news(std::move(notifications), weight);
        return;
    }
    if (outputs != nullptr) {
        dropped_qos0_deliveries_ += static_cast<std::uint64_t>(
            std::count_if(outputs->deliveries.begin(), outputs->deliveries.end(),
                          [](const Delivery& one) { return one.qos == 0; }));
    }
    if (verdict == NotificationBacklog::Verdict::kCut) {
        link->deliver(wire::StreamRefused{notifications.set, loop, notifications.attachment,
                                          wire::StreamRefused::Reason::kNotLeader, NodeId{}});
        data_directory_.log_line(
            "loop " + std::to_string(loop) + " is too far behind set " +
            std::to_string(notifications.set.value()) +
            " and is sent nothing until it has caught up; its clients may have to connect "
            "again");
    }
}

void GatewayLoops::send_notifications(wire::LoopId loop, LocalNotifications notifications,
                                      bool carries_qos0) {
    deliver_if_backlog_has_capacity(loop, notifications, notifications.outputs.get(), carries_qos0);
}

void GatewayLoops::send_to_loop(wire::LoopId loop, ToLoop message) {
    if (auto* notifications = std::get_if<wire::StreamNews>(&message)) {
        deliver_if_backlog_has_capacity(loop, *notifications, &notifications->outputs, false);
    } else if (GatewayLink* link = link_of(loop)) {
        auto* changed = std::get_if<wire::RecordsChanged>(&message);
        if (changed != nullptr && link->backlog().is_stalled()) {
            changed->keys = std::vector<std::string>();  // An empty list means any key.
        }
        if (!std::holds_alternative<wire::SlowEntries>(message) || !link->backlog().is_stalled()) {
            link->deliver(std::move(message));
        }
    }
}

void GatewayLoops::send_to_all(const ToLoop& message) {
    for (wire::LoopId loop = 0; link_of(loop) != nullptr; ++loop) {
        send_to_loop(loop, message);
    }
}

void GatewayLoops::watch_queues(std::shared_ptr<const std::atomic<std::size_t>> waiter_count,
                                QueuesReady on_ready) {
    const std::lock_guard lock(mutex_);
    queue_watchers_.push_back({std::move(waiter_count), std::move(on_ready)});
}

void GatewayLoops::queues_ready(std::vector<std::string> queues) {
    std::sort(queues.begin(), queues.end());
    queues.erase(std::unique(queues.begin(), queues.end()), queues.end());
    const std::lock_guard lock(mutex_);
    for (QueueWatcher& watcher : queue_watchers_) {
        if (watcher.waiter_count->load() != 0) {
            watcher.notify(queues);
        }
    }
}

bool GatewayLoops::any_consumer_waits_for_queues() {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(
        queue_watchers_, [](const QueueWatcher& one) { return one.waiter_count->load() != 0; });
}

}  // namespace causeway::node
