// The settings of a stream as users name them in the API, in rule files and on the command line.
// Pure; any thread.
#pragma once

#include <vector>

#include "core/base/setting.h"
#include "core/streaming/model.h"

namespace causeway::streaming {

// The rows point into `settings`.
[[nodiscard]] std::vector<Setting> table_of(Settings& settings);

}  // namespace causeway::streaming
