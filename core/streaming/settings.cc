#include "core/streaming/settings.h"

#include <algorithm>
#include <type_traits>

#include "core/base/check.h"
#include "core/message/level.h"

namespace causeway::streaming {

std::vector<Setting> table_of(Settings& settings) {
    Settings& s = settings;
    const Setting::Choice by{reinterpret_cast<std::uint8_t*>(&s.partition_by), kPartitionByNames};
    const Setting::Choice kind{reinterpret_cast<std::uint8_t*>(&s.retention_kind),
                               kRetentionKindNames};
    // clang-format off
    return {
        {"partitions", &s.partitions, "Partitions",
         "You can raise the number, but not lower it. Keys then go to other partitions than before.",
         {1, kPartitionsMax}},
        {.key = "partition_by", .member = by, .label = "Partition by",
         .meaning = "It [chooses the partition](../rules/stream-rules.md#partitions) of a captured record.",
         .unset = "publisher, or topic if it compacts"},
        {"delete", &s.deletes, "Delete by age and size", "The two limits of retention apply."},
        {"compact", &s.compacts, "Compact by key",
         "Older records of a key are removed. Its newest one expires only by a written retention."},
        {.key = "retention_ms", .member = &s.retention_ms, .label = "Retention",
         .meaning = "How long a record stays after it was appended.", .unset = "no limit",
         .applies = "delete"},
        {.key = "retention_kind", .member = kind, .label = "Kind of retention",
         .meaning = "A written retention is exact. [The default](../apps/streams.md#retention) spares "
                    "unread records, and lets read ones give way when room is needed.",
         .unset = "default, until a retention is written", .applies = "delete",
         .level = kLevelOfWrittenAges},
        {.key = "retention_bytes", .member = &s.retention_bytes, .label = "Size of a partition",
         .meaning = "How much each partition keeps.", .unset = "no limit", .applies = "delete"},
        {.key = "compaction_lag_ms", .member = &s.compaction_lag_ms, .label = "Compact after",
         .meaning = "Compaction leaves younger records alone.", .applies = "compact"},
        {.key = "tombstone_retention_ms", .member = &s.tombstone_retention_ms,
         .label = "Keep tombstones", .meaning = "How long compaction keeps a record without a value.",
         .applies = "compact"},
        {"max_batch_bytes", &s.batch_bytes_max, "Largest batch", "The largest batch of a producer.",
         {1, kBatchBytesMax}},
        {.key = "captures", .member = &s.captures, .label = "Captures",
         .meaning = "Up to 16 topic filters whose messages [are stored](../rules/stream-rules.md).",
         .flag = "capture"},
        {.key = "publish_topic", .member = &s.publish_topic, .label = "Publish to topic",
         .meaning = "What producers append is published to this MQTT topic.",
         .applies = "publish_topic"},
        {.key = "publish_qos", .member = &s.publish_qos, .label = "QoS",
         .meaning = "The QoS of those publishes.", .range = {0, 2}, .applies = "publish_topic"},
    };
    // clang-format on
}

Settings declared_over(Settings known, Settings declared, std::uint32_t left_out) {
    declared.partitions = std::max(declared.partitions, known.partitions);
    const std::vector<Setting> from = table_of(declared);
    const std::vector<Setting> to = table_of(known);
    for (std::size_t row = 0; row < from.size(); ++row) {
        const auto* const key = std::ranges::find(kDeclaredKeys, from[row].key);
        CW_CHECK(key != kDeclaredKeys.end(), from[row].key);
        const auto copy = [&]<typename Held>(const Held& held) {
            if constexpr (std::is_same_v<Held, Setting::Choice>) {
                *std::get<Held>(to[row].member).index = *held.index;
            } else if constexpr (std::is_pointer_v<Held>) {
                *std::get<Held>(to[row].member) = *held;
            }
        };
        if ((left_out & 1U << (key - kDeclaredKeys.begin())) == 0) {
            std::visit(copy, from[row].member);
        }
    }
    return known;
}

Settings with_retention_of(const Settings& from, Settings settings) {
    settings.deletes = from.deletes;
    settings.compacts = from.compacts;
    settings.retention_ms = from.retention_ms;
    settings.retention_kind = from.retention_kind;
    settings.retention_bytes = from.retention_bytes;
    return settings;
}

}  // namespace causeway::streaming
