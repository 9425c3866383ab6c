// The descriptions (core/base/flat.h) of what commands, results and items carry inside their
// strings: docs/formats/commands.md. For the codec of core/message and test/formats only.
#pragma once

#include "core/base/flat.h"
#include "core/message/event.h"
#include "core/message/fold.h"
#include "core/message/output.h"
#include "core/message/peer.h"
#include "core/message/reread.h"
#include "core/message/session_queues.h"
#include "core/message/spread.h"
#include "core/message/topic.h"

namespace causeway {

void fields(auto& a, flat::Is<RouteOutput> auto& v) {
    a.fixed(
        "kind (1 queue, 2 republish, 3 sink, 4 observation, 5 stream, 6 capture, 7 shadow, "
        "8 parked, 9 rejection)",
        v.kind);
    a.check("one of these", v.kind >= RouteKind::kQueue && v.kind <= RouteKind::kRejection);
    a.string("target", v.target);
    a.string("key", v.key);
    a.string("body", v.body);
    a.varint("delay in s", v.delay_s);
    bool has_tags = !v.tags.empty();
    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("retain", v.retain),
             flat::bits<0x08>("has tags", has_tags));
    a.check("QoS ≤ 2", v.qos <= 2);
    a.when("has tags", has_tags, [&] { a.string("tags (a string each)", v.tags); });
}

void fields(auto& a, flat::Is<OpenAnswer> auto& v) {
    a.varint("epoch", v.epoch);
    a.varint("granted session expiry in s", v.session_expiry_interval_s);
    a.boolean("session present", v.session_present);
}

void fields(auto& a, flat::Is<RereadAnswer> auto& v) {
    a.varint("up to n", v.upto);
    a.list("messages", v.messages, flat::kAnyCount, [&](auto& message) {
        a.varint("n", message.n);
        a.boolean("retain", message.retain);
        a.list("subscription identifiers", message.subscription_ids, flat::kAnyCount);
        a.varint("expires at", message.expires_at);
        a.string("topic", message.topic);
        a.string("body", message.body);
    });
}

void fields(auto& a, flat::Is<SessionQueues::Queue> auto& v) {
    a.string("name", v.name);
    a.varint("subscription identifier", v.identifier);
    a.fixed("QoS", v.qos);
}

void fields(auto& a, flat::Is<SessionQueues> auto& v) {
    a.list("queues", v.queues, kSessionQueuesMax);
    a.when("there are queues", !v.queues.empty(), [&] {
        a.varint("first inbox number whose packet id may be in use", v.first);
        a.varint("last such number", v.last);
    });
    const bool has_more = !v.shared.empty() || v.is_gateway;
    a.trailing("an OPEN has resumed any, or more follows, from level 22", has_more, [&] {
        a.list("shared subscriptions", v.shared, kSharedSubscriptionsMax, [&](auto& one) {
            a.string("filter", one.filter);
            a.fixed("QoS", one.qos);
        });
        a.trailing("it is true", v.is_gateway,
                   [&] { a.boolean("the session has had sub-devices", v.is_gateway); });
    });
}

void fields(auto& a, flat::Is<QueueMessage> auto& v) {
    a.varint("n", v.n);
    a.varint("lease", v.lease);
    a.varint("sent at", v.sent_at);
    a.varint("first received at", v.first_received_at);
    a.varint("visible at", v.visible_at);
    a.varint("receive count", v.receive_count);
    a.string("key", v.key);
    a.string("topic", v.topic);
    a.string("client id", v.client_id);
    a.string("reason", v.reason);
    a.string("tags", v.tags);
    a.string("body", v.body);
}

