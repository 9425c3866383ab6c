// The settings of a stream as JSON. Rule files and the API have the same keys, and this one reader.
// Pure; any thread.
#pragma once

#include <string>
#include <string_view>

#include "core/streaming/model.h"

namespace causeway::rules {

// Effect: changes the settings that the object names. Returns the first problem, and then leaves
// them as they were. Empty: there is none.
[[nodiscard]] std::string read_stream_settings(std::string_view json_object,
                                               streaming::Settings& over);

}  // namespace causeway::rules
