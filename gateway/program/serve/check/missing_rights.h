// Finds what a start needs but this process has no right to use, such as data left by a start as
// root. No retry helps until somebody fixes it. Called when a start has failed; main thread.
#pragma once

#include <string>

#include "gateway/program/config/config.h"

namespace causeway::root {

// One line that names the missing right and says what to do; empty: none is missing. Looks at files
// without opening them, and briefly binds a port that it may use.
std::string missing_rights(const Config& config);

// Like missing_rights(), for the data directory alone.
std::string missing_rights_to_data(const std::string& data_dir);

}  // namespace causeway::root
