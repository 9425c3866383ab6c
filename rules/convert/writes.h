// Takes apart what EMQX's actions write: an INSERT, and lines of InfluxDB's protocol. Templates in
// them stay EMQX's. Internal to rules/convert.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace causeway::rules {

// A column, a field or a tag.
struct Written {
    enum class Kind : std::uint8_t {
        kTemplate,
        kJson,      // a constant that is no text
        kQuoted,    // a template that InfluxDB is to store as text
        kSeconds,   // a template for a time in seconds, where the hub wants milliseconds
        kNow,       // has no value
        kComputed,  // by the server; has no value
    };
    std::string name;
    Kind kind = Kind::kComputed;
    std::string value{};
    bool integer = false;  // InfluxDB is to store an integer
};

struct ForeignInsert {
    std::string schema;  // may be empty
    std::string table;
    std::vector<Written> columns;  // without those that get DEFAULT
    bool ignores_conflicts = false;
};

// `folds`: a name without quotes means its lower case, as in PostgreSQL.
// Nothing: `sql` is not the plain INSERT of one row into named columns.
[[nodiscard]] std::optional<ForeignInsert> read_insert(const std::string& sql, bool folds);

struct ForeignPoint {
    std::string measurement;
    std::vector<Written> tags;
    std::vector<Written> fields;
    std::string time;  // may be empty
};

// One point for each line. Empty if any line is not of the line protocol.
[[nodiscard]] std::vector<ForeignPoint> read_points(std::string_view write_syntax);

// The parts between the separators. What stands after a backslash, in ${…}, or between one of
// `pairs`, such as "()''", is not split.
[[nodiscard]] std::vector<std::string> split_outside(std::string_view text, char separator,
                                                     std::string_view pairs);

}  // namespace causeway::rules
