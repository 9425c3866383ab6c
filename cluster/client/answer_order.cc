#include "cluster/client/answer_order.h"

#include <algorithm>
#include <utility>

#include "cluster/client/split_order_guard.h"

namespace causeway::node {

// The set refuses only what was sent before the loop knew of a refusal. So the session must learn
// of it at once, or it would go on publishing behind it (INV-refusal-order).
bool AnswerOrder::queue_if_waiting(const CommandTag& tag, ResultCode code,
                                   std::string_view detail) {
    if (code != ResultCode::kOk && code != ResultCode::kNoSubscribers &&
        code != ResultCode::kRejected) {
        return false;
    }
    const auto answers = queues_.find(SplitOrderGuard::connection_of(tag));
    if (answers != queues_.end()) {
        answers->second.push_back({tag, code, std::string(detail)});
    }
    return answers != queues_.end();
}

std::uint64_t AnswerOrder::reserve_answer(const CommandTag& tag, std::string_view detail) {
    queues_[SplitOrderGuard::connection_of(tag)].push_back(
        {tag, ResultCode::kOk, std::string(detail), ++tickets_});
    return tickets_;
}

// The callbacks cannot add to the queue, because only results of the sets do.
void AnswerOrder::complete_answer(const CommandTag& tag, std::uint64_t ticket, bool lost) {
    const std::uint64_t connection = SplitOrderGuard::connection_of(tag);
    std::deque<Answer>& answers = queues_.at(connection);
    Answer& late = *std::ranges::find(answers, ticket, &Answer::ticket);
    late.ticket = 0;
    late.lost = lost;
    while (!answers.empty() && answers.front().ticket == 0) {
        const Answer next = std::move(answers.front());
        answers.pop_front();
        if (next.lost) {
            events_.on_result_lost(next.tag, true);
        } else {
            events_.on_result(next.tag, next.code, next.detail);
        }
    }
    if (answers.empty()) {
        queues_.erase(connection);
    }
}

}  // namespace causeway::node
