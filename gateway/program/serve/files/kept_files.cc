#include "gateway/program/serve/files/kept_files.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>

#include <spdlog/spdlog.h>
#include <nlohmann/json.hpp>

#include "core/base/digits.h"
#include "core/base/hash.h"
#include "gateway/program/config/rules_directory.h"
#include "gateway/program/serve/process/data_folder.h"

namespace causeway::root {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::json;

constexpr std::string_view kFiles = "files-";
constexpr std::string_view kRules = "rules-";

// The same for the same paths in the same order.
std::string name_of(std::string_view kind, const std::vector<std::string>& paths) {
    std::uint64_t hash = 0;
    for (const std::string& path : paths) {
        hash = hash64(path, hash);
    }
    return std::string(kind) + hex_of(hash);
}

std::optional<std::string> read(const std::string& path) {
    std::ifstream in(path, std::ios::binary);
    std::string bytes((std::istreambuf_iterator<char>(in)), {});
    return in.is_open() && !in.bad() ? std::optional(std::move(bytes)) : std::nullopt;
}

std::vector<std::string> paths_of(const std::vector<std::string*>& files) {
    std::vector<std::string> paths;
    paths.reserve(files.size());
    for (const std::string* file : files) {
        paths.push_back(*file);
    }
    return paths;
}

std::string place_of_copy(const std::string& name) { return "last-good " + name; }

// `key` names the member that is to be a file's path. Older copies have only "path".
std::optional<std::vector<rules::SourceFile>> rules_in_copy(const std::optional<std::string>& text,
                                                            const char* key) {
    const Json files = text ? Json::parse(*text, nullptr, false) : Json();
    if (!files.is_array()) {
        return std::nullopt;
    }
    std::vector<rules::SourceFile> sources;
    for (const Json& file : files) {
        const char* path = file.contains(key) ? key : "path";
        const bool known = file.is_object() && file.contains(path) && file[path].is_string() &&
                           file.contains("text") && file["text"].is_string();
        if (!known) {
            return std::nullopt;
        }
        sources.push_back({file[path].get<std::string>(), file["text"].get<std::string>()});
    }
    return sources;
}

// Null: the system refuses.
std::shared_ptr<std::FILE> file_in_memory(const std::string& bytes) {
    const int fd = ::memfd_create("last-good", MFD_CLOEXEC);
    std::FILE* opened = fd < 0 ? nullptr : ::fdopen(fd, "w");
    if (opened == nullptr) {
        ::close(fd);
        return nullptr;
    }
    const std::shared_ptr<std::FILE> file(opened, [](std::FILE* one) { std::fclose(one); });
    const bool written = ::fchmod(fd, 0600) == 0 &&
                         std::fwrite(bytes.data(), 1, bytes.size(), opened) == bytes.size() &&
                         std::fflush(opened) == 0;
    return written ? file : nullptr;
}

}  // namespace

std::optional<std::string> KeptFiles::read_copy(const std::string& name) const {
    auto bytes = read(folder_ + "/" + name);
    if (bytes && keys_ != nullptr && !keys_->open(place_of_copy(name), *bytes)) {
        return std::nullopt;
    }
    return bytes;
}

std::string KeptFiles::path_of_copy(const std::string& name) {
    const auto stored = read(folder_ + "/" + name);
    if (!stored || !keyring::is_sealed(*stored)) {
        return stored ? folder_ + "/" + name : "";
    }
    InMemory& held = in_memory_[name];
    if (held.sealed != *stored) {
        const auto clear = read_copy(name);
        held = {*stored, clear ? file_in_memory(*clear) : nullptr};
    }
    return held.file ? "/proc/self/fd/" + std::to_string(::fileno(held.file.get())) : "";
}

void KeptFiles::seal_anew() {
    for (const std::string& name : used_) {
        const auto bytes = read_copy(name);
        if (std::error_code ignored; !bytes || !write(name, *bytes)) {
            fs::remove(folder_ + "/" + name, ignored);
        }
    }
}

