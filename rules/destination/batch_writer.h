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

    // What one sink hands over. Only the writer touches its members.
    struct Feed {
        Tell tell;  // null: it has left
        bool halted = false;
    };

    BatchWriter(DestinationOptions options, MakeDestination make);
    // Waits for the thread.
    ~BatchWriter();
    BatchWriter(const BatchWriter&) = delete;
    BatchWriter& operator=(const BatchWriter&) = delete;

    [[nodiscard]] const DestinationOptions& options() const { return options_; }

    // Null: the last feed has left, and the writer ends.
    [[nodiscard]] std::shared_ptr<Feed> join(Tell tell);
    // Effect: each is told once, in order. `afresh`: all that came before has been told.
    void add(const std::shared_ptr<Feed>& feed, std::vector<Delivery> deliveries, bool afresh);
    // Effect: what is not being written yet is told as kUntried.
    void withdraw(Feed& feed);
    // Effect: nothing is told any more.
    void leave(Feed& feed);
    // The last feed has left, and destroying it does not wait.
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
    std::unique_ptr<Destination> destination_;  // the thread's; null: not connected
    Pace pace_;                                 // the thread's
    std::atomic<bool> stop_{false};
    std::atomic<bool> ended_{false};

    std::mutex mutex_;  // guards the rest
    std::condition_variable changed_;
    std::deque<Waiting> waiting_;  // bounded by what the dispatchers have in flight
    std::size_t waiting_bytes_ = 0;
    std::size_t feeds_ = 0;
    bool withdrawn_ = false;  // some feed has, since the last give_back_halted()
    std::thread thread_;
};

}  // namespace causeway::rules
