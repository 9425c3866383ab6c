// `causeway serve --check`: whether a start would take the configuration and what it names.
#pragma once

#include "gateway/program/config/config.h"

namespace causeway::root {

// Effect: reads what a start reads, except the kept copies of earlier files, and prints what it
// would refuse or warn of. Listens on no port and writes nothing, so it may run beside the hub.
// Returns the exit code: 0 all is good, 1 something is refused.
int check_start(const Config& config);

}  // namespace causeway::root
