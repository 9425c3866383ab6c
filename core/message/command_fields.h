// The descriptions (core/base/flat.h) of the commands of a set: docs/formats/commands.md. For the
// codec of core/message and test/formats only.
#pragma once

#include <cstdint>
#include <vector>

#include "core/base/flat.h"
#include "core/message/campus.h"
#include "core/message/clock.h"
#include "core/message/command.h"
#include "core/message/command_parts.h"
#include "core/message/cover.h"
#include "core/message/erasure.h"
#include "core/message/peer.h"
#include "core/message/reread.h"
#include "core/message/run.h"
#include "core/message/seen.h"
#include "core/message/split.h"
#include "core/message/spread.h"
#include "core/message/sub_devices.h"
#include "core/message/usage_fields.h"

namespace causeway {

// A list longer than this is not one of our makers'.
inline constexpr std::size_t kCommandListMax = 65536;

void fields(auto& a, flat::Is<EntryHead> auto& v) {
    a.constant("version", kEntryVersion);
    a.fixed("set time in ms", v.time);
}

[[gnu::flatten]] void fields(auto& a, flat::Is<CommandHeader> auto& v) {
    a.fixed("kind", v.kind);
    a.varint("stream", v.stream);
    a.varint("seq", v.seq);
    a.varint("behind", v.behind);
}

// --- streams and the leader's own ---------------------------------------------------------------

void fields(auto& a, flat::Is<Hello> auto& v) {
    a.fixed("node", v.node);
    a.fixed("boot", v.boot);
    a.varint("loop", v.loop);
    a.fixed("nonce", v.nonce);
}

void fields(auto& a, flat::Is<GatewayDown> auto& v) { a.varint("stream", v.stream); }

void fields(auto& a, flat::Is<LeaderStep> auto& v) {
    a.trailing("quiet", v.quiet, [&] { a.boolean("quiet", v.quiet); });
}

void fields(auto& a, flat::Is<Refused> auto& v) {
    a.fixed("result", v.code);
    a.trailing("it stands for a device's publish", v.packet_id != 0 || v.publisher != 0, [&] {
        a.varint("epoch", v.epoch);
        a.fixed("packet id (QoS 2, else 0)", v.packet_id);
        a.fixed("hash of the client id with the epoch as seed", v.publisher);
        a.trailing("it has a packet id, from level 2", v.mark.packet != 0, [&] {
            a.fixed("hash of client id and packet id", v.mark.packet);
            a.fixed("hash of connection, topic and QoS", v.mark.flow);
            a.fixed("hash of topic, QoS and body", v.mark.content);
            a.boolean("sent again", v.mark.resent);
        });
    });
}

void fields(auto& a, flat::Is<StateLimits> auto& v) {
    a.varint("sessions max", v.sessions_max);
    a.varint("subscriptions per session max", v.subscriptions_per_session_max);
    a.varint("session expiry max in s", v.session_expiry_max_s);
    a.varint("inbox messages max", v.inbox.messages_max);
    a.varint("inbox bytes max", v.inbox.bytes_max);
    a.varint("retained messages max", v.retained.messages_max);
    a.varint("retained bytes max", v.retained.bytes_max);
    a.varint("queue messages max", v.queue.messages_max);
    a.varint("queue bytes max", v.queue.bytes_max);
    a.varint("outbox messages max", v.outbox.messages_max);
    a.varint("outbox bytes max", v.outbox.bytes_max);
    a.appended([&] {
        a.varint("peer messages max", v.peer.messages_max);
        a.varint("peer bytes max", v.peer.bytes_max);
        a.varint("fences max", v.fences_max);
        a.varint("waiting subscribes max", v.waiting_subscribes_max);
    });
    a.appended([&] { a.varint("mask of the events that are made", v.events); });
    a.appended([&] {
        a.varint("records max", v.records.count_max);
        a.varint("records bytes max", v.records.bytes_max);
    });
    a.since(1, [&] {
        a.varint("level", v.level);
        a.varint("all inboxes bytes max", v.all_inboxes_bytes_max);
    });
    a.since(7, [&] { a.boolean("wills skip the rules", v.wills_skip_rules); });
    a.since(8, [&] { a.varint("streams bytes max", v.streams_bytes_max); });
    a.since(10, [&] { a.varint("cover bytes max", v.cover_bytes_max); });
    a.since(13, [&] { a.boolean("the leader's disk is nearly full", v.disk_low); });
    a.since(14, [&] { a.varint("parked bytes max (1: nothing is parked)", v.parked_bytes_max); });
    a.since(17, [&] { a.varint("queues bytes max", v.queues_bytes_max); });
    a.since(18, [&] { a.varint("unfolded filters max", v.peer.unfolded_filters_max); });
    a.since(22, [&] {
        a.boolean("full inboxes may drop", v.inboxes_yield);
        a.varint("session abandoned after in s", v.session_abandoned_after_s);
    });
}

// --- sessions -----------------------------------------------------------------------------------

void fields(auto& a, flat::Is<WillView> auto& v) {
    a.string("topic", v.topic);
    a.string("body", v.body);
    a.varint("delay in s", v.delay_s);
    a.varint("message expiry in s", v.expiry_s);
    a.packed(flat::bits<0x03>("QoS", v.qos));
    a.check("QoS ≤ 2", v.qos <= 2);
    a.boolean("retain", v.retain);
}

void fields(auto& a, flat::Is<Open> auto& v) {
    a.string("client id", v.client_id);
    a.string("username", v.username);
    a.fixed("nonce", v.nonce);
    a.varint("session expiry interval in s", v.session_expiry_interval_s);
    a.fixed("receive maximum", v.receive_maximum);
    a.boolean("clean start", v.clean_start);
    bool has_will = v.will.has_value();
    a.boolean("has will", has_will);
    a.optional("has will", has_will, v.will);
    a.trailing("any of it is known", !v.peer_host.empty() || v.opener.known(), [&] {
        a.string("peer host", v.peer_host);
        a.trailing("it is a device, or has a read filter or an identity", v.opener.known(), [&] {
            a.string("key of the device", v.opener.device);
            a.packed(flat::bits<0x01>("it is a user", v.opener.user),
                     flat::bits<0x02>("the client id is its own", v.opener.own_id),
                     flat::bits<0x04>("its full inbox refuses, from level 13",
                                      v.opener.refuse_when_full));
            a.varint("sessions max of the user (0: no limit)", v.opener.sessions_max);
            a.string("read filter", v.opener.readable);
            const bool more = v.opener.incarnation != 0 || v.opener.is_proven();
            a.trailing("it is told, from level 15, or more follows", more, [&] {
                a.varint("incarnation (1: it has no record, 2: its record has none)",
                         v.opener.incarnation);
                a.boolean("it takes commands", v.opener.takes_commands);
                a.trailing("it has proven a name, from level 22", v.opener.is_proven(), [&] {
                    a.fixed("its identity", v.opener.identity);
                    a.boolean("the client id is that name", v.opener.named_id);
                });
            });
        });
    });
}

void fields(auto& a, flat::Is<Readable> auto& v) {
    a.varint("epoch", v.epoch);
    a.string("read filter", v.filter);
}

void fields(auto& a, flat::Is<SubDeviceChanges> auto& v) {
    a.varint("epoch", v.epoch);
    a.string("key of the gateway", v.gateway);
    a.list("changes", v.changes, SubDeviceChanges::kChangesMax, [&](auto& change) {
        a.string("key of the device", change.device);
        a.check("not empty", !change.device.empty());
        a.string("why it is offline (empty: it is online)", change.offline_reason);
    });
}

void fields(auto& a, flat::Is<Close> auto& v) {
    a.varint("epoch", v.epoch);
    a.fixed("reason (0 normal, 1 with will, 2 lost)", v.reason);
    a.check("one of these", v.reason <= CloseReason::kLost);
    bool changes = v.session_expiry_interval_s.has_value();
    a.boolean("new session expiry", changes);
    a.optional("new session expiry", changes, v.session_expiry_interval_s);
    a.trailing("the client has not said goodbye, from level 22", !v.cause.empty(),
               [&] { a.string("cause", v.cause); });
}

void fields(auto& a, flat::Is<Release> auto& v) {
    a.varint("epoch", v.epoch);
    a.fixed("packet id", v.packet_id);
}

void fields(auto& a, flat::Is<SubscriptionRequest> auto& v) {
    a.string("filter", v.filter);
    a.varint("identifier", v.identifier);
    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x08>("no local", v.no_local),
             flat::bits<0x10>("retain as published", v.retain_as_published),
             flat::bits<0xE0>("retain handling", v.retain_handling));
    a.check("QoS and retain handling ≤ 2", v.qos <= 2 && v.retain_handling <= 2);
}

