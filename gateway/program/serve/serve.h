// `causeway serve`: makes the parts of a node, wires them, runs until SIGTERM or SIGINT. Main
// thread.
#pragma once

#include "gateway/program/config/config_paths.h"

namespace causeway::root {

// `options`: where `config` comes from. Returns the exit code 0 after an orderly stop. Ends the
// process when it cannot start, with one line on stderr: 2 the configuration is wrong, 3 what is on
// the disk is damaged, 4 it may start later; and 3 when a disk fails.
int serve(const Config& config, const ConfigOptions& options);

}  // namespace causeway::root
