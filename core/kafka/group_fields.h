// The fields of the messages of group_messages.h. codec.h explains the words. Pure; any thread.
#pragma once

#include "core/kafka/fields.h"
#include "core/kafka/group_messages.h"

namespace causeway::kafka {

void fields(auto& a, flat::Is<FindCoordinatorRequest> auto& v) {
    a(v.key);
    a.since(1, v.key_type);
}
void fields(auto& a, flat::Is<FindCoordinatorResponse> auto& v) {
    a.since(1, throttle_time());
    a(v.error);
    a.since(1, v.message);
    a(v.node.id, v.node.host, v.node.port);
}

void fields(auto& a, flat::Is<JoinGroupRequest::Protocol> auto& v) {
    a(v.name);
    a.bytes(v.metadata);
}
void fields(auto& a, flat::Is<JoinGroupRequest> auto& v) {
    a(v.group, v.session_timeout_ms);
    a.since(1, v.rebalance_timeout_ms);
    a(v.member_id);
    a.since(5, v.instance_id);
    a(v.protocol_type, v.protocols);
}
void fields(auto& a, flat::Is<JoinGroupResponse::Member> auto& v) {
    a(v.member_id);
    a.since(5, v.instance_id);
    a.bytes(v.metadata);
}
void fields(auto& a, flat::Is<JoinGroupResponse> auto& v) {
    a.since(2, throttle_time());
    a(v.error, v.generation, v.protocol, v.leader, v.member_id, v.members);
}

void fields(auto& a, flat::Is<SyncGroupRequest::Assignment> auto& v) {
    a(v.member_id);
    a.bytes(v.assignment);
}
void fields(auto& a, flat::Is<SyncGroupRequest> auto& v) {
    a(v.group, v.generation, v.member_id);
    a.since(3, v.instance_id);
    a(v.assignments);
}
void fields(auto& a, flat::Is<SyncGroupResponse> auto& v) {
    a.since(1, throttle_time());
    a(v.error);
    a.bytes(v.assignment);
}

void fields(auto& a, flat::Is<HeartbeatRequest> auto& v) {
    a(v.group, v.generation, v.member_id);
    a.since(3, v.instance_id);
}
void fields(auto& a, flat::Is<HeartbeatResponse> auto& v) {
    a.since(1, throttle_time());
    a(v.error);
}

void fields(auto& a, flat::Is<LeaveGroupRequest::Member> auto& v) { a(v.member_id, v.instance_id); }
void fields(auto& a, flat::Is<LeaveGroupRequest> auto& v) {
    a(v.group);
    if (a.version() < 3) {
        a(v.member_id);
    }
    a.since(3, v.members);
}
void fields(auto& a, flat::Is<LeaveGroupResponse::Member> auto& v) {
    a(v.member_id, v.instance_id, v.error);
}
void fields(auto& a, flat::Is<LeaveGroupResponse> auto& v) {
    a.since(1, throttle_time());
    a(v.error);
    a.since(3, v.members);
}

void fields(auto& a, flat::Is<PartitionError> auto& v) { a(v.index, v.error); }

void fields(auto& a, flat::Is<OffsetCommitRequest::Partition> auto& v) {
    a(v.index, v.offset);
    a.since(6, leader_epoch());
    a(v.metadata);
}
void fields(auto& a, flat::Is<OffsetCommitRequest> auto& v) {
    a(v.group, v.generation, v.member_id);
    a.since(7, v.instance_id);
    if (a.version() < 5) {
        a(Unused<std::int64_t>{-1});  // the time of retention
    }
    a(v.topics);
}
void fields(auto& a, flat::Is<OffsetCommitResponse> auto& v) {
    a.since(3, throttle_time());
    a(v.topics);
}

void fields(auto& a, flat::Is<OffsetFetchRequest> auto& v) {
    a(v.group, v.topics);
    a.since(7, Unused{false});  // whether to wait for open transactions
}
void fields(auto& a, flat::Is<OffsetFetchResponse::Partition> auto& v) {
    a(v.index, v.offset);
    a.since(5, leader_epoch());
    a(v.metadata, v.error);
}
void fields(auto& a, flat::Is<OffsetFetchResponse> auto& v) {
    a.since(3, throttle_time());
    a(v.topics);
    a.since(2, v.error);
}

void fields(auto& a, flat::Is<OffsetDeleteRequest> auto& v) { a(v.group, v.topics); }
void fields(auto& a, flat::Is<OffsetDeleteResponse> auto& v) {
    a(v.error, throttle_time(), v.topics);
}

void fields(auto& a, flat::Is<DescribeGroupsRequest> auto& v) {
    a(v.groups);
    a.since(3, v.with_operations);
}
void fields(auto& a, flat::Is<DescribeGroupsResponse::Member> auto& v) {
    a(v.member_id);
    a.since(4, v.instance_id);
    a(v.client_id, v.client_host);
    a.bytes(v.metadata);
    a.bytes(v.assignment);
}
void fields(auto& a, flat::Is<DescribeGroupsResponse::Group> auto& v) {
    a(v.error, v.group, v.state, v.protocol_type, v.protocol, v.members);
    a.since(3, v.operations);
}
void fields(auto& a, flat::Is<DescribeGroupsResponse> auto& v) {
    a.since(1, throttle_time());
    a(v.groups);
}

void fields(auto& a, flat::Is<ListGroupsRequest> auto& v) { a.since(4, v.states); }
void fields(auto& a, flat::Is<ListGroupsResponse::Group> auto& v) {
    a(v.group, v.protocol_type);
    a.since(4, v.state);
}
void fields(auto& a, flat::Is<ListGroupsResponse> auto& v) {
    a.since(1, throttle_time());
    a(v.error, v.groups);
}

void fields(auto& a, flat::Is<DeleteGroupsRequest> auto& v) { a(v.groups); }
void fields(auto& a, flat::Is<DeleteGroupsResponse::Group> auto& v) { a(v.group, v.error); }
void fields(auto& a, flat::Is<DeleteGroupsResponse> auto& v) { a(throttle_time(), v.groups); }

}  // namespace causeway::kafka
