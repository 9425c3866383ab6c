// The Kafka messages that administer topics. Members are as in messages.h. Pure; any thread.
#pragma once

#include "core/kafka/messages.h"

namespace causeway::kafka {

struct Config {
    std::string name{};
    NullableString value{};
};

struct TopicResult {
    std::string name{};
    Error error{};
    NullableString message{};
};
// The response to CreateTopics and to CreatePartitions.
struct TopicResults {
    std::vector<TopicResult> topics{};
};

struct CreateTopicsRequest {
    static constexpr Api kApi{19, "CreateTopics", 2, 4};
    struct Assignment {
        std::int32_t index = 0;
        std::vector<std::int32_t> brokers{};
    };
    struct Wanted {
        std::string name{};
        std::int32_t partitions = -1;  // -1: the default, or one for each assignment
        std::int16_t replication_factor = -1;
        std::vector<Assignment> assignments{};
        std::vector<Config> configs{};
    };
    std::vector<Wanted> topics{};
    bool validate_only = false;
};

struct CreatePartitionsRequest {
    static constexpr Api kApi{37, "CreatePartitions", 0, 1};
    struct Wanted {
        std::string name{};
        std::int32_t partitions = 0;
        std::optional<std::vector<std::vector<std::int32_t>>> assignments{};
    };
    std::vector<Wanted> topics{};
    bool validate_only = false;
};

struct DeleteTopicsRequest {
    static constexpr Api kApi{20, "DeleteTopics", 1, 3};
    std::vector<std::string> topics{};
};
struct DeleteTopicsResponse {
    struct Deleted {
        std::string name{};
        Error error{};
    };
    std::vector<Deleted> topics{};
};

struct DeleteRecordsRequest {
    static constexpr Api kApi{21, "DeleteRecords", 0, 1};
    struct Partition {
        std::int32_t index = 0;
        std::int64_t before = -1;  // -1: the end
    };
    Topics<Partition> topics{};
};
struct DeleteRecordsResponse {
    struct Partition {
        std::int32_t index = 0;
        std::int64_t start_offset = -1;
        Error error{};
    };
    Topics<Partition> topics{};
};

enum class ResourceType : std::int8_t { kTopic = 2, kBroker = 4 };
enum class ConfigSource : std::int8_t { kTopic = 1, kDefault = 5 };

struct ResourceResult {
    Error error{};
    NullableString message{};
    ResourceType type = ResourceType::kTopic;
    std::string name{};
};

struct DescribeConfigsRequest {
    static constexpr Api kApi{32, "DescribeConfigs", 1, 3};
    struct Resource {
        ResourceType type = ResourceType::kTopic;
        std::string name{};
        std::optional<std::vector<std::string>> keys{};  // null or empty: all
    };
    std::vector<Resource> resources{};
    bool with_synonyms = false;
};
struct DescribeConfigsResponse {
    struct Synonym {
        Config config{};
        ConfigSource source = ConfigSource::kDefault;
    };
    struct Entry {
        Config config{};
        bool read_only = false;
        ConfigSource source = ConfigSource::kDefault;
        std::vector<Synonym> synonyms{};
    };
    struct Resource {
        ResourceResult result{};
        std::vector<Entry> entries{};
    };
    std::vector<Resource> resources{};
};

// Every setting that the request does not name is reset to its default.
struct AlterConfigsRequest {
    static constexpr Api kApi{33, "AlterConfigs", 0, 1};
    struct Resource {
        ResourceType type = ResourceType::kTopic;
        std::string name{};
        std::vector<Config> configs{};
    };
    std::vector<Resource> resources{};
    bool validate_only = false;
};

struct ConfigChange {
    enum class Operation : std::int8_t { kSet, kDelete, kAppend, kSubtract };
    std::string name{};
    Operation operation{};
    NullableString value{};
};
struct IncrementalAlterConfigsRequest {
    static constexpr Api kApi{44, "IncrementalAlterConfigs", 0, 0};
    struct Resource {
        ResourceType type = ResourceType::kTopic;
        std::string name{};
        std::vector<ConfigChange> configs{};
    };
    std::vector<Resource> resources{};
    bool validate_only = false;
};
// The response to AlterConfigs and to IncrementalAlterConfigs.
struct AlterConfigsResponse {
    std::vector<ResourceResult> resources{};
};

}  // namespace causeway::kafka
