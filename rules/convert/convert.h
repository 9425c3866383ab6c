// Makes a rule file of what was written for another product: `causeway rules convert`. Pure; any
// thread. Source: docs/rules/converting-rules.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace causeway::rules {

enum class Dialect : std::uint8_t { kEmqx, kAws, kTencent, kAliyun };

struct Note {
    enum class Kind : std::uint8_t {
        kChanged,  // written differently, and means the same
        kCheck,    // needs something from the user, or differs only for the values that it names
        kDiffers,  // is in the result, and is not known to mean the same
        kCannot,   // is missing from the result
    };
    Kind kind = Kind::kChanged;
    std::string text;

    friend bool operator==(const Note&, const Note&) = default;
};
[[nodiscard]] std::string_view name(Note::Kind kind);

struct ConvertedRule {
    std::string id;
    bool written = false;  // false: the rule is in the file only as a comment
    std::vector<Note> notes;
};

struct Conversion {
    std::string file;  // RuleSet::compile() takes it, and its tests pass
    std::vector<ConvertedRule> rules;
    std::vector<Note> notes{};  // on what belongs to no rule

    // False if any note is kDiffers or kCannot.
    [[nodiscard]] bool complete() const;
};

// `input` is one or more statements, or an export in JSON, YAML, HOCON or Terraform's language.
// Unnamed rules are called `name`. Errors: `input` is none of those, or holds no rule.
[[nodiscard]] Result<Conversion> convert(Dialect dialect, std::string_view input,
                                         std::string_view name);

}  // namespace causeway::rules
