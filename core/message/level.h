// Format levels (docs/formats/levels.md). Replicas stay the same only if all of them apply an entry
// in the same way, whichever version of the program each runs. So whatever a version does or writes
// differently belongs to a level, and the level is in the log: what was logged before it rose is
// replayed as it was first applied.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace causeway {

// From this level on the control group holds the level of the cluster, and sets follow it.
inline constexpr std::uint32_t kLevelOfClusterLevels = 2;
// From this level on a node erases a replica that was moved away.
inline constexpr std::uint32_t kLevelOfDepartures = 2;
// From this level on a set remembers the publishes it has refused.
inline constexpr std::uint32_t kLevelOfRefusalOrder = 2;
// From this level on queues are kept in blocks, and take the commands of core/queue/command.h.
inline constexpr std::uint32_t kLevelOfQueues = 3;
// From this level on messages are traced, alarms are replicated, and operators change sessions.
inline constexpr std::uint32_t kLevelOfInsight = 4;
// From this level on rules keep state by key, and a version of rules can be tried as a canary.
inline constexpr std::uint32_t kLevelOfRuleState = 5;
// From this level on sets pace retained messages and share subscriptions as one broker does.
inline constexpr std::uint32_t kLevelOfOneBroker = 6;
// From this level on a queue takes the receipts of earlier receives from clients of SQS.
inline constexpr std::uint32_t kLevelOfEarlierReceipts = 6;
// From this level on rules remember Sparkplug births, report late messages and use device time.
inline constexpr std::uint32_t kLevelOfDeviceTime = 6;
// From this level on a product may bound the bytes in flight to its devices.
inline constexpr std::uint32_t kLevelOfInflightBytes = 6;
// From this level on clients log in with plain user names, and a session records its user.
inline constexpr std::uint32_t kLevelOfUsers = 6;
// From this level on a device may have the password hashes of other brokers, and fast ones.
inline constexpr std::uint32_t kLevelOfForeignHashes = 6;
// From this level on secrets may be sealed.
inline constexpr std::uint32_t kLevelOfSealing = 6;
// From this level on what one connection published in a turn may be one command.
inline constexpr std::uint32_t kLevelOfRuns = 7;
// From this level on wills, subscriptions and dead command channels take less work.
inline constexpr std::uint32_t kLevelOfStorms = 7;
// From this level on there are streams of records, and consumer groups.
inline constexpr std::uint32_t kLevelOfStreaming = 8;

// From this level on sets split, and a queue may spread over them.
inline constexpr std::uint32_t kLevelOfSplits = 9;
// From this level on a second campus may follow a cluster, and take its place.
inline constexpr std::uint32_t kLevelOfCampuses = 10;
// From this level on a set may cover one that has no leader.
inline constexpr std::uint32_t kLevelOfCovers = 10;
// From this level on devices have shadows and take commands, and fleets take jobs.
inline constexpr std::uint32_t kLevelOfShadows = 11;
// From this level on sinks write to destinations and can be paused, and one command ends many
// deliveries.
inline constexpr std::uint32_t kLevelOfDestinations = 12;
// From this level on no acknowledged message is dropped between sets or at a full target.
// Publishers get backpressure or are refused instead.
inline constexpr std::uint32_t kLevelOfBackpressure = 13;
// From this level on what a sink gives up and what a rule fails on is parked.
inline constexpr std::uint32_t kLevelOfParking = 14;
// From this level on a device's set confirms each request before it is written, a job's stages
// take devices as they appear, and a session knows the incarnation of its device.
inline constexpr std::uint32_t kLevelOfOffers = 15;
// From this level on a partition's offsets leap at its next record; streams have `partition_by`.
inline constexpr std::uint32_t kLevelOfLeaps = 15;
// From this level on nodes have zones.
inline constexpr std::uint32_t kLevelOfZones = 15;
// From this level on a replayed message keeps its sender and its place among retained ones, and an
// outbox that is made after a promotion gives no id of the other campus.
inline constexpr std::uint32_t kLevelOfReplays = 15;
// From this level on the wake-up of a resumed device takes no message's place in its inbox.
inline constexpr std::uint32_t kLevelOfFreeWakeUps = 16;
// From this level on a frame may say that its commands or items can wait for a batch.
inline constexpr std::uint32_t kLevelOfBatching = 16;
// From this level on a prefix of topics can be spread over the sets.
inline constexpr std::uint32_t kLevelOfSpreading = 16;
// From this level on steps end the connections of a fleet that disconnects at once.
inline constexpr std::uint32_t kLevelOfGoodbyes = 16;
// From this level on what is stored has an owner, and owners share each budget and have quotas.
inline constexpr std::uint32_t kLevelOfOwners = 17;
// From this level on a product may admit clients without a record.
inline constexpr std::uint32_t kLevelOfOutsideLogins = 17;
// From this level on a hub takes more streams, tags and rule files, and larger shadows.
inline constexpr std::uint32_t kLevelOfHigherLimits = 17;
// From this level on owners also share what waits in a set: SUBSCRIBEs, records and events.
inline constexpr std::uint32_t kLevelOfFairWaits = 18;
// From this level on a set folds the filters that name their subscriber into one interest.
inline constexpr std::uint32_t kLevelOfFoldedInterests = 18;
// From this level on a set remembers when it last saw each device.
inline constexpr std::uint32_t kLevelOfLastSeen = 18;
// From this level on a subscriber that lowers its QoS to 0 still gets its backlog first.
inline constexpr std::uint32_t kLevelOfLoweredQos = 19;
// From this level on a refused publish keeps its order when it is repeated across a cover.
inline constexpr std::uint32_t kLevelOfCoveredRefusals = 20;
// From this level on a set keeps another set's refusal beside its own with the same packet id.
inline constexpr std::uint32_t kLevelOfReusedPacketIds = 21;
// From this level on a session belongs to the identity that made it, a device's will and commands
// end with the device, and a product may bind client ids to its devices.
inline constexpr std::uint32_t kLevelOfProvenNames = 22;
// From this level on all kinds of backlog share the disk, and what is stored once counts once.
inline constexpr std::uint32_t kLevelOfOnePool = 22;
// From this level on an unread message ends by age only where somebody wrote that age.
inline constexpr std::uint32_t kLevelOfWrittenAges = 22;
// From this level on a set keeps the date apart from the age of things.
inline constexpr std::uint32_t kLevelOfTwoTimes = 22;
// From this level on late and rejected messages are parked, a redrive counts what its rules made
// and keeps the ids of deliveries, and an edit of a rule divides its open windows.
inline constexpr std::uint32_t kLevelOfKeptFailures = 22;
// From this level on rules have JSON Schemas, and may reject a publish.
inline constexpr std::uint32_t kLevelOfValidation = 22;
// The highest level that this program knows. It also applies entries at every lower level.
inline constexpr std::uint32_t kLevel = 22;

// The release that brought the level, such as "1.5".
[[nodiscard]] std::string_view version_of_level(std::uint32_t level);
// The refusal of a feature while its level is not in force, with the remedy.
[[nodiscard]] std::string needs_level(std::string_view feature, std::uint32_t level);
// Like needs_level(), for a feature that a rule uses.
[[nodiscard]] std::string awaits_upgrade(std::string_view what, std::uint32_t level);

}  // namespace causeway
