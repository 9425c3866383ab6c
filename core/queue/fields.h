// The descriptions (core/base/flat.h) of queues' commands, answers and views:
// docs/formats/queues.md. For codecs and test/formats only.
#pragma once

#include "core/base/flat.h"
#include "core/message/usage_fields.h"
#include "core/queue/command.h"
#include "core/queue/query.h"

namespace causeway::mq {

void short_string(auto& a, const char* name, auto& text, std::size_t bytes_max) {
    a.string(name, text);
    a.check("within its bound", text.size() <= bytes_max);
}

// A spare byte, since most of these records stand inside others and cannot grow at their end. A
// later level sets a bit here, and puts its fields after it.
void spare_bits(auto& a) { a.constant("spare", std::uint8_t{0}); }

void fields(auto& a, flat::Is<Settings> auto& v) {
    a.varint("messages max", v.messages_max);
    a.varint("bytes max", v.bytes_max);
    a.varint("message bytes max", v.message_bytes_max);
    a.varint("visibility timeout in s", v.visibility_timeout_s);
    a.varint("retention in s", v.retention_s);
    a.varint("receive count max", v.receive_count_max);
    a.varint("delay in s", v.delay_s);
    a.varint("rewind in s", v.rewind_s);
    a.varint("check after in s", v.check_after_s);
    a.varint("checks max", v.checks_max);
    a.varint("transaction timeout in s", v.transaction_timeout_s);
    a.boolean("ordered", v.ordered);
    a.boolean("called", v.called);
    a.string("dead letter", v.dead_letter);
    a.list("retry in s", v.retry_s, kRetriesMax);
    short_string(a, "document", v.document, kDocumentBytesMax);
    std::uint8_t spare = 0;
    bool has_holder = !v.holder.empty();
    a.packed(flat::bits<0x01>("spread, from level 9", v.spread),
             flat::bits<0x02>("standby, from level 10", v.standby),
             flat::bits<0x04>("has owner, from level 17", has_holder),
             flat::bits<0x08>("a rule file wrote the retention, from level 22",
                              v.chosen.retention_is_declared),
             flat::bits<0x10>("allow QoS 0, from level 22", v.chosen.allow_qos0),
             flat::bits<0xE0>("spare", spare));
    a.check("spare is 0", spare == 0);
    a.when("has owner", has_holder, [&] { a.string("owner", v.holder); });
}

void fields(auto& a, flat::Is<Revision> auto& v) {
    a.varint("number", v.number);
    a.varint("created at", v.created_at);
    a.varint("changed at", v.changed_at);
}

void fields(auto& a, flat::Is<Subscription> auto& v) {
    a.string("name", v.name);
    a.string("queue", v.queue);
    a.list("tags", v.tags, kTagsMax);
    a.list("binding keys", v.binding_keys, kTagsMax,
           [&](auto& key) { short_string(a, "", key, kIdBytesMax); });
    spare_bits(a);
}

void fields(auto& a, flat::Is<TopicSettings> auto& v) {
    a.list("subscriptions", v.subscriptions, kSubscriptionsMax);
    short_string(a, "document", v.document, kDocumentBytesMax);
}

void fields(auto& a, flat::Is<Message> auto& v) {
    bool labelled =
        !v.key.empty() || !v.tags.empty() || !v.attributes.empty() || !v.deduplication_id.empty();
    bool routed = !v.topic.empty() || !v.client_id.empty();
    bool has_delay = v.delay_s.has_value();
    bool moved = v.uid != 0 || v.first_sent_at != 0 || !v.reason.empty() || !v.source.empty() ||
                 !v.attempts.empty();
    bool has_original = !v.original.empty();
    a.packed(flat::bits<0x01>("labelled", labelled), flat::bits<0x02>("routed", routed),
             flat::bits<0x04>("has delay", has_delay), flat::bits<0x08>("has a past", moved),
             flat::bits<0x10>("made by a rule of an event", v.from_event),
             flat::bits<0x20>("has an original, from level 14", has_original));
    a.when("labelled", labelled, [&] {
        a.string("key", v.key);
        a.string("tags", v.tags);
        a.string("attributes", v.attributes);
        short_string(a, "deduplication id", v.deduplication_id, kIdBytesMax);
    });
    a.when("routed", routed, [&] {
        a.string("topic", v.topic);
        a.string("client id", v.client_id);
    });
    a.optional("has delay", has_delay, v.delay_s);
    a.when("has a past", moved, [&] {
        a.fixed("uid", v.uid);
        a.varint("first sent at", v.first_sent_at);
        a.string("reason", v.reason);
        a.string("source", v.source);
        a.string("attempts", v.attempts);
    });
    a.when("has an original", has_original, [&] { a.string("original", v.original); });
    a.string("body", v.body);
}

void fields(auto& a, flat::Is<Held> auto& v) {
    a.varint("n", v.n);
    a.varint("lease", v.lease);
    a.fixed("standing", v.standing);
    a.varint("sent at", v.sent_at);
    a.varint("first received at", v.first_received_at);
    a.varint("visible at", v.visible_at);
    a.varint("receive count", v.receive_count);
    fields(a, v.message);
}

void fields(auto& a, flat::Is<Attempt> auto& v) {
    a.varint("received at", v.received_at);
    a.varint("ended at", v.ended_at);
    a.fixed("end", v.end);
    a.string("consumer", v.consumer);
    a.string("note", v.note);
}

void fields(auto& a, flat::Is<Filter> auto& v) {
    a.varint("n", v.n);
    a.varint("sent from", v.sent_from);
    a.varint("sent before", v.sent_before);
    a.string("key", v.key);
    a.string("tag", v.tag);
    a.string("reason", v.reason);
    a.string("source", v.source);
}

void fields(auto& a, flat::Is<Transaction> auto& v) {
    a.string("id", v.id);
    a.fixed("decision", v.decision);
    a.varint("prepared at", v.prepared_at);
    a.varint("check at", v.check_at);
    a.varint("checks", v.checks);
    a.varint("messages", v.messages);
    a.varint("bytes", v.bytes);
    a.string("key", v.key);
}

void fields(auto& a, flat::Is<JobOrder> auto& v) {
    a.fixed("id", v.id);
    a.fixed("kind", v.kind);
    a.check("0 redrive, 1 drop, 2 rewind", v.kind <= JobOrder::Kind::kRewind);
    fields(a, v.filter);
    a.varint("rate per s", v.rate_per_s);
    a.string("target", v.target);
    a.varint("since", v.since);
    a.varint("ago ms", v.ago_ms);
    short_string(a, "consumer", v.consumer, kConsumerBytesMax);
    std::uint8_t spare = 0;
    a.packed(flat::bits<0x01>("discards what is filtered out, from level 22", v.discards_filtered),
             flat::bits<0xFE>("spare", spare));
    a.check("spare is 0", spare == 0);
}

void fields(auto& a, flat::Is<Job> auto& v) {
    bool has_reruns = v.reruns.any();
    fields(a, v.order);
    a.packed(flat::bits<0x7F>("state", v.state),
             flat::bits<0x80>("has run rules, from level 22", has_reruns));
    a.varint("started at", v.started_at);
    a.varint("ended at", v.ended_at);
    a.varint("total", v.total);
    a.varint("seen", v.seen);
    a.varint("done", v.done);
    a.varint("skipped", v.skipped);
    a.when("has run rules", has_reruns, [&] {
        a.varint("waiting", v.reruns.waiting);
        a.varint("delivered", v.reruns.delivered);
        a.varint("filtered", v.reruns.filtered);
        a.varint("parked again", v.reruns.parked_again);
    });
}

struct CountField {
    const char* name;
    std::uint64_t Counts::* member;
};
inline constexpr CountField kCountFields[] = {
    {"messages", &Counts::messages},
    {"leased", &Counts::leased},
    {"delayed", &Counts::delayed},
    {"behind", &Counts::behind},
    {"bytes", &Counts::bytes},
    {"kept", &Counts::kept},
    {"kept bytes", &Counts::kept_bytes},
    {"transactions", &Counts::transactions},
    {"prepared", &Counts::prepared},
    {"prepared bytes", &Counts::prepared_bytes},
    {"sent", &Counts::sent},
    {"duplicates", &Counts::duplicates},
    {"acknowledged", &Counts::acknowledged},
    {"expired", &Counts::expired},
    {"dead lettered", &Counts::dead_lettered},
    {"redriven", &Counts::redriven},
    {"rewound", &Counts::rewound},
    {"purged", &Counts::purged},
};

void fields(auto& a, flat::Is<Counts> auto& v) {
    for (const CountField& count : kCountFields) {
        a.varint(count.name, v.*count.member);
    }
}

// --- commands -----------------------------------------------------------------------------------

void fields(auto& a, flat::Is<Define> auto& v) {
    a.fixed("expected", v.expected);
    fields(a, v.settings);
}

void fields(auto&, flat::Is<Delete> auto&) {}

void fields(auto&, flat::Is<Purge> auto&) {}

void fields(auto& a, flat::Is<Send> auto& v) {
    a.list("messages", v.messages, kBatchMax);
    a.boolean("creates", v.creates);
    a.trailing("it is covered or more follows, from level 10", v.cover != 0 || !v.holder.empty(),
               [&] {
                   a.varint("cover", v.cover);
                   tenant_field(a, v.holder);
               });
}

void fields(auto& a, flat::Is<Receive> auto& v) {
    a.varint("max", v.max);
    bool has_timeout = v.visibility_timeout_s.has_value();
    a.packed(flat::bits<0x01>("has visibility timeout", has_timeout),
             flat::bits<0x02>("runs", v.runs));
    a.optional("has visibility timeout", has_timeout, v.visibility_timeout_s);
    a.list("tags", v.tags, kTagsMax);
    short_string(a, "consumer", v.consumer, kConsumerBytesMax);
}

void fields(auto& a, flat::Is<Receipt> auto& v) {
    a.varint("n", v.n);
    a.varint("lease", v.lease);
    a.fixed("action", v.action);
    a.check("0 to 5, from level 6 to 7", v.action <= Receipt::Action::kHide);
    a.varint("seconds", v.seconds);
    short_string(a, "note", v.note, kNoteBytesMax);
}

void fields(auto& a, flat::Is<Addressed> auto& v) {
    a.string("queue", v.queue);
    fields(a, v.message);
}

void fields(auto& a, flat::Is<Settle> auto& v) {
    a.list("receipts", v.receipts, kBatchMax);
    a.list("sends", v.sends, kBatchMax);
}

void fields(auto& a, flat::Is<Prepare> auto& v) {
    short_string(a, "transaction", v.transaction, kIdBytesMax);
    a.list("messages", v.messages, kBatchMax);
    tenant_field(a, v.holder);
}

void fields(auto& a, flat::Is<Decide> auto& v) {
    short_string(a, "transaction", v.transaction, kIdBytesMax);
    a.boolean("commit", v.commit);
    tenant_field(a, v.holder);
}

void fields(auto& a, flat::Is<TakeChecks> auto& v) { a.varint("max", v.max); }

void fields(auto& a, flat::Is<StartJob> auto& v) { fields(a, v.order); }

void fields(auto& a, flat::Is<CancelJob> auto& v) { a.fixed("id", v.id); }

void fields(auto& a, flat::Is<DefineTopic> auto& v) {
    a.fixed("expected", v.expected);
    fields(a, v.settings);
    tenant_field(a, v.holder);
}

void fields(auto&, flat::Is<DeleteTopic> auto&) {}

void fields(auto& a, flat::Is<FanOut> auto& v) { a.list("messages", v.messages, kBatchMax); }

void fields(auto& a, flat::Is<Defined> auto& v) {
    fields(a, v.revision);
    fields(a, v.settings);
}

void fields(auto& a, flat::Is<Crowded> auto& v) { a.boolean("full", v.full); }

inline constexpr flat::Kinds kActionKinds{
    flat::Kind<Define>(1, "define"),
    flat::Kind<Delete>(2, "delete"),
    flat::Kind<Purge>(3, "purge"),
    flat::Kind<Send>(4, "send"),
    flat::Kind<Receive>(5, "receive"),
    flat::Kind<Settle>(6, "settle"),
    flat::Kind<Prepare>(7, "prepare"),
    flat::Kind<Decide>(8, "decide"),
    flat::Kind<TakeChecks>(9, "take checks"),
    flat::Kind<StartJob>(10, "start job"),
    flat::Kind<CancelJob>(11, "cancel job"),
    flat::Kind<DefineTopic>(12, "define topic"),
    flat::Kind<DeleteTopic>(13, "delete topic"),
    flat::Kind<FanOut>(14, "fan out"),
    flat::Kind<Defined>(15, "defined"),
    flat::Kind<Crowded>(16, "crowded"),
};

void fields(auto& a, flat::Is<Command> auto& v) {
    a.string("name", v.name);
    a.choice("action", v.action, kActionKinds);
}

void fields(auto& a, flat::Is<Outcome> auto& v) {
    a.fixed("fault", v.fault);
    a.boolean("duplicate", v.duplicate);
    a.varint("n", v.n);
    a.varint("uid", v.uid);
}

void fields(auto& a, flat::Is<Answer> auto& v) {
    a.fixed("fault", v.fault);
    a.varint("number", v.number);
    a.list("outcomes", v.outcomes, flat::kAnyCount);
    a.string("blamed", v.blamed);
    a.boolean("more", v.more);
    a.varint("due in ms", v.due_in_ms);
    a.list("transactions", v.transactions, flat::kAnyCount);
    a.string("messages", v.messages);
}

// --- reads --------------------------------------------------------------------------------------

void fields(auto& a, flat::Is<Cursor> auto& v) {
    a.varint("at", v.at);
    a.varint("n", v.n);
}

void fields(auto& a, flat::Is<Query> auto& v) {
    a.fixed("kind", v.kind);
    a.string("name", v.name);
    a.string("after", v.after);
    fields(a, v.cursor);
    a.varint("max", v.max);
    fields(a, v.filter);
}

void fields(auto& a, flat::Is<QueueView> auto& v) {
    a.string("name", v.name);
    fields(a, v.revision);
    fields(a, v.settings);
    fields(a, v.counts);
    a.varint("oldest sent at", v.oldest_sent_at);
    a.list("jobs", v.jobs, flat::kAnyCount);
}

void fields(auto& a, flat::Is<TopicView> auto& v) {
    a.string("name", v.name);
    fields(a, v.revision);
    fields(a, v.settings);
    a.varint("published", v.published);
    a.varint("unmatched", v.unmatched);
    a.varint("copies", v.copies);
}

void fields(auto& a, flat::Is<View> auto& v) {
    a.fixed("fault", v.fault);
    a.varint("now", v.now);
    a.boolean("more", v.more);
    fields(a, v.cursor);
    a.list("queues", v.queues, flat::kAnyCount);
    a.list("topics", v.topics, flat::kAnyCount);
    a.list("transactions", v.transactions, flat::kAnyCount);
    a.string("messages", v.messages);
    const bool has_times = !v.set_times.empty();
    a.trailing("a split has moved the queue, from level 9", v.rank.value() != 0 || has_times, [&] {
        a.varint("rank", v.rank);
        a.trailing("the set has a calendar, from level 22", has_times,
                   [&] { a.list("set times of the messages", v.set_times, flat::kAnyCount); });
    });
}

}  // namespace causeway::mq
