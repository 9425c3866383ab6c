// The descriptions (core/base/flat.h) of the values in a set's tables: docs/formats/state.md. For
// rows.cc and test/formats only.
#pragma once

#include "core/base/flat.h"
#include "core/keyed/fields.h"
#include "core/message/content_fields.h"
#include "core/state/table/interests.h"
#include "core/state/table/keyed_rows.h"
#include "core/state/table/queues.h"
#include "core/state/table/rows.h"
#include "core/state/table/session.h"
#include "core/state/table/streams.h"
#include "core/state/table/work.h"

namespace causeway::state {

// The longest list in a row. A row that claims a longer one was not written by the hub.
inline constexpr std::size_t kRowListLengthMax = 65536;

// --- the set ------------------------------------------------------------------------------------

// The counters that the meta row has at every level, in its order. A new one goes after them, under
// since(), and into Counters::operator+=.
void for_each_meta_counter(auto visit, auto&... all) {
    visit("inbox made", all.inbox.made...);
    visit("inbox acknowledged", all.inbox.acknowledged...);
    visit("inbox expired", all.inbox.expired...);
    visit("inbox evicted", all.inbox.evicted...);
    visit("inbox session ended", all.inbox.session_ended...);
    visit("queue made", all.queue.made...);
    visit("queue acknowledged", all.queue.acknowledged...);
    visit("queue expired", all.queue.expired...);
    visit("queue dead lettered", all.queue.dead_lettered...);
    visit("queue evicted", all.queue.evicted...);
    visit("sink made", all.sink_made...);
    visit("sink delivered", all.sink_delivered...);
    visit("sink dead lettered", all.sink_dead_lettered...);
    visit("sink evicted", all.sink_evicted...);
    visit("self made", all.self_made...);
    visit("self done", all.self_done...);
    visit("publishes", all.publishes...);
    visit("publishes refused", all.publishes_refused...);
    visit("retained evicted", all.retained_evicted...);
    visit("peer made", all.peer.made...);
    visit("peer acknowledged", all.peer.acknowledged...);
    visit("peer evicted", all.peer.evicted...);
    visit("peer accepted", all.peer.accepted...);
    visit("peer done", all.peer.done...);
    visit("peer expired", all.peer.expired...);
    visit("peer invalid", all.peer.invalid...);
    visit("subscribes timed out", all.subscribes_timed_out...);
    visit("fences evicted", all.fences_evicted...);
    visit("inbox handed over", all.inbox.handed_over...);
    visit("events dropped", all.events_dropped...);
}

// Limits are kept as the whole command that sets them.
std::string encode_limits(const StateLimits& limits);
bool decode_limits(std::string_view in, StateLimits& out);

void fields(auto& a, flat::Is<Meta> auto& v) {
    a.constant("version", std::uint8_t{1});
    a.varint("time", v.time);
    a.varint("next epoch", v.next_epoch);
    a.varint("next id (of sessions, queues and leases)", v.next_id);
    a.varint("next body", v.next_body);
    a.varint("next work", v.next_work);
    a.varint("next stream", v.next_stream);
    a.varint("retained messages", v.retained_messages);
    a.varint("retained bytes", v.retained_bytes);
    a.embedded("limits (a whole set limits command)", v.limits, encode_limits, decode_limits);
    for_each_meta_counter(
        [&](const char* name, auto& value) { a.appended([&] { a.varint(name, value); }); },
        v.counters);
    a.since(9, [&] {
        a.varint("inbox moved", v.counters.inbox.moved);
        a.varint("queue moved", v.counters.queue.moved);
    });
    a.since(10, [&] {
        a.varint("cover held", v.counters.cover_held);
        a.varint("cover returned", v.counters.cover_returned);
        a.varint("cover late", v.counters.cover_late);
    });
    a.since(13, [&] { fields(a, v.losses); });
    a.since(17, [&] { a.varint("first epoch with owners", v.first_owned_epoch); });
    a.since(22, [&] {
        a.varint("when it rose to level 22", v.written_ages_since);
        fields(a, v.expiries);
        a.varint("next search for abandoned sessions at (0: none)", v.sweep.at);
        a.varint("it goes on after the session that left at", v.sweep.after_left_at);
        a.varint("and has the id", v.sweep.after_id);
    });
    a.since(22, [&] { fields(a, v.calendar); });
}

void fields(auto& a, flat::Is<Stream::NotOk> auto& v) {
    a.varint("seq", v.seq);
    a.fixed("result", v.code);
    a.fixed("whose refused publish (0: none)", v.publisher);
}

void fields(auto& a, flat::Is<Stream> auto& v) {
    a.fixed("node", v.node);
    a.fixed("boot", v.boot);
    a.varint("loop", v.loop);
    a.varint("nonce", v.nonce);
    a.varint("last seq applied", v.applied);
    a.varint("died at (0: alive)", v.died_at);
    a.list("results that were not ok", v.not_ok, flat::kAnyCount);
}

void fields(auto& a, flat::Is<WorkItem> auto& v, bool& parked) {
    a.packed(flat::bits<0x7F>("kind", v.kind), flat::bits<0x80>("parked", parked));
    a.varint("id (a stream for detach, else a session)", v.id);
    a.varint("after", v.after);
    a.string("text", v.text);
    a.string("after text", v.after_text);
    a.varint("identifier", v.identifier);
    a.fixed("options", v.options);
    a.trailing("not 0", v.set.value() != 0, [&] { a.varint("set", v.set); });
}

// --- sessions -----------------------------------------------------------------------------------

void fields(auto& a, flat::Is<Will> auto& v) {
    a.string("topic", v.topic);
    a.string("body", v.body);
    a.varint("delay in s", v.delay_s);
    a.varint("message expiry in s", v.expiry_s);
    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("retain", v.retain));
}

