// The settings of a stream as users name them in the API, in rule files and on the command line.
// Pure; any thread.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

#include "core/base/setting.h"
#include "core/streaming/model.h"

namespace causeway::streaming {

// The rows point into `settings`.
[[nodiscard]] std::vector<Setting> table_of(Settings& settings);

// The settings by their bits in Declare::left_out, from the lowest. The order is part of the
// format.
inline constexpr auto kDeclaredKeys = std::to_array<std::string_view>(
    {"partitions", "partition_by", "delete", "compact", "retention_ms", "retention_kind",
     "retention_bytes", "compaction_lag_ms", "tombstone_retention_ms", "max_batch_bytes",
     "captures", "publish_topic", "publish_qos"});

// Returns what a declaration makes of a stream that has the settings `known`.
// Its partitions never become fewer.
[[nodiscard]] Settings declared_over(Settings known, Settings declared, std::uint32_t left_out);
// Returns `settings` with those of `from` that decide which records are deleted.
[[nodiscard]] Settings with_retention_of(const Settings& from, Settings settings);

}  // namespace causeway::streaming
