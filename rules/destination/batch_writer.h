// One connection to a destination with its thread. Internal to rules/destination; pool.h says what
// it promises.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "rules/destination/destination.h"
#include "rules/destination/pace.h"

namespace causeway::rules {

class BatchWriter {
public:
    // Gets the outcomes of a feed's oldest deliveries, on any thread and under the writer's lock.
    using Tell = std::function<void(std::vector<DeliveryOutcome>)>;

    // One sink's source of deliveries for this writer. Only the writer touches its members.
    struct Feed {
        Tell tell;  // null: the feed has left
        bool halted = false;
    };

    BatchWriter(DestinationOptions options, MakeDestination make);
    // Waits for the thread.
    ~BatchWriter();
    BatchWriter(const BatchWriter&) = delete;
    BatchWriter& operator=(const BatchWriter&) = delete;

    [[nodiscard]] const DestinationOptions& options() const { return options_; }

    // Adds a feed. Returns null if the last feed has left, so that the writer is ending.
    [[nodiscard]] std::shared_ptr<Feed> join(Tell tell);
    // Effect: each outcome is told once, in order. `afresh`: all earlier outcomes have been told.
    void add(const std::shared_ptr<Feed>& feed, std::vector<Delivery> deliveries, bool afresh);
    // Effect: the feed's deliveries that are not being written yet are told as kUntried.
    void withdraw(Feed& feed);
    // Effect: the feed's `tell` is not called any more.
    void leave(Feed& feed);
    // Whether the last feed has left, and destroying the writer would not wait.
    [[nodiscard]] bool ended() const { return ended_; }

private:
    using Clock = std::chrono::steady_clock;
    struct Waiting {
        std::shared_ptr<Feed> feed;
        Delivery delivery;
        Clock::time_point since;
    };

    void start();
    void run();
    [[nodiscard]] Clock::time_point due() const;
    std::vector<Waiting> take_batch();
    std::vector<DeliveryOutcome> write(const std::vector<Waiting>& batch);
    void conclude(const std::vector<Waiting>& batch, std::vector<DeliveryOutcome>& outcomes,
                  Clock::time_point began_at);
    static void tell(const std::vector<Waiting>& batch, std::vector<DeliveryOutcome> outcomes);
    void give_back_halted();

    const DestinationOptions options_;
    const MakeDestination make_;
    std::unique_ptr<Destination> destination_;  // writer's thread only; null: not connected
    std::vector<std::string> servers_;          // writer's thread only; what it has learned of
    Pace pace_;                                 // writer's thread only
    std::atomic<bool> stop_{false};
    std::atomic<bool> ended_{false};

    std::mutex mutex_;  // guards the rest
    std::condition_variable changed_;
    std::deque<Waiting> waiting_;  // bounded by what the dispatchers have in flight
    std::size_t waiting_bytes_ = 0;
    std::size_t feeds_ = 0;
    bool withdrawn_ = false;  // a feed has halted since the last give_back_halted()
    std::thread thread_;
};

}  // namespace causeway::rules
