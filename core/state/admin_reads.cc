// Answers operators' queries about sessions and retained messages (admin_commands.h).
#include <algorithm>
#include <iterator>

#include "core/message/body.h"
#include "core/message/records.h"
#include "core/message/topic.h"
#include "core/state/admin_commands.h"
#include "core/state/session/users.h"
#include "core/state/shadow/calls.h"
#include "core/state/table/rows.h"

namespace causeway::state {
namespace {

// A read scans at most this many rows and bytes, because apply waits meanwhile.
constexpr std::size_t kScannedRowsMax = 1'024;
constexpr std::size_t kScannedBytesMax = 1U << 20;

class PageBudget {
public:
    explicit PageBudget(std::uint32_t rows_max) : returned_rows_max_(rows_max) {}
    void count_scanned_row(std::size_t bytes) {
        ++scanned_rows_;
        scanned_bytes_ += bytes;
    }
    void count_returned_row(std::size_t bytes) {
        ++returned_rows_;
        returned_bytes_ += bytes;
    }
    // A full page goes on past rows that it would not return, so that no empty page follows it.
    [[nodiscard]] bool is_exhausted(bool would_return_row = true) const {
        return (returned_rows_ >= returned_rows_max_ && would_return_row) ||
               returned_bytes_ >= kRecordScanBytes || scanned_rows_ >= kScannedRowsMax ||
               scanned_bytes_ >= kScannedBytesMax;
    }

private:
    std::size_t returned_rows_max_;
    std::size_t returned_rows_ = 0;
    std::size_t returned_bytes_ = 0;
    std::size_t scanned_rows_ = 0;
    std::size_t scanned_bytes_ = 0;
};

session_admin::MessageView message_view_of(const Calendar& calendar, const ItemMessage& message,
                                           std::uint8_t qos, bool retain,
                                           std::size_t payload_max = session_admin::kPreviewBytes) {
    const std::string_view payload = parse_body(message.body).payload;
    return {.topic = std::string(message.topic),
            .publisher = std::string(message.client_id),
            .payload = std::string(payload.substr(0, payload_max)),
            .payload_bytes = payload.size(),
            .expires_at = calendar.date(calendar.end_of(message.expires_at)),
            .qos = qos,
            .retain = retain};
}

// Adds the subscriptions that match `topic`, or all if it is empty, and returns their bytes.
std::size_t add_matching_subscriptions(const Session& session, std::string_view topic,
                                       session_admin::SessionView& view) {
    std::size_t bytes = 0;
    for (const Subscription& held : session.subscriptions) {
        const auto shared = parse_shared_filter(held.filter);
        if (topic.empty() || topic_matches(shared ? shared->filter : held.filter, topic)) {
            view.subscriptions.push_back(
                {held.filter, held.identifier, held.qos, held.no_local, held.retain_as_published});
            bytes += held.filter.size();
        }
        if (bytes >= kRecordScanBytes) {
            break;
        }
    }
    return bytes;
}

// Decodes a retained message. Returns false if readers are not to see it.
bool decode_if_readable(const Context& context, std::string_view topic, std::string_view record,
                        RetainedRow& row) {
    return !context.is_ghost(topic) && decode(record, row) &&
           !context.has_expired(row.expires_at) &&
           !is_topic_of_unfinished_command(context.kv, topic);
}

}  // namespace

std::string AdminCommands::retained_body(std::string_view topic) const {
    std::string body;
    if (valid_topic_name(topic)) {
        retained_messages_.scan(topic, {}, [&](std::string_view, std::string_view record) {
            RetainedRow row;
            body = decode_if_readable(context_, topic, record, row) ? row.body : "";
            return false;
        });
    }
    return body;
}

session_admin::View AdminCommands::read(session_admin::Query query) const {
    using Kind = session_admin::Query::Kind;
    query.max = std::clamp<std::uint32_t>(query.max, 1, session_admin::kPageMax);
    session_admin::View view;
    switch (query.kind) {
        case Kind::kSessions:
            return list_sessions(query);
        case Kind::kSubscribers:
            return valid_topic_name(query.text) ? list_subscribers(query) : view;
        case Kind::kRetained:
        case Kind::kRetainedOne:
            return query.text.empty() || valid_topic_filter(query.text) ? list_retained(query)
                                                                        : view;
        case Kind::kLosses:
            view.losses = context_.meta.losses;
            break;
        case Kind::kNamed:
            for (const std::string& name : query.names) {
                if (const Session* session = session_parts_.table.find_by_client_id(name)) {
                    view.sessions.push_back(session_summary_view(*session));
                }
            }
            break;
        case Kind::kSession:
            if (const Session* session = session_parts_.table.find_by_client_id(query.text)) {
                view.sessions.push_back(session_detail_view(*session, query.max));
            }
            break;
    }
    if (view.sessions.size() == 1 && query.names.size() <= 1) {
        const Session& session = *session_parts_.table.find(view.sessions.front().id);
        view.user = session_parts_.users.user_of(session);
        view.filtered = session.rows.filtered;
    }
    return view;
}

session_admin::SessionView AdminCommands::session_summary_view(const Session& session) const {
    session_admin::SessionView view{
        .client_id = session.client_id,
        .id = session.id,
        .connected = session.connection.attached && command_channels_.alive(session.stream),
        .expiry_s = effective_expiry_s(context_, session),
        .expires_at = context_.calendar().date(session_end_time(context_, session)),
        .receive_maximum = session.connection.receive_maximum,
        .subscription_count = session.subscriptions.size(),
        .incoming = session.incoming.size()};
    if (const Inbox* inbox = session.inbox.get()) {
        const LogRange owed =
            session.rows.in_audience
                ? session_parts_.inbox_store.audience_logs().range_owed_to(session)
                : LogRange{};
        view.inbox_messages = inbox->messages + owed.count;
        view.inbox_bytes = inbox->bytes + owed.bytes;
        view.inbox_tail = inbox->tail + owed.count;
        view.in_flight = sent_count(session);
        view.dropped = inbox->dropped;
    }
    if (!view.connected && !context_.below_level_22()) {
        const auto opener = session_parts_.users.device_row_of(session);
        view.device = opener ? opener->device : session_parts_.users.user_of(session);
    }
    return view;
}

session_admin::SessionView AdminCommands::session_detail_view(const Session& session,
                                                              std::uint32_t messages) const {
    session_admin::SessionView view = session_summary_view(session);
    add_matching_subscriptions(session, {}, view);
    if (const Will* will = session.will.get()) {
        view.will = message_view_of(context_.calendar(), {will->topic, {}, will->body, 0},
                                    will->qos, will->retain);
        view.will_delay_s = will->delay_s;
        view.will_at = context_.calendar().date(session.will_at);
    }
    if (view.inbox_messages == 0) {
        return view;
    }
    PageBudget budget(messages);
    const auto show = [&](std::uint64_t n, std::string_view record) {
        Item item;
        ItemMessage message;
        std::string body;
        if (decode(record, item) && !item.received) {
            item_store_.message_of(item, body, message);
        }
        auto& shown = view.inbox.emplace_back(
            message_view_of(context_.calendar(), message, item.qos, item.retain));
        shown.n = n;
        shown.in_flight =
            item.received || (n <= session.inbox->cursor && view.inbox.size() <= view.in_flight);
        shown.received = item.received;
        budget.count_scanned_row(message.bytes());
        budget.count_returned_row(message.topic.size() + message.client_id.size());
        return !budget.is_exhausted();
    };
    session_parts_.inboxes.ranges().view_items(session, show);
    return view;
}

session_admin::View AdminCommands::list_sessions(const session_admin::Query& query) const {
    const SortedSessionLists& lists = session_parts_.table.sorted_lists();
    const SessionList& list = query.dropped   ? lists.with_dropped_messages
                              : query.backlog ? lists.with_backlog
                                              : lists.all;
    session_admin::View view;
    PageBudget budget(query.max);
    auto at =
        query.after < query.text ? list.lower_bound(query.text) : list.upper_bound(query.after);
    for (; at != list.end() && (*at)->client_id.starts_with(query.text); ++at) {
        const bool listed = (!query.backlog || ((*at)->rows.in_backlog &&
                                                session_summary_view(**at).inbox_messages != 0)) &&
                            !context_.is_ghost((*at)->client_id);
        if (budget.is_exhausted(listed)) {
            view.stopped_at = (*std::prev(at))->client_id;
            break;
        }
        budget.count_scanned_row(query.text.size());
        if (listed) {
            view.sessions.push_back(session_summary_view(**at));
            budget.count_returned_row((*at)->client_id.size());
        }
    }
    return view;
}

// The trie has no order, so each match is looked at, as it is for a publish to the topic.
session_admin::View AdminCommands::list_subscribers(const session_admin::Query& query) const {
    SessionList first;  // It holds one session more than a page.
    const auto offer = [&](const Session* session) {
        if (session == nullptr || session->client_id <= query.after ||
            context_.is_ghost(session->client_id)) {
            return;
        }
        if (first.size() <= query.max) {
            first.insert(session);
        } else if (ByClientId{}(session, *first.rbegin()) && first.insert(session).second) {
            first.erase(std::prev(first.end()));
        }
    };
    const auto offer_all = [&](const MatchTarget& target) {
        if (target.session != nullptr && target.session->rows.is_audience) {
            const Audience& audience =
                session_parts_.subscriptions.audiences().audience_of(*target.session);
            for (const auto& [id, place] : audience.places_by_member_id) {
                offer(session_parts_.table.find(id));
            }
            return;
        }
        offer(target.session);
        if (target.is_shared_subscription) {
            for (const Member& member :
                 session_parts_.subscription_groups.at(target.identifier).members) {
                offer(member.session);
            }
        }
    };
    session_parts_.subscription_index.match(query.text, offer_all, true);
    session_admin::View view;
    PageBudget budget(query.max);
    for (const Session* session : first) {
        if (budget.is_exhausted()) {
            view.stopped_at = view.sessions.back().client_id;
            break;
        }
        session_admin::SessionView& shown =
            view.sessions.emplace_back(session_summary_view(*session));
        budget.count_returned_row(session->client_id.size() +
                                  add_matching_subscriptions(*session, query.text, shown));
    }
    return view;
}

session_admin::View AdminCommands::list_retained(const session_admin::Query& query) const {
    const std::size_t payload_max = query.kind == session_admin::Query::Kind::kRetainedOne
                                        ? std::string_view::npos
                                        : session_admin::kPreviewBytes;
    session_admin::View view;
    PageBudget budget(query.max);
    std::string last;
    const auto show = [&](std::string_view topic, std::string_view record) {
        if (budget.is_exhausted(query.text.empty() || topic_matches(query.text, topic))) {
            view.stopped_at = last;
            return false;
        }
        last = topic;
        budget.count_scanned_row(topic.size() + record.size());
        RetainedRow row;
        if ((query.text.empty() || topic_matches(query.text, topic)) &&
            decode_if_readable(context_, topic, record, row)) {
            view.retained.push_back(message_view_of(
                context_.calendar(), {topic, row.client_id, row.body, row.expires_at}, row.qos,
                true, payload_max));
            budget.count_returned_row(topic.size() + row.client_id.size());
        }
        return true;
    };
    retained_messages_.scan(query.text.empty() ? "#" : query.text, query.after, show);
    return view;
}

}  // namespace causeway::state
