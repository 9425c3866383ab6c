#include "core/streaming/model.h"

#include <algorithm>

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>

#include "core/base/hash.h"
#include "core/message/topic.h"
#include "core/streaming/command.h"
#include "core/streaming/cursor.h"
#include "core/streaming/publish_topic.h"

namespace causeway::streaming {
namespace {

// Austin Appleby's MurmurHash2, with the seed of Kafka's clients.
std::uint32_t murmur2(std::string_view bytes) {
    constexpr std::uint32_t kFactor = 0x5bd1e995;
    std::uint32_t hash = 0x9747b28cU ^ static_cast<std::uint32_t>(bytes.size());
    ByteReader in(bytes);
    while (in.rest().size() >= 4) {
        const std::uint32_t word = in.u32() * kFactor;
        hash = hash * kFactor ^ (word ^ word >> 24) * kFactor;
    }
    if (!in.at_end()) {
        for (unsigned shift = 0; !in.at_end(); shift += 8) {
            hash ^= static_cast<std::uint32_t>(in.u8()) << shift;
        }
        hash *= kFactor;
    }
    hash = (hash ^ hash >> 13) * kFactor;
    return hash ^ hash >> 15;
}

}  // namespace

RecordCounts& RecordCounts::operator+=(const RecordCounts& other) {
    appended += other.appended;
    retained += other.retained;
    expired += other.expired;
    compacted += other.compacted;
    deleted += other.deleted;
    bytes += other.bytes;
    return *this;
}

Totals& Totals::operator+=(const Totals& other) {
    records += other.records;
    made += other.made;
    arrived += other.arrived;
    routed += other.routed;
    forwarded += other.forwarded;
    waiting += other.waiting;
    dropped += other.dropped;
    moved += other.moved;
    return *this;
}

void Unread::add(const Unread& other) {
    from.resize(std::max(from.size(), other.from.size()), rest ? 0 : kNothing);
    for (std::size_t i = 0; i < from.size(); ++i) {
        from[i] = std::min(from[i], other.in(i));
    }
    rest = rest || other.rest;
}

bool is_stream_name(std::string_view name) {
    return !name.empty() && name.size() <= kNameBytesMax && name != "." && name != ".." &&
           std::ranges::all_of(name, [](unsigned char c) {
               return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
           });
}

// Apply decides by it, so what it refuses is part of the format.
std::string problem_of(const Settings& settings) {
    if (settings.partitions == 0 || settings.partitions > kPartitionsMax) {
        return absl::StrCat("a stream has 1 to ", kPartitionsMax, " partitions");
    }
    if (settings.batch_bytes_max > kBatchBytesMax) {
        return absl::StrCat("a batch can have at most ", kBatchBytesMax, " bytes");
    }
    if (settings.captures.size() > kCapturesMax) {
        return absl::StrCat("a stream captures at most ", kCapturesMax, " topic filters");
    }
    for (std::size_t i = 0; i < settings.captures.size(); ++i) {
        if (!valid_topic_filter(settings.captures[i]) || is_shared_filter(settings.captures[i])) {
            return absl::StrCat("capture ", i + 1,
                                " is no topic filter; write one like plant/+/up or plant/#");
        }
    }
    if (settings.publish_qos > 2) {
        return "the QoS for publishing must be 0, 1 or 2";
    }
    if (encoded_size(settings) > kSettingsBytesMax) {
        return absl::StrCat("the settings take more than ", kSettingsBytesMax,
                            " bytes; shorten the filters or leave some settings out");
    }
    return problem_of_publish_topic(settings.publish_topic);
}

bool keeps_less(const Settings& before, const Settings& after) {
    const auto falls = [&](auto limit) {
        return (after.*limit).value_or(UINT64_MAX) < (before.*limit).value_or(UINT64_MAX);
    };
    const bool has_limit = after.deletes && (after.retention_ms || after.retention_bytes);
    return (after.compacts && !before.compacts) || (gives_way(after) && !gives_way(before)) ||
           (has_limit && (!before.deletes || before.compacts != after.compacts ||
                          falls(&Settings::retention_ms) || falls(&Settings::retention_bytes) ||
                          (has_written_age(after) && !has_written_age(before))));
}

std::uint64_t lag_of(const PartitionStatus& partition, Offset offset) {
    const Offset from = std::clamp(offset, partition.start, partition.end);
    std::uint64_t left_out = 0;
    for (const Leap& leap : partition.leaps) {
        left_out +=
            std::clamp(leap.to, from, partition.end) - std::clamp(leap.from, from, partition.end);
    }
    return std::min(cursor::offsets_between(from + left_out, partition.end),
                    partition.counts.retained);
}

std::optional<std::uint64_t> compaction_lag_max_ms(const Settings& settings) {
    constexpr std::uint64_t kForEverMs = 1ULL << 42;
    const auto found =
        std::ranges::find(settings.foreign, "max.compaction.lag.ms", &ForeignSetting::name);
    std::uint64_t ms = 0;
    return found != settings.foreign.end() && absl::SimpleAtoi(found->value, &ms) && ms < kForEverMs
               ? std::optional(ms)
               : std::nullopt;
}

Slot slot_of_partition(std::string_view name, std::uint32_t index, std::uint32_t partitions) {
    const auto first_of = [partitions](std::uint32_t i) {
        return (i * kSlots + partitions - 1) / partitions;
    };
    const std::uint32_t first = first_of(index);
    return Slot(static_cast<std::uint16_t>(first + hash64(name) % (first_of(index + 1) - first)));
}

std::uint32_t partition_of_topic(std::string_view topic, std::uint32_t partitions) {
    return slot_of(topic).value() * partitions / kSlots;
}

std::uint32_t partition_of_key(std::string_view key, std::uint32_t partitions) {
    return (murmur2(key) & 0x7FFFFFFFU) % partitions;
}

std::string news_of(PartitionId partition) {
    std::string name(1, '>');  // No queue's name has it.
    ByteWriter(name).varint(partition.stream);
    ByteWriter(name).varint(partition.index);
    return name;
}

}  // namespace causeway::streaming
