#include "gateway/program/config/rules_directory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <set>
#include <system_error>
#include <utility>

#include "core/base/encoding.h"
#include "core/base/hash.h"
#include "core/io/text_file.h"
#include "rules/engine/signatures.h"

namespace causeway::root {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kEntriesMax = 100'000;

struct RuleFile {
    fs::path path;
    struct stat status {};  // of what a link leads to
};

// Finds the files. What is there itself goes before what a link leads to, so that a file that can
// be reached in both ways has its own name.
class Walk {
public:
    explicit Walk(bool linked_folders = true) : linked_folders_(linked_folders) {}

    Result<std::vector<RuleFile>> run(const fs::path& dir) {
        RuleFile top{dir, {}};
        if (::stat(dir.c_str(), &top.status) != 0) {
            return failed(dir);
        }
        if (!S_ISDIR(top.status.st_mode)) {
            files_.push_back(std::move(top));
            return std::move(files_);
        }
        Result<> walked = folder(std::move(top));
        while (walked && !links_.empty()) {
            std::vector<fs::path> links = std::exchange(links_, {});
            for (std::size_t i = 0; walked && i < links.size(); ++i) {
                walked = link(links[i]);
            }
        }
        if (!walked) {
            return tl::unexpected(walked.error());
        }
        std::sort(files_.begin(), files_.end(),
                  [](const RuleFile& a, const RuleFile& b) { return a.path < b.path; });
        return std::move(files_);
    }
    // After run(): links that lead to nothing it can read, and have no name of a rule file.
    [[nodiscard]] const std::vector<std::string>& away() const { return away_; }
    [[nodiscard]] const std::vector<std::string>& misnamed() const { return misnamed_; }

private:
    static tl::unexpected<Error> failed(const fs::path& path, int fault = errno) {
        return fail("cannot read " + path.string() + ": " + std::generic_category().message(fault));
    }
    static bool is_rules(const fs::path& path) { return path.extension() == ".json"; }
    static bool is_misnamed(const fs::path& path) {
        const std::string name = rules::lower_case(path.filename().string());
        return !is_rules(path) && (name.ends_with(".json") || name.ends_with(".json.txt") ||
                                   name.ends_with(".jsonc") || name.ends_with(".json5"));
    }

    Result<> folder(RuleFile of) {
        if (!is_new(of)) {
            return {};
        }
        std::vector<fs::directory_entry> entries;
        std::error_code error;
        for (auto at = fs::directory_iterator(of.path, error);
             !error && at != fs::directory_iterator(); at.increment(error)) {
            if (++entries_ > kEntriesMax) {
                return fail(of.path.string() + ": more than " + std::to_string(kEntriesMax) +
                            " files and folders: is this the folder of the rules?");
            }
            if (!at->path().filename().string().starts_with('.')) {
                entries.push_back(*at);
            }
        }
        if (error) {
            return failed(of.path, error.value());
        }
        std::sort(entries.begin(), entries.end());
        for (const fs::directory_entry& found : entries) {
            RuleFile entry{found.path(), {}};
            if (::lstat(entry.path.c_str(), &entry.status) != 0) {
                const int why = errno;
                std::error_code ignored;
                // Gone meanwhile; or named by a folder that may be listed and not entered, and of a
                // kind that is passed over.
                if (why == ENOENT || (found.is_regular_file(ignored) && !is_rules(entry.path))) {
                    continue;
                }
                return failed(entry.path, why);
            }
            if (S_ISLNK(entry.status.st_mode)) {
                links_.push_back(std::move(entry.path));
            } else if (auto taken = take(std::move(entry)); !taken) {
                return taken;
            }
        }
        return {};
    }
    Result<> link(const fs::path& path) {
        RuleFile target{path, {}};
        const bool found = ::stat(path.c_str(), &target.status) == 0;
        const bool is_folder = found && S_ISDIR(target.status.st_mode);
        if (is_folder && !linked_folders_) {
            return {};
        }
        if (found && (!is_folder || may_be_read(path))) {
            return take(std::move(target));
        }
        if (is_rules(path)) {
            return failed(path);
        }
        away_.push_back(path.string());
        return {};
    }
    static bool may_be_read(const fs::path& folder) {
        return ::faccessat(AT_FDCWD, folder.c_str(), R_OK | X_OK, AT_EACCESS) == 0;
    }
    Result<> take(RuleFile entry) {
        if (S_ISDIR(entry.status.st_mode)) {
            return folder(std::move(entry));
        }
        if (is_misnamed(entry.path)) {
            misnamed_.push_back(entry.path.string());
        }
        if (S_ISREG(entry.status.st_mode) && is_rules(entry.path) && is_new(entry)) {
            files_.push_back(std::move(entry));
        }
        return {};
    }
    bool is_new(const RuleFile& entry) {
        return seen_.emplace(entry.status.st_dev, entry.status.st_ino).second;
    }

    bool linked_folders_;
    std::size_t entries_ = 0;  // looked at
    std::set<std::pair<dev_t, ino_t>> seen_;
    std::vector<fs::path> links_;
    std::vector<std::string> away_;
    std::vector<std::string> misnamed_;
    std::vector<RuleFile> files_;
};

}  // namespace

Result<std::vector<rules::SourceFile>> read_rules(const std::string& dir, bool linked_folders) {
    const auto files = Walk(linked_folders).run(dir);
    if (!files) {
        return tl::unexpected(files.error());
    }
    std::vector<rules::SourceFile> sources;
    for (const RuleFile& file : *files) {
        auto text = io::read_text(file.path.string(), rules::kFileBytesMax);
        if (!text) {
            return tl::unexpected(text.error());
        }
        sources.push_back(rules::SourceFile{file.path.string(), std::move(*text)});
    }
    return sources;
}

std::string name_below(const std::string& dir, const std::string& path) {
    const fs::path below = fs::path(path).lexically_relative(dir);
    const bool is_below = !below.empty() && !below.string().starts_with('.');
    return is_below ? below : fs::path(path).filename();
}

bool holds_rules(const std::string& dir) {
    const auto files = Walk().run(dir);
    return files && !files->empty();
}

std::vector<std::string> links_away(const std::string& dir) {
    Walk walk;
    (void)walk.run(dir);
    return walk.away();
}

std::vector<std::string> misnamed_rules(const std::string& dir) {
    Walk walk;
    (void)walk.run(dir);
    return walk.misnamed();
}

std::uint64_t fingerprint(const std::string& dir) {
    const auto files = Walk().run(dir);
    if (!files) {
        return hash64(files.error().message, 1);
    }
    std::string all;
    ByteWriter writer(all);
    for (const RuleFile& file : *files) {
        writer.string(file.path.string());
        for (const auto part : {static_cast<std::uint64_t>(file.status.st_dev),
                                static_cast<std::uint64_t>(file.status.st_ino),
                                static_cast<std::uint64_t>(file.status.st_size),
                                static_cast<std::uint64_t>(file.status.st_mtim.tv_sec),
                                static_cast<std::uint64_t>(file.status.st_mtim.tv_nsec),
                                // Moves where a tool keeps size and date as they were.
                                static_cast<std::uint64_t>(file.status.st_ctim.tv_sec),
                                static_cast<std::uint64_t>(file.status.st_ctim.tv_nsec)}) {
            writer.u64(part);
        }
    }
    return hash64(all);
}

}  // namespace causeway::root