void fields(auto& a, flat::Is<Inbox> auto& v) {
    a.varint("tail", v.tail);
    a.varint("cursor", v.cursor);
    a.varint("pushed", v.pushed);
    a.boolean("pumping", v.pumping);
}

void fields(auto& a, flat::Is<InFlight> auto& v) {
    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("retain", v.retain),
             flat::bits<0x08>("has no row of its own", v.lacks_row));
    a.varint("n", v.n);
    a.varint("body id", v.body_id);
    a.varint("size of the shared body", v.body_bytes);
    a.varint("its share of that", v.body_share);
    a.varint("size of the body and the item's row together", v.bytes);
    a.varint("subscription identifier (0: none)", v.subscription_id);
}

void reading_fields(auto& a, Inbox& inbox) {
    a.varint("when it has last read its inbox, in s", inbox.read_at_s);
    std::vector<InFlight> without_rows(first_without_row(inbox), inbox.in_flight.cend());
    a.trailing("there are any", !without_rows.empty(), [&] {
        a.list("items in flight that have no rows", without_rows, kRowListLengthMax);
    });
    if (inbox.in_flight.empty() && !without_rows.empty()) {  // The row is being read.
        inbox.in_flight = std::move(without_rows);
    }
}

void fields(auto& a, flat::Is<Session> auto& v) {
    bool has_will = v.will != nullptr;
    bool has_inbox = v.inbox != nullptr;
    bool has_page = v.page_bytes != 0;
    a.packed(flat::bits<0x01>("attached", v.connection.attached),
             flat::bits<0x02>("present was answered", v.connection.present),
             flat::bits<0x04>("has will", has_will), flat::bits<0x08>("has inbox", has_inbox),
             flat::bits<0x10>("was sent QoS 1 or 2 past an inbox", v.connection.direct),
             flat::bits<0x20>("has a login row, from level 4", v.login.has_row),
             flat::bits<0x40>("has begun a page, from level 6", has_page),
             flat::bits<0x80>("is a device's, from level 6", v.login.of_device));
    a.string("client id", v.client_id);
    a.varint("epoch", v.epoch);
    a.varint("stream", v.stream);
    a.fixed("nonce", v.nonce);
    a.varint("expiry in s (0xFFFFFFFF: never)", v.expiry_s);
    a.fixed("receive maximum", v.connection.receive_maximum);
    a.varint("expires at (from level 22 also if never: when it left, plus the expiry)",
             v.expires_at);
    a.varint("will at", v.will_at);
    a.optional("has will", has_will, v.will);
    a.optional("has inbox", has_inbox, v.inbox);
    a.list("QoS 2 packet ids received and not released", v.incoming, flat::kAnyCount,
           [&](auto& id) { a.fixed("", id); });
    a.when("has begun a page", has_page, [&] { a.varint("bytes of the page", v.page_bytes); });
    Inbox none;  // A session that has lowered a subscription may have no inbox.
    Inbox& inbox = v.inbox ? *v.inbox : none;
    const bool has_22 = v.identity != 0 || inbox.read_at_s != 0;
    const bool has_newest = v.lowered || has_22;
    const bool has_pace = v.pace.credit != 0 || has_newest;
    const bool more = has_newest || (has_inbox && (v.connection.refuses_when_full || has_pace));
    a.trailing("its inbox dropped any, or more follows", inbox.dropped != 0 || more, [&] {
        a.varint("messages dropped for want of room", inbox.dropped);
        a.varint("of them told", inbox.told);
        a.varint("told before which n (its lower half)", inbox.told_before);
        a.trailing("its inbox refuses, or more follows, from level 13", more, [&] {
            a.boolean("its full inbox refuses", v.connection.refuses_when_full);
            a.trailing("it has a pace, or more follows", has_pace, [&] {
                a.varint("credit, in eighths of an item ahead", v.pace.credit);
                a.fixed("its set time, in units of 250 ms (the lower half)", v.pace.period);
                a.trailing("it is true, from level 19, or more follows", has_newest, [&] {
                    a.boolean("it has lowered a subscription behind a backlog", v.lowered);
                    a.trailing("it was opened or has read from level 22 on", has_22, [&] {
                        a.fixed("identity of its owner (1: anonymous)", v.identity);
                        a.boolean("the client id is its owner's own", v.login.by_own_name);
                        a.trailing("it has read", inbox.read_at_s != 0,
                                   [&] { reading_fields(a, inbox); });
                    });
                });
            });
        });
    });
}

