#include "core/state/admin_commands.h"

#include <algorithm>
#include <vector>

#include "core/state/shadow/calls.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// One command that clears an inbox scans at most this many items and bytes.
constexpr std::uint32_t kClearSlice = 1'024;
constexpr std::uint64_t kClearSliceBytes = 4U << 20;

}  // namespace

ResultCode AdminCommands::apply(const steer::Command& command, std::string& detail) {
    if (context_.below_level_5()) {
        return ResultCode::kInvalid;
    }
    steer::Answer answer;
    ResultCode code = ResultCode::kOk;
    if (command.action == steer::Command::Action::kForgetRetained) {
        if (std::ranges::any_of(command.names, [this](const std::string& topic) {
                return context_.has_moved(topic);
            })) {
            return ResultCode::kMoved;
        }
        for (const std::string& topic : command.names) {
            if (!is_open_request(context_.kv, topic) && retained_.erase(topic)) {
                ++answer.removed;
                retained_.note_cleared(topic, context_.now());
            }
        }
    } else if (command.action == steer::Command::Action::kClearLosses &&
               !context_.below_level_21()) {
        if (context_.meta.losses.count() != command.upto) {
            return ResultCode::kStale;  // The operator has not seen all of them.
        }
        context_.meta.losses = {};
    } else {
        Session* session = sessions_.table.find(command.session);
        code =
            session == nullptr ? ResultCode::kNotFound : change_session(*session, command, answer);
    }
    encode(answer, detail);
    return code;
}

ResultCode AdminCommands::change_session(Session& session, const steer::Command& command,
                                         steer::Answer& answer) {
    switch (command.action) {
        case steer::Command::Action::kEndSession:
            answer.removed = session.inbox ? session.inbox->messages : 0;
            sessions_.lifecycle.end_now(session);
            return ResultCode::kOk;
        case steer::Command::Action::kClearInbox:
            answer = session.inbox ? clear_inbox(session, command) : steer::Answer{};
            return ResultCode::kOk;
        case steer::Command::Action::kUnsubscribe:
            for (const std::string& filter : command.names) {
                answer.removed += sessions_.subscriptions.remove(session, filter) ? 1 : 0;
            }
            return answer.removed == 0 ? ResultCode::kNotFound : ResultCode::kOk;
        default:
            return ResultCode::kInvalid;
    }
}

steer::Answer AdminCommands::clear_inbox(Session& session, const steer::Command& command) {
    struct Found {
        std::uint64_t n;
        std::uint64_t body_id;
        std::uint64_t bytes;
        bool traced;
    };
    const Inbox& inbox = *session.inbox;
    const std::uint64_t first =
        session.connection.attached ? inbox.cursor : sessions_.store.before_first(inbox);
    const std::uint64_t after = std::max(first, std::min(command.after, inbox.tail));
    std::vector<Found> found;
    steer::Answer answer;
    std::uint32_t looked_at = 0;
    std::uint64_t bytes = 0;
    sessions_.store.scan(session, after, [&](std::uint64_t n, std::string_view record) {
        if (n > command.upto) {
            return false;
        }
        Item item;
        if (decode(record, item) && !(item.qos == 2 && n <= inbox.pushed)) {
            found.push_back({n, item.body_id, held_bytes(item, record), steps::is_traced(item)});
        }
        bytes += held_bytes(item, record);
        answer.after = ++looked_at == kClearSlice || bytes >= kClearSliceBytes ? n : 0;
        return answer.after == 0;
    });
    for (const Found& item : found) {
        sessions_.events.emit_message_event(EventKind::kMessageDropped, session, item.n, "cleared");
        if (item.traced) {
            steps::removed(context_, items_, session, item.n, "an operator cleared its inbox");
        }
        sessions_.inboxes.withdraw(session, item.n, item.body_id, item.bytes);
    }
    context_.counters().inbox.evicted += found.size();
    answer.removed = found.size();
    answer.left = inbox.messages;
    return answer;
}

}  // namespace causeway::state
