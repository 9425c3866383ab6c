// Delivers the sets' notifications to this node's gateway and API loops. It has each loop's link
// and backlog, and the watchers that wait for queues. Any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "cluster/client/gateway_link.h"
#include "cluster/node/data_directory.h"

namespace causeway::node {

class GatewayLoops {
public:
    explicit GatewayLoops(const DataDirectory& data) : data_directory_(data) {}

    // Adds a loop. `make` builds its link from its id. The link must live while the node runs.
    std::unique_ptr<GatewayLink> add_loop(
        absl::AnyInvocable<std::unique_ptr<GatewayLink>(wire::LoopId)> make);

    void send_to_loop(wire::LoopId loop, ToLoop message);
    void send_to_all(const ToLoop& message);
    void send_notifications(wire::LoopId loop, LocalNotifications notifications, bool carries_qos0);

    [[nodiscard]] std::size_t largest_backlog_bytes(GroupId set) const;
    [[nodiscard]] bool must_pause_qos0(GroupId set) const;
    // Returns whether some loop has a larger backlog than it can process in one turn.
    [[nodiscard]] bool any_loop_is_behind() const;
    // Returns whether work that waited for a loop may go on. Call it every 200 ms while one lags.
    bool poll_backlogs_for_progress();
    // Returns how many QoS 0 deliveries were dropped because their command channel was cut.
    [[nodiscard]] std::uint64_t dropped_qos0_count() const { return dropped_qos0_deliveries_; }

    // `on_ready` gets the ready queues, sorted, while `waiter_count` is not 0. It must not block.
    using QueuesReady = absl::AnyInvocable<void(std::vector<std::string>)>;
    void watch_queues(std::shared_ptr<const std::atomic<std::size_t>> waiter_count,
                      QueuesReady on_ready);
    void queues_ready(std::vector<std::string> queues);
    [[nodiscard]] bool any_consumer_waits_for_queues();

private:
    static constexpr std::size_t kLoopsMax = 2 * 256 + 8;  // gateway loops and API loops
    struct QueueWatcher {
        std::shared_ptr<const std::atomic<std::size_t>> waiter_count;
        QueuesReady notify;
    };

    [[nodiscard]] GatewayLink* link_of(wire::LoopId loop) const;
    template <typename Notifications>
    void deliver_if_backlog_has_capacity(wire::LoopId loop, Notifications& notifications,
                                         const StreamOutputs* outputs, bool carries_qos0);

    const DataDirectory& data_directory_;
    std::array<std::atomic<GatewayLink*>, kLoopsMax> link_by_loop_{};  // Each is set once.
    std::atomic<std::uint64_t> dropped_qos0_deliveries_{0};
    std::mutex mutex_;  // Guards the rest. It is taken once per batch that fills a queue.
    wire::LoopId loop_count_ = 0;
    std::vector<QueueWatcher> queue_watchers_;
};

}  // namespace causeway::node