void fields(auto& a, flat::Is<Subscription> auto& v) {
    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("no local", v.no_local),
             flat::bits<0x08>("retain as published", v.retain_as_published),
             flat::bits<0x10>("folded, from level 18", v.folded));
    a.varint("identifier (0: none)", v.identifier);
    a.trailing("not 0", v.waiting != 0,
               [&] { a.varint("newest SUBSCRIBE for it that waits", v.waiting); });
}

void fields(auto& a, flat::Is<SessionLoginRow> auto& v) {
    a.string("username", v.username);
    a.string("peer host", v.peer_host);
    a.trailing("the client is a device, from level 22", !v.device.empty(),
               [&] { a.string("key of the device", v.device); });
}

void fields(auto& a, flat::Is<SessionUserRow> auto& v) {
    a.string("key of the user (empty: none)", v.user_key);
    a.string("read filter", v.read_filter);
    a.varint("tail of the inbox when the filter last changed", v.inbox_tail_at_filter_change);
}

void fields(auto& a, flat::Is<SessionDeviceRow> auto& v) {
    a.string("key of the device", v.device);
    a.varint("its incarnation", v.registration_id);
    a.boolean("it takes commands", v.accepts_device_commands);
}

void fields(auto& a, flat::Is<FormerOwnerRow> auto& v) {
    a.varint("epoch", v.epoch);
    a.varint("stream", v.command_channel);
    a.varint("until", v.wait_ends_at);
}

