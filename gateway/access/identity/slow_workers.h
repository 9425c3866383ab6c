// A few threads for what is slow on purpose: scrypt, SCRAM's keys. Jobs wait in a bounded queue, of
// which one address may have half, and addresses take turns: one that sends many waits for itself.
// A result comes back on the loop that asked. Made and destroyed by the gateway; submit() from any
// loop.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "core/io/loop.h"

namespace causeway::identity {

class SlowWorkers {
public:
    // `name` is a literal, by which tools such as top show the threads.
    SlowWorkers(unsigned threads, std::size_t queue_max, const char* name = "passwords");
    // What waits is dropped; what runs is waited for. Before the loops that asked.
    ~SlowWorkers();
    SlowWorkers(const SlowWorkers&) = delete;
    SlowWorkers& operator=(const SlowWorkers&) = delete;

    // Effect: `work` runs on one of the threads, then `done` on `loop`. False, and neither: the
    // queue is full, or `address` has its half.
    bool submit(const std::string& address, io::Task work, io::Loop& loop, io::Task done);

private:
    struct Job {
        io::Task work;
        io::Loop* loop = nullptr;
        io::Task done;
    };
    void run();

    std::size_t queue_max_;
    std::mutex mutex_;  // of what follows, but the threads
    std::condition_variable wake_;
    absl::flat_hash_map<std::string, std::deque<Job>> jobs_;  // by address; none is empty
    std::deque<std::string> turns_;                           // the addresses, next one first
    std::size_t waiting_ = 0;                                 // jobs
    bool stopping_ = false;
    std::vector<std::thread> threads_;
};

}  // namespace causeway::identity