void fields(auto& a, flat::Is<Subscribe> auto& v) {
    a.varint("epoch", v.epoch);
    a.list("subscriptions", v.filters, kCommandListMax);
}

void fields(auto& a, flat::Is<Unsubscribe> auto& v) {
    a.varint("epoch", v.epoch);
    a.list("filters", v.filters, kCommandListMax);
}

void fields(auto& a, flat::Is<AckRange> auto& v) {
    a.varint("epoch", v.epoch);
    a.varint("first n", v.first);
    a.varint("last n (inclusive)", v.last);
}

void fields(auto& a, flat::Is<Ack> auto& v) { a.list("ranges", v.ranges, kCommandListMax); }

void fields(auto& a, flat::Is<Received> auto& v) {
    a.varint("epoch", v.epoch);
    a.varint("n", v.n);
}

void fields(auto& a, flat::Is<NextPage> auto& v) { a.varint("epoch", v.epoch); }

// --- publishing ---------------------------------------------------------------------------------

// Always the last tag, so that the leader can cut it off.
inline constexpr std::uint8_t kTagRouterContext = 3;

// The tags that the leader adds for what the rules made of a message, and `more`.
void routed_tags(auto& a, auto& v, const auto&... more) {
    a.tags(flat::tag(1, !v.outputs.empty(), [&](auto& in) { in.rest("route outputs", v.outputs); }),
           flat::tag(2, v.rule_version != 0,
                     [&](auto& in) { in.varint("rule version", v.rule_version); }),
           more...);
}

