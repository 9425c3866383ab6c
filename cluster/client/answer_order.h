// Keeps the answers to one connection's publishes in their order [MQTT-4.6.0-2] while some are
// late, as those to retained publishes under a spread prefix are. If a later PUBACK passed, the
// client would send only the earlier message again after a break, and undo the later one.
//
// The sessions' limits on unanswered publishes bound its size. Part of Streams. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include <absl/container/flat_hash_map.h>

#include "core/message/submitter.h"

namespace causeway::node {

class AnswerOrder {
public:
    explicit AnswerOrder(SubmitterEvents& events) : events_(events) {}

    // Calls SubmitterEvents::on_result(), now or after the connection's late answers.
    void deliver_in_order(const CommandTag& tag, ResultCode code, std::string_view detail) {
        if (answers_by_connection_.empty() || !try_queue_behind_late_answer(tag, code, detail)) {
            events_.on_result(tag, code, detail);
        }
    }
    // Makes the connection's further answers wait for this one. Returns its id, never 0.
    std::uint64_t reserve_answer(const CommandTag& tag, std::string_view detail);
    // Completes a late answer as kOk or as `lost`, and sends all answers that no longer wait.
    void complete_answer(const CommandTag& tag, std::uint64_t reservation_id, bool lost);

private:
    struct QueuedAnswer {
        CommandTag tag;
        ResultCode code{};
        std::string detail;
        std::uint64_t reservation_id = 0;  // 0: the answer is complete
        bool result_lost = false;
    };
    bool try_queue_behind_late_answer(const CommandTag& tag, ResultCode code,
                                      std::string_view detail);

    SubmitterEvents& events_;
    // No queue is empty.
    absl::flat_hash_map<std::uint64_t, std::deque<QueuedAnswer>> answers_by_connection_;
    std::uint64_t last_reservation_id_ = 0;
};

}  // namespace causeway::node
