#include "core/state/admin_commands.h"

#include <algorithm>
#include <vector>

#include "core/state/shadow/calls.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// One command that clears an inbox scans at most this many items and bytes.
constexpr std::uint32_t kClearSliceItems = 1'024;
constexpr std::uint64_t kClearSliceBytes = 4U << 20;

}  // namespace

ResultCode AdminCommands::apply(const session_admin::Command& command, std::string& detail) {
    if (context_.below_level_5()) {
        return ResultCode::kInvalid;
    }
    session_admin::Answer answer;
    ResultCode code = ResultCode::kOk;
    if (command.action == session_admin::Command::Action::kForgetRetained) {
        if (std::ranges::any_of(command.names, [this](const std::string& topic) {
                return context_.has_moved(topic);
            })) {
            return ResultCode::kMoved;
        }
        for (const std::string& topic : command.names) {
            if (!is_topic_of_unfinished_command(context_.kv, topic) &&
                retained_messages_.erase(topic)) {
                ++answer.removed;
                retained_messages_.note_cleared(topic, context_.now());
            }
        }
    } else if (command.action == session_admin::Command::Action::kClearLosses &&
               !context_.below_level_21()) {
        if (context_.meta.losses.count() != command.upto) {
            return ResultCode::kStale;  // The operator has not seen all of them.
        }
        context_.meta.losses = {};
    } else {
        Session* session = session_parts_.table.find(command.session);
        code = ResultCode::kNotFound;
        if (session != nullptr) {
            Audiences& audiences = session_parts_.subscriptions.audiences();
            audiences.leave(*session);
            code = apply_to_session(*session, command, answer);
            if (Session* left = session_parts_.table.find(command.session)) {
                audiences.join(*left);
            }
        }
    }
    encode(answer, detail);
    return code;
}

ResultCode AdminCommands::apply_to_session(Session& session, const session_admin::Command& command,
                                           session_admin::Answer& answer) {
    switch (command.action) {
        case session_admin::Command::Action::kEndSession:
            answer.removed = session.inbox ? session.inbox->messages : 0;
            session_parts_.lifecycle.end_now(session);
            return ResultCode::kOk;
        case session_admin::Command::Action::kClearInbox:
            answer = session.inbox ? clear_inbox(session, command) : session_admin::Answer{};
            return ResultCode::kOk;
        case session_admin::Command::Action::kUnsubscribe:
            for (const std::string& filter : command.names) {
                answer.removed +=
                    session_parts_.subscriptions.remove_subscription(session, filter) ? 1 : 0;
            }
            return answer.removed == 0 ? ResultCode::kNotFound : ResultCode::kOk;
        default:
            return ResultCode::kInvalid;
    }
}

session_admin::Answer AdminCommands::clear_inbox(Session& session,
                                                 const session_admin::Command& command) {
    struct ItemToClear {
        std::uint64_t n;
        std::uint64_t body_id;
        std::uint64_t bytes;
        bool traced;
    };
    const Inbox& inbox = *session.inbox;
    const std::uint64_t first = session.connection.attached
                                    ? inbox.cursor
                                    : session_parts_.inbox_store.number_before_first_item(inbox);
    const std::uint64_t after = std::max(first, std::min(command.after, inbox.tail));
    std::vector<ItemToClear> found;
    session_admin::Answer answer;
    std::uint32_t looked_at = 0;
    std::uint64_t bytes = 0;
    session_parts_.inboxes.ranges().scan_and_unpack(
        session, after, [&](std::uint64_t n, std::string_view record) {
            if (n > command.upto) {
                return false;
            }
            Item item;
            if (decode(record, item) && !(item.qos == 2 && n <= inbox.pushed)) {
                found.push_back(
                    {n, item.body_id, held_bytes(item, record), steps::is_traced(item)});
            }
            bytes += held_bytes(item, record);
            answer.after = ++looked_at == kClearSliceItems || bytes >= kClearSliceBytes ? n : 0;
            return answer.after == 0;
        });
    for (const ItemToClear& item : found) {
        session_parts_.rule_events.emit_message_event(EventKind::kMessageDropped, session, item.n,
                                                      "cleared");
        if (item.traced) {
            steps::trace_removed_from_inbox(context_, item_store_, session, item.n,
                                            "an operator cleared its inbox");
        }
        session_parts_.inboxes.erase_inbox_item(session, item.n, item.body_id, item.bytes);
    }
    context_.counters().inbox.evicted += found.size();
    answer.removed = found.size();
    answer.left = inbox.messages;
    return answer;
}

}  // namespace causeway::state
