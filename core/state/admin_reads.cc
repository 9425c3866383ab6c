// Answers operators' queries about sessions and retained messages (admin_commands.h).
#include <algorithm>
#include <iterator>
#include <utility>

#include "core/message/body.h"
#include "core/message/records.h"
#include "core/message/topic.h"
#include "core/state/admin_commands.h"
#include "core/state/session/users.h"
#include "core/state/table/rows.h"

namespace causeway::state {
namespace {

// A read scans at most this many rows and bytes, because apply waits meanwhile.
constexpr std::size_t kScannedRowsMax = 1'024;
constexpr std::size_t kScannedBytesMax = 1U << 20;

class PageBudget {
public:
    explicit PageBudget(std::uint32_t rows_max) : rows_max_(rows_max) {}
    void look(std::size_t bytes) {
        ++looked_at_;
        looked_at_bytes_ += bytes;
    }
    void show(std::size_t bytes) {
        ++rows_;
        bytes_ += bytes;
    }
    [[nodiscard]] bool spent() const {
        return rows_ >= rows_max_ || bytes_ >= kRecordScanBytes || looked_at_ >= kScannedRowsMax ||
               looked_at_bytes_ >= kScannedBytesMax;
    }

private:
    std::size_t rows_max_;
    std::size_t rows_ = 0;
    std::size_t bytes_ = 0;
    std::size_t looked_at_ = 0;
    std::size_t looked_at_bytes_ = 0;
};

steer::MessageView message_view_of(const Calendar& calendar, const ItemMessage& message,
                                   std::uint8_t qos, bool retain,
                                   std::size_t payload_max = steer::kPreviewBytes) {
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
std::size_t show_subscriptions(const Session& session, std::string_view topic,
                               steer::SessionView& view) {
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

}  // namespace

steer::View AdminCommands::read(steer::Query query) const {
    using Kind = steer::Query::Kind;
    query.max = std::clamp<std::uint32_t>(query.max, 1, steer::kPageMax);
    steer::View view;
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
                if (const Session* session = sessions_.table.of_client(name)) {
                    view.sessions.push_back(summary_view(*session));
                }
            }
            break;
        case Kind::kSession:
            if (const Session* session = sessions_.table.of_client(query.text)) {
                view.sessions.push_back(detailed_view(*session, query.max));
            }
            break;
    }
    if (view.sessions.size() == 1 && query.names.size() <= 1) {
        const Session& session = *sessions_.table.find(view.sessions.front().id);
        view.user = sessions_.users.user_of(session);
        view.filtered = session.rows.filtered;
    }
    return view;
}

steer::SessionView AdminCommands::summary_view(const Session& session) const {
    steer::SessionView view{
        .client_id = session.client_id,
        .id = session.id,
        .connected = session.connection.attached && streams_.alive(session.stream),
        .expiry_s = expiry_of(context_, session),
        .expires_at = context_.calendar().date(session_end_of(context_, session)),
        .receive_maximum = session.connection.receive_maximum,
        .subscription_count = session.subscriptions.size(),
        .incoming = session.incoming.size()};
    if (const Inbox* inbox = session.inbox.get()) {
        view.inbox_messages = inbox->messages;
        view.inbox_bytes = inbox->bytes;
        view.inbox_tail = inbox->tail;
        view.in_flight = sent_count(session);
        view.dropped = inbox->dropped;
    }
    return view;
}

steer::SessionView AdminCommands::detailed_view(const Session& session,
                                                std::uint32_t messages) const {
    steer::SessionView view = summary_view(session);
    show_subscriptions(session, {}, view);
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
            items_.message_of(item, body, message);
        }
        auto& shown = view.inbox.emplace_back(
            message_view_of(context_.calendar(), message, item.qos, item.retain));
        shown.n = n;
        shown.in_flight =
            item.received || (n <= session.inbox->cursor && view.inbox.size() <= view.in_flight);
        shown.received = item.received;
        budget.look(message.bytes());
        budget.show(message.topic.size() + message.client_id.size());
        return !budget.spent();
    };
    sessions_.store.scan(session, sessions_.store.before_first(*session.inbox), show);
    return view;
}

steer::View AdminCommands::list_sessions(const steer::Query& query) const {
    const SessionLists& lists = sessions_.table.lists();
    const SessionList& list = query.dropped   ? lists.dropped
                              : query.backlog ? lists.backlog
                                              : lists.all;
    steer::View view;
    PageBudget budget(query.max);
    auto at =
        query.after < query.text ? list.lower_bound(query.text) : list.upper_bound(query.after);
    for (; at != list.end() && (*at)->client_id.starts_with(query.text); ++at) {
        if (budget.spent()) {
            view.stopped_at = (*std::prev(at))->client_id;
            break;
        }
        budget.look(query.text.size());
        if ((!query.backlog || (*at)->rows.in_backlog) && !context_.is_ghost((*at)->client_id)) {
            view.sessions.push_back(summary_view(**at));
            budget.show((*at)->client_id.size());
        }
    }
    return view;
}

// The trie has no order, so each match is looked at, as it is for a publish to the topic.
steer::View AdminCommands::list_subscribers(const steer::Query& query) const {
    SessionList first;  // one more than a page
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
    const auto offer_all = [&](const Target& target) {
        offer(target.session);
        if (target.shared) {
            for (const Member& member : sessions_.groups.at(target.identifier).members) {
                offer(member.session);
            }
        }
    };
    sessions_.index.match(query.text, offer_all, true);
    steer::View view;
    PageBudget budget(query.max);
    for (const Session* session : first) {
        if (budget.spent()) {
            view.stopped_at = view.sessions.back().client_id;
            break;
        }
        steer::SessionView& shown = view.sessions.emplace_back(summary_view(*session));
        budget.show(session->client_id.size() + show_subscriptions(*session, query.text, shown));
    }
    return view;
}

steer::View AdminCommands::list_retained(const steer::Query& query) const {
    const std::size_t payload_max = query.kind == steer::Query::Kind::kRetainedOne
                                        ? std::string_view::npos
                                        : steer::kPreviewBytes;
    steer::View view;
    PageBudget budget(query.max);
    std::string last;
    const auto show = [&](std::string_view topic, std::string_view record) {
        if (budget.spent()) {
            view.stopped_at = last;
            return false;
        }
        last = topic;
        budget.look(topic.size() + record.size());
        RetainedRow row;
        if ((query.text.empty() || topic_matches(query.text, topic)) && !context_.is_ghost(topic) &&
            decode(record, row) && !context_.has_expired(row.expires_at)) {
            view.retained.push_back(message_view_of(
                context_.calendar(), {topic, row.client_id, row.body, row.expires_at}, row.qos,
                true, payload_max));
            budget.show(topic.size() + row.client_id.size());
        }
        return true;
    };
    retained_.scan(query.text.empty() ? "#" : query.text, query.after, show);
    return view;
}

}  // namespace causeway::state
