// The Kafka messages of consumer groups. Members are as in messages.h. Pure; any thread.
#pragma once

#include "core/kafka/messages.h"

namespace causeway::kafka {

struct FindCoordinatorRequest {
    static constexpr Api kApi{10, "FindCoordinator", 0, 2};
    std::string key{};
    std::int8_t key_type = 0;  // 0: a group; 1: a transactional id
};
struct FindCoordinatorResponse {
    Error error{};
    NullableString message{};
    Node node{};
};

struct JoinGroupRequest {
    static constexpr Api kApi{11, "JoinGroup", 0, 5};
    struct Protocol {
        std::string name{};
        std::string metadata{};
    };
    std::string group{};
    std::int32_t session_timeout_ms = 0;
    std::int32_t rebalance_timeout_ms = -1;  // from version 1 on
    std::string member_id{};
    NullableString instance_id{};
    std::string protocol_type{};
    std::vector<Protocol> protocols{};
};
struct JoinGroupResponse {
    struct Member {
        std::string member_id{};
        NullableString instance_id{};
        std::string metadata{};
    };
    Error error{};
    std::int32_t generation = -1;
    std::string protocol{};
    std::string leader{};
    std::string member_id{};
    std::vector<Member> members{};
};

struct SyncGroupRequest {
    static constexpr Api kApi{14, "SyncGroup", 0, 3};
    struct Assignment {
        std::string member_id{};
        std::string assignment{};
    };
    std::string group{};
    std::int32_t generation = -1;
    std::string member_id{};
    NullableString instance_id{};
    std::vector<Assignment> assignments{};
};
struct SyncGroupResponse {
    Error error{};
    std::string assignment{};
};

struct HeartbeatRequest {
    static constexpr Api kApi{12, "Heartbeat", 0, 3};
    std::string group{};
    std::int32_t generation = -1;
    std::string member_id{};
    NullableString instance_id{};
};
struct HeartbeatResponse {
    Error error{};
};

struct LeaveGroupRequest {
    static constexpr Api kApi{13, "LeaveGroup", 0, 3};
    struct Member {
        std::string member_id{};
        NullableString instance_id{};
    };
    std::string group{};
    std::string member_id{};        // below version 3
    std::vector<Member> members{};  // from version 3 on
};
struct LeaveGroupResponse {
    struct Member {
        std::string member_id{};
        NullableString instance_id{};
        Error error{};
    };
    Error error{};
    std::vector<Member> members{};  // from version 3 on
};

struct PartitionError {
    std::int32_t index = 0;
    Error error{};
};

struct OffsetCommitRequest {
    static constexpr Api kApi{8, "OffsetCommit", 2, 7};
    struct Partition {
        std::int32_t index = 0;
        std::int64_t offset = 0;
        NullableString metadata{};
    };
    std::string group{};
    std::int32_t generation = -1;
    std::string member_id{};
    NullableString instance_id{};
    Topics<Partition> topics{};
};
struct OffsetCommitResponse {
    Topics<PartitionError> topics{};
};

struct OffsetFetchRequest {
    static constexpr Api kApi{9, "OffsetFetch", 1, 7, 6};
    std::string group{};
    std::optional<Topics<std::int32_t>> topics{};  // null: all
};
struct OffsetFetchResponse {
    struct Partition {
        std::int32_t index = 0;
        std::int64_t offset = -1;
        std::string metadata{};
        Error error{};
    };
    Topics<Partition> topics{};
    Error error{};  // from version 2 on
};

struct OffsetDeleteRequest {
    static constexpr Api kApi{47, "OffsetDelete", 0, 0};
    std::string group{};
    Topics<std::int32_t> topics{};
};
struct OffsetDeleteResponse {
    Error error{};
    Topics<PartitionError> topics{};
};

struct DescribeGroupsRequest {
    static constexpr Api kApi{15, "DescribeGroups", 0, 4};
    std::vector<std::string> groups{};
    bool with_operations = false;
};
struct DescribeGroupsResponse {
    struct Member {
        std::string member_id{};
        NullableString instance_id{};
        std::string client_id{};
        std::string client_host{};
        std::string metadata{};
        std::string assignment{};
    };
    struct Group {
        Error error{};
        std::string group{};
        std::string state{};
        std::string protocol_type{};
        std::string protocol{};
        std::vector<Member> members{};
        std::int32_t operations = kOperationsOmitted;
    };
    std::vector<Group> groups{};
};

struct ListGroupsRequest {
    static constexpr Api kApi{16, "ListGroups", 0, 4, 3};
    std::vector<std::string> states{};  // empty: any
};
struct ListGroupsResponse {
    struct Group {
        std::string group{};
        std::string protocol_type{};
        std::string state{};
    };
    Error error{};
    std::vector<Group> groups{};
};

struct DeleteGroupsRequest {
    static constexpr Api kApi{42, "DeleteGroups", 0, 1};
    std::vector<std::string> groups{};
};
struct DeleteGroupsResponse {
    struct Group {
        std::string group{};
        Error error{};
    };
    std::vector<Group> groups{};
};

}  // namespace causeway::kafka
