#include "core/state/session/events.h"

#include <string>

#include "core/state/session/tenants.h"
#include "core/state/table/rows.h"
#include "core/state/table/tables.h"

namespace causeway::state {
namespace {

constexpr EventMask kEventsWithLogin =
    mask_of(EventKind::kClientDisconnected) | mask_of(EventKind::kSessionSubscribed) |
    mask_of(EventKind::kSessionUnsubscribed) | mask_of(EventKind::kMessageDelivered) |
    mask_of(EventKind::kMessageAcked) | mask_of(EventKind::kMessageDropped);

Event event_of(EventKind kind, const Session& session) {
    Event event;
    event.kind = kind;
    event.client_id = session.client_id;
    event.session_epoch = session.epoch;
    return event;
}

}  // namespace

void RuleEvents::store_login(Session& session, const Open& command) {
    const bool wanted =
        !context_.below_level_5() && (context_.meta.limits.events & kEventsWithLogin) != 0;
    const std::string_view device = authenticated_device_of(command);
    // A rule that is deployed later must still learn which device has left.
    const bool is_implied = device.empty() || device == session.client_id ||
                            (session.holder != nullptr && device == device_key_of(session));
    if (!wanted && is_implied) {
        return forget_login(session);
    }
    std::string row;
    encode(SessionLoginRow{command.username, command.peer_host, device}, row);
    context_.kv.put(key_of(Table::kLogin, session.id), row);
    session.login.has_row = true;
}

void RuleEvents::forget_login(Session& session) {
    if (session.login.has_row) {
        context_.kv.erase(key_of(Table::kLogin, session.id));
        session.login.has_row = false;
    }
}

std::string_view RuleEvents::peer_host_of(const Open& command) const {
    return context_.below_level_5() ? std::string_view{} : command.peer_host;
}

std::string_view RuleEvents::authenticated_device_of(const Open& command) const {
    return context_.below_level_22() ? std::string_view{} : command.opener.device;
}

void RuleEvents::emit_with_login(Event event, const Session& session) {
    if (!context_.wants(event.kind)) {
        return;
    }
    std::string row;
    SessionLoginRow login;
    const std::string holder = device_key_of(session);
    event.device = session.identity > kAnonymous ? std::string_view{holder} : std::string_view{};
    if (session.login.has_row && context_.kv.get(key_of(Table::kLogin, session.id), row) &&
        decode(row, login)) {
        event.username = login.username;
        event.peer_host = login.peer_host;
        event.device = login.device;
    }
    queues_.emit(event, holder);
}

void RuleEvents::emit_connected_event(const Session& session, const Open& command) {
    for (const EventKind kind : {EventKind::kClientConnected, EventKind::kClientConnack}) {
        if (!context_.wants(kind)) {
            continue;
        }
        Event event = event_of(kind, session);
        event.username = command.username;
        event.peer_host = peer_host_of(command);
        event.device = authenticated_device_of(command);
        event.reason = kind == EventKind::kClientConnack ? "success" : "";
        event.session_present = session.connection.present;
        event.clean_start = command.clean_start;
        event.session_expiry_interval_s = session.expiry_s;
        queues_.emit(event, command.opener.device);
    }
}

void RuleEvents::emit_connect_refused_event(const Open& command, std::string_view why) {
    Event event;
    event.kind = EventKind::kClientConnack;
    event.client_id = command.client_id;
    event.username = command.username;
    event.peer_host = peer_host_of(command);
    event.device = authenticated_device_of(command);
    event.reason = why;
    event.clean_start = command.clean_start;
    event.session_expiry_interval_s = command.session_expiry_interval_s;
    queues_.emit(event, command.opener.device);
}

void RuleEvents::emit_disconnected_event(const Session& session, std::string_view why,
                                         std::string_view cause) {
    Event event = event_of(EventKind::kClientDisconnected, session);
    event.key = context_.below_level_22() ? std::string_view{} : cause;
    event.reason = why;
    event.session_expiry_interval_s = session.expiry_s;
    emit_with_login(event, session);
}

void RuleEvents::emit_sub_device_event(const Session& session, std::string_view gateway,
                                       const SubDeviceChanges::Change& change) {
    Event event = event_of(change.offline_reason.empty() ? EventKind::kClientConnected
                                                         : EventKind::kClientDisconnected,
                           session);
    event.client_id = event.device = change.device;
    event.from_client_id = gateway;
    event.reason = change.offline_reason;
    queues_.emit(event, change.device);
}

void RuleEvents::emit_subscription_event(EventKind kind, const Session& session,
                                         std::string_view filter, std::uint8_t qos) {
    Event event = event_of(kind, session);
    event.topic = filter;
    event.qos = qos;
    emit_with_login(event, session);
}

void RuleEvents::emit_message_event(EventKind kind, const Session& session, const Item& item,
                  const ItemMessage& message, std::string_view why) {
    if (item.from_event || !context_.wants(kind)) {
        return;
    }
    Event event = event_of(kind, session);
    event.reason = why;
    event.topic = message.topic;
    event.body = message.body;
    event.from_client_id = message.client_id;
    event.qos = item.qos;
    event.retain = item.retain;
    emit_with_login(event, session);
}

void RuleEvents::emit_message_event(EventKind kind, const Session& session, std::uint64_t n,
                                std::string_view why) {
    if (!context_.wants(kind)) {
        return;
    }
    std::string record;
    std::string body;
    Item item;
    ItemMessage message;
    if (item_store_.get(session.id, n, record, item) && !item.received &&
        item_store_.message_of(item, body, message)) {
        emit_message_event(kind, session, item, message, why);
    }
}

}  // namespace causeway::state
