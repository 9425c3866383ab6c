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
    // Batching begins with so many publishes of other connections in kSpanMs, and ends below half.
    std::uint32_t busy_publishes = 25;
    std::size_t commands_max = 256;  // So many commands for one set go at once.
};

class Batcher {
public:
    static constexpr MonoMs kSpanMs = 250;

    explicit Batcher(const BatcherOptions& options) : options_(options) {}

    // Whether this command, in the form of kept_bytes(), may wait. Call once for each.
    [[nodiscard]] bool may_wait(std::string_view command, const CommandTag& tag, MonoMs now);
    [[nodiscard]] bool is_busy(MonoMs now) const { return now < busy_until_; }

    // Whether the channel's unsent commands are a batch, because all of them may wait.
    [[nodiscard]] bool is_batch(const LoopStream& stream) const;
    // Whether they are kept back now. If so, a beat is awaited.
    [[nodiscard]] bool holds(const LoopStream& stream, MonoMs now);
    // True: the beat has come or is overdue, and all that was kept back is to be sent.
    [[nodiscard]] bool take_beat(MonoMs now);

    [[nodiscard]] bool awaits_beat() const { return overdue_at_ != 0; }
    void on_beat() { overdue_at_ = awaits_beat() ? 1 : 0; }
    // The time to the next beat. Nodes share its phase as far as their wall clocks agree.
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
    std::uint32_t publishes_ = 0;  // since span_at_
    MonoMs span_at_ = 0;
    MonoMs busy_until_ = 0;
    MonoMs overdue_at_ = 0;  // 0: nothing is kept back
};

}  // namespace causeway::node
