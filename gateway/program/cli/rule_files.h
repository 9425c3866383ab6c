// The files of a version of rules, out of the answer to GET /v1/rules.
#pragma once

#include <cstdint>

#include <nlohmann/json.hpp>

namespace causeway::root {

// [{name, text}] of that version, or of the rules in force for 0. Null: stderr says why there are
// none.
[[nodiscard]] nlohmann::json files_of_version(const nlohmann::json& rules, std::uint64_t wanted);

}  // namespace causeway::root
