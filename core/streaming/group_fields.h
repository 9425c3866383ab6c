// The descriptions (core/base/flat.h) of the records in group.h.
#pragma once

#include "core/base/flat.h"
#include "core/message/usage_fields.h"
#include "core/streaming/group.h"

namespace causeway::streaming::group {

void partition_fields(auto& a, flat::Is<PartitionId> auto& v) {
    a.varint("stream id", v.stream);
    a.varint("partition", v.index);
}

void phase_field(auto& a, flat::Is<Phase> auto& v) {
    a.fixed("phase (0 empty, 1 joining, 2 syncing, 3 stable)", v);
    a.check("one of these", v <= Phase::kStable);
}

void fields(auto& a, flat::Is<Identity> auto& v) {
    a.string("member", v.member);
    a.string("instance", v.instance);
}

void fields(auto& a, flat::Is<Profile> auto& v) {
    a.string("client id", v.client_id);
    a.string("host", v.host);
    a.varint("session ms", v.session_ms);
    a.varint("rebalance ms", v.rebalance_ms);
    a.list("protocols", v.protocols, kProtocolsMax, [&](auto& protocol) {
        a.string("name", protocol.name);
        a.string("metadata", protocol.metadata);
    });
}

void fields(auto& a, flat::Is<Position> auto& v) {
    partition_fields(a, v.partition);
    a.varint("offset", v.offset);
    a.string("note", v.note);
    a.varint("committed at", v.committed_at);
}

void fields(auto& a, flat::Is<Join> auto& v) {
    fields(a, v.who);
    a.string("protocol type", v.protocol_type);
    fields(a, v.profile);
    a.boolean("id required", v.id_required);
}

void fields(auto& a, flat::Is<AwaitJoin> auto& v) { fields(a, v.who); }

void fields(auto& a, flat::Is<Sync> auto& v) {
    fields(a, v.who);
    a.varint("generation", v.generation);
    a.list("shares", v.shares, kMembersMax, [&](auto& share) {
        a.string("member", share.member);
        a.string("assignment", share.assignment);
    });
}

void fields(auto& a, flat::Is<Heartbeat> auto& v) {
    fields(a, v.who);
    a.varint("generation", v.generation);
}

void fields(auto& a, flat::Is<Leave> auto& v) { a.list("members", v.members, kMembersMax); }

void fields(auto& a, flat::Is<Commit> auto& v) {
    fields(a, v.who);
    a.varint("generation", v.generation);
    a.list("positions", v.positions, kNamedPartitionsMax);
}

void selection_fields(auto& a, auto& v) {
    a.boolean("all", v.all);
    a.list("partitions", v.partitions, kNamedPartitionsMax,
           [&](auto& partition) { partition_fields(a, partition); });
}

void fields(auto& a, flat::Is<ReadOffsets> auto& v) { selection_fields(a, v); }
void fields(auto& a, flat::Is<Erase> auto& v) { selection_fields(a, v); }

inline constexpr flat::Kinds kActionKinds{
    flat::Kind<Join>{1, "join"},
    flat::Kind<AwaitJoin>{2, "await join"},
    flat::Kind<Sync>{3, "sync"},
    flat::Kind<Heartbeat>{4, "heartbeat"},
    flat::Kind<Leave>{5, "leave"},
    flat::Kind<Commit>{6, "commit"},
    flat::Kind<ReadOffsets>{7, "read offsets"},
    flat::Kind<Erase>{8, "erase"},
};

void fields(auto& a, flat::Is<Command> auto& v) {
    a.string("group", v.group);
    a.choice("action", v.what, kActionKinds);
    tenant_field(a, v.holder);
}

void fields(auto& a, flat::Is<MemberView> auto& v) {
    fields(a, v.who);
    a.string("client id", v.client_id);
    a.string("host", v.host);
    a.string("metadata", v.metadata);
    a.string("assignment", v.assignment);
}

void fields(auto& a, flat::Is<Answer> auto& v) {
    a.fixed("refusal", v.refusal);
    a.boolean("pending", v.pending);
    a.varint("generation", v.generation);
    a.string("member", v.member);
    a.string("leader", v.leader);
    a.string("protocol", v.protocol);
    a.list("members", v.members, kMembersMax);
    a.string("assignment", v.assignment);
    a.list("left", v.left, kMembersMax, [&](auto& refusal) { a.fixed("refusal", refusal); });
    a.list("positions", v.positions, flat::kAnyCount);
}

void fields(auto& a, flat::Is<Query> auto& v) {
    a.string("name", v.name);
    a.packed(flat::bits<1>("page", v.page), flat::bits<2>("with members", v.with_members),
             flat::bits<4>("with positions", v.with_positions));
}

void fields(auto& a, flat::Is<Description> auto& v) {
    a.string("name", v.name);
    phase_field(a, v.phase);
    a.varint("generation", v.generation);
    a.string("protocol type", v.protocol_type);
    a.string("protocol", v.protocol);
    a.varint("member count", v.member_count);
    a.list("members", v.members, kMembersMax);
    a.list("positions", v.positions, flat::kAnyCount);
}

void fields(auto& a, flat::Is<Page> auto& v) {
    a.list("groups", v.groups, kGroupsMax);
    a.string("next", v.next);
}

}  // namespace causeway::streaming::group
