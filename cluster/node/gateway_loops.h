// The loops that submit commands to this node, as the sets reach them: each loop's link and
// backlog, and the watchers that wait for queues. Any thread.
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
    explicit GatewayLoops(const DataDirectory& data) : data_(data) {}

    // Effect: `make` builds the link of one more loop from its id. The link must live as long as
    // the node runs.
    std::unique_ptr<GatewayLink> add(
        absl::AnyInvocable<std::unique_ptr<GatewayLink>(wire::LoopId)> make);

    void tell(wire::LoopId loop, ToLoop message);
    void tell_all(const ToLoop& message);
    // `unlogged`: the notification carries QoS 0 deliveries.
    void tell_news(wire::LoopId loop, LocalNews news, bool unlogged);

    // The most that a loop has yet to take of the set: NewsBacklog::bytes().
    [[nodiscard]] std::size_t backlog(GroupId set) const;
    [[nodiscard]] bool unlogged_waits(GroupId set) const;
    // Whether some loop has more to take than fits into one turn.
    [[nodiscard]] bool are_behind() const;
    // Call every 200 ms while are_behind(). True: work that waited for a loop may go on.
    bool look();
    // The number of QoS 0 deliveries that were dropped because their command channel was cut.
    [[nodiscard]] std::uint64_t unlogged_cut() const { return unlogged_cut_; }

    // `tell_ready` gets sorted names while `waiters` is not 0, and must not wait.
    using QueuesReady = absl::AnyInvocable<void(std::vector<std::string>)>;
    void watch_queues(std::shared_ptr<const std::atomic<std::size_t>> waiters,
                      QueuesReady tell_ready);
    void queues_ready(std::vector<std::string> queues);
    [[nodiscard]] bool queues_are_waited_for();

private:
    static constexpr std::size_t kLoopsMax = 2 * 256 + 8;  // of the gateway, and of the API
    struct QueueWatcher {
        std::shared_ptr<const std::atomic<std::size_t>> waiters;
        QueuesReady tell;
    };

    [[nodiscard]] GatewayLink* link_of(wire::LoopId loop) const;
    template <typename News>
    void admit(wire::LoopId loop, News& news, const StreamOutputs* outputs, bool unlogged);

    const DataDirectory& data_;
    std::array<std::atomic<GatewayLink*>, kLoopsMax> links_{};  // by id; each is set once
    std::atomic<std::uint64_t> unlogged_cut_{0};
    std::mutex mutex_;  // Guards the rest. It is taken once per batch that fills a queue.
    wire::LoopId made_ = 0;
    std::vector<QueueWatcher> queue_watchers_;
};

}  // namespace causeway::node
