// Writes what a hub has as the files of a folder. The same hub always gives the same files. Pure.
#pragma once

#include <string>

#include "gateway/program/apply/objects.h"
#include "gateway/program/apply/values.h"

namespace causeway::apply {

struct Export {
    Files files;
    // The secrets for which the files have placeholders, as the hub shows them. With these values
    // an apply keeps each secret as it is.
    Values secrets;
};

[[nodiscard]] Export export_of(const Hub& hub, const std::string& folder_name);

// Returns the JSON Schemas of a folder's files, and the settings by which VS Code finds that of
// rule files. `openapi` is the hub's OpenAPI file.
[[nodiscard]] Files schemas_of(const Json& openapi);

}  // namespace causeway::apply
