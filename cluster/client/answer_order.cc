#include "cluster/client/answer_order.h"

#include <algorithm>
#include <utility>

#include "cluster/client/crossing.h"

namespace causeway::node {

// The set refuses only what was sent before the loop knew of a refusal. So the session must learn
// of it at once, or it would go on publishing behind it (INV-refusal-order).
bool AnswerOrder::queue(const CommandTag& tag, ResultCode code, std::string_view detail) {
    if (code != ResultCode::kOk && code != ResultCode::kNoSubscribers &&
        code != ResultCode::kRejected) {
        return false;
    }
    const auto line = lines_.find(Crossing::connection_of(tag));
    if (line != lines_.end()) {
        line->second.push_back({tag, code, std::string(detail)});
    }
    return line != lines_.end();
}

std::uint64_t AnswerOrder::await(const CommandTag& tag, std::string_view detail) {
    lines_[Crossing::connection_of(tag)].push_back(
        {tag, ResultCode::kOk, std::string(detail), ++tickets_});
    return tickets_;
}

// No event adds to a line: only results of the sets do, and an event brings none.
void AnswerOrder::settle(const CommandTag& tag, std::uint64_t ticket, bool lost) {
    const std::uint64_t connection = Crossing::connection_of(tag);
    std::deque<Answer>& line = lines_.at(connection);
    Answer& late = *std::ranges::find(line, ticket, &Answer::ticket);
    late.ticket = 0;
    late.lost = lost;
    while (!line.empty() && line.front().ticket == 0) {
        const Answer next = std::move(line.front());
        line.pop_front();
        if (next.lost) {
            events_.on_result_lost(next.tag, true);
        } else {
            events_.on_result(next.tag, next.code, next.detail);
        }
    }
    if (line.empty()) {
        lines_.erase(connection);
    }
}

}  // namespace causeway::node
