// The file by which a data directory says that it was made from a backup, and from which
// (docs/formats/backup.md, "In a data directory"). Before the node runs.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace causeway::node {

// A restore writes the first before anything else, and renames it to the second after all else.
inline constexpr std::string_view kRestoringFile = "restoring";
inline constexpr std::string_view kRestoredFile = "restored-from";
// While this folder is there, a recovery has not put all of its data in place.
inline constexpr std::string_view kRecoveredFolder = "recovered";

struct BackupOrigin {
    std::string id;  // empty: the directory was not restored
    std::uint32_t sets = 0;
};

std::string encode(const BackupOrigin& origin);
// Errors: a restore or a recovery is not finished; the file is damaged.
Result<BackupOrigin> read_backup_origin(const std::string& data_dir);

}  // namespace causeway::node
