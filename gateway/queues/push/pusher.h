// Calls the endpoints of queues: delivers their messages, and asks producers about transactions.
// Every node has a Pusher, and they compete like any consumers. So nothing here is durable: what a
// lost node had in flight comes back when its lease ends. The API's loop.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/curl/client.h"
#include "core/trace/notes.h"
#include "gateway/queues/client/client.h"
#include "gateway/queues/push/failure_log.h"
#include "gateway/queues/push/queue_watcher.h"
#include "gateway/queues/push/request.h"
#include "gateway/queues/push/status.h"

namespace causeway::push {

class Pusher {
public:
    // The Pusher must live while `client` has events.
    Pusher(io::Loop& loop, queues::Client& client, JsonWriters json, FailureLog::Write log,
           trace::Recorder* recorder = nullptr);
    Pusher(const Pusher&) = delete;
    Pusher& operator=(const Pusher&) = delete;

    // waiters() and wake() are for Node::watch_queues().
    [[nodiscard]] std::shared_ptr<const std::atomic<std::size_t>> waiters() const {
        return waiters_;
    }
    void wake(const std::vector<std::string>& names);

    [[nodiscard]] Status status() const;

private:
    struct Errand;  // one endpoint of one queue
    using ErrandPtr = std::shared_ptr<Errand>;
    struct Flight;  // one request, until the queue knows its outcome
    using FlightPtr = std::shared_ptr<Flight>;

    // Capacity that errands take in turns. A message is received only when there is capacity, so
    // none waits here under its lease. Three pools keep slow or dead endpoints from taking all: for
    // an errand's first request, for its further ones, and for failing errands.
    struct Pool {
        std::uint32_t requests = 0;  // with those that `takes` may bring
        std::size_t bytes = 0;
        std::size_t takes = 0;
        std::map<std::uint64_t, ErrandPtr> line;
    };
    enum PoolIndex : std::uint8_t { kFirst, kFurther, kFailing, kPools };

    // Effect: every set has a QueueWatcher.
    void take_new_sets();
    QueueWatcher& lookout_of(GroupId set);
    void on_changed(const std::vector<std::string>& keys);
    void on_seen(GroupId set, const mq::QueueView& part);
    void define(const mq::QueueView& part, bool checks, const std::optional<queues::Endpoint>& to);
    // Effect: queues the errand in the pool that suits it now, or in none, and serves all pools.
    void advance(const ErrandPtr& errand);
    void take(const ErrandPtr& errand, Pool& pool);
    void on_taken(const ErrandPtr& errand, Pool& pool, GroupId set, const mq::Answer& answer);
    void start(const FlightPtr& flight, Request request);
    void on_reply(const FlightPtr& flight, const curl::Reply& reply);
    void judge(const ErrandPtr& errand, const std::string& failure, bool outage);
    void record(const FlightPtr& flight, mq::Action outcome);
    void land(const Flight& flight);

    queues::Calls& calls_;
    JsonWriters json_;
    FailureLog log_;
    trace::Recorder* recorder_;
    trace::Notes steps_;
    Status status_;
    std::map<GroupId, QueueWatcher> lookouts_;
    std::map<std::string, std::uint64_t> revisions_;  // of the queues that have errands
    std::map<std::string, ErrandPtr> errands_;        // by the name that wakes them
    std::array<Pool, kPools> pools_;
    std::uint64_t last_turn_ = 0;
    std::shared_ptr<std::atomic<std::size_t>> waiters_ =
        std::make_shared<std::atomic<std::size_t>>(0);
    curl::Client http_;
};

}  // namespace causeway::push
