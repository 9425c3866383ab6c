// How the subcommands read and show things. Whatever others have written is
// shown so that it cannot steer a terminal.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

namespace causeway::root::display {

using Json = nlohmann::json;
using Rows = std::vector<std::vector<std::string>>;

// Parses a duration such as "90", "90s", "1h30m" or "7d".
[[nodiscard]] std::optional<std::uint32_t> seconds_of(std::string_view text);
// For an option. Effect: "2h", which means that long ago, or a date becomes milliseconds since
// 1970. Returns what is wrong; empty: nothing.
std::string to_past_ms(std::string& text);
[[nodiscard]] std::string duration_text(std::uint64_t seconds);
// "512 B", "1.5 GiB".
[[nodiscard]] std::string size_text(std::uint64_t bytes);
// "1 message", "2 messages".
[[nodiscard]] std::string counted(std::uint64_t count, const std::string& noun);

// The strings of an array, with `separator` between them.
[[nodiscard]] std::string joined(const Json& strings, const char* separator);
// Formats a member for people, as "-" if it is absent or empty. The end of its name tells whether
// it is a duration (_s) or a time (_ms).
[[nodiscard]] std::string cell(const Json& object, const std::string& name);
// Formats a member that is a time in seconds since 1970, as "-" if it is absent or 0.
[[nodiscard]] std::string date_cell(const Json& object, const std::string& name);
// Escapes each line of `text` for the terminal, and begins all but the first with `indent`.
[[nodiscard]] std::string harmless_lines(std::string_view text, std::string_view indent);

// Prints each string of an array on a line, behind `prefix`.
void print_lines(const Json& strings, std::string_view prefix);
void print_rows(const Rows& rows, std::string_view indent = "");
// A row for each object, with a column for each name.
void print_table(const Json& objects, const std::vector<std::string>& names);
// A row for each of the members that is there and not empty.
[[nodiscard]] Rows rows_of(const Json& object, const std::vector<std::string>& names);
// Prints the value on one line.
void print_json(const Json& value);

}  // namespace causeway::root::display
