#include "cluster/client/answer_order.h"

#include <algorithm>
#include <utility>

#include "cluster/client/split_order_guard.h"

namespace causeway::node {

// The set refuses only what was sent before the loop knew of a refusal. So the session must learn
// of it at once, or it would go on publishing behind it (INV-refusal-order).
bool AnswerOrder::try_queue_behind_late_answer(const CommandTag& tag, ResultCode code,
                                               std::string_view detail) {
    if (code != ResultCode::kOk && code != ResultCode::kNoSubscribers &&
        code != ResultCode::kRejected && code != ResultCode::kUnserved) {
        return false;
    }
    const auto answers = answers_by_connection_.find(SplitOrderGuard::connection_of(tag));
    if (answers != answers_by_connection_.end()) {
        answers->second.push_back({tag, code, std::string(detail)});
    }
    return answers != answers_by_connection_.end();
}

std::uint64_t AnswerOrder::reserve_answer(const CommandTag& tag, std::string_view detail) {
    answers_by_connection_[SplitOrderGuard::connection_of(tag)].push_back(
        {tag, ResultCode::kOk, std::string(detail), ++last_reservation_id_});
    return last_reservation_id_;
}

// The queue cannot grow during the callbacks, because only results from the sets add answers.
void AnswerOrder::complete_answer(const CommandTag& tag, std::uint64_t reservation_id, bool lost) {
    const std::uint64_t connection = SplitOrderGuard::connection_of(tag);
    std::deque<QueuedAnswer>& answers = answers_by_connection_.at(connection);
    QueuedAnswer& late = *std::ranges::find(answers, reservation_id, &QueuedAnswer::reservation_id);
    late.reservation_id = 0;
    late.result_lost = lost;
    while (!answers.empty() && answers.front().reservation_id == 0) {
        const QueuedAnswer next = std::move(answers.front());
        answers.pop_front();
        if (next.result_lost) {
            events_.on_result_lost(next.tag, true);
        } else {
            events_.on_result(next.tag, next.code, next.detail);
        }
    }
    if (answers.empty()) {
        answers_by_connection_.erase(connection);
    }
}

}  // namespace causeway::node
