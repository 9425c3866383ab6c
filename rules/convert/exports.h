// Finds the rules in what a product exports, wherever its versions and tools put them. Internal to
// rules/convert.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "rules/convert/blocks.h"

namespace causeway::rules {

struct ForeignRule {
    std::string name;  // may be empty
    std::string description;
    std::string sql;
    bool enabled = true;
    std::string doubt;  // about `enabled`; may be empty
    // Each has its kind as its key, and its settings as its children.
    std::vector<Block> actions;
    std::vector<Block> error_actions;
};

struct Export {
    Block whole;  // actions refer to connectors in it, and statements to schemas
    std::vector<ForeignRule> rules;
};

// Errors: it cannot be read, or has no rule.
[[nodiscard]] Result<Export> read_export(std::string_view input);

}  // namespace causeway::rules
