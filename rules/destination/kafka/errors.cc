#include "rules/destination/kafka/errors.h"

#include <algorithm>
#include <array>

#include "core/base/concat.h"

namespace causeway::rules {
namespace {

struct KnownError {
    std::int16_t code = 0;
    KafkaBlame blame = KafkaBlame::kCluster;
    std::string_view name;
    std::string_view remedy;
};

constexpr std::string_view kSeeBrokers = "If this lasts, see the brokers' logs.";
constexpr std::string_view kSeeReplicas =
    "Bring the partition's replicas back, or lower the topic's min.insync.replicas.";

using enum KafkaBlame;
constexpr auto kKnownErrors = std::to_array<KnownError>({
    {2, kCluster, "CORRUPT_MESSAGE", kSeeBrokers},
    {3, kTopic, "UNKNOWN_TOPIC_OR_PARTITION", "Create the topic."},
    {5, kCluster, "LEADER_NOT_AVAILABLE", kSeeBrokers},
    {6, kCluster, "NOT_LEADER_OR_FOLLOWER", kSeeBrokers},
    {7, kCluster, "REQUEST_TIMED_OUT", kSeeBrokers},
    {10, kSize, "MESSAGE_TOO_LARGE", "Raise the topic's max.message.bytes, or send less."},
    {17, kTopic, "INVALID_TOPIC_EXCEPTION",
     "A topic has up to 249 letters, digits, dots, underscores and hyphens, and is not internal."},
    {18, kSize, "RECORD_LIST_TOO_LARGE", "Raise the topic's segment.bytes, or send less."},
    {19, kCluster, "NOT_ENOUGH_REPLICAS", kSeeReplicas},
    {20, kCluster, "NOT_ENOUGH_REPLICAS_AFTER_APPEND", kSeeReplicas},
    {29, kTopic, "TOPIC_AUTHORIZATION_FAILED", "Allow the user to write to the topic."},
    {32, kCluster, "INVALID_TIMESTAMP",
     "Check both clocks, and the topic's message.timestamp.before.max.ms and after.max.ms."},
    {33, kCluster, "UNSUPPORTED_SASL_MECHANISM", "Set 'sasl' to one that the listener offers."},
    {34, kCluster, "ILLEGAL_SASL_STATE", "This listener wants no login. Name one that does."},
    {56, kCluster, "KAFKA_STORAGE_ERROR", "Check the broker's disks."},
    {58, kCluster, "SASL_AUTHENTICATION_FAILED", "Check 'user' and 'password'."},
    {76, kCluster, "UNSUPPORTED_COMPRESSION_TYPE", "Choose another 'compression'."},
    {87, kRecord, "INVALID_RECORD", "A compacted topic needs a 'key' for each record."},
});

}  // namespace

KafkaFault kafka_fault(kafka::Error error, std::string_view said) {
    const auto code = static_cast<std::int16_t>(error);
    const auto* found = std::ranges::find(kKnownErrors, code, &KnownError::code);
    const KnownError known =
        found != kKnownErrors.end() ? *found : KnownError{code, kCluster, "error", kSeeBrokers};
    return {known.blame, concat(known.name, " (", code, said.empty() ? ")" : "): ", said),
            known.remedy};
}

}  // namespace causeway::rules
