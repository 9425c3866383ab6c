// Decides which commands of a gateway loop wait for the next beat, at which all loops of a cluster
// send together (docs/decisions/0069-batching.md). Only the publishes of devices that speak now and
// then wait, and only while the loop has many of them. A client that publishes again soon may be
// waiting for each answer, so its commands go at once. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/client/stream.h"
#include "core/base/time.h"

namespace causeway::node {

struct BatcherOptions {
    MonoMs beat_ms = 0;  // 0: nothing waits
    // A connection that has published so recently is not kept waiting.
    MonoMs recent_ms = 50;
    // Batching begins at this many publishes of quiet connections per window, and ends below half.
    std::uint32_t busy_publishes = 25;
    std::size_t commands_max = 256;  // A batch of this size is sent at once.
};

class Batcher {
public:
    static constexpr MonoMs kRateWindowMs = 250;

    explicit Batcher(const BatcherOptions& options) : options_(options) {}

    // Returns whether this headerless command may wait for the beat. Call once for each command.
    [[nodiscard]] bool may_wait(std::string_view command, const CommandTag& tag, MonoMs now);
    [[nodiscard]] bool is_busy(MonoMs now) const { return now < busy_until_; }

    // Returns whether the channel's unsent commands are a batch, because all of them may wait.
    [[nodiscard]] bool is_batch(const LoopStream& stream) const;
    // Returns whether the channel's unsent commands wait for the next beat.
    [[nodiscard]] bool delay_until_beat(const LoopStream& stream, MonoMs now);
    // Returns true if the beat has come or is overdue, so that all delayed commands must be sent.
    [[nodiscard]] bool take_due_beat(MonoMs now);

    [[nodiscard]] bool awaits_beat() const { return overdue_at_ != 0; }
    void on_beat() { overdue_at_ = awaits_beat() ? 1 : 0; }
    // Returns the time to the next beat, which nodes share as far as their wall clocks agree.
    [[nodiscard]] MonoMs until_beat(std::uint64_t wall_ms) const {
        return options_.beat_ms - wall_ms % options_.beat_ms;
    }

private:
    struct Publisher {
        std::uint32_t batch = 0;  // in which its last publish waited; 0: it did not
        std::uint32_t at = 0;     // the lower half of that publish's time
    };
    void count_publish(MonoMs now);

    BatcherOptions options_;
    std::vector<Publisher> publishers_;  // by the slots of their connections
    std::uint32_t batch_ = 1;
    std::uint32_t publishes_ = 0;  // since rate_window_at_
    MonoMs rate_window_at_ = 0;
    MonoMs busy_until_ = 0;
    MonoMs overdue_at_ = 0;  // 0: nothing is kept back
};

}  // namespace causeway::node
