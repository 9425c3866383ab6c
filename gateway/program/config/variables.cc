#include "gateway/program/config/variables.h"

#include <unistd.h>

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

#include "core/base/one_line.h"
#include "core/base/text.h"
#include "gateway/program/config/config_section.h"
#include "gateway/program/config/known_keys.h"
#include "gateway/program/config/written_json.h"

namespace causeway::root {
namespace {

using KeyVariable = ConfigVariables::Variable;

constexpr std::string_view kVariablePrefix = "CAUSEWAY__";
constexpr std::size_t kVariablePartsMax = 8;

// nullopt: the part is the name of a key.
std::optional<std::size_t> item_number_of(const KeyVariable& variable, std::size_t at) {
    const std::string& part = variable.parts[at];
    std::size_t number = 0;
    const bool is_number = at != 0 && variable.parts[at - 1] != "operators" &&
                           std::ranges::all_of(part, absl::ascii_isdigit) &&
                           absl::SimpleAtoi(part, &number);
    return is_number ? std::optional(number) : std::nullopt;
}

KeyVariable key_variable(const std::string& name, const std::string& value) {
    // A file of variables with CR LF, or a secret that was made with echo, leaves a line end.
    KeyVariable variable{name, {}, {}, std::string(without_line_end(value))};
    const std::string path = name.substr(kVariablePrefix.size());
    variable.parts = absl::StrSplit(path, absl::MaxSplits("__", kVariablePartsMax - 1));
    for (std::size_t i = 0; i < variable.parts.size(); ++i) {
        std::string& part = variable.parts[i];
        // The names of operators are the only keys in which capitals may be meant.
        if (i == 0 || variable.parts[i - 1] != "operators" ||
            std::ranges::none_of(part, absl::ascii_islower)) {
            absl::AsciiStrToLower(&part);
        }
        const auto number = item_number_of(variable, i);
        variable.key += number ? "[" + std::to_string(*number) + "]" : (i == 0 ? "" : ".") + part;
    }
    return variable;
}

bool is_list_of_words(const KeyVariable& variable) {
    const std::string& last = variable.parts.back();
    return variable.parts.size() > 1 && (last == "roles" || last == "seeds" || last == "auth");
}

// An address such as [::1]:1883 also begins with a bracket.
bool is_meant_as_json(std::string_view text) {
    const std::size_t second = text.find_first_not_of(" \t\r\n", 1);
    return text.starts_with('{') ||
           (text.size() > 1 && text.starts_with('"') && text.ends_with('"')) ||
           (text.starts_with('[') && second != std::string_view::npos &&
            std::string_view("{]\"'/").find(text[second]) != std::string_view::npos);
}

// What the text looks like. Whether 7 or true is meant as text shows only when the key is read.
Result<Json> value_of_variable(const KeyVariable& variable) {
    const std::string bare(absl::StripAsciiWhitespace(variable.text));
    if (is_meant_as_json(bare)) {
        auto json = parse_written_json(variable.name, bare);
        return json ? Result<Json>(std::move(json->value)) : tl::unexpected(json.error());
    }
    if (bare == "null") {
        return Json();
    }
    if (const std::string lower = absl::AsciiStrToLower(bare);
        lower == "true" || lower == "false") {
        return Json(lower == "true");
    }
    if (std::uint64_t number = 0; absl::SimpleAtoi(bare, &number)) {
        return Json(number);
    }
    if (is_list_of_words(variable)) {
        const std::vector<std::string> words =
            absl::StrSplit(bare, absl::ByAnyChar(", "), absl::SkipEmpty());
        return Json(words);
    }
    return Json(variable.text);
}

// Effect: makes the sections and items on the way. A null `value` removes the key.
Result<> put_variable(const KeyVariable& variable, Json value, Json& root) {
    Json* at = &root;
    for (std::size_t i = 0; i < variable.parts.size(); ++i) {
        const std::string& part = variable.parts[i];
        const auto number = item_number_of(variable, i);
        if (!at->is_null() && !(number ? at->is_array() : at->is_object())) {
            return fail(variable.name + ": " + (i == 0 ? "the file" : variable.parts[i - 1]) +
                        (number ? " is no list" : " is no section with keys"));
        }
        if (number && *number > at->size()) {
            return fail(variable.name + ": " + variable.parts[i - 1] + " has no item " +
                        std::to_string(at->size()) + "; number the items from 0, without a gap");
        }
        if (!number && value.is_null() && (!at->contains(part) || i + 1 == variable.parts.size())) {
            if (at->is_object()) {
                at->erase(part);
            }
            return {};
        }
        at = number ? &(*at)[*number] : &(*at)[part];
    }
    *at = std::move(value);
    return {};
}

std::string key_of_fault(const std::string& fault) { return fault.substr(0, fault.find(": ")); }

// The line about the first variable that names no key; empty: there is none.
std::string unknown_variable(const std::vector<KeyVariable>& variables) {
    const KnownKeys known;
    for (const KeyVariable& variable : variables) {
        if (!known.has(variable.key)) {
            return one_line(
                variable.name + ": no such key as " + variable.key + "; the nearest is " +
                variable_of_key(known.nearest(variable.key)) +
                ". Rename or unset the variable; docs/reference/configuration.md lists the keys");
        }
    }
    return "";
}

}  // namespace

Environment config_variables() {
    Environment found;
    for (char** entry = environ; *entry != nullptr; ++entry) {
        const std::string_view line = *entry;
        const std::size_t equals = line.find('=');
        if (line.starts_with(kVariablePrefix) && equals != std::string_view::npos &&
            !without_line_end(line.substr(equals + 1)).empty()) {
            found.emplace(line.substr(0, equals), line.substr(equals + 1));
        }
    }
    return found;
}

ConfigVariables::ConfigVariables(const Environment& environment) {
    for (const auto& [name, value] : environment) {
        variables_.push_back(key_variable(name, value));
    }
    const auto shorter_first = [](const std::string& a, const std::string& b) {
        return a.size() != b.size() ? a.size() < b.size() : a < b;
    };
    std::ranges::stable_sort(variables_, [&](const Variable& a, const Variable& b) {
        return std::ranges::lexicographical_compare(a.parts, b.parts, shorter_first);
    });
}

Result<> ConfigVariables::read(Json& json, const std::string& file, const Reader& reader) const {
    // Also one that is not the cause of the fault: a misspelt key is often missed by another.
    const auto refuse = [this](const std::string& line) {
        const std::string unknown = variables_.empty() ? "" : unknown_variable(variables_);
        return fail(unknown.empty() ? line : unknown);
    };
    for (const Variable& variable : variables_) {
        auto value = value_of_variable(variable);
        if (!value) {
            return refuse(value.error().message);
        }
        if (value->is_null() && !KnownKeys().has(variable.key)) {  // no reader will see it
            return refuse("");
        }
        if (const auto put = put_variable(variable, std::move(*value), json); !put) {
            return refuse(put.error().message);
        }
    }
    std::string fault = reader(json);
    // Each round turns one more variable into text.
    for (std::size_t round = 0; round < variables_.size(); ++round) {
        const std::string key = key_of_fault(fault);
        const Variable* setter = setter_of(key);
        if (setter == nullptr || setter->key != key ||
            fault.find("must be a string") == std::string::npos || is_meant_as_json(setter->text) ||
            !put_variable(*setter, setter->text, json)) {
            break;
        }
        fault = reader(json);
    }
    return fault.empty() ? Result<>() : refuse(blame(fault, file));
}

std::string ConfigVariables::text_of(std::string_view key) const {
    Json json = Json::object();
    for (const Variable& variable : variables_) {
        if (auto value = value_of_variable(variable); value && is_within_key(key, variable.key)) {
            std::ignore = put_variable(variable, std::move(*value), json);
        }
    }
    std::string pointer = "/" + std::string(key);
    std::ranges::replace(pointer, '.', '/');
    const Json::json_pointer place(pointer);
    return json.contains(place) && json[place].is_string() ? json[place].get<std::string>() : "";
}

const KeyVariable* ConfigVariables::setter_of(std::string_view key) const {
    const auto last =
        std::find_if(variables_.rbegin(), variables_.rend(),
                     [key](const Variable& one) { return is_within_key(key, one.key); });
    return last == variables_.rend() ? nullptr : &*last;
}

std::string ConfigVariables::blame(const std::string& fault, const std::string& file) const {
    const std::string key = key_of_fault(fault);
    if (const Variable* setter = setter_of(key)) {
        return setter->name + ": " + fault;
    }
    if (file.empty()) {
        return variable_of_key(key) + ": " + fault;
    }
    // The file may be right by itself, and wrong with a variable of the same section.
    const std::string section = key.substr(0, key.find_first_of(".["));
    std::string others;
    for (const Variable& one : variables_) {
        if (one.parts.front() == section || fault.find(one.key) != std::string::npos) {
            others.append(others.empty() ? " (with " : ", ").append(one.name);
        }
    }
    return file + others + (others.empty() ? ": " : "): ") + fault;
}

}  // namespace causeway::root
