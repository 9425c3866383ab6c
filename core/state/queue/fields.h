// The descriptions (core/base/flat.h) of the rows in model.h: docs/formats/queues.md. For model.cc
// and test/formats only.
#pragma once

#include "core/queue/fields.h"
#include "core/state/queue/model.h"

namespace causeway::state {

void fields(auto& a, flat::Is<PartRow> auto& v) {
    a.varint("id", v.id);
    a.varint("storage", v.storage);
    a.varint("tail", v.tail);
    a.varint("timer at", v.timer_at);
    a.varint("adopted", v.converted_upto);
    a.varint("adopt upto", v.legacy_upto);
    a.boolean("crowded", v.home_is_full);
    fields(a, v.counts);
    const bool timed = v.sent_at != 0 || v.parking;
    a.trailing("any of it is set, from level 9", v.divided || timed, [&] {
        a.boolean("divided", v.divided);
        a.varint("origin", v.origin);
        a.varint("rank", v.rank);
        a.varint("moved upto", v.moved_upto);
        a.trailing("it is known, from level 10", timed, [&] {
            a.varint("last send came at", v.sent_at);
            a.varint("taken by which set", v.sent_by);
            a.varint("last one by another set came at", v.other_set_sent_at);
            a.trailing("it is set, from level 14", v.parking,
                       [&] { a.boolean("parking", v.parking); });
        });
    });
}

void fields(auto& a, flat::Is<JobsRow> auto& v) {
    a.list("jobs", v.jobs, flat::kAnyCount);
    fields(a, v.cursor);
    a.varint("upto", v.upto);
    a.varint("next at us", v.next_at_us);
}

void fields(auto& a, flat::Is<Stored> auto& v) {
    fields(a, v.message);
    a.varint("body id", v.body_id);
    a.when("body id is not 0", v.body_id != 0, [&] { a.varint("body bytes", v.body_bytes); });
}

void fields(auto& a, flat::Is<Mark> auto& v) {
    bool timed = v.lease != 0 || v.until != 0 || v.at != 0 || v.reserved;
    a.packed(flat::bits<0x07>("standing", v.standing),
             flat::bits<0x08>("in the line of its key", v.keyed),
             flat::bits<0x10>("reserved", v.reserved),
             flat::bits<0x20>("has attempts", v.has_attempts), flat::bits<0x40>("timed", timed),
             flat::bits<0x80>("ahead, from level 6", v.ahead));
    a.when("timed", timed, [&] {
        a.varint("lease", v.lease);
        a.varint("at", v.at);
        a.varint("until", v.until);
        a.varint("first received at", v.first_received_at);
        a.varint("receive count", v.receive_count);
        a.string("consumer", v.consumer);
    });
}

void fields(auto& a, flat::Is<MarksRow> auto& v) { a.list("marks", v.marks, flat::kAnyCount); }

void fields(auto& a, flat::Is<KeyRow> auto& v) {
    a.varint("out", v.out);
    a.varint("behind", v.behind);
    a.varint("from", v.from);
    a.trailing("it has followers, from level 6", !v.followers.empty(), [&] {
        a.list("followers", v.followers, flat::kAnyCount, [&](auto& n) { a.varint("", n); });
        a.varint("ahead", v.ahead);
    });
}

void fields(auto& a, flat::Is<TransactionRow> auto& v) {
    fields(a, v.transaction);
    a.fixed("content", v.content);
}

void fields(auto& a, flat::Is<DedupEntry> auto& v) {
    a.varint("until", v.until);
    a.varint("n", v.n);
    a.fixed("uid", v.uid);
}

void fields(auto& a, flat::Is<DedupUsage> auto& v) {
    a.string("owner and name", v.ledger_key);
    a.varint("bytes", v.bytes);
}

void fields(auto& a, flat::Is<DedupRange> auto& v) {
    a.varint("first", v.first);
    a.varint("end", v.end);
    a.varint("timer at", v.timer_at);
}

void fields(auto& a, flat::Is<TopicCounts> auto& v) {
    a.varint("id", v.id);
    a.varint("published", v.published);
    a.varint("unmatched", v.unmatched);
    a.varint("copies", v.copies);
}

void fields(auto& a, flat::Is<TopicRow> auto& v) {
    fields(a, v.revision);
    fields(a, v.settings);
    holder_field(a, v.tenant);
}

}  // namespace causeway::state
