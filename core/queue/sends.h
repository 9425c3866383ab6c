// The messages that a queue command brings into the hub, and what became of each, for tracing.
// Pure; any thread.
#pragma once

#include <cstddef>
#include <string_view>
#include <variant>

#include "core/queue/command.h"

namespace causeway::mq {

// Effect: calls `visit(queue or topic, message, its place among Answer::outcomes)`. `command` is a
// Command, const or not.
void for_each_sent(auto& command, auto visit) {
    const auto all_in = [&](auto* action) {
        for (std::size_t i = 0; action != nullptr && i < action->messages.size(); ++i) {
            visit(command.name, action->messages[i], i);
        }
    };
    all_in(std::get_if<Send>(&command.action));
    all_in(std::get_if<FanOut>(&command.action));
    all_in(std::get_if<Prepare>(&command.action));
    auto* settle = std::get_if<Settle>(&command.action);
    for (std::size_t i = 0; settle != nullptr && i < settle->sends.size(); ++i) {
        visit(settle->sends[i].queue, settle->sends[i].message, settle->receipts.size() + i);
    }
}

inline Outcome outcome_at(const Answer& answer, std::size_t place) {
    return answer.fault == Fault::kNone && place < answer.outcomes.size() ? answer.outcomes[place]
                                                                          : Outcome{answer.fault};
}

// The reason for a fault, in words for people; empty for kNone.
constexpr std::string_view why_not_sent(Fault fault) {
    switch (fault) {
        case Fault::kNone:
            return {};
        case Fault::kNotFound:
            return "there is no such queue or topic";
        case Fault::kTooMany:
            return "there are too many queues";
        case Fault::kFull:
            return "the queue is full";
        case Fault::kTooLarge:
            return "it is larger than the queue allows";
        case Fault::kBadReceipt:
        case Fault::kLeaseOver:
            return "a receipt that came with it is not good any more";
        case Fault::kConflict:
        case Fault::kCommitted:
        case Fault::kRolledBack:
            return "the id of its transaction was used before";
        case Fault::kDiskFull:
            return "the disk is nearly full";
        case Fault::kUnavailable:
            return "the set has no leader, or no room";
        case Fault::kUnknown:
            return "the outcome is not known";
        default:
            return "the set cannot perform the request";
    }
}

}  // namespace causeway::mq
