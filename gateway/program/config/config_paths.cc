#include "gateway/program/config/config_paths.h"

#include <unistd.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "core/io/text_file.h"
#include "gateway/program/config/rules_directory.h"

namespace causeway::root {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kConfigBytesMax = std::size_t{16} << 20;

void add_listener(ListenerConfig& listener, const std::string& at, std::vector<ConfigPath>& out) {
    for (const auto& [key, path] :
         {std::pair("certificate", &listener.certificate),
          std::pair("private_key", &listener.private_key),
          std::pair("client_ca", &listener.client_ca), std::pair("crl", &listener.crl),
          std::pair("psk_file", &listener.psk_file),
          std::pair("ticket_secret", &listener.ticket_secret)}) {
        out.push_back({at + key, PathKind::kFile, path});
    }
    for (std::size_t i = 0; i < listener.certificates.size(); ++i) {
        const std::string one = at + "certificates[" + std::to_string(i) + "].";
        out.push_back(
            {one + "certificate", PathKind::kFile, &listener.certificates[i].certificate});
        out.push_back(
            {one + "private_key", PathKind::kFile, &listener.certificates[i].private_key});
    }
}

bool holds_data(const fs::path& path) {
    std::error_code ignored;
    const auto holds = [&](const char* name) { return fs::exists(path / name, ignored); };
    return holds("identity") || holds("store") || holds("wal");
}

// Whether the hub of before would have found what it needs there.
bool leads_somewhere(const fs::path& path, PathKind kind) {
    std::error_code ignored;
    switch (kind) {
        case PathKind::kData:
            return holds_data(path) || fs::exists(path / "certs", ignored);
        case PathKind::kRules:
            return holds_rules(path.string());
        case PathKind::kFolder:
            return fs::is_directory(path, ignored);
        case PathKind::kFile:
            return fs::exists(path, ignored);
    }
    return false;
}

// Whether it is there or could be made.
bool may_write(fs::path path) {
    std::error_code ignored;
    while (!fs::exists(path, ignored) && path.has_relative_path()) {
        path = path.parent_path();
    }
    return ::access(path.c_str(), W_OK) == 0;
}

// Whether a start would fail with `fresh` and not with `before`, though nothing is there yet.
bool only_before_works(const fs::path& fresh, const fs::path& before, PathKind kind) {
    std::error_code ignored;
    return kind == PathKind::kData
               ? !leads_somewhere(fresh, kind) && !may_write(fresh) && may_write(before)
               : !fs::exists(fresh, ignored) && fs::exists(before, ignored);
}

}  // namespace

std::vector<ConfigPath> paths_of(Config& config) {
    std::vector<ConfigPath> all{
        {"node.data_dir", PathKind::kData, &config.node.data_dir},
        {"rules_dir", PathKind::kRules, &config.rules_dir},
        {"rules_secrets_dir", PathKind::kFolder, &config.rules_secrets_dir},
        {"rules_output_dir", PathKind::kFolder, &config.rules_output_dir},
        {"sealing.key_file", PathKind::kFile, &config.sealing.key_file},
        {"auth.jwks_file", PathKind::kFile, &config.auth.jwks_file},
        {"auth.http_ca_file", PathKind::kFile, &config.auth.http.ca_file},
        {"trace.otlp_ca_file", PathKind::kFile, &config.trace.otlp_ca_file},
        {"api.certificate", PathKind::kFile, &config.api_access.certificate},
        {"api.private_key", PathKind::kFile, &config.api_access.private_key},
        {"api.client_ca", PathKind::kFile, &config.api_access.client_ca},
        {"api.crl", PathKind::kFile, &config.api_access.crl},
        {"registration.certificate", PathKind::kFile, &config.registration.certificate},
        {"registration.private_key", PathKind::kFile, &config.registration.private_key},
        {"cluster.certificate", PathKind::kFile, &config.link_tls.certificate},
        {"cluster.private_key", PathKind::kFile, &config.link_tls.private_key},
        {"cluster.ca", PathKind::kFile, &config.link_tls.ca},
        {"cluster.crl", PathKind::kFile, &config.link_tls.crl},
    };
    for (std::size_t i = 0; i < config.listeners.size(); ++i) {
        add_listener(config.listeners[i], "listeners[" + std::to_string(i) + "].", all);
    }
    return all;
}

void resolve_paths(Config& config, const fs::path& beside, const fs::path& here) {
    for (const ConfigPath& one : paths_of(config)) {
        const fs::path given(*one.path);
        if (given.empty() || given.is_absolute()) {
            continue;
        }
        const fs::path fresh = (beside / given).lexically_normal();
        const fs::path before = (here / given).lexically_normal();
        // Certificates can be made anywhere, and a hub has run where its data is.
        const bool only_certs =
            one.kind == PathKind::kData && holds_data(fresh) && !holds_data(before);
        const bool was_there = fresh != before && !only_certs && leads_somewhere(before, one.kind);
        const bool stays =
            was_there || (fresh != before && only_before_works(fresh, before, one.kind));
        *one.path = (stays ? before : fresh).string();
        if (stays) {
            config.warnings.push_back(
                one.key + ": " + before.string() +
                " is used, in the working directory; a relative path leads from the configuration "
                "file, to " +
                fresh.string() +
                (one.kind == PathKind::kData && !was_there ? ", which cannot be written" : "") +
                ": write the full path");
        }
    }
}

Result<Config> load_config(const ConfigOptions& options) {
    if (options.file.empty()) {
        Config config = default_config(options.data_dir.empty() ? "data" : options.data_dir);
        config.rules_dir = options.rules_dir;
        return config;
    }
    const auto text = io::read_text(options.file, kConfigBytesMax);
    if (!text) {
        return tl::unexpected(text.error());
    }
    auto config = parse_config(options.file, *text);
    if (!config) {
        return config;
    }
    std::error_code error;
    const fs::path here = fs::current_path(error);
    // The command line is written where it is run.
    for (const auto& [said, path] : {std::pair(&options.data_dir, &config->node.data_dir),
                                     std::pair(&options.rules_dir, &config->rules_dir)}) {
        if (!said->empty()) {
            *path = (here / *said).string();
        }
    }
    if (config->node.data_dir.empty()) {
        return fail(options.file +
                    ": node.data_dir: is empty; name a folder, or leave the key out");
    }
    // A pipe (/dev/stdin) lies nowhere.
    const bool is_file = fs::is_regular_file(options.file, error);
    const fs::path folder = is_file ? (here / options.file).parent_path() : here;
    config->folder = folder.string();
    resolve_paths(*config, folder, here);
    return config;
}

}  // namespace causeway::root
