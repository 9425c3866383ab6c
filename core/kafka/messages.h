// The messages by which clients log in, find partitions, produce and fetch. A member that a version
// lacks keeps its default. Fields that are constant here, such as leader epochs and most throttle
// times, have no member. Pure; any thread.
#pragma once

#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/kafka/protocol.h"

namespace causeway::kafka {

template <typename Partition>
struct Topic {
    std::string name{};
    std::vector<Partition> partitions{};
};
template <typename Partition>
using Topics = std::vector<Topic<Partition>>;

struct RequestHeader {
    std::int16_t key = 0;
    Version version = 0;
    std::int32_t correlation_id = 0;
    NullableString client_id{};
};

struct ApiVersionsRequest {
    static constexpr Api kApi{18, "ApiVersions", 0, 3, 3};
    std::string software_name{};
    std::string software_version{};
};
struct ApiVersionsResponse {
    Error error{};
    std::vector<Api> apis{};
};

struct SaslHandshakeRequest {
    static constexpr Api kApi{17, "SaslHandshake", 0, 1};
    std::string mechanism{};
};
struct SaslHandshakeResponse {
    Error error{};
    std::vector<std::string> mechanisms{};
};

struct SaslAuthenticateRequest {
    static constexpr Api kApi{36, "SaslAuthenticate", 0, 1};
    std::string bytes{};
};
struct SaslAuthenticateResponse {
    Error error{};
    NullableString message{};
    std::string bytes{};
    std::int64_t lifetime_ms = 0;  // of the login; 0: it does not end
};

struct Node {
    std::int32_t id = -1;
    std::string host{};
    std::int32_t port = -1;
};

struct MetadataRequest {
    static constexpr Api kApi{3, "Metadata", 0, 10, 9};
    struct Named {
        std::string name{};
    };
    std::optional<std::vector<Named>> topics{};  // null, or in version 0 empty: all
    bool allow_creation = true;
    bool with_cluster_operations = false;
    bool with_topic_operations = false;
};
struct MetadataResponse {
    struct Partition {
        Error error{};
        std::int32_t index = 0;
        std::int32_t leader = -1;  // also its only replica
    };
    struct Described {
        Error error{};
        std::string name{};
        std::vector<Partition> partitions{};
        std::int32_t operations = kOperationsOmitted;
    };
    std::vector<Node> brokers{};
    NullableString cluster_id{};
    std::int32_t controller = -1;
    std::vector<Described> topics{};
    std::int32_t operations = kOperationsOmitted;
};

struct InitProducerIdRequest {
    static constexpr Api kApi{22, "InitProducerId", 0, 4, 2};
    NullableString transactional_id{};
};
struct InitProducerIdResponse {
    Error error{};
    std::int64_t producer_id = -1;
    std::int16_t epoch = -1;
};

struct ProduceRequest {
    // Older librdkafka compresses only if version 0 is listed. Versions below 3 are refused.
    static constexpr Api kApi{0, "Produce", 0, 8};
    struct Partition {
        std::int32_t index = 0;
        std::string_view records{};  // in the bytes that were decoded
    };
    NullableString transactional_id{};
    std::int16_t acks = -1;
    Topics<Partition> topics{};
};
struct ProduceResponse {
    struct RecordError {
        std::int32_t index = 0;  // in the batch
        NullableString message{};
    };
    struct Partition {
        std::int32_t index = 0;
        Error error{};
        std::int64_t base_offset = -1;
        std::int64_t start_offset = -1;
        NullableString message{};
        std::vector<RecordError> record_errors{};
    };
    Topics<Partition> topics{};
    std::int32_t throttle_ms = 0;
};

struct FetchRequest {
    static constexpr Api kApi{1, "Fetch", 4, 11};
    struct Partition {
        std::int32_t index = 0;
        std::int64_t offset = 0;
        std::int32_t bytes_max = 0;
    };
    std::int32_t wait_ms = 0;
    std::int32_t bytes_min = 0;
    std::int32_t bytes_max = 0;
    std::int32_t session_id = 0;
    std::int32_t session_epoch = -1;
    Topics<Partition> topics{};
    bool reads_committed = false;
};
struct FetchResponse {
    struct Partition {
        std::int32_t index = 0;
        Error error{};
        std::int64_t end_offset = -1;  // the high watermark and the last stable offset
        std::int64_t start_offset = -1;
        SharedBytes records{};
    };
    Error error{};
    Topics<Partition> topics{};
};

struct ListOffsetsRequest {
    static constexpr Api kApi{2, "ListOffsets", 1, 5};
    static constexpr std::int64_t kLatest = -1;
    static constexpr std::int64_t kEarliest = -2;
    struct Partition {
        std::int32_t index = 0;
        std::int64_t timestamp = kLatest;
    };
    Topics<Partition> topics{};
    bool reads_committed = false;
};
struct ListOffsetsResponse {
    struct Partition {
        std::int32_t index = 0;
        Error error{};
        std::int64_t timestamp = -1;
        std::int64_t offset = -1;
    };
    Topics<Partition> topics{};
};

}  // namespace causeway::kafka