auto holder_tag(auto& holder) {
    return flat::tag(8, !holder.empty(),
                     [&holder](auto& in) { in.rest("holder, from level 17", holder); });
}

[[gnu::flatten]] void fields_before_tags(auto& a, flat::Is<Publish> auto& v) {
    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("retain", v.retain),
             flat::bits<0x08>("outputs only", v.outputs_only),
             flat::bits<0x10>("subscribers get it all the same, from level 6", v.qos0.live),
             flat::bits<0x20>("its prefix is spread, from level 16", v.at_home));
    a.check("QoS ≤ 2", v.qos <= 2);
    a.varint("epoch (0: no device)", v.epoch);
    a.fixed("packet id", v.packet_id);
    a.varint("message expiry in s (0: none)", v.expiry_s);
    a.string("client id", v.client_id);
    a.string("topic", v.topic);
    a.string("body", v.body);
}

void fields(auto& a, flat::Is<Publish> auto& v) {
    fields_before_tags(a, v);
    const auto groups = [&](auto& in) { in.rest("shared subscriptions", v.qos0.groups); };
    const auto resent = [&](auto& in) { in.boolean("sent again by a 5.0 client", v.resent); };
    const auto cover = [&](auto& in) { in.varint("cover, from level 10", v.cover); };
    const auto first_at = [&](auto& in) {
        in.varint("first accepted at, from level 15", v.first_at);
    };
    const auto context = [&](auto& in) {
        in.string("username", v.username);
        in.string("peer host", v.peer_host);
        in.trailing("it is of a device", !v.device.empty(),
                    [&] { in.string("its product, name and tags (a string each)", v.device); });
    };
    const bool has_context = !v.username.empty() || !v.peer_host.empty() || !v.device.empty();
    routed_tags(a, v, flat::tag(4, !v.qos0.groups.empty(), groups), flat::tag(5, v.resent, resent),
                flat::tag(6, v.cover != 0, cover), flat::tag(7, v.first_at != 0, first_at),
                holder_tag(v.holder), flat::tag(kTagRouterContext, has_context, context));
}

