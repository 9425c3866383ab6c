// Reading and atomic writing of small files, for this module and for `causeway init`.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"

namespace causeway::certs {

inline constexpr std::size_t kListBytesMax = std::size_t{64} << 20;

struct ReadOptions {
    std::size_t bytes_max = std::size_t{1} << 20;  // A larger file is an error.
    bool secret = false;  // It is an error if others could read it (core/base/secret_file.h).
    bool text = true;     // It is decoded by core/base/text.h, and otherwise returned as it is.
};

// Returns the content of the file. `what` names the file in an error.
Result<std::string> read_file(const std::string& path, std::string_view what, ReadOptions how = {});

// Effect: the name of the file or folder survives a power cut.
bool sync_folder_of(const std::string& path);

struct WriteOptions {
    unsigned mode = 0644;
    bool force = false;  // Replace an existing file.
    std::string users_of = {};  // Take the owner and group of this file, if it exists.
};

// Effect: the file has all of `bytes` or is as before, also after a power cut. What replaces a file
// keeps its owner and group, if the process may give it to them.
Result<> write_file(const std::string& path, std::string_view bytes, WriteOptions options);

// Effect: the lines are at the end of the file, which is made if need be (0600), and synced; a line
// that a crash has torn is ended before them. On an error the file is as before, if the disk lets
// it. One process at a time.
Result<> append_lines(const std::string& path, std::string_view lines);

// Keeps other processes that take it out of a folder's lists until it is destroyed.
class FolderLock {
public:
    // Waits for it.
    static Result<FolderLock> take(const std::string& dir);
    FolderLock(FolderLock&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
    FolderLock& operator=(FolderLock&&) = delete;
    ~FolderLock();

private:
    explicit FolderLock(int fd) : fd_(fd) {}
    int fd_;
};

}  // namespace causeway::certs
