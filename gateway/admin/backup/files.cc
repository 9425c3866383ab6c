#include "gateway/admin/backup/files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "cluster/node/disk_layers.h"

namespace causeway::backup {
namespace {

namespace fs = std::filesystem;

// A hub may share the disk, and its syncs would wait behind one large one.
constexpr std::uint64_t kSyncBytes = 8U << 20;

auto fail_by_errno(const std::string& name, const char* what) {
    const std::string why = std::generic_category().message(errno);
    return fail(name + what + why);
}

Result<std::string> read_small(const fs::path& path, std::size_t bytes_max) {
    std::error_code error;
    const std::uint64_t size = fs::file_size(path, error);
    if (error) {
        return fail(path.string() + " cannot be read: " + error.message());
    }
    if (size > bytes_max) {
        return fail("with " + path.string() + " the folder holds more than " +
                    std::to_string(kTextsBytesMax >> 20) + " MiB: copy it by other means");
    }
    return read_from(path).and_then([size](const Read& read) { return read(size); });
}

}  // namespace

void power_may_fail() {
    if (const auto& step = node::test_disk_layers().on_backup_step) {
        step();
    }
}

Error error_of(const wal::DiskError& error) {
    const bool full = error.fault == wal::DiskFault::kNoSpace;
    return {error.message + (full ? "; the disk is full: free some space and try again" : "")};
}

Result<Read> read_from(const std::string& path) {
    std::FILE* opened = path == "-" ? stdin : std::fopen(path.c_str(), "rbe");
    if (opened == nullptr) {
        return fail_by_errno(path, " cannot be read: ");
    }
    const std::shared_ptr<std::FILE> file(opened, [](std::FILE* done) {
        if (done != stdin) {
            std::fclose(done);
        }
    });
    return Read([file, path](std::size_t size) -> Result<std::string> {
        std::string bytes(size, '\0');
        bytes.resize(std::fread(bytes.data(), 1, size, file.get()));
        if (std::ferror(file.get()) != 0) {
            return fail_by_errno(path, " cannot be read: ");
        }
        return bytes;
    });
}

Write write_to_standard_output() {
    return [](std::string_view bytes) -> Result<> {
        if (std::fwrite(bytes.data(), 1, bytes.size(), stdout) != bytes.size() ||
            std::fflush(stdout) != 0) {
            return fail_by_errno("standard output", " cannot be written: ");
        }
        return {};
    };
}

Result<std::shared_ptr<wal::Disk>> open_folder(const std::string& path) {
    return node::open_disk_with_test_layer(path).map_error(error_of);
}

Result<> check_owner(const std::string& data_dir) {
    if (struct stat status{};
        ::stat(data_dir.c_str(), &status) == 0 && ::geteuid() == 0 && status.st_uid != 0) {
        return fail(data_dir + " belongs to a user who could not read what root writes there: " +
                    "run this as that user (runuser -u USER -- causeway …)");
    }
    return {};
}

NewFile::NewFile(std::shared_ptr<wal::Disk> folder, std::string name)
    : folder_(std::move(folder)),
      name_(std::move(name)),
      partial_(name_ + std::string(kPartialSuffix)) {}

NewFile::~NewFile() { (void)folder_->remove(partial_); }

Result<> NewFile::append(std::string_view bytes) {
    if (!file_) {
        (void)folder_->remove(partial_);
        auto file = folder_->create(partial_);
        if (!file) {
            return tl::unexpected(error_of(file.error()));
        }
        file_ = std::move(*file);
    }
    auto done = file_->write(size_, bytes);
    size_ += bytes.size();
    if (done && size_ - synced_ >= kSyncBytes) {
        synced_ = size_;
        done = file_->sync();
    }
    return done.map_error(error_of);
}

Result<> NewFile::finish() {
    return file_->sync()
        .and_then([this] { return folder_->rename(partial_, name_); })
        .and_then([this] { return folder_->sync_directory(); })
        .map(power_may_fail)
        .map_error(error_of);
}

Result<Texts> read_texts(const std::string& folder) {
    Texts texts;
    std::size_t left = kTextsBytesMax;
    std::error_code error;
    for (fs::recursive_directory_iterator at(
             folder, fs::directory_options::follow_directory_symlink, error);
         !error && at != fs::recursive_directory_iterator(); at.increment(error)) {
        if (std::error_code unknown; at->is_directory(unknown)) {
            continue;
        }
        auto text = read_small(at->path(), left);
        if (!text) {
            return tl::unexpected(text.error());
        }
        left -= text->size();
        texts[at->path().lexically_relative(folder)] = std::move(*text);
    }
    if (error) {
        return fail(folder + " cannot be read: " + error.message());
    }
    return texts;
}

Result<> place_texts(const std::string& folder, const Texts& texts) {
    std::map<fs::path, std::string_view> missing;
    for (const auto& [name, text] : texts) {
        const fs::path path = fs::path(folder) / name;
        if (std::error_code unknown; !fs::exists(path, unknown)) {
            missing[path] = text;
        } else if (const auto there = read_small(path, text.size()); !there || *there != text) {
            return fail(path.string() + " is there already with other content: move it away");
        }
    }
    for (const auto& [path, text] : missing) {
        const auto disk = open_folder(path.parent_path());
        if (!disk) {
            return tl::unexpected(disk.error());
        }
        NewFile file(*disk, path.filename());
        if (auto done = file.append(text).and_then([&file] { return file.finish(); }); !done) {
            return done;
        }
    }
    return {};
}

}  // namespace causeway::backup
