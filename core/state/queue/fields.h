// The descriptions (core/base/flat.h) of the rows in model.h: docs/formats/queues.md. For model.cc
// and test/formats only.
#pragma once

#include "core/queue/fields.h"
#include "core/state/queue/model.h"

namespace causeway::state {

void fields(auto& a, flat::Is<QueuePartRow> auto& v) {
    a.varint("id", v.id);
    a.varint("storage", v.storage_id);
    a.varint("tail", v.newest_message_number);
    a.varint("timer at", v.next_work_due_at);
    a.varint("adopted", v.last_converted_legacy_number);
    a.varint("adopt upto", v.last_legacy_item_number);
    a.boolean("crowded", v.home_is_full);
    fields(a, v.counts);
    const bool timed = v.last_send_at != 0 || v.is_parking_queue;
    a.trailing("any of it is set, from level 9", v.has_been_split || timed, [&] {
        a.boolean("divided", v.has_been_split);
        a.varint("origin", v.uid_origin_set);
        a.varint("rank", v.set_id_for_browse_order);
        a.varint("moved upto", v.last_number_moved_by_split);
        a.trailing("it is known, from level 10", timed, [&] {
            a.varint("last send came at", v.last_send_at);
            a.varint("taken by which set", v.last_send_accepting_set);
            a.varint("last one by another set came at", v.last_send_via_other_set_at);
            a.trailing("it is set, from level 14", v.is_parking_queue,
                       [&] { a.boolean("parking", v.is_parking_queue); });
        });
    });
}

void fields(auto& a, flat::Is<QueueJobsRow> auto& v) {
    a.list("jobs", v.jobs, flat::kAnyCount);
    fields(a, v.scan_position);
    a.varint("upto", v.job_last_message_number);
    a.varint("next at us", v.rate_allows_next_message_at_us);
}

void fields(auto& a, flat::Is<StoredMessage> auto& v) {
    fields(a, v.message);
    a.varint("body id", v.shared_body_id);
    a.when("body id is not 0", v.shared_body_id != 0,
           [&] { a.varint("body bytes", v.shared_body_bytes); });
}

void fields(auto& a, flat::Is<DeliveryState> auto& v) {
    bool timed = v.lease_number != 0 || v.lease_delay_or_keep_ends_at != 0 ||
                 v.leased_or_acknowledged_at != 0 || v.is_reserved_for_consumer;
    a.packed(flat::bits<0x07>("standing", v.standing),
             flat::bits<0x08>("in the line of its key", v.is_ordered_by_key),
             flat::bits<0x10>("reserved", v.is_reserved_for_consumer),
             flat::bits<0x20>("has attempts", v.has_attempt_history),
             flat::bits<0x40>("timed", timed),
             flat::bits<0x80>("ahead, from level 6", v.has_leased_key_successors));
    a.when("timed", timed, [&] {
        a.varint("lease", v.lease_number);
        a.varint("at", v.leased_or_acknowledged_at);
        a.varint("until", v.lease_delay_or_keep_ends_at);
        a.varint("first received at", v.first_received_at);
        a.varint("receive count", v.receive_count);
        a.string("consumer", v.consumer);
    });
}

void fields(auto& a, flat::Is<DeliveryStatesRow> auto& v) {
    a.list("marks", v.delivery_states, flat::kAnyCount);
}

void fields(auto& a, flat::Is<OrderingKeyRow> auto& v) {
    a.varint("out", v.unblocked_message_count);
    a.varint("behind", v.blocked_message_count);
    a.varint("from", v.first_blocked_number);
    a.trailing("it has followers, from level 6", !v.leased_successor_numbers.empty(), [&] {
        a.list("followers", v.leased_successor_numbers, flat::kAnyCount,
               [&](auto& n) { a.varint("", n); });
        a.varint("ahead", v.requeued_predecessor_number);
    });
}

void fields(auto& a, flat::Is<TransactionRow> auto& v) {
    fields(a, v.transaction);
    a.fixed("content", v.content_hash);
}

void fields(auto& a, flat::Is<DedupEntry> auto& v) {
    a.varint("until", v.expires_at);
    a.varint("n", v.message_number);
    a.fixed("uid", v.uid);
}

void fields(auto& a, flat::Is<DedupScopeBytes> auto& v) {
    a.string("owner and name", v.ledger_key);
    a.varint("bytes", v.bytes);
}

void fields(auto& a, flat::Is<DedupArrivalNumbers> auto& v) {
    a.varint("first", v.first_number);
    a.varint("end", v.end_number);
    a.varint("timer at", v.next_erasure_at);
}

void fields(auto& a, flat::Is<TopicCounts> auto& v) {
    a.varint("id", v.dedup_scope_id);
    a.varint("published", v.published);
    a.varint("unmatched", v.published_without_match);
    a.varint("copies", v.queued_copies);
}

void fields(auto& a, flat::Is<TopicRow> auto& v) {
    fields(a, v.revision);
    fields(a, v.settings);
    tenant_field(a, v.tenant);
}

}  // namespace causeway::state
