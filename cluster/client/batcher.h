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
    // A publish is not delayed if its connection's previous one came within this time.
    MonoMs frequent_publisher_gap_ms = 50;
    // It counts the publishes of infrequent publishers per window. Batching ends with a calmer one.
    std::uint32_t publishes_to_begin_batching = 25;
    std::size_t commands_max = 256;  // A batch of this size is sent at once.
};

class Batcher {
public:
    static constexpr MonoMs kRateWindowMs = 250;

    explicit Batcher(const BatcherOptions& options) : options_(options) {}

    // Returns whether this headerless command may wait for the beat. Call once for each command.
    [[nodiscard]] bool may_wait_for_beat(std::string_view command, const CommandTag& tag,
                                         MonoMs now);
    [[nodiscard]] bool is_batching(MonoMs now) const { return now < batching_until_; }

    // Returns whether the channel's unsent commands are a batch, because all of them may wait.
    [[nodiscard]] bool all_unsent_may_wait(const CommandChannel& channel) const;
    [[nodiscard]] bool delay_until_beat(const CommandChannel& channel, MonoMs now);
    [[nodiscard]] bool consume_beat_if_due(MonoMs now);  // If true, send all delayed commands.

    [[nodiscard]] bool has_commands_waiting_for_beat() const { return flush_overdue_at_ != 0; }
    void on_beat() { flush_overdue_at_ = has_commands_waiting_for_beat() ? 1 : 0; }
    // Returns the time to the next beat, which nodes share as far as their wall clocks agree.
    [[nodiscard]] MonoMs ms_until_next_beat(std::uint64_t wall_ms) const {
        return options_.beat_ms - wall_ms % options_.beat_ms;
    }

private:
    struct LastPublish {
        std::uint32_t batch_number = 0;  // The publish waited in this batch; 0: it did not wait.
        std::uint32_t published_at_low_bits = 0;
    };
    void count_publish(MonoMs now);

    BatcherOptions options_;
    std::vector<LastPublish> last_publish_by_connection_;  // It is indexed by connection slot.
    std::uint32_t batch_number_ = 1;
    std::uint32_t publishes_in_window_ = 0;
    MonoMs rate_window_started_at_ = 0;
    MonoMs batching_until_ = 0;
    MonoMs flush_overdue_at_ = 0;  // It is 0 while no command is delayed.
};

}  // namespace causeway::node