void fields(auto& a, flat::Is<SharedSubscriptionTurnRow> auto& v) {
    a.varint("last member chosen (a session id, or another set with bit 63 set)",
             v.last_chosen_session_or_set);
    a.trailing("any of it is set, from level 6",
               v.consecutive_turns_of_remote_set != 0 || v.last_session_chosen_for_forwarded != 0 ||
                   v.last_sent_subscriber_counts || v.has_backlog_at_offline_member,
               [&] {
                   a.varint("how often in a row that set was chosen again",
                            v.consecutive_turns_of_remote_set);
                   a.varint("last session chosen for a message from another set",
                            v.last_session_chosen_for_forwarded);
                   a.boolean("messages may wait for a member that is away",
                             v.has_backlog_at_offline_member);
                   bool told = v.last_sent_subscriber_counts.has_value();
                   a.boolean("other sets were told", told);
                   a.optional("other sets were told", told, v.last_sent_subscriber_counts);
               });
}

void fields(auto& a, flat::Is<BacklogHolder> auto& v) {
    a.varint("session id", v.session_id);
    a.varint("nothing is left up to this n", v.after);
    a.varint("what was passed on is tried again up to this n", v.retry_up_to);
}

void fields(auto& a, flat::Is<SharedBacklogRow> auto& v) {
    a.list("inboxes, the oldest backlog first", v.holders, flat::kAnyCount);
    a.boolean("the work list goes on with it", v.has_work_item);
}

void fields(auto& a, flat::Is<AudienceRow> auto& v) {
    a.string("subscriptions (two strings each: the filter and its row)", v.subscriptions);
    a.varint("first stored position", v.first);
    a.varint("last position", v.end.messages);
    a.varint("bytes up to there", v.end.bytes);
    a.varint("last position when settling last began", v.end_at_last_settling.messages);
    a.varint("bytes up to there", v.end_at_last_settling.bytes);
    a.varint("last position at the last split", v.end_at_split.messages);
    a.varint("bytes up to there", v.end_at_split.bytes);
    a.varint("last position that is traced", v.last_traced_position);
    a.varint("last position made by a rule of an event", v.last_position_from_event);
    a.packed(flat::bits<0x01>("settling", v.is_settling),
             flat::bits<0x02>("trimming", v.is_trimming));
}

void fields(auto& a, flat::Is<AudienceMemberRow> auto& v) {
    a.varint("audience id", v.audience_id);
    a.varint("last position that it is not owed", v.place.messages);
    a.varint("bytes up to there", v.place.bytes);
}

void fields(auto& a, flat::Is<AudienceLogRow> auto& v) {
    a.varint("bytes of the log before it", v.bytes_before);
    a.string("item", v.item);
}

// --- messages -----------------------------------------------------------------------------------

void fields(auto& a, flat::Is<ItemMessage> auto& v) {
    a.varint("expires at", v.expires_at);
    a.string("topic", v.topic);
    a.string("client id", v.client_id);
    a.string("body", v.body);
}

