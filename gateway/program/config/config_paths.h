// The paths in a configuration: which keys are some, and from where a relative one leads. Main
// thread.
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
// Every one, also those that are empty.
std::vector<ConfigPath> paths_of(Config& config);

// Effect: relative paths lead from `beside`, the folder of the configuration file. One that leads
// to something from `here`, the working directory, leads there, and config.warnings has a line for
// it: hubs run whose paths were written so. Both folders are full paths.
void resolve_paths(Config& config, const std::filesystem::path& beside,
                   const std::filesystem::path& here);

// What the command line says besides the configuration file; empty: nothing.
struct ConfigOptions {
    std::string file;
    std::string data_dir;
    std::string rules_dir;
};

// Effect: reads the file, or begins with default_config(). The variables go before that, and the
// command line before both. Errors: one line that says what to mend.
Result<Config> load_config(const ConfigOptions& options,
                           const Environment& environment = config_variables());

// The format that a configuration asks for although load_config() refuses it.
LogFormat log_format_of_refused(const ConfigOptions& options,
                                const Environment& environment = config_variables());

}  // namespace causeway::root