void fields(auto& a, flat::Is<PublishRun> auto& v) {
    a.varint("epoch", v.epoch);
    a.string("client id", v.client_id);
    bool covered = v.cover != 0;
    bool has_holder = !v.tenant_and_member.empty();
    a.packed(flat::bits<0x01>("it is a 5.0 client", v.of_version_5),
             flat::bits<0x02>("covered, from level 10", covered),
             flat::bits<0x04>("its prefixes are spread, from level 16", v.at_home),
             flat::bits<0x08>("has holder, from level 17", has_holder));
    a.when("covered", covered, [&] { a.varint("cover", v.cover); });
    a.when("has holder", has_holder, [&] { a.string("holder", v.tenant_and_member); });
    a.string("topic", v.topic);
    a.string("username", v.username);
    a.string("peer host", v.peer_host);
    a.string("product, name and tags of its device", v.device);
    a.string("routed messages", v.routed);
    a.rest("messages", v.messages);
}

void fields(auto& a, flat::Is<RunMessage> auto& v) {
    a.packed(flat::bits<0x01>("retain", v.retain), flat::bits<0x02>("sent again", v.resent));
    a.fixed("packet id", v.packet_id);
    a.varint("message expiry in s (0: none)", v.expiry_s);
    a.string("topic (empty: as before)", v.topic);
    a.string("body", v.body);
}

void fields(auto& a, flat::Is<RunRouted> auto& v) {
    a.varint("rule version", v.rule_version);
    a.string("route outputs", v.outputs);
}

void fields(auto& a, flat::Is<SelfPublish> auto& v) {
    a.varint("n", v.n);
    routed_tags(a, v);
}

// --- queues, outboxes and records ---------------------------------------------------------------

void fields(auto& a, flat::Is<QueueDeclare> auto& v) {
    a.string("queue", v.queue);
    a.varint("messages max", v.messages_max);
    a.varint("bytes max", v.bytes_max);
    a.varint("visibility timeout in s", v.visibility_timeout_s);
    a.varint("retention in s", v.retention_s);
    a.varint("receive count max", v.receive_count_max);
    a.string("dead letter queue", v.dead_letter);
    const bool has_flags = v.unconfirmed || v.left_out != QueueDeclare::LeftOut{};
    a.trailing("any of it is set; it counts from level 22", has_flags, [&] {
        a.packed(flat::bits<0x01>("messages max is left out", v.left_out.messages_max),
                 flat::bits<0x02>("bytes max is left out", v.left_out.bytes_max),
                 flat::bits<0x04>("visibility timeout is left out", v.left_out.visibility_timeout),
                 flat::bits<0x08>("retention is left out", v.left_out.retention),
                 flat::bits<0x10>("receive count max is left out", v.left_out.receive_count_max),
                 flat::bits<0x20>("dead letter queue is left out", v.left_out.dead_letter),
                 flat::bits<0x40>("retention is unconfirmed", v.unconfirmed));
    });
}

void fields(auto& a, flat::Is<QueueSend> auto& v) {
    a.string("queue", v.queue);
    a.string("key", v.key);
    a.string("body", v.body);
    a.varint("delay in s", v.delay_s);
}

