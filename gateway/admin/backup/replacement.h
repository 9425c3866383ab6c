// Puts new data in the place of what a data directory holds, and keeps the old data. After a crash
// the directory either is as it was, or refuses a hub until finish() has been called again
// (docs/formats/backup.md, "In a data directory"). Everything waits for the disk.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/wal/disk.h"

namespace causeway::backup {

// The folder of a data directory that gets the old data. It is a data directory itself.
inline constexpr std::string_view kPreviousFolder = "previous";

class Replacement {
public:
    // `files` is the locked `data_dir`.
    Replacement(const std::string& data_dir, wal::Disk& files) : data_(data_dir), files_(files) {}

    // Whether an earlier replacement was committed and is not finished.
    [[nodiscard]] bool is_committed() const;
    // Effect: makes an empty folder for the new data, and returns its path. Errors: the old data of
    // an earlier replacement is still there; a part of the old data could not be moved.
    Result<std::string> begin();
    // Effect: removes the folder that begin() made.
    void abandon();
    // Effect: commits to the new data. Precondition: it is durable; no old or new file is open.
    Result<> commit();
    // Effect: moves what is not in its place yet.
    Result<> finish();

private:
    [[nodiscard]] Result<> check_movable(std::string_view name) const;
    Result<> move(const std::filesystem::path& from, const std::filesystem::path& to);
    Result<> sync(const std::filesystem::path& folder);

    std::filesystem::path data_;
    wal::Disk& files_;
};

}  // namespace causeway::backup
