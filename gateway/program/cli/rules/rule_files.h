// The files of a version of rules, out of the answer to GET /v1/rules.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <nlohmann/json.hpp>

#include "rules/engine/rule_set.h"

namespace causeway::root {

// [{name, text}] of that version, or of the rules in force for 0. Null: stderr says why there are
// none.
[[nodiscard]] nlohmann::json files_of_version(const nlohmann::json& rules, std::uint64_t wanted);

// The members "base" and "base_canary" for a change to these rules. The object is empty if `rules`
// is no answer, or that of a hub of the last release, which would refuse them.
[[nodiscard]] nlohmann::json basis_of(const nlohmann::json& rules);

// The rules in force at the hub with that API. Null: stderr says why.
[[nodiscard]] std::shared_ptr<const rules::RuleSet> active_rules(const std::string& api);

}  // namespace causeway::root
