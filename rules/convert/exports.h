// Finds the rules in what a product exports, wherever its versions and tools put them. Whoever
// reads an object of an export names the keys that it knows, and all others are reported. Internal
// to rules/convert.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "rules/convert/blocks.h"
#include "rules/convert/notes.h"

namespace causeway::rules {

struct ForeignAction {
    std::string kind;
    Block settings;
    std::string name{};  // of an action defined elsewhere in the export, without settings here
    bool stopped = false;
};

struct ForeignRule {
    std::string name;  // may be empty
    std::string description;
    std::string sql;
    bool enabled = true;
    std::vector<ForeignAction> actions;
    std::vector<ForeignAction> error_actions;
    Notes notes;  // on the rule's keys
};

struct Export {
    Block whole;  // actions refer to connectors in it, and statements to schemas
    std::vector<ForeignRule> rules;
    std::string tool;  // what would compute the values that have kUnresolved, such as "Terraform"
    Notes notes;       // on what belongs to no rule
};

// Errors: `input` cannot be read, or has no rule.
[[nodiscard]] Result<Export> read_export(Dialect dialect, std::string_view input);

// Effect: a note for each key of the object that has a value and is not among the words of `known`.
// A word with ! before it is known only while it is switched off.
// `owner` is such as "the rule". No value is shown, because it may be a secret.
void report_other_keys(const Block& object, std::string_view known, const std::string& owner,
                       Notes& notes);

// The value of a switch; `usual` if it has none. One that is neither on nor off is reported.
[[nodiscard]] bool read_switch(const Block& value, bool usual, Notes& notes);

}  // namespace causeway::rules
