// Chooses the set for an app's send to a queue. Deterministic; the loop's thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/message/submitter.h"
#include "core/queue/command.h"

namespace causeway::queues {

[[nodiscard]] inline bool spreads(const mq::Settings& settings) {
    return settings.spread && !settings.ordered;
}

// Whether sets other than the queue's home may hold messages that apps have sent.
[[nodiscard]] inline bool delivers_without_home(const mq::Settings& settings) {
    return (settings.spread || settings.standby) && !settings.ordered;
}

class Spreader {
public:
    explicit Spreader(const Submitter& submitter) : submitter_(submitter) {}

    // The queue's home, unless the queue spreads and no message has a deduplication id. Then any
    // set with a leader, if possible one that is not full. Effect: `send` gets the queue's standby.
    GroupId set_for(std::string_view queue, const mq::Settings& settings, mq::Send& send);

private:
    const Submitter& submitter_;
    std::uint64_t sends_ = 0;
};

}  // namespace causeway::queues
