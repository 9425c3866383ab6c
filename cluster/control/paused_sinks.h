// Which sinks an operator has paused: each has a document with its id as the name
// (docs/formats/control.md). Pure.
#pragma once

#include <set>
#include <string>

#include "cluster/control/model.h"

namespace causeway::control {

inline constexpr const char* kPauseDocuments = "paused-sink";

[[nodiscard]] inline std::set<std::string> paused_sinks(const Documents& documents) {
    std::set<std::string> ids;
    for (auto at = documents.lower_bound({kPauseDocuments, ""});
         at != documents.end() && at->second.kind == kPauseDocuments; ++at) {
        ids.insert(at->second.name);
    }
    return ids;
}

}  // namespace causeway::control
