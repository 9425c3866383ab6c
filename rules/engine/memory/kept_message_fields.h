// The description (core/base/flat.h) of a kept message: docs/formats/rule-state.md. For its codec
// and test/formats only.
#pragma once

#include "core/base/flat.h"
#include "rules/engine/memory/kept_message.h"

namespace causeway::rules {

// An optional field: a byte that says whether it is present, and then a string or a varint.
void maybe_field(auto& a, const char* name, auto& value) {
    bool there = value.has_value();
    a.boolean(name, there);
    a.optional(name, there, value);
}

void fields(auto& a, flat::Is<UserProperty> auto& v) {
    a.string("name", v.name);
    a.string("value", v.value);
}

void fields(auto& a, flat::Is<Failure> auto& v) {
    a.string("action", v.action);
    a.string("resource", v.resource);
    a.string("error", v.error);
}

void fields(auto& a, flat::Is<EventView> auto& v) {
    a.fixed("kind", v.kind);
    a.check("that of an event", flat::integer_of(v.kind) < kEventNames.size());
    a.boolean("has message", v.has_message);
    maybe_field(a, "reason", v.reason);
    maybe_field(a, "publisher's client id", v.from_clientid);
    maybe_field(a, "session present", v.session_present);
    maybe_field(a, "clean start", v.clean_start);
    maybe_field(a, "session expiry", v.session_expiry_s);
    maybe_field(a, "queue", v.queue);
    maybe_field(a, "sink", v.sink);
    maybe_field(a, "dead letter queue", v.dead_letter);
    maybe_field(a, "key", v.key);
    maybe_field(a, "rule", v.rule);
}

void fields(auto& a, flat::Is<KeptMessage> auto& v) {
    auto& m = v.view;
    bool has_birth = m.birth.has_value();
    a.packed(flat::bits<0x03>("QoS", m.qos), flat::bits<0x04>("retain", m.retain),
             flat::bits<0x08>("is an event", v.is_event),
             flat::bits<0x10>("has a birth's catalog", has_birth));
    a.string("id", m.id);
    a.string("node", m.node);
    a.string("payload", m.payload);
    a.string("mark of its trace", m.mark);
    a.varint("time stamp", m.timestamp_ms);
    a.varint("received at", m.received_at_ms);
    a.varint("session epoch", m.session_epoch);
    maybe_field(a, "username", m.username);
    maybe_field(a, "peer host", m.peerhost);
    maybe_field(a, "product", m.registry.product);
    maybe_field(a, "device", m.registry.device);
    a.string("the device's tags", m.registry.tags);
    maybe_field(a, "content type", m.properties.content_type);
    maybe_field(a, "response topic", m.properties.response_topic);
    maybe_field(a, "correlation data", m.properties.correlation_data);
    maybe_field(a, "message expiry", m.properties.message_expiry_s);
    a.list("user properties", v.properties, flat::kAnyCount);
    a.fixed("hops", m.republished.hops);
    a.list("hashes of the rules that made it", v.trail, flat::kAnyCount);
    a.when("is an event", v.is_event, [&] {
        fields(a, v.event);
        a.list("failures", v.failures, flat::kAnyCount);
    });
    a.optional("has a birth's catalog", has_birth, m.birth);
    a.trailing("its event has a cause, from level 22", v.event.cause.has_value(),
               [&] { maybe_field(a, "cause", v.event.cause); });
}

}  // namespace causeway::rules