void fields(auto& a, flat::Is<QueueReceive> auto& v) {
    a.string("queue", v.queue);
    a.varint("max", v.max);
    a.varint("visibility timeout in s (0: the queue's)", v.visibility_timeout_s);
}

void fields(auto& a, flat::Is<QueueReceipt> auto& v) {
    a.varint("n", v.n);
    a.varint("lease", v.lease);
}

void fields(auto& a, flat::Is<QueueAck> auto& v) {
    a.string("queue", v.queue);
    a.list("receipts", v.receipts, kCommandListMax);
}

void fields(auto& a, flat::Is<OutboxDone> auto& v) {
    a.string("sink", v.sink);
    a.varint("n", v.n);
    a.boolean("delivered", v.delivered);
    a.string("reason", v.reason);
    a.string("dead letter queue", v.dead_letter);
    const bool fated = v.fate != OutboxDone::Fate::kPlain;
    a.trailing("more were delivered, from level 12", v.following != 0 || fated, [&] {
        a.varint("numbers behind n", v.following);
        a.trailing("it has a fate, from level 14", fated,
                   [&] { a.fixed("fate (1 parked, 2 overtaken)", v.fate); });
    });
}

void fields(auto& a, flat::Is<RecordPut> auto& v) {
    a.string("key", v.key);
    a.fixed("expected revision (0: no record, all ones: any)", v.expected);
    a.string("value", v.value);
}

void fields(auto& a, flat::Is<RecordDelete> auto& v) {
    a.string("key", v.key);
    a.fixed("expected revision", v.expected);
}

void fields(auto& a, flat::Is<Announce> auto& v) {
    a.varint("number", v.number);
    a.packed(flat::bits<0x01>("cleared", v.cleared));
    a.string("topic", v.topic);
    a.string("body", v.body);
}

void fields(auto& a, flat::Is<Forget> auto& v) {
    bool has_key = v.key.has_value();
    a.string("rule", v.rule);
    a.boolean("one key", has_key);
    a.optional("one key", has_key, v.key);
}

// --- between sets -------------------------------------------------------------------------------

// Group 0 is the control group.
void set_field(auto& a, const char* name, flat::Is<GroupId> auto& set) {
    a.varint(name, set);
    a.check("not 0", set.value() != 0);
}

// A SetLayout as it is written: runs of slots that have one owner.
struct LayoutRuns {
    struct Run {
        GroupId owner;
        std::uint64_t slots = 0;
    };
    GroupId self;
    std::vector<Run> runs;
};

void fields(auto& a, flat::Is<LayoutRuns::Run> auto& v) {
    set_field(a, "owner", v.owner);
    a.varint("slots", v.slots);
    a.check("1 to 1,024", v.slots != 0 && v.slots <= kSlots);
}

void fields(auto& a, flat::Is<LayoutRuns> auto& v) {
    set_field(a, "this set", v.self);
    a.list("runs", v.runs, kSlots);
    a.check("1,024 slots together", [&] {
        std::uint64_t slots = 0;
        for (const LayoutRuns::Run& run : v.runs) {
            slots += run.slots;
        }
        return slots == kSlots;
    });
}

void fields(auto& a, flat::Is<PeerItems> auto& v) {
    set_field(a, "from", v.from);
    a.varint("first", v.first);
    a.string("items", v.items);
}

void fields(auto& a, flat::Is<PeerAcked> auto& v) {
    set_field(a, "set", v.set);
    a.varint("upto", v.upto);
}

void fields(auto& a, flat::Is<Barrier> auto& v) {
    a.string("client id", v.client_id);
    a.list("sets", v.sets, kSlots, [&](auto& set) { set_field(a, "set", set); });
}

