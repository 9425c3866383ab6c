// The steps that this node has recorded, by message. When it is full, the message whose last step
// is oldest makes way. It takes memory only for what it holds. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <unordered_map>
#include <vector>

#include "gateway/admin/tracing/options.h"
#include "gateway/admin/tracing/testimony.h"

namespace causeway::tracing {

inline constexpr std::size_t kStepsOfMessageMax = 1024;
// No further message is added to an answer that has this many steps.
inline constexpr std::size_t kStepsOfAnswerMax = 2048;

// Steps are timed by the steady clock, so that setting the wall clock changes no delay.
struct Instant {
    std::int64_t steady_us = 0;
    std::int64_t wall_us = 0;
};
[[nodiscard]] Instant system_instant();

struct RingCounts {
    std::uint64_t bytes = 0;
    std::uint64_t messages = 0;  // marked here
    std::uint64_t steps = 0;
    std::uint64_t overwritten = 0;
    std::uint64_t cut = 0;
    std::uint64_t unexported = 0;  // steps overwritten or cut before they were exported
    std::uint64_t passed_over = 0;
};

// A message with steps that are still to be exported: those numbered above `after`.
struct Owed {
    Record record;
    std::uint64_t after = 0;
};
// Of the steps that all replicas record alike, the collector gets the leader's.
[[nodiscard]] inline bool is_exported(const trace::Step& step) {
    return !step.replayed && !step.follower;
}

class Ring final : public trace::Recorder {
public:
    Ring(const Options& options, std::uint64_t random,
         std::function<Instant()> clock = system_instant);

    void record(trace::Step step) override;
    [[nodiscard]] trace::Selection selection() const override;
    void passed_over() override { passed_over_.fetch_add(1, std::memory_order_relaxed); }

    void select(trace::Selection selection);
    [[nodiscard]] Testimony answer(const Question& question) const;
    // Effect: returns unexported steps and marks them exported, of messages idle for `rest_us`.
    [[nodiscard]] std::vector<Owed> take_owed(std::int64_t rest_us, std::size_t steps_max);
    [[nodiscard]] RingCounts counts() const;

private:
    struct Kept {
        Record record;  // never without a step
        std::uint64_t exported = 0;
    };

    void forget_oldest();
    void count_gone(const Kept& kept, const Noted& noted);
    void find(const Question& question, Testimony& out) const;
    void copy_steps(const Question& question, Testimony& out) const;

    std::function<Instant()> clock_;
    std::uint64_t id_;
    std::uint64_t bytes_max_;
    bool exports_;
    std::int64_t started_us_;
    std::atomic<std::uint64_t> passed_over_{0};

    mutable std::mutex mutex_;  // guards all members below
    std::unordered_map<std::uint64_t, Kept> kept_;
    // The kept messages by the numbers of their first and their last step.
    std::map<std::uint64_t, Kept*> by_first_;
    std::map<std::uint64_t, Kept*> by_last_;
    std::uint64_t exported_ = 0;
    std::int64_t forgotten_us_ = 0;
    std::optional<std::int64_t> marking_us_;
    trace::Selection selection_;
    RingCounts counts_;
};

}  // namespace causeway::tracing
