// A job as its set's leader does it: in turns, with rests between. Only a task that has a turn
// holds records or has calls in flight, so the number of turns bounds the memory. Deterministic;
// the keeper's thread.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "gateway/streams/client/client.h"
#include "gateway/streams/jobs/options.h"

namespace causeway::upkeep {

class Task;

// The tasks that have a turn or wait for one. A stopped task is kept alive until its turn ends.
struct Turns {
    std::size_t count = 1;
    std::vector<std::shared_ptr<Task>> working{};
    std::deque<std::shared_ptr<Task>> waiting{};
};

class Task : public std::enable_shared_from_this<Task> {
public:
    struct Parts {
        partitions::Client& client;
        const Options& options;
        Turns& turns;
        GroupId set;
    };

    Task(const Parts& parts, cursor::Job job) : parts_(parts), job_(std::move(job)) {}
    Task(const Task&) = delete;
    Task& operator=(const Task&) = delete;
    virtual ~Task() = default;

    // The job without its cursors.
    [[nodiscard]] const cursor::Job& job() const { return job_; }
    // Effect: the task gets a turn after `delay_ms`, unless it gets one sooner.
    void wake_in(MonoMs delay_ms);
    // Effect: the task gets no more turns, and its owner may release it.
    void stop();

protected:
    // Does one turn, which must end with one call of rest() or retry().
    virtual void work(const partitions::StreamPtr& stream) = 0;
    void rest();
    void retry();
    // Effect: wake_in() when a partition of the stream in this set grows next.
    void await_growth(const streaming::Definition& stream, MonoMs delay_ms);

    [[nodiscard]] bool stopped() const { return stopped_; }
    [[nodiscard]] partitions::Client& client() const { return parts_.client; }
    [[nodiscard]] partitions::Calls& calls() const { return parts_.client.calls; }
    [[nodiscard]] const Options& options() const { return parts_.options; }
    [[nodiscard]] GroupId set() const { return parts_.set; }

private:
    void set_alarm();
    void give_turns() const;
    void begin();

    Parts parts_;
    cursor::Job job_;
    std::optional<MonoMs> due_;
    SetClient::Alarm alarm_;
    std::uint64_t wait_ = 0;  // the wait for a notification
    bool busy_ = false;       // The task has a turn, or waits for one.
    bool stopped_ = false;
};

}  // namespace causeway::upkeep