void fields(auto& a, flat::Is<Item> auto& v) {
    bool has_group = !v.group.empty();
    bool shares_body = v.body_id != 0;
    bool queued = v.sent_at != 0 || v.visible_at != 0 || v.lease != 0 || !v.key.empty() ||
                  !v.reason.empty() || v.receive_count != 0;
    bool has_event = !v.event.empty();
    bool has_tags = !v.tags.empty();
    bool has_size = v.body_bytes != 0;
    bool has_share = v.body_share != 0;
    bool is_range = v.range.count != 0;
    bool more = v.from_event || has_event || has_tags || has_size || v.published || is_range ||
                v.was_passed_on;

    a.packed(flat::bits<0x03>("QoS", v.qos), flat::bits<0x04>("retain", v.retain),
             flat::bits<0x08>("received", v.received), flat::bits<0x10>("has group", has_group),
             flat::bits<0x20>("shares body", shares_body), flat::bits<0x40>("queued", queued),
             flat::bits<0x80>("more", more));
    a.list("subscription identifiers", v.subscription_ids, kRowListLengthMax);
    a.when("has group", has_group, [&] { a.string("shared subscription it came by", v.group); });
    a.when("shares body", shares_body, [&] { a.varint("body id", v.body_id); });
    a.when("not shares body", !shares_body, [&] { fields(a, v.message); });
    a.when("queued", queued, [&] {
        a.string("key", v.key);
        a.string("reason", v.reason);
        a.varint("sent at", v.sent_at);
        a.varint("visible at", v.visible_at);
        a.varint("first received at", v.first_received_at);
        a.varint("lease", v.lease);
        a.varint("receive count", v.receive_count);
    });
    a.when("more", more, [&] {
        a.packed(flat::bits<0x01>("made by a rule of an event", v.from_event),
                 flat::bits<0x02>("has event", has_event), flat::bits<0x04>("has tags", has_tags),
                 flat::bits<0x08>("has size", has_size), flat::bits<0x10>("published", v.published),
                 flat::bits<0x20>("has share, from level 22", has_share),
                 flat::bits<0x40>("is a range, from level 22", is_range),
                 flat::bits<0x80>("was passed on, from level 22", v.was_passed_on));
        a.when("has event", has_event, [&] { a.string("event", v.event); });
        a.when("has tags", has_tags, [&] { a.string("tags (a string each)", v.tags); });
        a.when("has size", has_size, [&] { a.varint("size of the shared body", v.body_bytes); });
        a.when("has share", has_share, [&] { a.varint("its share of that", v.body_share); });
        a.when("is a range", is_range, [&] {
            a.varint("audience id", v.range.audience_id);
            a.varint("first position", v.range.first);
            a.varint("messages", v.range.count);
            a.varint("bytes", v.range.bytes);
            a.varint("inboxes that share the charge", v.range.sharer_count);
        });
    });
}

void fields(auto& a, flat::Is<RetainedRow> auto& v) {
    a.fixed("QoS", v.qos);
    a.varint("expires at", v.expires_at);
    a.string("client id", v.client_id);
    a.string("body", v.body);
    const bool more = !v.owner_and_member.empty() || v.first_replay_id_after_fanout != 0;
    a.trailing("it is known, from level 10", v.accepted_at != 0 || more, [&] {
        a.varint("accepted at", v.accepted_at);
        a.trailing("either is set, from level 17", more, [&] {
            a.string("holder", v.owner_and_member);
            a.varint("next work when subscribers were sent it (0: they were not)",
                     v.first_replay_id_after_fanout);
        });
    });
}

void fields(auto& a, flat::Is<RetainedExpiryTimerRow> auto& v) {
    a.varint("time of the next look", v.next_check_at);
}

void fields(auto& a, flat::Is<LastAlarmAnnouncementRow> auto& v) {
    a.varint("number", v.announcement_number);
}

void fields(auto& a, flat::Is<Queue> auto& v) {
    a.varint("id", v.id);
    a.varint("tail", v.tail);
    a.varint("cursor", v.cursor);
    a.varint("messages", v.messages);
    a.varint("leased", v.leased);
    a.varint("bytes", v.bytes);
    a.varint("sent", v.sent);
    a.varint("acknowledged", v.acknowledged);
    a.varint("expired", v.expired);
    a.varint("dead lettered", v.dead_lettered);
    a.varint("messages max", v.declared.messages_max);
    a.varint("bytes max", v.declared.bytes_max);
    a.varint("visibility timeout in s", v.declared.visibility_timeout_s);
    a.varint("retention in s", v.declared.retention_s);
    a.varint("receive count max", v.declared.receive_count_max);
    a.string("dead letter queue", v.declared.dead_letter);
    a.varint("timer at (of the retention)", v.timer_at);
    a.trailing("an outbox waits or is waited for, from level 9", v.awaits || !v.heirs.empty(), [&] {
        a.varint("the parent that it awaits (0: none)", v.awaits);
        a.list("children that await it", v.heirs, kSlots, [&](auto& heir) {
            a.varint("set", heir.set);
            a.varint("tail at the split", heir.upto);
            a.varint("items left up to there", heir.left);
        });
    });
}

