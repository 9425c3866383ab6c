// What a stream of records is (docs/apps/streams.md): its definition, its partitions and its
// faults.
//
// The set of a stream's name is its *home*. The home decides on the definition and tells all other
// sets. Each partition lives in a slot, and so in the set that owns that slot. Pure; any thread.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/message/slots.h"

namespace causeway::streaming {

inline constexpr std::size_t kNameBytesMax = 249;
inline constexpr std::uint32_t kPartitionsMax = 1'024;    // of one stream
inline constexpr std::size_t kStreamsMax = 10'000;        // of a hub
inline constexpr std::size_t kAllPartitionsMax = 65'536;  // of a hub
// The same two, for the replay of old logs.
inline constexpr std::size_t kEarlierStreamsMax = 2'048;
inline constexpr std::size_t kEarlierPartitionsMax = 32'768;
inline constexpr std::size_t kNamedPartitionsMax = 32'768;  // in one command of a consumer group
inline constexpr std::size_t kCapturesMax = 16;             // of one stream
inline constexpr std::size_t kSettingsBytesMax = 8U << 10;  // encoded
inline constexpr std::uint32_t kBatchBytesMax = 4U << 20;

// No two streams of a hub ever have the same id, even if they have the same name.
using Id = std::uint64_t;
using Offset = std::uint64_t;

struct PartitionId {
    Id stream = 0;
    std::uint32_t index = 0;

    auto operator<=>(const PartitionId&) const = default;  // NOLINT(modernize-use-nullptr)
};

// The numbers are part of the format.
enum class Fault : std::uint8_t {
    kNone,
    kNotFound,
    kExists,
    kConflict,  // the revision, or what a command expected, has changed
    kInvalid,
    kTooMany,   // streams, partitions, groups or the like
    kFull,      // the set's streams have reached their limit of bytes
    kTooLarge,  // the batch exceeds its size limit
    kOutOfRange,
    kOutOfSequence,
    kUnknownProducer,
    kOldProducerEpoch,
    // Only a gateway reports the faults below, except that kUnavailable also answers a fetch of
    // another set's partition, and a batch for a partition that is above its rate.
    kDiskFull,
    kUpgrading,    // the set's format level is too low
    kUnavailable,  // the set has no leader, and nothing was done
    kUnknown,      // the command may have been applied
};

// What chooses the partition of a record that a capture, or a rule without a key, has made. The
// numbers are part of the format.
enum class PartitionBy : std::uint8_t {
    kUnset,      // A stored stream then goes by prefix. A command leaves it to the home.
    kPublisher,  // the slot of the client id
    kTopic,      // the whole topic, as a producer's key
    kPrefix,     // the slot of the topic
};
inline constexpr std::array<std::string_view, 4> kPartitionByNames = {"prefix", "publisher",
                                                                      "topic", "prefix"};

// Says who chose a retention of kDefaultRetentionMs. Any other was written. The numbers are part of
// the format.
enum class RetentionKind : std::uint8_t {
    kUnset,      // A stream from below level 22 is kInherited. A command leaves it to the home.
    kDefault,    // The week spares unread records, and read ones give way when room is needed.
    kWritten,    // Records stay exactly so long, whoever has read them.
    kInherited,  // It may be either, so the week spares unread records and nothing gives way.
};
inline constexpr std::array<std::string_view, 4> kRetentionKindNames = {"inherited", "default",
                                                                        "written", "inherited"};
inline constexpr std::uint64_t kDefaultRetentionMs = std::uint64_t{7} * 86'400'000;

// A setting of Kafka's that apply does not look at. It is kept for whoever describes the stream.
struct ForeignSetting {
    std::string name;
    std::string value;

    friend bool operator==(const ForeignSetting&, const ForeignSetting&) = default;
};

// A stream that a rule makes has these values, so they are part of the format and never change.
struct Settings {
    std::uint32_t partitions = 4;  // it can grow, but not shrink
    bool deletes = true;           // the two limits of retention apply
    bool compacts = false;
    std::optional<std::uint64_t> retention_ms = kDefaultRetentionMs;  // by set time
    std::optional<std::uint64_t> retention_bytes{};                   // of each partition
    std::uint64_t compaction_lag_ms = 0;  // younger records are left alone
    std::uint64_t tombstone_retention_ms = 86'400'000;
    std::uint32_t batch_bytes_max = 1'048'588;  // of a producer
    std::vector<std::string> captures{};        // topic filters
    // The template of the MQTT topic on which produced records are published. Empty: none are.
    std::string publish_topic{};
    std::uint8_t publish_qos = 1;
    std::vector<ForeignSetting> foreign{};
    PartitionBy partition_by{};
    // The owner (core/message/usage.h) that has made it. It never changes.
    std::string holder{};
    RetentionKind retention_kind{};

    friend bool operator==(const Settings&, const Settings&) = default;
};

struct Definition {
    std::string name;
    Id id = 0;
    std::uint64_t revision = 0;
    SetMs created_at = 0;
    Settings settings;
    std::vector<Slot> slots;  // one for each partition
};

// appended = retained + expired + compacted + deleted, and in Totals also + moved.
struct RecordCounts {
    std::uint64_t appended = 0;
    std::uint64_t retained = 0;
    std::uint64_t expired = 0;  // by age or size, or to make room
    std::uint64_t compacted = 0;
    std::uint64_t deleted = 0;  // on request, or with their stream
    std::uint64_t bytes = 0;    // of what is retained

