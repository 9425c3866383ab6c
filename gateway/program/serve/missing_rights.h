// What a start needs and this process may not use, such as data that was left by a start as root:
// no other try helps until somebody mends it. Asked when a start has failed; main thread.
#pragma once

#include <string>

#include "gateway/program/config/config.h"

namespace causeway::root {

// One line that names it and says what to do; empty: nothing is missing. Looks at files without
// opening them; a port that it may use is taken for a moment.
std::string missing_rights(const Config& config);

// The same for the data directory alone.
std::string missing_rights_to_data(const std::string& data_dir);

}  // namespace causeway::root
