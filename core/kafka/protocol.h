// The numbers of Kafka's protocol: its APIs and error codes (docs/apps/kafka.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>

namespace causeway::kafka {

using Version = std::int16_t;
using NullableString = std::optional<std::string>;

// Each request has its API as `kApi`.
struct Api {
    std::int16_t key = 0;
    const char* name = "";
    Version min = 0;
    Version max = 0;
    // From this version on, lengths are varints and structures end with tagged fields.
    Version flexible = std::numeric_limits<Version>::max();

    [[nodiscard]] constexpr bool has(Version version) const {
        return version >= min && version <= max;
    }
};

enum class Error : std::int16_t {
    kUnknownServerError = -1,
    kNone = 0,
    kOffsetOutOfRange = 1,
    kCorruptMessage = 2,
    kUnknownTopicOrPartition = 3,
    kLeaderNotAvailable = 5,
    kNotLeaderOrFollower = 6,
    kRequestTimedOut = 7,
    kMessageTooLarge = 10,
    kOffsetMetadataTooLarge = 12,
    kCoordinatorLoadInProgress = 14,
    kCoordinatorNotAvailable = 15,
    kNotCoordinator = 16,
    kInvalidTopic = 17,
    kInvalidRequiredAcks = 21,
    kIllegalGeneration = 22,
    kInconsistentGroupProtocol = 23,
    kInvalidGroupId = 24,
    kUnknownMemberId = 25,
    kInvalidSessionTimeout = 26,
    kRebalanceInProgress = 27,
    kInvalidCommitOffsetSize = 28,
    kTopicAuthorizationFailed = 29,
    kGroupAuthorizationFailed = 30,
    kClusterAuthorizationFailed = 31,
    kUnsupportedSaslMechanism = 33,
    kIllegalSaslState = 34,
    kUnsupportedVersion = 35,
    kTopicAlreadyExists = 36,
    kInvalidPartitions = 37,
    kInvalidReplicationFactor = 38,
    kInvalidReplicaAssignment = 39,
    kInvalidConfig = 40,
    kInvalidRequest = 42,
    kPolicyViolation = 44,
    kOutOfOrderSequenceNumber = 45,
    kInvalidProducerEpoch = 47,
    kTransactionalIdAuthorizationFailed = 53,
    kKafkaStorageError = 56,
    kSaslAuthenticationFailed = 58,
    kUnknownProducerId = 59,
    kNonEmptyGroup = 68,
    kGroupIdNotFound = 69,
    kFetchSessionIdNotFound = 70,
    kUnsupportedCompressionType = 76,
    kMemberIdRequired = 79,
    kGroupMaxSizeReached = 81,
    kFencedInstanceId = 82,
    kGroupSubscribedToTopic = 86,
    kInvalidRecord = 87,
};

// A mask of authorized operations that was not asked for.
inline constexpr std::int32_t kOperationsOmitted = std::numeric_limits<std::int32_t>::min();

}  // namespace causeway::kafka