Result<> KeptFiles::write(const std::string& name, const std::string& bytes) {
    const std::string path = folder_ + "/" + name;
    used_.insert(name);
    const std::string stored = keys_ == nullptr ? bytes : keys_->seal(place_of_copy(name), bytes);
    if (read(path) == stored) {
        return {};
    }
    if (::mkdir(folder_.c_str(), 0700) != 0 && errno != EEXIST) {
        return fail("cannot write " + folder_ + ": " + std::generic_category().message(errno));
    }
    return write_private(path, stored);
}

Result<> KeptFiles::keep(const std::vector<std::string>& files) {
    if (!enabled_) {
        return {};
    }
    const std::string name = name_of(kFiles, files);
    for (std::size_t i = 0; i < files.size(); ++i) {
        const auto bytes = read(files[i]);
        if (!bytes) {
            return fail("cannot read " + files[i]);
        }
        if (auto written = write(name + "." + std::to_string(i), *bytes); !written) {
            return written;
        }
    }
    return {};
}

Result<> KeptFiles::keep_as(const std::string& file, const std::string& bytes) {
    return enabled_ ? write(name_of(kFiles, {file}) + ".0", bytes) : Result<>();
}

std::string KeptFiles::kept_as(const std::string& file) {
    if (!enabled_) {
        return {};
    }
    const std::string name = name_of(kFiles, {file}) + ".0";
    used_.insert(name);
    return read_copy(name).value_or("");
}

std::optional<std::vector<std::string>> KeptFiles::copies_of(
    const std::vector<std::string>& files) {
    if (!enabled_) {
        return std::nullopt;
    }
    const std::string name = name_of(kFiles, files);
    std::vector<std::string> copies;
    for (std::size_t i = 0; i < files.size(); ++i) {
        const std::string one = name + "." + std::to_string(i);
        used_.insert(one);
        copies.push_back(path_of_copy(one));
        if (copies.back().empty()) {
            return std::nullopt;
        }
    }
    return copies;
}

Result<> KeptFiles::keep_named(const std::vector<std::string*>& files) {
    return keep(paths_of(files));
}

bool KeptFiles::take_copies(const std::vector<std::string*>& files) {
    auto copies = copies_of(paths_of(files));
    for (std::size_t i = 0; copies && i < files.size(); ++i) {
        *files[i] = std::move((*copies)[i]);
    }
    return copies.has_value();
}

Result<> KeptFiles::keep_rules(const std::string& dir,
                               const std::vector<rules::SourceFile>& sources) {
    if (!enabled_) {
        return {};
    }
    Json files = Json::array();
    for (const rules::SourceFile& source : sources) {
        files.push_back(
            {{"path", source.path}, {"name", name_below(dir, source.path)}, {"text", source.text}});
    }
    return write(name_of(kRules, {dir}),
                 files.dump(-1, ' ', false, Json::error_handler_t::replace));
}

std::optional<std::vector<rules::SourceFile>> KeptFiles::rules_of(const std::string& dir) {
    if (!enabled_) {
        return std::nullopt;
    }
    const std::string name = name_of(kRules, {dir});
    used_.insert(name);
    return rules_in_copy(read_copy(name), "path");
}

std::optional<std::vector<rules::SourceFile>> KeptFiles::rules_of_any_folder() const {
    for (const fs::path& file : files_in(folder_)) {
        const std::string name = file.filename();
        if (enabled_ && name.starts_with(kRules) && !file.has_extension()) {
            return rules_in_copy(read_copy(name), "name");
        }
    }
    return std::nullopt;
}

void KeptFiles::forget_others() {
    for (const fs::path& file : files_in(folder_)) {
        const std::string name = file.filename();
        if (!used_.contains(name) && (name.starts_with(kRules) || name.starts_with(kFiles))) {
            std::error_code ignored;
            fs::remove(file, ignored);
        }
    }
}

void warn_unless_kept(const Result<>& kept) {
    if (!kept) {
        spdlog::warn("no copy for the next start: {}", kept.error().message);
    }
}

}  // namespace causeway::root
