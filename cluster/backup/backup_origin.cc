#include "cluster/backup/backup_origin.h"

#include <filesystem>
#include <sstream>

#include "core/base/hash.h"
#include "core/io/text_file.h"

namespace causeway::node {

std::string encode(const BackupOrigin& origin) {
    const std::string words = origin.backup_id + " " + std::to_string(origin.founding_set_count);
    return words + " " + std::to_string(hash64(words)) + "\n";
}

Result<BackupOrigin> read_backup_origin(const std::string& data_dir) {
    constexpr std::size_t kLineBytesMax = 256;
    const std::filesystem::path folder(data_dir);
    std::error_code unknown;
    if (std::filesystem::exists(folder / kRestoringFile, unknown)) {
        return fail(data_dir +
                    " holds a restore that is not finished: run `causeway backup restore` again, "
                    "or empty the directory to start without data");
    }
    if (std::filesystem::exists(folder / kUnfinishedRecoveryFolder, unknown)) {
        return fail(data_dir +
                    " holds a recovery that is not finished: run `causeway cluster recover` or "
                    "`causeway cluster grow` again");
    }
    BackupOrigin origin;
    const std::string path = folder / kRestoredFile;
    if (!std::filesystem::exists(path, unknown)) {
        return origin;
    }
    const auto text = io::read_text(path, kLineBytesMax);
    if (!text) {
        return tl::unexpected(text.error());
    }
    std::istringstream(*text) >> origin.backup_id >> origin.founding_set_count;
    if (encode(origin) != *text) {
        return fail(path + " is damaged: copy it from another restore of the same backup");
    }
    return origin;
}

}  // namespace causeway::node
