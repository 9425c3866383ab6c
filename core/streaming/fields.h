// The descriptions (core/base/flat.h) of the commands, notices and queries of streams:
// docs/formats/streams.md. For codecs and test/formats only.
#pragma once

#include "core/base/flat.h"
#include "core/streaming/command.h"
#include "core/streaming/query.h"

namespace causeway::streaming {

void fields(auto& a, flat::Is<PartitionId> auto& v) {
    a.varint("stream id", v.stream);
    a.varint("partition", v.index);
}

void fields(auto& a, flat::Is<ForeignSetting> auto& v) {
    a.string("name", v.name);
    a.string("value", v.value);
}

void number_if(auto& a, const char* name, auto& number) {
    bool there = number.has_value();
    a.boolean(name, there);
    a.optional(name, there, number);
}

void fields(auto& a, flat::Is<Settings> auto& v) {
    a.varint("partitions", v.partitions);
    bool has_holder = !v.holder.empty();
    a.packed(flat::bits<0x01>("deletes", v.deletes), flat::bits<0x02>("compacts", v.compacts),
             flat::bits<0x0C>("partition by (1 publisher, 2 topic, 3 prefix), from level 15",
                              v.partition_by),
             flat::bits<0x10>("has owner, from level 17", has_holder),
             flat::bits<0x60>("retention kind (1 default, 2 written, 3 inherited), from level 22",
                              v.retention_kind));
    a.when("has owner", has_holder, [&] { a.string("owner", v.holder); });
    number_if(a, "has a retention in ms", v.retention_ms);
    number_if(a, "has a retention in bytes", v.retention_bytes);
    a.varint("compaction lag in ms", v.compaction_lag_ms);
    a.varint("tombstone retention in ms", v.tombstone_retention_ms);
    a.varint("batch bytes max", v.batch_bytes_max);
    a.list("captures", v.captures, flat::kAnyCount);
    a.string("publish topic", v.publish_topic);
    a.fixed("publish QoS", v.publish_qos);
    a.list("foreign settings", v.foreign, flat::kAnyCount);
}

void fields(auto& a, flat::Is<Definition> auto& v) {
    a.string("name", v.name);
    a.varint("stream id", v.id);
    a.varint("revision", v.revision);
    a.varint("created at", v.created_at);
    a.list("slots", v.slots, kPartitionsMax, [&](auto& slot) {
        a.varint("slot", slot);
        a.check("below 1,024", slot.value() < kSlots);
    });
    fields(a, v.settings);
    a.check("a slot for each partition",
            !v.slots.empty() && v.slots.size() == v.settings.partitions);
}

void fields(auto& a, flat::Is<RecordCounts> auto& v) {
    a.varint("appended", v.appended);
    a.varint("retained", v.retained);
    a.varint("expired", v.expired);
    a.varint("compacted", v.compacted);
    a.varint("deleted", v.deleted);
    a.varint("bytes retained", v.bytes);
}

void fields(auto& a, flat::Is<Leap> auto& v) {
    a.varint("from", v.from);
    a.varint("to", v.to);
}

void fields(auto& a, flat::Is<PartitionStatus> auto& v) {
    fields(a, v.id);
    a.varint("start", v.start);
    a.varint("end", v.end);
    a.varint("compacted before", v.clean);
    a.varint("bytes appended since", v.dirty_bytes);
    a.varint("oldest batch appended at", v.oldest_at);
    a.varint("newest batch appended at", v.newest_at);
    fields(a, v.counts);
}

void fields(auto& a, flat::Is<Unread> auto& v) {
    a.list("partitions", v.from, kPartitionsMax,
           [&](auto& offset) { a.varint("first unread offset (2⁶⁴ − 1: none)", offset); });
    a.boolean("all further partitions are unread", v.rest);
}

// --- commands ---

void fields(auto& a, flat::Is<Define> auto& v) {
    a.string("name", v.name);
    a.varint("expected revision", v.expected);
    fields(a, v.settings);
}
void fields(auto& a, flat::Is<Delete> auto& v) { a.string("name", v.name); }
void fields(auto& a, flat::Is<Declare> auto& v) {
    a.string("name", v.name);
    fields(a, v.settings);
    a.trailing("either is set; ignored below level 22", v.left_out != 0 || v.unconfirmed, [&] {
        a.varint("settings that are left out", v.left_out);
        a.boolean("unconfirmed", v.unconfirmed);
    });
}
void fields(auto& /*a*/, flat::Is<NewProducer> auto& /*v*/) {}
void fields(auto& a, flat::Is<Append> auto& v) {
    fields(a, v.partition);
    a.string("batch", v.batch);
    a.trailing("it is so; ignored below level 15", v.is_first,
               [&] { a.boolean("no earlier batch is unsettled", v.is_first); });
}
void fields(auto& a, flat::Is<Locate> auto& v) {
    fields(a, v.partition);
    number_if(a, "has a timestamp", v.timestamp);
}
void fields(auto& a, flat::Is<Truncate> auto& v) {
    fields(a, v.partition);
    number_if(a, "has an offset", v.before);
}
void fields(auto& a, flat::Is<Compact::Swap> auto& v) {
    a.varint("last offset", v.last);
    a.varint("records that it must have", v.count);
    a.string("batch", v.batch);
}
void fields(auto& a, flat::Is<Compact> auto& v) {
    fields(a, v.partition);
    a.list("swaps", v.swaps, kSwapsMax);
    a.varint("compacted before", v.clean);
    a.varint("bytes looked at", v.cleaned_bytes);
}

inline constexpr flat::Kinds kActionKinds{
    flat::Kind<Define>(1, "define"),     flat::Kind<Delete>(2, "delete"),
    flat::Kind<Declare>(3, "declare"),   flat::Kind<NewProducer>(4, "new producer"),
    flat::Kind<Append>(5, "append"),     flat::Kind<Locate>(6, "locate"),
    flat::Kind<Truncate>(7, "truncate"), flat::Kind<Compact>(8, "compact"),
};
void fields(auto& a, flat::Is<Command> auto& v) { a.choice("action", v, kActionKinds); }

void fields(auto& a, flat::Is<Answer> auto& v) {
    a.fixed("fault", v.fault);
    a.varint("number", v.number);
    a.varint("start", v.start);
    a.varint("end", v.end);
}

// --- notices ---

void fields(auto& a, flat::Is<Erased> auto& v) {
    a.string("name", v.name);
    a.varint("revision", v.revision);
}
void fields(auto& a, flat::Is<Wanted> auto& v) { a.string("name", v.name); }
void fields(auto& a, flat::Is<Forwarded::Traced> auto& v) {
    a.varint("place in the batch", v.record);
    a.string("mark", v.mark);
}
void fields(auto& a, flat::Is<Forwarded::Batch> auto& v) {
    fields(a, v.partition);
    a.string("name", v.name);
    a.string("batch", v.bytes);
    a.list("traced records", v.traced, flat::kAnyCount);
}
void fields(auto& a, flat::Is<Forwarded> auto& v) { a.list("batches", v.batches, flat::kAnyCount); }
void fields(auto& a, flat::Is<Crowded> auto& v) { a.boolean("full", v.full); }
void fields(auto& a, flat::Is<Awaited> auto& v) {
    a.varint("stream id", v.stream);
    fields(a, v.unread);
}

inline constexpr flat::Kinds kNoticeKinds{
    flat::Kind<Definition>(1, "defined"),  flat::Kind<Erased>(2, "erased"),
    flat::Kind<Declare>(3, "declare"),     flat::Kind<Wanted>(4, "wanted"),
    flat::Kind<Forwarded>(5, "forwarded"), flat::Kind<Crowded>(6, "crowded"),
    flat::Kind<Awaited>(7, "awaited"),
};
void fields(auto& a, flat::Is<Notice> auto& v) { a.choice("notice", v, kNoticeKinds); }

// --- queries ---

void fields(auto& a, flat::Is<FindStream> auto& v) { a.string("name", v.name); }
void fields(auto& a, flat::Is<ListStreams> auto& v) { a.string("after", v.after); }
void fields(auto& a, flat::Is<ListPartitions> auto& v) { a.varint("stream id (0: all)", v.stream); }
void fields(auto& a, flat::Is<Fetch::From> auto& v) {
    fields(a, v.partition);
    a.varint("offset", v.offset);
    a.varint("bytes max", v.bytes_max);
}
void fields(auto& a, flat::Is<Fetch> auto& v) {
    a.list("partitions", v.partitions, flat::kAnyCount);
    a.varint("bytes max", v.bytes_max);
    a.packed(flat::bits<0x01>("produced only", v.produced_only),
             flat::bits<0x02>("with times", v.with_times));
}
void fields(auto& a, flat::Is<TrySettings> auto& v) {
    a.varint("stream id", v.stream);
    fields(a, v.settings);
}

inline constexpr flat::Kinds kQueryKinds{
    flat::Kind<FindStream>(1, "find stream"),         flat::Kind<ListStreams>(2, "list streams"),
    flat::Kind<ListPartitions>(3, "list partitions"), flat::Kind<Fetch>(4, "fetch"),
    flat::Kind<TrySettings>(5, "try settings"),
};
void fields(auto& a, flat::Is<Query> auto& v) { a.choice("query", v, kQueryKinds); }

void fields(auto& a, flat::Is<Fetched> auto& v) {
    a.fixed("fault", v.fault);
    a.varint("start", v.start);
    a.varint("end", v.end);
    a.varint("next", v.next);
    a.list("appended at", v.appended_at, kFetchBatchesMax);
}
void fields(auto& a, flat::Is<View::PlacedLeap> auto& v) {
    fields(a, v.partition);
    fields(a, v.leap);
}
void fields(auto& a, flat::Is<View> auto& v) {
    a.fixed("fault", v.fault);
    a.varint("set time", v.now);
    a.boolean("more", v.more);
    a.list("definitions", v.definitions, flat::kAnyCount);
    a.list("partitions", v.partitions, flat::kAnyCount);
    a.list("fetched", v.fetched, flat::kAnyCount);
    a.trailing("there are any, from level 15", !v.leaps.empty(),
               [&] { a.list("leaps of the partitions", v.leaps, flat::kAnyCount); });
}

}  // namespace causeway::streaming
