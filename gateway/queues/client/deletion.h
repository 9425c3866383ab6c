// Counts what shorter ages would delete of a queue at once, so that somebody can confirm it first.
// SetClient has the rules for callbacks.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "gateway/queues/client/calls.h"

namespace causeway::queues {

// The settings of a queue that delete by age. 0 deletes nothing.
struct Ages {
    std::uint32_t retention_s = 0;
    std::uint32_t transaction_timeout_s = 0;

    [[nodiscard]] bool any_is_shorter(const mq::Settings& held) const {
        return mq::is_shorter(retention_s, held.retention_s) ||
               mq::is_shorter(transaction_timeout_s, held.transaction_timeout_s);
    }
};

struct Deletion {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
    bool at_least = false;  // the count has ended early
    bool unknown = false;   // a set has not answered

    [[nodiscard]] bool any() const { return messages != 0 || at_least; }
    // Such as "50 messages (2100 bytes) of the queue jobs".
    [[nodiscard]] std::string text(std::string_view queue) const;
};

// How long a request waits for the count of a long queue.
inline constexpr MonoMs kCountWithinMs = 3'000;

// Effect: `done` gets what the ages would delete beyond those that the queue has. After `within_ms`
// no further page of the queue is read.
void count_deletion(Calls& calls, std::string_view queue, Ages wanted, MonoMs within_ms,
                    absl::AnyInvocable<void(Deletion)> done);

}  // namespace causeway::queues
