// Reads the sealing keys from where the configuration says: a file, a variable or a command
// (docs/operate/sealing.md). It waits, so a running hub calls it for a command only on another
// thread.
#pragma once

#include <vector>

#include "core/keyring/key.h"
#include "gateway/program/config/config.h"

namespace causeway::root {

// The environment variable that is read if the configuration names no source.
inline constexpr const char* kSealingVariable = "CAUSEWAY_SEALING_KEY";

// Empty: no source is named. An error is one line that begins with the source and has no key in it.
// A command may take 30 s.
Result<std::vector<keyring::Key>> read_sealing_keys(const Config& config);

}  // namespace causeway::root
