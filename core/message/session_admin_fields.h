// The descriptions (core/base/flat.h) of session_admin.h: docs/formats/commands.md. For its codec
// and test/formats only.
#pragma once

#include "core/base/flat.h"
#include "core/message/session_admin.h"

namespace causeway::session_admin {

void fields(auto& a, flat::Is<Query> auto& v) {
    a.fixed("kind", v.kind);
    a.string("text", v.text);
    a.string("after", v.after);
    a.varint("max", v.max);
    a.packed(flat::bits<0x01>("backlog", v.backlog), flat::bits<0x02>("dropped", v.dropped));
    a.list("client ids", v.names, kPageMax);
}

void fields(auto& a, flat::Is<MessageView> auto& v) {
    a.string("topic", v.topic);
    a.string("publisher", v.publisher);
    a.string("beginning of the payload", v.payload);
    a.varint("payload bytes", v.payload_bytes);
    a.varint("expires at", v.expires_at);
    a.varint("n", v.n);
    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("retain", v.retain),
             flat::bits<0x08>("in flight", v.in_flight), flat::bits<0x10>("received", v.received));
}

void fields(auto& a, flat::Is<SubscriptionView> auto& v) {
    a.string("filter", v.filter);
    a.varint("identifier", v.identifier);
    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("no local", v.no_local),
             flat::bits<0x08>("retain as published", v.retain_as_published));
}

void fields(auto& a, flat::Is<SessionView> auto& v) {
    bool has_will = v.will.has_value();
    bool has_device = !v.device.empty();
    a.string("client id", v.client_id);
    a.varint("id", v.id);
    a.packed(flat::bits<0x01>("connected", v.connected), flat::bits<0x02>("has will", has_will),
             flat::bits<0x04>("has device, from level 22", has_device));
    a.varint("expiry in s", v.expiry_s);
    a.varint("expires at", v.expires_at);
    a.varint("receive maximum", v.receive_maximum);
    a.varint("count of subscriptions", v.subscription_count);
    a.varint("QoS 2 publishes not released", v.incoming);
    a.varint("inbox messages", v.inbox_messages);
    a.varint("inbox bytes", v.inbox_bytes);
    a.varint("inbox tail", v.inbox_tail);
    a.varint("in flight", v.in_flight);
    a.varint("dropped", v.dropped);
    a.varint("will delay in s", v.will_delay_s);
    a.varint("will at", v.will_at);
    a.optional("has will", has_will, v.will);
    a.list("subscriptions", v.subscriptions, flat::kAnyCount);
    a.list("inbox", v.inbox, kPageMax);
    a.when("has device", has_device, [&] { a.string("device", v.device); });
}

void fields(auto& a, flat::Is<View> auto& v) {
    a.string("stopped at", v.stopped_at);
    a.list("sessions", v.sessions, kPageMax);
    a.list("retained", v.retained, kPageMax);
    a.trailing("any of it is set", !v.user.empty() || v.filtered || !v.losses.empty(), [&] {
        a.string("user of the one session", v.user);
        a.boolean("it has a read filter", v.filtered);
        a.trailing("there are losses", !v.losses.empty(), [&] { fields(a, v.losses); });
    });
}

void fields(auto& a, flat::Is<Command> auto& v) {
    a.fixed("action", v.action);
    a.varint("session id", v.session);
    a.varint("after", v.after);
    a.varint("upto", v.upto);
    a.list("filters or topics", v.names, kPageMax);
}

void fields(auto& a, flat::Is<Answer> auto& v) {
    a.varint("removed", v.removed);
    a.varint("left", v.left);
    a.varint("after (0: done)", v.after);
}

}  // namespace causeway::session_admin
