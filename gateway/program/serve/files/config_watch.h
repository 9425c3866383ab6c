// Watches whether the next start would accept the configuration file. A running hub would otherwise
// hide a mistake until the machine restarts at night. Main thread.
#pragma once

#include <string>

#include "gateway/program/config/config_paths.h"
#include "gateway/program/serve/files/standing.h"

namespace causeway::root {

class ConfigWatch {
public:
    // `options`: as the start had them; the file is as it was then.
    explicit ConfigWatch(ConfigOptions options);

    // Effect: reads the file if it changed since; the log has what it means for the next start.
    void refresh();
    [[nodiscard]] Standing standing() const;

private:
    ConfigOptions options_;
    std::string stamps_;  // empty: there is no file that could be read again
    std::string fault_;
};

}  // namespace causeway::root