// --- other sets ---------------------------------------------------------------------------------

void fields(auto& a, flat::Is<Peer> auto& v) {
    a.varint("queue id of the items", v.queue);
    a.varint("tail", v.tail);
    a.varint("acknowledged", v.acked);
    a.varint("messages", v.messages);
    a.varint("bytes", v.bytes);
    a.varint("evictable messages", v.evictable);
    a.varint("no evictable item up to", v.passed);
    a.varint("no item up to", v.trimmed);
    a.varint("accepted (the position of the stream from that set)", v.accepted);
    const bool more = v.cover != PeerCover{} || v.indexed_from != 0;
    a.trailing("either has covered the other or more follows, from level 10", more, [&] {
        a.varint("last cover of that set", v.cover.number);
        a.varint("n of its mark (0: it is on)", v.cover.mark);
        a.varint("covered messages", v.cover.messages);
        a.varint("their bytes", v.cover.bytes);
        a.varint("last n of the round", v.cover.round_end);
        a.varint("items of the round", v.cover.round_items);
        a.varint("last cover by that set of which a message has come", v.cover.taken);
        a.varint("last one whose mark has come", v.cover.closed);
        a.varint("last one that was not awaited", v.cover.passed);
        a.trailing("not 0, from level 13", v.indexed_from != 0,
                   [&] { a.varint("first n from which wills have rows", v.indexed_from); });
    });
}

void fields(auto& a, flat::Is<RefusedPublishRow> auto& v) {
    a.varint("n", v.refusal_number);
    a.fixed("hash of client id and packet id", v.client_and_packet_id_hash);
    a.fixed("hash of connection, topic and QoS", v.connection_topic_qos_hash);
    a.fixed("hash of topic, QoS and body", v.content_hash);
    a.boolean("a later one was accepted", v.overtaken);
}

void fields(auto& a, flat::Is<PublisherFenceRow> auto& v) {
    a.varint("epoch", v.epoch);
    a.varint("time of a publish at most 10 s before the last", v.published_at);
}

void fields(auto& a, flat::Is<PublisherFenceAgeRow> auto& v) {
    a.varint("time (0: none yet)", v.leader_since);
    a.trailing("one was forgotten, from level 10", v.newest_forgotten_fence_at != 0, [&] {
        a.varint("time of the newest fence that was forgotten", v.newest_forgotten_fence_at);
    });
}

void fields(auto& a, flat::Is<PeerItemRef> auto& v) {
    a.varint("set", v.set);
    a.varint("n of the item that said so", v.item_number);
}

void fields(auto& a, flat::Is<PeerItemRefs> auto& v) { a.list("sets asked", v, kRowListLengthMax); }

void fields(auto& a, flat::Is<WaitingSubscribe> auto& v) {
    a.varint("session (of a barrier its stream, of a mark the id in its set)", v.session);
    a.fixed("nonce (of a barrier 0, of a mark its set)", v.nonce);
    a.varint("epoch (0: a barrier or a mark, from level 6)", v.epoch);
    a.varint("seq of the command", v.seq);
    a.varint("deadline", v.deadline);
    a.string("detail", v.detail);
    a.list("filters", v.filters, flat::kAnyCount, [&](auto& one) {
        a.varint("place in the command", one.at);
        a.check("below the size of the detail", one.at < v.detail.size());
        a.string("filter", one.filter);
        fields(a, one.on);
    });
    a.trailing("it is a SUBSCRIBE, from level 17", v.items_before != 0 || !v.holder.empty(), [&] {
        a.varint("items that were still to be applied", v.items_before);
        a.trailing("it began to wait from level 18 on", !v.holder.empty(),
                   [&] { a.string("holder", v.holder); });
    });
}

