// The tables of rules/kinds as the API has them, from which the console makes its forms. Pure.
#pragma once

#include <nlohmann/json.hpp>

namespace causeway::rulewatch {

// The answer to GET /v1/sink-kinds.
[[nodiscard]] nlohmann::json sink_kinds_json();

}  // namespace causeway::rulewatch
