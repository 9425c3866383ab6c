#include "gateway/program/config/config_paths.h"

#include <unistd.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "core/io/text_file.h"
#include "gateway/program/config/bootstrap_file.h"
#include "gateway/program/config/config_section.h"
#include "gateway/program/config/rules_directory.h"
#include "gateway/program/config/written_json.h"
#include "rules/engine/json_text.h"

namespace causeway::root {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kConfigBytesMax = std::size_t{16} << 20;

void add_listener(ListenerConfig& listener, const std::string& at, std::vector<ConfigPath>& out) {
    for (const auto& [key, path] :
         {std::pair("certificate", &listener.certificate),
          std::pair("private_key", &listener.private_key),
          std::pair("client_ca", &listener.client_ca), std::pair("crl", &listener.handshake.crl),
          std::pair("crl_url_ca", &listener.handshake.crl_url_ca),
          std::pair("psk_file", &listener.psk_file),
          std::pair("ticket_secret", &listener.handshake.ticket_secret)}) {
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

// A hub that has run does not miss the file.
Result<Config> with_bootstrap(Config config) {
    std::error_code ignored;
    if (config.bootstrap.file.empty() ||
        (!fs::exists(config.bootstrap.file, ignored) && holds_data(config.node.data_dir))) {
        return config;
    }
    if (!config.api.enabled) {
        return fail("bootstrap_file: needs the API; set api.enabled, or leave the key out here");
    }
    auto file = read_bootstrap_file(config.bootstrap.file);
    if (!file) {
        return fail("bootstrap_file: " + file.error().message);
    }
    config.bootstrap.content = std::make_shared<const BootstrapFile>(std::move(*file));
    return config;
}

// `text`: of the file, or an empty object if there is none.
Result<Config> config_of(const ConfigOptions& options, const std::string& text,
                         const ConfigVariables& variables) {
    auto json = parse_written_json(options.file, text);
    if (!json) {
        return tl::unexpected(json.error());
    }
    Config config;
    const auto read = variables.read(json->value, options.file, [&](const Json& whole) {
        config = Config();
        if (std::string fault = read_config_keys(whole, config); !fault.empty()) {
            return fault;
        }
        config.node.data_dir = options.data_dir.empty() ? config.node.data_dir : options.data_dir;
        config.rules_dir = options.rules_dir.empty() ? config.rules_dir : options.rules_dir;
        if (config.node.data_dir.empty()) {
            return std::string("node.data_dir: is empty; name a folder, or leave the key out");
        }
        if (options.file.empty() && config.node.gateway && !whole.contains("listeners")) {
            config.listeners = default_config(config.node.data_dir).listeners;
        }
        return fault_of_config(config);
    });
    if (!read) {
        return tl::unexpected(read.error());
    }
    // Not an error: it started before, and may start at night.
    if (!json->repeated_key.empty()) {
        config.warnings.push_back(options.file + ": " + json->repeated_key +
                                  ": is given twice; the last value counts");
    }
    return config;
}

}  // namespace

Result<Config> parse_config(const std::string& file, const std::string& text) {
    return config_of({file, "", ""}, text, ConfigVariables(Environment()));
}

std::vector<ConfigPath> paths_of(Config& config) {
    std::vector<ConfigPath> all{
        {"node.data_dir", PathKind::kData, &config.node.data_dir},
        {"bootstrap_file", PathKind::kFile, &config.bootstrap.file},
        {"rules_dir", PathKind::kRules, &config.rules_dir},
        {"rules_secrets_dir", PathKind::kFolder, &config.rules.secrets_dir},
        {"rules_output_dir", PathKind::kFolder, &config.rules.output_dir},
        {"sealing.key_file", PathKind::kFile, &config.sealing.key_file},
        {"auth.jwks_file", PathKind::kFile, &config.auth.jwks_file},
        {"auth.jwks_ca_file", PathKind::kFile, &config.auth.issuer.ca_file},
        {"api.oidc.ca_file", PathKind::kFile, &config.api.access.issuer.ca_file},
        {"api.oidc.client_secret_file", PathKind::kFile, &config.api.access.client_secret_file},
        {"auth.http_ca_file", PathKind::kFile, &config.auth.http.ca_file},
        {"auth.http_headers_file", PathKind::kFile, &config.auth.http_headers_file},
        {"trace.otlp_ca_file", PathKind::kFile, &config.trace.otlp_ca_file},
        {"api.certificate", PathKind::kFile, &config.api.access.certificate},
        {"api.private_key", PathKind::kFile, &config.api.access.private_key},
        {"api.client_ca", PathKind::kFile, &config.api.access.client_ca},
        {"api.crl", PathKind::kFile, &config.api.access.crl},
        {"registration.certificate", PathKind::kFile, &config.registration.certificate},
        {"registration.private_key", PathKind::kFile, &config.registration.private_key},
        {"registration.client_ca", PathKind::kFile, &config.registration.client_ca},
        {"registration.crl", PathKind::kFile, &config.registration.crl},
        {"issuer_dir", PathKind::kFolder, &config.registration.issuer_dir},
        {"cluster.certificate", PathKind::kFile, &config.tls.link.certificate},
        {"cluster.private_key", PathKind::kFile, &config.tls.link.private_key},
        {"cluster.ca", PathKind::kFile, &config.tls.link.ca},
        {"cluster.crl", PathKind::kFile, &config.tls.link.crl},
        {"campus.certificate", PathKind::kFile, &config.tls.campus.certificate},
        {"campus.private_key", PathKind::kFile, &config.tls.campus.private_key},
        {"campus.ca", PathKind::kFile, &config.tls.campus.ca},
        {"campus.crl", PathKind::kFile, &config.tls.campus.crl},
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
        const fs::path before =
            config.files.strict_paths ? fresh : (here / given).lexically_normal();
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

Result<Config> load_config(const ConfigOptions& options, const Environment& environment) {
    const ConfigVariables variables(environment);
    if (options.file.empty()) {
        return config_of(options, "{}", variables).and_then(with_bootstrap);
    }
    const auto text = io::read_text(options.file, kConfigBytesMax);
    if (!text) {
        return tl::unexpected(text.error());
    }
    auto config = config_of(options, *text, variables);
    if (!config) {
        return config;
    }
    std::error_code error;
    const fs::path here = fs::current_path(error);
    // The command line and the variables are written where it is run.
    for (const ConfigPath& one : paths_of(*config)) {
        const bool said = (one.kind == PathKind::kData && !options.data_dir.empty()) ||
                          (one.kind == PathKind::kRules && !options.rules_dir.empty());
        if (!one.path->empty() && (said || variables.sets(one.key))) {
            *one.path = (here / *one.path).string();
        }
    }
    // A pipe (/dev/stdin) lies nowhere.
    const bool is_file = fs::is_regular_file(options.file, error);
    const fs::path folder = is_file ? (here / options.file).parent_path() : here;
    config->files.folder = folder.string();
    resolve_paths(*config, folder, here);
    return with_bootstrap(std::move(*config));
}

LogFormat log_format_of_refused(const ConfigOptions& options, const Environment& environment) {
    if (const std::string said = ConfigVariables(environment).text_of("log_format");
        !said.empty()) {
        return io::equals_ignoring_case(said, "json") ? LogFormat::kJson : LogFormat::kText;
    }
    if (std::error_code ignored; !fs::is_regular_file(options.file, ignored)) {
        return LogFormat::kText;
    }
    // It may not even be JSON.
    std::string text = rules::plain_json(io::read_text(options.file, kConfigBytesMax).value_or(""));
    std::erase_if(text, [](unsigned char c) { return c <= ' '; });
    const bool json = text.find(R"("log_format":"json")") != std::string::npos ||
                      text.find(R"("log_format":"JSON")") != std::string::npos;
    return json ? LogFormat::kJson : LogFormat::kText;
}

}  // namespace causeway::root
