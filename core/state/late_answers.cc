#include "core/state/late_answers.h"

#include <optional>
#include <utility>

namespace causeway::state {
namespace {

constexpr char kUnspecifiedError = '\x80';

}  // namespace

ResultCode LateAnswers::await_wills(const Open& command, const CommandHeader& header,
                                    const std::string& answer) {
    AskedSets on = peers_.wills_of(command.client_id);
    if (on.empty() || !interests_.may_wait()) {
        return ResultCode::kOk;
    }
    const Session& session = *table_.of_client(command.client_id);
    WaitingSubscribe waiting;
    waiting.id = interests_.next_id();
    waiting.session = session.id;
    waiting.nonce = session.nonce;
    waiting.epoch = session.epoch;
    waiting.seq = header.seq;
    waiting.deadline = context_.now() + kSubscribeWaitMs;
    waiting.detail = answer;
    waiting.filters.push_back(WaitingFilter{0, {}, std::move(on)});
    interests_.wait(std::move(waiting));
    return ResultCode::kLater;
}

void LateAnswers::peer_applied(GroupId set, std::uint64_t upto) {
    for (const WaitingSubscribe& waiting : interests_.acknowledged(set, upto)) {
        settle(waiting);
    }
}

bool LateAnswers::still_asks(const WaitingSubscribe& waiting, const Session& session) const {
    return session.attached && session.epoch == waiting.epoch && streams_.alive(session.stream);
}

void LateAnswers::settle(const WaitingSubscribe& waiting) {
    Session* session = table_.find(waiting.session);
    if (session == nullptr) {
        return;
    }
    for (const WaitingFilter& filter : waiting.filters) {
        subscriptions_.confirm(*session, filter.filter, waiting.id);
    }
    if (still_asks(waiting, *session)) {
        context_.out->stream(session->stream)
            .settled.push_back(Settled{waiting.nonce, waiting.epoch, waiting.seq, waiting.detail});
    }
}

// What is still not applied everywhere is refused and taken back, unless a newer SUBSCRIBE waits
// for it, or nobody is there to be told: then the session keeps it, as if the answer had been lost.
void LateAnswers::on_timer(std::uint64_t id) {
    std::optional<WaitingSubscribe> waiting = interests_.expired(id);
    if (!waiting) {
        return;
    }
    Session* session = table_.find(waiting->session);
    if (session != nullptr && still_asks(*waiting, *session)) {
        for (const WaitingFilter& filter : waiting->filters) {
            if (filter.filter.empty() || interests_.applied(filter)) {
                continue;  // an OPEN is not refused for what it waited for
            }
            waiting->detail[filter.at] = kUnspecifiedError;
            ++context_.counters().subscribes_timed_out;
            subscriptions_.take_back(*session, filter.filter, id);
        }
    }
    settle(*waiting);
}

}  // namespace causeway::state
