// Rule files, object by object. The hub takes its rules only as a whole, and a folder may manage a
// part of them. The files keep their comments and their layout. Pure.
#pragma once

#include <map>
#include <set>

#include "gateway/program/apply/objects.h"
#include "gateway/program/apply/values.h"
#include "rules/engine/json_text.h"

namespace causeway::apply {

using Definitions = std::map<Key, rules::JsonNode>;

// What is not JSON or has no name is passed over, since the compiler of rules reports it.
[[nodiscard]] Definitions definitions_in(const Files& files);

// Returns the folder's files, and with them the definitions of the hub's files that are `kept`.
[[nodiscard]] Files with_kept(Files folder, const Files& hub, const std::set<Key>& kept);

// Returns the file's text for an export, with placeholders for its secrets, which `secrets` gets.
[[nodiscard]] std::string without_secrets(const rules::SourceFile& file, Values& secrets);

}  // namespace causeway::apply
