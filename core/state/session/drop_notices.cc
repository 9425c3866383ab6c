#include "core/state/session/drop_notices.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "core/message/body.h"
#include "core/message/topic.h"
#include "core/state/session/recipient.h"

namespace causeway::state {
namespace {

// A client that subscribes to this topic is notified of how many of its messages were dropped.
constexpr std::string_view kDropNoticeTopic = "$SYS/session/dropped";

bool matches_drop_notices(std::string_view filter) {
    return !is_shared_filter(filter) && topic_matches(filter, kDropNoticeTopic);
}

}  // namespace

void DropNotices::count_dropped(Session& session, std::uint32_t messages) {
    Inbox& inbox = *session.inbox;
    constexpr std::uint32_t kMax = std::numeric_limits<std::uint32_t>::max();
    inbox.dropped += context_.below_level_3() ? 0 : std::min(messages, kMax - inbox.dropped);
    context_.counters().inbox.evicted += messages;
    session_table_.mark_changed(session);
    context_.lose(Loss::kInboxFull, session.client_id, messages);
}

// The notice takes the place of the dropped messages, at QoS 0. It is repeated on the next
// connection unless the client acknowledged a later message. Until then a connection gets no second
// notice, because nobody could say which of the two the client has.
void DropNotices::send_notice(Session& session, std::uint64_t item_number) {
    Inbox& inbox = *session.inbox;
    if (inbox.dropped == 0 || inbox.told != 0) {
        return;
    }
    session_table_.mark_changed(session);
    inbox.told = inbox.dropped;
    inbox.told_before = 0;
    bool wanted = false;
    decltype(Delivery::subscription_ids) ids;
    for (const Subscription& held : session.subscriptions) {
        if (matches_drop_notices(held.filter)) {
            wanted = true;
            if (held.identifier != 0) {
                ids.push_back(held.identifier);  // [MQTT-3.3.4-3]
            }
        }
    }
    if (!wanted) {
        return;
    }
    inbox.told_before = static_cast<std::uint32_t>(item_number);
    auto& messages = context_.out->stream(session.stream).messages;
    const std::string body = make_body({}, std::to_string(inbox.told));
    messages.push_back(Message{SharedBytes::copy(kDropNoticeTopic), SharedBytes::copy(body), 0});
    add_delivery(*context_.out, session, static_cast<std::uint32_t>(messages.size() - 1))
        .subscription_ids = std::move(ids);
    context_.pushes.bytes += kDropNoticeTopic.size() + body.size();
}

void DropNotices::on_acknowledged(Inbox& inbox, std::uint64_t item_number) {
    // Numbers in flight are close together, so their lower 32 bits are enough to compare them.
    const auto behind =
        static_cast<std::int32_t>(static_cast<std::uint32_t>(item_number) - inbox.told_before);
    if (inbox.told_before != 0 && behind >= 0) {
        inbox.dropped -= inbox.told;
        inbox.told = 0;
        inbox.told_before = 0;
    }
}

void DropNotices::on_resumed(Inbox& inbox) {
    inbox.told = 0;
    inbox.told_before = 0;
}

void DropNotices::on_subscribed(Session& session, std::string_view filter) {
    Inbox* inbox = session.inbox.get();
    if (inbox != nullptr && inbox->told != 0 && inbox->told_before == 0 &&
        matches_drop_notices(filter)) {
        inbox->told = 0;
        session_table_.mark_changed(session);
    }
}

}  // namespace causeway::state
