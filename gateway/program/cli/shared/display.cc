#include "gateway/program/cli/shared/display.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <ctime>
#include <iostream>
#include <limits>

#include <absl/strings/str_join.h>

#include "core/base/one_line.h"
#include "gateway/http/time_text.h"
#include "gateway/program/cli/shared/table.h"

namespace causeway::root::display {
namespace {

constexpr std::string_view kUnitLetters = "dhms";
constexpr std::array<std::uint64_t, 4> kUnitSeconds = {86'400, 3'600, 60, 1};

std::string value_text(const Json& value, std::string_view name) {
    if (value.is_string()) {
        return one_line(value.get<std::string>());
    }
    if (value.is_boolean()) {
        return value.get<bool>() ? "yes" : "no";
    }
    if (value.is_number_unsigned() && name.ends_with("_s")) {
        return duration_text(value.get<std::uint64_t>());
    }
    if (value.is_number_unsigned() && name.ends_with("_ms")) {
        return value == 0 ? "" : api::time_text(value.get<std::uint64_t>() / 1000 * 1000);
    }
    if (value.is_number()) {
        return value.dump();
    }
    std::string text;
    for (const auto& item : value.items()) {
        if (value.is_array()) {
            text.append(text.empty() ? "" : ",").append(value_text(item.value(), name));
            continue;
        }
        const std::string inner = value_text(item.value(), "");
        text.append(text.empty() ? "" : "  ").append(one_line(item.key())).append("=");
        text.append(item.value().is_object() ? "(" + inner + ")" : inner);
    }
    return text;
}

std::string title_of(std::string name) {
    for (const std::string_view unit : {"_s", "_ms", "_at"}) {
        name.resize(name.size() - (name.ends_with(unit) ? unit.size() : 0));
    }
    std::replace(name.begin(), name.end(), '_', ' ');
    return name;
}

}  // namespace

std::optional<std::uint32_t> seconds_of(std::string_view text) {
    const bool bare = text.find_first_of(kUnitLetters) == std::string_view::npos;
    const std::string whole = std::string(text).append(bare ? "s" : "");
    const char* const end = whole.data() + whole.size();
    std::uint64_t seconds = 0;
    for (const char* at = whole.data(); at != end;) {
        std::uint32_t count = 0;
        const auto read = std::from_chars(at, end, count);
        const std::size_t unit = kUnitLetters.find(*read.ptr);
        if (read.ec != std::errc() || unit == std::string_view::npos) {
            return std::nullopt;
        }
        seconds += count * kUnitSeconds.at(unit);
        if (seconds > std::numeric_limits<std::uint32_t>::max()) {
            return std::nullopt;
        }
        at = read.ptr + 1;
    }
    return static_cast<std::uint32_t>(seconds);
}

std::string to_past_ms(std::string& text) {
    std::tm fields{};
    std::time_t at = 0;
    if (const auto ago = seconds_of(text)) {
        at = std::time(nullptr) - *ago;
    } else if (::strptime(text.c_str(), "%Y-%m-%dT%H:%M:%SZ", &fields) ==
               text.c_str() + text.size()) {
        at = ::timegm(&fields);
    } else {
        return "expected how long ago, such as 2h, or a time such as 2026-03-01T12:00:00Z";
    }
    text = std::to_string(std::max<std::time_t>(at, 0) * 1000);
    return "";
}

std::string duration_text(std::uint64_t seconds) {
    std::string text;
    for (std::size_t unit = 0; unit < kUnitSeconds.size(); ++unit) {
        if (seconds >= kUnitSeconds[unit]) {
            text.append(std::to_string(seconds / kUnitSeconds[unit])).push_back(kUnitLetters[unit]);
            seconds %= kUnitSeconds[unit];
        }
    }
    return text.empty() ? "0s" : text;
}

std::string size_text(std::uint64_t bytes) {
    for (const auto& [shift, unit] :
         {std::pair(30U, " GiB"), std::pair(20U, " MiB"), std::pair(10U, " KiB")}) {
        if (const std::uint64_t tenths = (bytes * 10) >> shift; tenths >= 10) {
            return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + unit;
        }
    }
    return std::to_string(bytes) + " B";
}

std::string counted(std::uint64_t count, const std::string& noun) {
    return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string joined(const Json& strings, const char* separator) {
    return absl::StrJoin(std::vector<std::string>(strings.begin(), strings.end()), separator);
}

std::string cell(const Json& object, const std::string& name) {
    const std::string text = value_text(object.value(name, Json()), name);
    return text.empty() ? "-" : text;
}

std::string date_cell(const Json& object, const std::string& name) {
    const Json seconds = object.value(name, Json());
    return seconds.is_number() && seconds > 0 ? api::time_text(seconds.get<std::uint64_t>() * 1000)
                                              : "-";
}

std::string harmless_lines(std::string_view text, std::string_view indent) {
    std::string shown;
    for (auto end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
        shown.append(one_line(text.substr(0, end))).append("\n").append(indent);
        text.remove_prefix(end + 1);
    }
    return shown + one_line(text);
}

void print_lines(const Json& strings, std::string_view prefix) {
    for (const Json& line : strings) {
        std::cout << prefix << line.get<std::string>() << "\n";
    }
}

void print_rows(const Rows& rows, std::string_view indent) {
    std::cout << table_text(rows, terminal_columns(), indent);
}

void print_table(const Json& objects, const std::vector<std::string>& names) {
    Rows rows(objects.size() + 1);
    for (const std::string& name : names) {
        for (char& letter : rows[0].emplace_back(title_of(name))) {
            letter = static_cast<char>(std::toupper(letter));
        }
        for (std::size_t i = 0; i < objects.size(); ++i) {
            rows[i + 1].push_back(cell(objects[i], name));
        }
    }
    print_rows(rows);
}

Rows rows_of(const Json& object, const std::vector<std::string>& names) {
    Rows rows;
    for (const std::string& name : names) {
        if (const std::string text = value_text(object.value(name, Json()), name); !text.empty()) {
            rows.push_back({title_of(name), text});
        }
    }
    return rows;
}

// JSON itself escapes only the control characters of ASCII.
void print_json(const Json& value) {
    std::cout << value.dump(-1, ' ', ::isatty(STDOUT_FILENO) == 1) << "\n";
}

}  // namespace causeway::root::display
