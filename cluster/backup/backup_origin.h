// The file that records from which backup a data directory was restored (docs/formats/backup.md,
// "In a data directory"). Used before the node runs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace causeway::node {

// A restore writes kRestoringFile first of all, and renames it to kRestoredFile last of all.
inline constexpr std::string_view kRestoringFile = "restoring";
inline constexpr std::string_view kRestoredFile = "restored-from";
// While this folder is there, a recovery has not put all of its data in place.
inline constexpr std::string_view kUnfinishedRecoveryFolder = "recovered";

struct BackupOrigin {
    std::string backup_id;  // empty: the directory was not restored
    std::uint32_t founding_set_count = 0;
};

std::string encode(const BackupOrigin& origin);
// Returns the origin. Fails if a restore or recovery is unfinished, or the file is damaged.
Result<BackupOrigin> read_backup_origin(const std::string& data_dir);

}  // namespace causeway::node