    RecordCounts& operator+=(const RecordCounts& other);
    friend bool operator==(const RecordCounts&, const RecordCounts&) = default;
};

// A range of offsets that a partition skips, because a lost hub may have assigned them. While the
// partition ends at `from`, the leap is pending; it takes effect with the next record.
struct Leap {
    Offset from = 0;
    Offset to = 0;
};
inline constexpr std::size_t kLeapsMax = 8;  // The newest are remembered.

struct PartitionStatus {
    PartitionId id;
    Offset start = 0;
    Offset end = 0;                 // the offset after the last record
    Offset clean = 0;               // compaction has looked at all before this
    std::uint64_t dirty_bytes = 0;  // appended since the last compaction
    SetMs oldest_at = 0;            // when the oldest batch was appended; 0: there is none
    SetMs newest_at = 0;
    RecordCounts counts;
    std::vector<Leap> leaps{};  // ascending

    // The offset that the next record gets.
    [[nodiscard]] Offset next() const {
        return leaps.empty() ? end : std::max(end, leaps.back().to);
    }
};

// What some readers of a stream have not read: consumer groups, publishing and backfills.
struct Unread {
    static constexpr Offset kNothing = ~Offset{0};

    std::vector<Offset> from{};  // by partition: the first unread offset, or kNothing
    bool rest = false;           // the partitions beyond that list are wholly unread

    [[nodiscard]] bool empty() const { return from.empty() && !rest; }
    [[nodiscard]] Offset in(std::size_t partition) const {
        return partition < from.size() ? from[partition] : rest ? 0 : kNothing;
    }
    // Effect: what `other` has not read is unread here too.
    void add(const Unread& other);

    friend bool operator==(const Unread&, const Unread&) = default;
};

// Record counts of one set or of several. made + arrived = routed + forwarded + waiting + dropped.
struct Totals {
    RecordCounts records;         // with those of deleted streams
    std::uint64_t made = 0;       // by rules and captures
    std::uint64_t arrived = 0;    // from other sets
    std::uint64_t routed = 0;     // appended here; the rest of records.appended was produced
    std::uint64_t forwarded = 0;  // to other sets
    std::uint64_t waiting = 0;    // for the definition of their stream
    std::uint64_t dropped = 0;    // the stream was deleted, or was full for a will or an event
    // The part of records.appended that a split gave to another set, which counts it as appended
    // too.
    std::uint64_t moved = 0;

    Totals& operator+=(const Totals& other);
};

// Kafka's rule: 1 to 249 of A-Z a-z 0-9 . _ - and neither "." nor "..".
[[nodiscard]] bool is_stream_name(std::string_view name);
// Says in one line what is wrong with the settings and what is allowed. Empty: they are valid.
[[nodiscard]] std::string problem_of(const Settings& settings);

// Whether the stream captures or publishes MQTT topics, which only operators may set up.
[[nodiscard]] inline bool is_linked(const Settings& settings) {
    return !settings.captures.empty() || !settings.publish_topic.empty();
}
// Whether somebody chose `retention_ms`.
[[nodiscard]] inline bool has_written_age(const Settings& settings) {
    return settings.retention_kind == RetentionKind::kWritten ||
           settings.retention_ms != kDefaultRetentionMs;
}
// Whether records that all readers have read are deleted when room is needed.
[[nodiscard]] inline bool gives_way(const Settings& settings) {
    return settings.retention_kind == RetentionKind::kDefault && !has_written_age(settings) &&
           !settings.retention_bytes && settings.deletes && !settings.compacts;
}
// Whether the settings `after` can delete a record that `before` keeps.
[[nodiscard]] bool keeps_less(const Settings& before, const Settings& after);
// The number of records from `offset` on. Those that compaction has removed may still count.
[[nodiscard]] std::uint64_t lag_of(const PartitionStatus& partition, Offset offset);
// Kafka's max.compaction.lag.ms. Nothing: there is no bound.
[[nodiscard]] std::optional<std::uint64_t> compaction_lag_max_ms(const Settings& settings);

// The slots are cut into one range for each partition, and the name picks a slot in the range.
[[nodiscard]] Slot slot_of_partition(std::string_view name, std::uint32_t index,
                                     std::uint32_t partitions);
// The partition whose range holds the topic's slot.
[[nodiscard]] std::uint32_t partition_of_topic(std::string_view topic, std::uint32_t partitions);
// Chooses the partition by the murmur2 hash of the key, as Kafka's Java producer does.
[[nodiscard]] std::uint32_t partition_of_key(std::string_view key, std::uint32_t partitions);

// Records::watch() reports a changed definition as this prefix followed by the stream's name.
inline constexpr std::string_view kStreamChanged{"\0=", 2};
// The name by which Node::watch_queues() reports that the partition has grown or is gone.
[[nodiscard]] std::string news_of(PartitionId partition);

}  // namespace causeway::streaming
