// Files as backup and restore write and read them. Everything waits for the disk.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/wal/disk.h"
#include "gateway/admin/backup/archive.h"

namespace causeway::backup {

// "-" is standard input.
Result<Read> read_from(const std::string& path);
Write write_to_standard_output();

// Creates the folder if needed, and locks it while the result lives. Its files are owner-only.
Result<std::shared_ptr<wal::Disk>> open_folder(const std::string& path);

// Error: the process runs as root, and the directory's owner could not read root's files.
Result<> check_owner(const std::string& data_dir);

inline constexpr std::string_view kPartialSuffix = ".partial";

// A file that has its name only when it is whole and durable. Without finish() it is removed.
class NewFile {
public:
    NewFile(std::shared_ptr<wal::Disk> folder, std::string name);
    ~NewFile();
    NewFile(const NewFile&) = delete;
    NewFile& operator=(const NewFile&) = delete;

    Result<> append(std::string_view bytes);
    // Precondition: append() was called.
    Result<> finish();

private:
    std::shared_ptr<wal::Disk> folder_;
    std::string name_;
    std::string partial_;
    std::shared_ptr<wal::DiskFile> file_;
    std::uint64_t size_ = 0;
    std::uint64_t synced_ = 0;
};

// Small files by their relative paths.
using Texts = std::map<std::string, std::string>;
inline constexpr std::size_t kTextsBytesMax = 256U << 20;

// Every file below the folder. Errors: one cannot be read; they exceed kTextsBytesMax.
Result<Texts> read_texts(const std::string& folder);
// Effect: writes the missing files. Error, and nothing is written: one exists with other content.
Result<> place_texts(const std::string& folder, const Texts& texts);

// The line for a person, with the remedy if the disk is full.
Error error_of(const wal::DiskError& error);

// Marks a place at which tests cut the power (test/faults/power_cut.cc).
void power_may_fail();

}  // namespace causeway::backup