// --- records ------------------------------------------------------------------------------------

void fields(auto& a, flat::Is<DeviceRecordRow> auto& v) {
    a.varint("revision", v.revision);
    a.rest("value", v.value);
}

void fields(auto& a, flat::Is<DeviceLastSeenRow> auto& v) {
    a.varint("date in s", v.at_s);
    const bool more = !v.certificate_fingerprint.empty() || !v.recent_events.empty();
    a.trailing("it has shown a certificate or has events, from level 22", more, [&] {
        a.string("SHA-256 fingerprint, or nothing", v.certificate_fingerprint);
        a.varint("its end in s", v.certificate_ends_s);
        a.varint("date of the login in ms (0: not known)", v.certificate_shown_ms);
        a.trailing("it has events", !v.recent_events.empty(),
                   [&] { a.string("the newest device events", v.recent_events); });
    });
}

void fields(auto& a, flat::Is<DeviceRecordTotalsRow> auto& v) {
    a.varint("next revision", v.next_revision);
    a.varint("records", v.count);
    a.varint("their bytes (key, value and 16 each)", v.bytes);
    a.trailing("not 0, from level 17", v.first_revision_with_owner != 0,
               [&] { a.varint("first revision with an owner", v.first_revision_with_owner); });
}

// --- rules with memory --------------------------------------------------------------------------

void fields(auto& a, flat::Is<RuleStateRow> auto& v) {
    a.varint("storage", v.storage_id);
    fields(a, v.name);
    fields(a, v.totals);
}

void fields(auto& a, flat::Is<RuleKeyRow> auto& v) {
    a.varint("timer at", v.timer_at);
    a.varint("number of the timer", v.timer_id);
    a.rest("row", v.encoded_state);
}

// --- splits -------------------------------------------------------------------------------------

void fields(auto& a, flat::Is<SplitObserverProgress> auto& v) {
    a.varint("set", v.set);
    a.varint("n of the mark for it", v.split_mark_item_number);
    a.varint("its last item before the split", v.last_item_received_before_split);
    a.varint("n that it must have before ghosts go", v.item_awaited_before_erasing_orphans);
    a.boolean("it tells the halves apart", v.knows_of_split);
}

void fields(auto& a, flat::Is<SplitRow> auto& v) {
    a.fixed("stage (0 settled, 1 prepared, 3 half, 4 witness)", v.stage);
    a.varint("parent", v.parent);
    a.varint("child", v.child);
    a.boolean("divided", v.divided);
    a.varint("the log is kept from (0: it is not)", v.log_kept_from);
    a.varint("the entry at which this set ceased to mirror", v.mirror_end_index);
    a.fixed("phase", v.phase);
    a.string("cursor of the phase", v.phase_cursor);
    a.boolean("the interests of the child, or of the other half, have come",
              v.has_received_split_interests);
    a.list("items that the next slice waits for", v.awaited_items, kSlots, [&](auto& item) {
        a.varint("set", item.first);
        a.varint("n", item.second);
    });
    a.varint("first epoch behind the split", v.first_epoch_after_split);
    a.varint("until when streams may cross", v.gateway_layout_switch_deadline);
    a.list("streams that have not crossed", v.command_channels_on_old_layout, flat::kAnyCount);
    a.list("witnesses", v.observers, kSlots);
    a.varint("last item for both halves", v.last_item_for_both_halves);
    a.varint("acknowledged by the parent", v.last_item_acked_by_parent);
    a.varint("acknowledged by the child", v.last_item_acked_by_child);
}

void fields(auto& a, flat::Is<MirrorRow> auto& v) {
    a.varint("child", v.child);
    a.varint("last entry of the parent that was performed", v.last_applied_parent_index);
}

}  // namespace causeway::state
