#include "gateway/admin/backup/folder.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <tuple>

#include <absl/time/time.h>

#include "gateway/admin/backup/files.h"

namespace causeway::backup {
namespace {

namespace fs = std::filesystem;

Result<ArchiveReader> open_archive(const std::string& path) {
    return read_from(path).and_then([&path](const Read& read) {
        return ArchiveReader::open(path == "-" ? "standard input" : path, read);
    });
}

bool has_end_mark(const std::string& path) {
    std::string end(kEndMark.size(), '\0');
    std::ifstream file(path, std::ios::binary);
    file.seekg(-std::ssize(end), std::ios::end);
    return file.read(end.data(), std::ssize(end)) && end == kEndMark;
}

Stored look_at(const std::string& path) {
    Stored stored;
    stored.path = path;
    struct stat status{};
    const bool is_file =
        path != "-" && ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode);
    stored.bytes = static_cast<std::uint64_t>(status.st_size);
    auto reader = open_archive(path);
    if (!reader) {
        stored.fault = reader.error().message;
        stored.head.cut.taken_at_wall_ms = static_cast<std::uint64_t>(status.st_mtime + 1) * 1000;
        return stored;
    }
    stored.head = reader->head();
    if (!is_file) {
        stored.stream = std::make_shared<ArchiveReader>(std::move(*reader));
    } else if (!has_end_mark(path)) {
        stored.fault = path + " is cut short behind byte " + std::to_string(stored.bytes) +
                       ", or damaged there: take another copy of it, or an earlier backup";
    }
    return stored;
}

}  // namespace

Result<Manifest> read_all(const Stored& backup, const ArchiveReader::Take& take) {
    if (backup.stream) {
        return backup.stream->read_all(take);
    }
    auto reader = open_archive(backup.path);
    if (!reader) {
        return tl::unexpected(reader.error());
    }
    if (reader->head().cut.id != backup.head.cut.id) {
        return fail(backup.path + " was replaced meanwhile: try again");
    }
    return reader->read_all(take);
}

std::string file_name_of(const node::BackupCut& cut) {
    const auto at = absl::FromUnixMillis(static_cast<std::int64_t>(cut.taken_at_wall_ms));
    return absl::FormatTime("%Y%m%dT%H%M%E3SZ-", at, absl::UTCTimeZone()) + cut.id +
           std::string(kFileSuffix);
}

Result<std::vector<Stored>> list(const std::string& folder) {
    std::vector<Stored> all;
    std::error_code error;
    for (fs::directory_iterator at(folder, error); !error && at != fs::directory_iterator();
         at.increment(error)) {
        if (at->path().extension() == kFileSuffix) {
            all.push_back(look_at(at->path()));
        }
    }
    if (error) {
        return fail(folder + " cannot be listed: " + error.message());
    }
    std::sort(all.begin(), all.end(), [](const Stored& a, const Stored& b) {
        return std::tie(a.head.cut.taken_at_wall_ms, a.path) <
               std::tie(b.head.cut.taken_at_wall_ms, b.path);
    });
    return all;
}

Result<std::vector<Stored>> chain_to(const Stored& last, const std::vector<Stored>& all) {
    std::vector<Stored> chain{last};
    while (chain.back().fault.empty() && !chain.back().head.base.empty()) {
        const Head& head = chain.back().head;
        const auto base = std::find_if(all.begin(), all.end(), [&head](const Stored& one) {
            return one.head.cut.id == head.base && follows(head, one.head);
        });
        if (base == all.end() || chain.size() > all.size()) {
            return fail("backup " + head.cut.id + " goes on from backup " + head.base +
                        ", which is missing or damaged: put the files of both into one folder");
        }
        chain.push_back(*base);
    }
    if (!chain.back().fault.empty()) {
        return fail(chain.back().fault);
    }
    std::reverse(chain.begin(), chain.end());
    return chain;
}

Result<std::vector<Stored>> chain_of(const std::string& source) {
    using All = std::vector<Stored>;
    std::error_code unknown;
    if (source != "-" && fs::is_directory(source, unknown)) {
        return list(source).and_then([&source](const All& all) -> Result<All> {
            return all.empty() ? fail(source + " holds no backup (*.cwb)")
                               : chain_to(all.back(), all);
        });
    }
    const Stored last = look_at(source);
    if (last.stream || last.head.base.empty()) {
        return chain_to(last, {});
    }
    return list(fs::absolute(source, unknown).parent_path()).and_then([&last](const All& all) {
        return chain_to(last, all);
    });
}

Result<Manifest> verify(const Stored& backup, std::uint32_t level, const Progress& progress) {
    return check_level(backup.head, level).and_then([&] {
        return read_all(backup, [&](const std::string& part, std::string_view piece, bool) {
            progress(backup.head, part, piece.size());
            return Result<>();
        });
    });
}

}  // namespace causeway::backup
