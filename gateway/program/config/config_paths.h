// Which keys of a configuration are paths, and how relative ones are resolved. Main thread.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "gateway/program/config/config.h"
#include "gateway/program/config/variables.h"

namespace causeway::root {

enum class PathKind : std::uint8_t { kData, kRules, kFolder, kFile };

struct ConfigPath {
    std::string key;
    PathKind kind = PathKind::kFile;
    std::string* path = nullptr;  // in the configuration
};
// Every path of the configuration, also the empty ones.
std::vector<ConfigPath> paths_of(Config& config);

// Effect: resolves relative paths from `beside`, the folder of the configuration file. A path that
// exists relative to `here`, the working directory, is resolved from there, with a line in
// config.warnings, because some hubs rely on that. Both folders are full paths.
void resolve_paths(Config& config, const std::filesystem::path& beside,
                   const std::filesystem::path& here);

// What the command line says besides the configuration file; empty: nothing.
struct ConfigOptions {
    std::string file;
    std::string data_dir;
    std::string rules_dir;
};

// Effect: reads the file, or begins with default_config(). Environment variables override that, and
// the command line overrides both. Errors: one line that says what to fix.
Result<Config> load_config(const ConfigOptions& options,
                           const Environment& environment = config_variables());

// The format that a configuration asks for although load_config() refuses it.
LogFormat log_format_of_refused(const ConfigOptions& options,
                                const Environment& environment = config_variables());

}  // namespace causeway::root
