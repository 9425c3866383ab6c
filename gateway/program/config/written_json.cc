#include "gateway/program/config/written_json.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "core/base/json_string.h"
#include "core/base/quantity.h"
#include "gateway/access/auth/repeated_key.h"
#include "rules/engine/json_text.h"

namespace causeway::root {
namespace {

// ":LINE:COLUMN: ", with the column in characters.
std::string place_in(std::string_view text, std::size_t offset) {
    const std::string_view before = text.substr(0, offset);
    const std::string_view line = before.substr(before.rfind('\n') + 1);
    const auto begins = [](unsigned char byte) { return (byte & 0xC0U) != 0x80; };
    return ":" + std::to_string(std::ranges::count(before, '\n') + 1) + ":" +
           std::to_string(std::ranges::count_if(line, begins) + 1) + ": ";
}

// Where it becomes too deep or too large for a tree; npos: nowhere.
std::size_t beyond_limits(std::string_view json) {
    std::size_t depth = 0;
    std::size_t values = 0;
    for (std::size_t at = 0; at < json.size();) {
        const char c = json[at];
        const bool opens = c == '{' || c == '[';
        depth += opens ? 1 : 0;
        depth -= (c == '}' || c == ']') && depth != 0 ? 1 : 0;
        values += opens || c == ',' ? 1 : 0;
        if (depth > rules::kJsonDepthMax || values > rules::kJsonValuesMax) {
            return at;
        }
        at = c == '"' ? behind_string(json, at) : at + 1;
    }
    return std::string_view::npos;
}

// For a number with a unit and without quotes, which is where JSON ends. `at`: the byte that could
// not be read, from 1.
std::string unit_hint(std::string_view text, std::size_t at) {
    const auto is_word = [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    };
    std::size_t begin = std::min(at, text.size());
    std::size_t end = begin == 0 ? 0 : begin - 1;
    while (begin > 0 && is_word(text[begin - 1])) {
        --begin;
    }
    while (end < text.size() && is_word(text[end])) {
        ++end;
    }
    const std::size_t key_end = text.substr(0, begin).rfind('"');
    const std::size_t key = key_end == std::string_view::npos || key_end == 0
                                ? std::string_view::npos
                                : text.rfind('"', key_end - 1);
    return key == std::string_view::npos || end <= begin
               ? ""
               : plain_number_hint(text.substr(key + 1, key_end - key - 1),
                                   text.substr(begin, end - begin));
}

// For what is right in other formats. `rest` begins where JSON ends.
std::string_view habit_hint(std::string_view rest) {
    if (rest.empty()) {
        return " (the text ends here)";
    }
    if (rest.starts_with('#') || rest.starts_with(';')) {
        return " (a comment begins with //)";
    }
    if (rest.starts_with("/*")) {
        return " (this comment has no */)";
    }
    if (rest.starts_with('\'') || rest.starts_with("“") || rest.starts_with("„")) {
        return " (write plain double quotes)";
    }
    return rest.starts_with('\\') ? R"( (write a backslash as \\))" : "";
}

// The library's own words are not for people, so the reader of rule files says what is wrong.
// `byte`: where the library gave up, from 1.
std::string syntax_fault(std::string_view text, std::string_view plain, std::size_t byte) {
    const auto outline = rules::outline_json_text(plain);
    rules::JsonError fault = outline ? rules::JsonError() : outline.error();
    // That reader also minds a repeated key, and names no place in a text that is not UTF-8.
    if (outline || fault.message.ends_with("twice") || fault.message.ends_with("UTF-8")) {
        fault.offset = static_cast<std::uint32_t>(std::min(byte - 1, plain.size()));
        fault.message = fault.message.ends_with("UTF-8") ? "save the file as UTF-8"
                                                         : "something is wrong at or before this";
    }
    return place_in(text, fault.offset) + "not JSON: " + fault.message +
           std::string(habit_hint(plain.substr(fault.offset))) + unit_hint(plain, byte);
}

}  // namespace

Result<WrittenJson> parse_written_json(const std::string& file, std::string_view text) {
    const std::string plain = rules::plain_json(text);
    if (const std::size_t at = beyond_limits(plain); at != std::string_view::npos) {
        return fail(file + place_in(text, at) +
                    "the JSON is nested more than 64 deep or has more than 200,000 values; is this "
                    "the right file?");
    }
    try {
        nlohmann::json value = nlohmann::json::parse(plain);
        return WrittenJson{std::move(value), auth::repeated_key(plain)};
    } catch (const nlohmann::json::parse_error& error) {
        return fail(file + syntax_fault(text, plain, error.byte));
    } catch (const nlohmann::json::out_of_range& error) {  // it quotes the number
        const std::string_view said = error.what();
        const std::size_t first = said.find('\'') + 1;
        const std::string_view number = said.substr(first, said.rfind('\'') - first);
        return fail(file + place_in(text, plain.find(number)) + "this number is too large");
    }
}

}  // namespace causeway::root
