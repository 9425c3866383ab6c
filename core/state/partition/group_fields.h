// The descriptions (core/base/flat.h) of the rows of consumer groups.
#pragma once

#include "core/state/partition/consumer_groups.h"
#include "core/streaming/group_fields.h"

namespace causeway::state {

void fields(auto& a, flat::Is<GenerationRow> auto& v) {
    cg::phase_field(a, v.phase);
    a.varint("generation", v.generation_id);
    a.string("protocol type", v.protocol_type);
    a.string("protocol", v.protocol);
    a.string("leader", v.leader);
    a.varint("began at", v.phase_began_at);
    a.varint("not before", v.initial_rebalance_delay_ends_at);
}

void fields(auto& a, flat::Is<ConsumerGroupRow> auto& v) {
    a.varint("id", v.id);
    fields(a, v.membership.generation);
    a.varint("due", v.member_timeout_check_at);
    a.varint("used at", v.last_had_members_at);
    a.varint("review at", v.offset_expiry_check_at);
    tenant_field(a, v.tenant);
}

void fields(auto& a, flat::Is<MemberJoinAndHeartbeatRow> auto& v) {
    a.fixed("step (0 invited, 1 joined, 2 elected, 3 synced)", v.join_step);
    a.check("one of these", v.join_step <= MemberJoinAndHeartbeatRow::JoinStep::kSynced);
    a.varint("heard at", v.last_seen_at);
}

void fields(auto& a, flat::Is<MemberRow> auto& v) {
    a.string("instance", v.group_instance_id);
    fields(a, v.profile);
    a.string("assignment", v.assignment);
}

void fields(auto& a, flat::Is<MemberTimeoutClockRow> auto& v) {
    a.varint("read at", v.last_advanced_at);
    a.varint("served", v.elapsed_outage_free_ms);
    a.varint("grace until", v.reconnect_grace_until);
}

}  // namespace causeway::state
