// Random parts of queue commands, from so few names and such short times that they meet.
#pragma once

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "core/queue/command.h"

namespace causeway::state {

// Views live as long as the dice. The queues are "q" and "r", and the topic is "t".
class QueueDice {
public:
    explicit QueueDice(Random& random) : random_(random) {}

    std::string_view queue() { return any({"q", "q", "r"}); }
    mq::Settings settings(std::string_view name);
    // Of any kind that a gateway sends.
    mq::Command command();
    // Effect: later commands use the receipts of these messages.
    void learn(std::string_view name, std::string_view messages);

private:
    std::string_view any(std::initializer_list<std::string_view> texts);
    // From 1 to `max` in one of `times` cases, and else 0.
    std::uint32_t seldom(std::uint64_t times, std::uint32_t max);
    mq::Message message();
    std::vector<mq::Message> messages();
    mq::Receive receive();
    mq::Command settle();
    mq::JobOrder job(std::string_view name);
    mq::Command of_topic();

    Random& random_;
    std::deque<std::string> bodies_;
    std::vector<std::pair<std::string_view, mq::Receipt>> receipts_;
};

}  // namespace causeway::state