void fields(auto& a, flat::Is<Split> auto& v) {
    a.fixed("action (1 prepare, 2 divide, 3 abandon)", v.action);
    a.check("1 to 3", v.action >= Split::Action::kPrepare && v.action <= Split::Action::kAbandon);
    set_field(a, "parent", v.parent);
    set_field(a, "child", v.child);
    a.varint("how far the child has followed (0: not known)", v.followed);
}

void fields(auto& a, flat::Is<Follow> auto& v) {
    a.varint("index in the parent's log", v.index);
    a.string("entry", v.entry);
}

void fields(auto&, flat::Is<Crossed> auto&) {}

void fields(auto& a, flat::Is<CampusOrder> auto& v) {
    using Action = CampusOrder::Action;
    a.fixed("action (see campus.md)", v.action);
    a.check("1 to 10", v.action >= Action::kLook && v.action <= Action::kForce);
    a.varint("coordinator", v.number.coordinator);
    a.varint("its count", v.number.count);
    a.varint("era", v.at.serving_period);
    a.varint("index", v.at.index);
    a.varint("value", v.value);
    a.varint("era of the cut", v.cut.serving_period);
    a.varint("index of the cut", v.cut.index);
    a.string("bytes", v.bytes);
}

void fields(auto& a, flat::Is<CoverOrder> auto& v) {
    using Action = CoverOrder::Action;
    a.fixed("action (1 ask, 2 begin, 3 return)", v.action);
    a.check("1 to 3", v.action >= Action::kAsk && v.action <= Action::kReturn);
    set_field(a, "the covered set, or of a return the partner", v.set);
    a.varint("cover (0 unless it is a return)", v.number);
}

void fields(auto& a, flat::Is<Covered> auto& v) {
    a.varint("cover", v.number);
    set_field(a, "the covered set", v.set);
    a.varint("taken at", v.at);
    a.rest("a whole publish or queue command", v.command);
}

void fields(auto& a, flat::Is<SpreadOrder> auto& v) {
    using Action = SpreadOrder::Action;
    a.fixed("action (1 list, 2 close)", v.action);
    a.check("1 or 2", v.action == Action::kList || v.action == Action::kClose);
    a.string("prefix", v.prefix);
}

void fields(auto& a, flat::Is<DevicesSeen> auto& v) {
    a.list("devices", v.devices, DevicesSeen::kDevicesMax, [&](auto& device) {
        a.string("key", device.key);
        a.varint("age in ms", device.age_ms);
    });
    const bool more = !v.certificates.empty() || !v.events.empty();
    a.trailing("a device has shown a certificate or has events, from level 22", more, [&] {
        a.list("certificates", v.certificates, DevicesSeen::kDevicesMax, [&](auto& shown) {
            a.string("SHA-256 fingerprint, or nothing", shown.fingerprint);
            a.check("0 or 32 bytes",
                    shown.fingerprint.empty() ||
                        shown.fingerprint.size() == SeenCertificate::kFingerprintBytes);
            a.varint("its end in s", shown.ends_s);
            a.varint("age of the login in ms", shown.age_ms);
        });
        a.check("none, or one for each device",
                v.certificates.empty() || v.certificates.size() == v.devices.size());
        a.trailing("a device has events", !v.events.empty(), [&] {
            a.varint("the gateway's clock in ms", v.clock_ms);
            a.list("device events", v.events, DevicesSeen::kDevicesMax);
            a.check("one for each device", v.events.size() == v.devices.size());
        });
    });
}

void fields(auto& a, flat::Is<EraseDevices> auto& v) {
    a.list("devices", v.devices, EraseDevices::kDevicesMax, [&](auto& device) {
        a.string("key", device.key);
        a.string("its own client id, or nothing", device.client_id);
        a.boolean("no other product has a device of its name", device.name_is_unique);
    });
    fields(a, v.cursor);
}

void fields(auto& a, flat::Is<Reread> auto& v) {
    a.varint("epoch", v.epoch);
    a.varint("first n", v.first);
    a.varint("last n", v.last);
    a.varint("bytes at most", v.bytes_max);
    a.string("topic of a retained message, or empty", v.topic);
    a.fixed("hash of its body", v.hash);
}

