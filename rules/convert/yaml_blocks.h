// YAML as blocks, over libyaml's events. Internal to rules/convert.
#pragma once

#include <string_view>

#include "rules/convert/blocks.h"

namespace causeway::rules {

// Several documents are a list. CloudFormation's `!Sub x` is {"Fn::Sub": x}, as its JSON has it.
// Errors: the line and the fault; too much nesting; aliases that make the tree too large.
[[nodiscard]] Result<Block> read_yaml(std::string_view text);

}  // namespace causeway::rules
