// `causeway serve --check`: whether a start would take the files that the configuration names.
#pragma once

#include "gateway/program/config/config.h"

namespace causeway::root {

// Effect: reads what a start reads, without the copies of before, and prints what it would refuse
// or warn of. Opens no port, writes nothing and leaves the data directory alone, so that it may run
// beside the hub. Returns the exit code: 0 all is good, 1 something is refused.
int check_start(const Config& config);

}  // namespace causeway::root
