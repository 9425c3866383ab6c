#include "gateway/program/serve/kept_files.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>

#include <nlohmann/json.hpp>

#include "core/base/hash.h"
#include "gateway/program/serve/data_folder.h"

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
    char text[17];
    std::snprintf(text, sizeof(text), "%016llx", static_cast<unsigned long long>(hash));
    return std::string(kind) + text;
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

tl::unexpected<Error> unwritten(const std::string& path) {
    return fail("cannot write " + path + ": " + std::generic_category().message(errno));
}

}  // namespace

Result<> KeptFiles::write(const std::string& name, const std::string& bytes) {
    const std::string path = folder_ + "/" + name;
    used_.insert(name);
    if (read(path) == bytes) {
        return {};
    }
    if (::mkdir(folder_.c_str(), 0700) != 0 && errno != EEXIST) {
        return unwritten(folder_);
    }
    return write_private(path, bytes);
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
        copies.push_back(folder_ + "/" + one);
        if (std::error_code ignored; !fs::exists(copies.back(), ignored)) {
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
        files.push_back({{"path", source.path}, {"text", source.text}});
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
    const auto text = read(folder_ + "/" + name);
    const Json files = text ? Json::parse(*text, nullptr, false) : Json();
    if (!files.is_array()) {
        return std::nullopt;
    }
    std::vector<rules::SourceFile> sources;
    for (const Json& file : files) {
        const bool known = file.is_object() && file.contains("path") && file["path"].is_string() &&
                           file.contains("text") && file["text"].is_string();
        if (!known) {
            return std::nullopt;
        }
        sources.push_back({file["path"].get<std::string>(), file["text"].get<std::string>()});
    }
    return sources;
}

void KeptFiles::forget_others() {
    std::error_code error;
    std::vector<fs::path> others;
    for (auto at = fs::directory_iterator(folder_, error); !error && at != fs::directory_iterator();
         at.increment(error)) {
        const std::string name = at->path().filename();
        if (!used_.contains(name) && (name.starts_with(kRules) || name.starts_with(kFiles))) {
            others.push_back(at->path());
        }
    }
    for (const fs::path& other : others) {
        fs::remove(other, error);
    }
}

}  // namespace causeway::root
