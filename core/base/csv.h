// Separated values as RFC 4180 and spreadsheets write them. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace causeway {

// Effect: takes one record and its line end off the front of `text`, and makes `fields` its fields.
// A field in double quotes may hold separators, line ends and doubled quotes. False: a quote is not
// closed.
inline bool take_csv_record(std::string_view& text, char separator,
                            std::vector<std::string>& fields) {
    fields.assign(1, {});
    bool quoted = false;
    bool at_start = true;
    while (!text.empty()) {
        const char c = text.front();
        text.remove_prefix(1);
        if (quoted && c == '"' && text.starts_with('"')) {
            fields.back().push_back(c);
            text.remove_prefix(1);
        } else if (c == '"' && (quoted || at_start)) {
            quoted = !quoted;
        } else if (!quoted && c == separator) {
            fields.emplace_back();
        } else if (!quoted && (c == '\n' || c == '\r')) {
            text.remove_prefix(c == '\r' && text.starts_with('\n') ? 1 : 0);
            break;
        } else {
            fields.back().push_back(c);
        }
        at_start = !quoted && c == separator;
    }
    return !quoted;
}

// Effect: appends the field, in quotes if it needs them.
inline void append_csv_field(std::string_view field, char separator, std::string& out) {
    const bool quoted = std::any_of(field.begin(), field.end(), [separator](char c) {
        return c == separator || c == '"' || c == '\r' || c == '\n';
    });
    out += quoted ? "\"" : "";
    for (const char c : field) {
        out.append(c == '"' ? 2 : 1, c);
    }
    out += quoted ? "\"" : "";
}

}  // namespace causeway
