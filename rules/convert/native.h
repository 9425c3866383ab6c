// The JSON of our actions and sinks, as the converter puts it together. Internal to rules/convert.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "rules/convert/notes.h"
#include "rules/engine/value.h"

namespace causeway::rules {

// A JSON object, member by member.
class Members {
public:
    Members& raw(std::string_view key, std::string_view json) {
        text_.append(text_.empty() ? "" : ", ").append(json_string(key)).append(": ").append(json);
        return *this;
    }
    // A member with an empty value is left out.
    Members& text(std::string_view key, std::string_view value) {
        return value.empty() ? *this : raw(key, json_string(value));
    }
    Members& object(std::string_view key, const Members& value) {
        return value.empty() ? *this : raw(key, value.json());
    }
    [[nodiscard]] bool empty() const { return text_.empty(); }
    [[nodiscard]] std::string json() const { return "{" + text_ + "}"; }

private:
    std::string text_;
};

struct NativeAction {
    std::string kind;
    Members members;
    std::string body{};  // empty: the rule's output is the body
    bool whole = true;   // the other product sends all of its output
    Members fields{};    // if there are any, they are the body
};

// The JSON objects of sinks, by sink id.
using NativeSinks = std::map<std::string, std::string>;

// What is no letter, digit, '_', '.' or '-' becomes '-'.
[[nodiscard]] std::string identifier_of(std::string_view name);

// The JSON that stands for a secret, which stays out of the rule file. Effect: a note names the
// variable.
[[nodiscard]] std::string from_environment(const std::string& sink, const std::string& what,
                                           Notes& notes);

}  // namespace causeway::rules
