// The descriptions (core/base/flat.h) of the rows of consumer groups.
#pragma once

#include "core/state/partition/consumer_groups.h"
#include "core/streaming/group_fields.h"

namespace causeway::state {

void fields(auto& a, flat::Is<GenerationRow> auto& v) {
    cg::phase_field(a, v.phase);
    a.varint("generation", v.number);
    a.string("protocol type", v.protocol_type);
    a.string("protocol", v.protocol);
    a.string("leader", v.leader);
    a.varint("began at", v.began_at);
    a.varint("not before", v.not_before);
}

void fields(auto& a, flat::Is<ConsumerGroupRow> auto& v) {
    a.varint("id", v.id);
    fields(a, v.membership.generation);
    a.varint("due", v.due);
    a.varint("used at", v.used_at);
    a.varint("review at", v.review_at);
    holder_field(a, v.tenant);
}

void fields(auto& a, flat::Is<MemberStatusRow> auto& v) {
    a.fixed("step (0 invited, 1 joined, 2 elected, 3 synced)", v.step);
    a.check("one of these", v.step <= MemberStatusRow::Step::kSynced);
    a.varint("heard at", v.last_seen_at);
}

void fields(auto& a, flat::Is<MemberRow> auto& v) {
    a.string("instance", v.instance);
    fields(a, v.profile);
    a.string("assignment", v.assignment);
}

void fields(auto& a, flat::Is<ServedClockRow> auto& v) {
    a.varint("read at", v.read_at);
    a.varint("served", v.served);
    a.varint("grace until", v.grace_until);
}

}  // namespace causeway::state
