// A message on its way to subscribers, as views into the entry or a record.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/calendar.h"
#include "core/message/peer.h"

namespace causeway::state {

struct Outgoing {
    std::string_view topic;
    std::string_view body;
    std::string_view client_id;
    SetMs expires_at = 0;
    std::uint64_t publisher_epoch = 0;  // for no-local; 0: nobody's
    std::uint8_t qos = 0;
    bool retain = false;
    bool from_event = false;  // made by a rule of an event: makes no event itself
    bool will = false;        // the next connection of `client_id` waits for its copies
    bool replayed = false;    // another campus has accepted it first
    bool groups_served = false;  // the publisher's home has served the shared subscriptions
    SetMs first_at = 0;       // when that or another set did; 0: now
    std::string_view holder{};  // whose it is once it is retained (core/message/usage.h)
};

// The message of a publish, at QoS 0.
inline Outgoing qos0_message_of(const Publish& command, SetMs now) {
    Outgoing message;
    message.topic = command.topic;
    message.body = command.body;
    message.client_id = command.client_id;
    message.publisher_epoch = command.epoch;
    message.retain = command.retain;
    message.holder = command.holder;
    message.expires_at = command.expiry_s == 0 ? 0 : now + std::uint64_t{command.expiry_s} * 1000;
    return message;
}

// The same as an item for another set. Its times are dates, on which sets agree.
inline PeerItem peer_item_of(const Outgoing& message, PeerItemKind kind, const Calendar& calendar) {
    PeerItem item;
    item.kind = kind;
    item.topic = message.topic;
    item.body = message.body;
    item.client_id = message.client_id;
    item.expires_at = calendar.date(calendar.end_of(message.expires_at));
    item.publisher_epoch = message.publisher_epoch;
    item.qos = message.qos;
    item.retain = message.retain;
    item.from_event = message.from_event;
    item.will = message.will && kind == PeerItemKind::kMessage;
    if (kind == PeerItemKind::kPublish) {
        item.session = 2 * calendar.date(message.first_at) + (message.replayed ? 1 : 0);
        item.served.groups = message.groups_served;
        item.holder = message.retain ? message.holder : std::string_view();
    }
    return item;
}

// And back.
inline Outgoing outgoing_of(const PeerItem& item, const Calendar& calendar, SetMs now) {
    Outgoing message;
    message.topic = item.topic;
    message.body = item.body;
    message.client_id = item.client_id;
    message.expires_at = calendar.time_of(item.expires_at);
    message.publisher_epoch = item.publisher_epoch;
    message.qos = item.qos;
    message.retain = item.retain;
    message.from_event = item.from_event;
    if (item.kind == PeerItemKind::kPublish) {
        message.first_at = calendar.past_time_of(item.session / 2, now);
        message.replayed = item.session % 2 == 1;
        message.groups_served = item.served.groups;
        message.holder = item.holder;
    }
    return message;
}

}  // namespace causeway::state