void fields(auto& a, flat::Is<Event> auto& v) {
    a.fixed("kind (as in core/message/event.h)", v.kind);
    a.check("one of these", flat::integer_of(v.kind) < kEventNames.size());
    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("retain", v.retain),
             flat::bits<0x08>("session present", v.session_present),
             flat::bits<0x10>("clean start", v.clean_start),
             flat::bits<0x20>("the queue is a sink", v.is_sink));
    a.check("QoS ≤ 2", v.qos <= 2);
    a.varint("session epoch", v.session_epoch);
    a.varint("session expiry interval in s", v.session_expiry_interval_s);
    a.string("username", v.username);
    a.string("reason", v.reason);
    a.string("publisher's client id", v.from_client_id);
    a.string("queue", v.queue);
    a.string("dead letter queue", v.dead_letter);
    a.string("key", v.key);
    a.trailing("any of it is known, from level 4", !v.peer_host.empty() || !v.device.empty(), [&] {
        a.string("peer host", v.peer_host);
        a.trailing("the client is a device, from level 22", !v.device.empty(),
                   [&] { a.string("key of the device", v.device); });
    });
}

struct NumberedPeerItem {
    std::uint64_t n = 0;
    std::string_view item;
};

void fields(auto& a, flat::Is<NumberedPeerItem> auto& v) {
    a.varint("n", v.n);
    a.string("item", v.item);
}

void count_fields(auto& a, flat::Is<Presence> auto& v) {
    a.varint("members that are connected and have no backlog", v.ready);
    a.varint("members that are connected", v.connected);
    a.varint("members that are away and keep messages", v.keeping);
}

void room_fields(auto& a, flat::Is<Presence> auto& v) {
    a.varint("messages for which they have room", v.room);
    a.boolean("none is connected, and messages wait", v.has_backlog);
}

void fields(auto& a, flat::Is<Presence> auto& v) {
    count_fields(a, v);
    a.trailing("either is set, from level 22", v.room != 0 || v.has_backlog,
               [&] { room_fields(a, v); });
}

void fields_from_level_6(auto& a, flat::Is<PeerItem> auto& v) {
    using Kind = PeerItemKind;
    a.when("kind 10", v.kind == Kind::kMark, [&] { a.string("client id", v.client_id); });
    a.when("kind 10 or 11", v.kind == Kind::kMark || v.kind == Kind::kMarkPassed,
           [&] { a.varint("id of what waits (0: nothing)", v.session); });
    a.when("kind 12 to 14", v.kind >= Kind::kPageAsk && v.kind <= Kind::kPresence, [&] {
        a.string("filter", v.filter);
        a.check("a valid filter", [&] { return valid_topic_filter(v.filter); });
    });
    a.when("kind 12 or 13", v.kind == Kind::kPageAsk || v.kind == Kind::kPage, [&] {
        a.varint("session", v.session);
        a.string("after which topic", v.after);
    });
    a.when("kind 12", v.kind == Kind::kPageAsk, [&] { a.boolean("resumed", v.page.resumed); });
    a.when("kind 13", v.kind == Kind::kPage, [&] {
        a.string("up to which topic (empty: the end)", v.upto);
        a.string("messages (a string each, of kind 1)", v.page.messages);
    });
    a.when("kind 14", v.kind == Kind::kPresence, [&] { count_fields(a, v.presence); });
}

void trailing_fields(auto& a, flat::Is<PeerItem> auto& v) {
    using Kind = PeerItemKind;
    const bool group = v.kind == Kind::kGroup;
    const bool interest = v.kind == Kind::kInterestAdd;
    const bool publish = v.kind == Kind::kPublish;
    const bool page = v.kind == Kind::kPageAsk || v.kind == Kind::kPage;
    const bool presence = v.kind == Kind::kPresence;
    const bool is_set = (presence && (v.presence.room != 0 || v.presence.has_backlog)) ||
                        (group && !v.passed.empty()) || (interest && v.qos0_only) ||
                        (publish && (v.session != 0 || !v.holder.empty())) ||
                        (page && v.page.start != 0);
    a.when("kind 2, 3, 7 or 12 to 14", publish || interest || group || page || presence, [&] {
        a.trailing("it is set", is_set, [&] {
            a.when("kind 2 that is retained or replayed, from level 15", publish, [&] {
                a.varint("twice the time at which it was accepted, and 1 if it is replayed",
                         v.session);
            });
            a.when("kind 3, from level 13", interest,
                   [&] { a.boolean("only at QoS 0", v.qos0_only); });
            a.when("kind 7, from level 6", group,
                   [&] { a.string("sets that have passed it on (a varint each)", v.passed); });
            a.when("kind 12 or 13, from level 17", page,
                   [&] { a.varint("start of the replay", v.page.start); });
            a.when("kind 14, from level 22", presence, [&] { room_fields(a, v.presence); });
            a.when("kind 2", publish, [&] {
                a.trailing("it has one, from level 17", !v.holder.empty(),
                           [&] { a.string("holder", v.holder); });
            });
        });
    });
}