void fields(auto& a, flat::Is<SetClock> auto& v) {
    a.varint("set time at which the set stopped (0: it has run)", v.stopped_at);
    a.varint("date minus set time (two's complement)", v.offset);
}

inline constexpr flat::Kinds kCommandKinds{
    flat::Kind<Hello>(CommandKind::kHello, "hello"),
    flat::Kind<GatewayDown>(CommandKind::kGatewayDown, "gateway down"),
    flat::Kind<Open>(CommandKind::kOpen, "open"),
    flat::Kind<Close>(CommandKind::kClose, "close"),
    flat::Kind<Publish>(CommandKind::kPublish, "publish"),
    flat::Kind<Release>(CommandKind::kRelease, "release"),
    flat::Kind<Subscribe>(CommandKind::kSubscribe, "subscribe"),
    flat::Kind<Unsubscribe>(CommandKind::kUnsubscribe, "unsubscribe"),
    flat::Kind<Ack>(CommandKind::kAck, "ack"),
    flat::Kind<Received>(CommandKind::kReceived, "received"),
    flat::Kind<LeaderStep>(CommandKind::kStep, "step"),
    flat::Kind<SelfPublish>(CommandKind::kSelfPublish, "self publish"),
    flat::Kind<QueueDeclare>(CommandKind::kQueueDeclare, "queue declare"),
    flat::Kind<QueueSend>(CommandKind::kQueueSend, "queue send"),
    flat::Kind<QueueReceive>(CommandKind::kQueueReceive, "queue receive"),
    flat::Kind<QueueAck>(CommandKind::kQueueAck, "queue ack"),
    flat::Kind<OutboxDone>(CommandKind::kOutboxDone, "outbox done"),
    flat::Kind<Refused>(CommandKind::kRefused, "refused"),
    flat::Kind<StateLimits>(CommandKind::kSetLimits, "set limits"),
    flat::Kind<LayoutRuns>(CommandKind::kSetLayout, "set layout"),
    flat::Kind<PeerItems>(CommandKind::kPeerItems, "peer items"),
    flat::Kind<PeerAcked>(CommandKind::kPeerAcked, "peer acked"),
    flat::Kind<RecordPut>(CommandKind::kRecordPut, "record put"),
    flat::Kind<RecordDelete>(CommandKind::kRecordDelete, "record delete"),
    flat::Kind<Announce>(CommandKind::kAnnounce, "announce"),
    flat::Kind<Forget>(CommandKind::kForget, "forget"),
    flat::Kind<NextPage>(CommandKind::kNextPage, "next page"),
    flat::Kind<Barrier>(CommandKind::kBarrier, "barrier"),
    flat::Kind<Readable>(CommandKind::kReadable, "readable"),
    flat::Kind<PublishRun>(CommandKind::kRun, "run"),
    flat::Kind<Split>(CommandKind::kSplit, "split"),
    flat::Kind<Follow>(CommandKind::kFollow, "follow"),
    flat::Kind<Crossed>(CommandKind::kCrossed, "crossed"),
    flat::Kind<CampusOrder>(CommandKind::kCampus, "campus"),
    flat::Kind<CoverOrder>(CommandKind::kCover, "cover"),
    flat::Kind<SpreadOrder>(CommandKind::kSpread, "spread"),
    flat::Kind<SetQuota>(CommandKind::kQuota, "quota"),
    flat::Kind<DevicesSeen>(CommandKind::kSeen, "seen"),
    flat::Kind<Reread>(CommandKind::kReread, "reread"),
    flat::Kind<SetClock>(CommandKind::kClock, "clock"),
    flat::Kind<SubDeviceChanges>(CommandKind::kSubDevices, "sub-devices"),
    flat::Kind<EraseDevices>(CommandKind::kErase, "erase"),
};

}  // namespace causeway
