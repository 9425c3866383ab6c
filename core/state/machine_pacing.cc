// Applies the commands by which a gateway paces the messages to a connection.
#include <algorithm>
#include <deque>
#include <string>

#include "core/base/hash.h"
#include "core/message/reread.h"
#include "core/state/machine_parts.h"
#include "core/state/table/rows.h"

namespace causeway::state {
namespace {

void reread_retained(const Retained& retained, const Reread& command, std::string& detail) {
    RereadAnswer answer;
    std::string record;
    if (!has_wildcard(command.topic)) {
        retained.scan(command.topic, {}, [&record](std::string_view, std::string_view row) {
            record = row;
            return false;
        });
    }
    RetainedRow row;
    if (!record.empty() && decode(record, row) && hash64(row.body) == command.hash) {
        answer.messages.push_back({.body = row.body});
    }
    encode(answer, detail);
}

void reread_items(const Items& items, const Calendar& calendar, const Session& session,
                  const Reread& command, std::string& detail) {
    RereadAnswer answer{command.last};
    std::deque<std::string> records;  // The answer points into these records.
    std::uint64_t bytes = 0;
    const auto take = [&](std::uint64_t n, std::string_view record) {
        Item item;
        ItemMessage message;
        if (!decode(records.emplace_back(record), item) || item.received ||
            !items.message_of(item, records.emplace_back(), message)) {
            return true;
        }
        const RereadMessage next{n,
                                 item.retain,
                                 item.subscription_ids,
                                 calendar.end_of(message.expires_at),
                                 message.topic,
                                 message.body};
        bytes += next.bytes();
        if (bytes > command.bytes_max && !answer.messages.empty()) {
            answer.upto = n - 1;
            return false;
        }
        answer.messages.push_back(next);
        return true;
    };
    if (session.inbox && command.first <= std::min(command.last, session.inbox->cursor)) {
        items.scan(session.id, command.first, std::min(command.last, session.inbox->cursor), take);
    }
    encode(answer, detail);
}

}  // namespace

ResultCode Machine::Parts::apply_delivery_pacing_command(const CommandHeader& header,
                                                         ByteReader& in, std::string& detail) {
    if (header.kind == CommandKind::kNextPage) {
        NextPage command;
        if (!decode(in, command) || context.below_level_12()) {
            return ResultCode::kInvalid;
        }
        Session* session = sessions.table.find_by_connection(command.epoch, header.stream);
        if (session == nullptr) {
            return ResultCode::kStale;
        }
        retained_replays.start_next_page(*session);
        sessions.shared_subscriptions.on_attached(*session);
        return ResultCode::kOk;
    }
    Reread command;
    if (!decode(in, command) || context.below_level_22()) {
        return ResultCode::kInvalid;
    }
    if (!command.topic.empty()) {
        if (context.has_moved(command.topic)) {
            return ResultCode::kMoved;
        }
        reread_retained(retained, command, detail);
        return ResultCode::kOk;
    }
    Session* session = sessions.table.find_by_connection(command.epoch, header.stream);
    if (session == nullptr) {
        return ResultCode::kStale;
    }
    sessions.inbox_store.write_rows_in_flight(*session);
    reread_items(items, context.calendar(), *session, command, detail);
    return ResultCode::kOk;
}

}  // namespace causeway::state