void fields(auto& a, flat::Is<PeerItem> auto& v) {
    using Kind = PeerItemKind;
    a.fixed("kind", v.kind);
    a.check("1 to 26", v.kind >= Kind::kMessage && v.kind <= Kind::kPresenceAsk);
    a.when("kind 26", v.kind == Kind::kPresenceAsk, [&] { a.string("filter", v.filter); });
    a.when("kind 25", v.kind == Kind::kDeviceDeleted,
           [&] { a.string("key of the device", v.body); });
    a.when("kind 24", v.kind == Kind::kSpread, [&] { a.string("spread notice", v.body); });
    a.when("kind 23", v.kind == Kind::kShortage,
           [&] { a.string("shortage (see state.md)", v.body); });
    a.when("kind 22", v.kind == Kind::kShadow, [&] {
        a.boolean("made by a rule of an event", v.from_event);
        a.string("request (see shadows.md)", v.body);
    });
    a.when("kind 21", v.kind == Kind::kCoverEnd, [&] { a.varint("cover", v.session); });
    a.when("kind 20", v.kind == Kind::kCovered, [&] { a.string("covered message", v.body); });
    a.when("kind 19", v.kind == Kind::kOutboxClear, [&] { a.string("sink", v.body); });
    a.when("kind 16", v.kind == Kind::kSplit, [&] { a.varint("child", v.session); });
    a.when("kind 15", v.kind == Kind::kStreaming, [&] { a.string("stream notice", v.body); });
    a.when("kind 8", v.kind == Kind::kQueue, [&] { a.string("queue command", v.body); });
    a.when("kind 9", v.kind == Kind::kObservation, [&] {
        a.constant("mark", std::uint8_t{0x40});
        a.boolean("made by a rule of an event", v.from_event);
        a.string("observation", v.body);
    });
    const bool plain = v.kind == Kind::kMessage || v.kind == Kind::kPublish;
    a.when("kind 5 or 6", v.kind == Kind::kRetainedAsk || v.kind == Kind::kRetained,
           [&] { a.varint("session", v.session); });
    a.when("kind 3 to 7", !plain && v.kind < Kind::kQueue, [&] {
        a.string("filter", v.filter);
        a.check("a valid filter; in kind 3 or 4 also a hint, or from level 18 a fold", [&] {
            const bool interest = v.kind <= Kind::kInterestDrop;
            return valid_topic_filter(v.filter.substr(interest && is_hint(v.filter) ? 1 : 0)) ||
                   (interest && parse_fold(v.filter).has_value());
        });
    });
    a.when("kind 1, 2, 6 or 7", plain || v.kind == Kind::kRetained || v.kind == Kind::kGroup, [&] {
        a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("retain", v.retain),
                 flat::bits<0x08>("retain only", v.served.all),
                 flat::bits<0x10>("made by a rule of an event", v.from_event),
                 flat::bits<0x20>("the client's will", v.will),
                 flat::bits<0x40>("groups are served, from level 16", v.served.groups));
        a.check("QoS ≤ 2", v.qos <= 2);
        a.varint("expires at", v.expires_at);
        a.varint("publisher epoch", v.publisher_epoch);
        a.string("client id", v.client_id);
        a.string("topic", v.topic);
        a.check("a valid topic", [&] { return valid_topic_name(v.topic); });
        a.string("body", v.body);
    });
    fields_from_level_6(a, v);
    trailing_fields(a, v);
}

}  // namespace causeway
