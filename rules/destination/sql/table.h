// A table of PostgreSQL or MySQL as its server describes it, and what its columns take. Pure.
// Source: docs/rules/sinks.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rules/destination/times.h"
#include "rules/kinds/settings.h"

namespace causeway::rules {

enum class SqlDialect : std::uint8_t { kPostgres, kMysql };

struct SqlFault {
    std::string reason;  // begins with its class, as destination.h says
    std::string remedy{};
    bool of_rows = false;   // one of the rows is at fault, or they are too many; none was written
    bool doubtful = false;  // with of_rows: the server may as well be at fault
    bool certain = false;   // with of_rows: no change at the server can help
};

enum class ColumnKind : std::uint8_t {
    kText,
    kNumber,
    kTime,
    kDate,
    kJson,
    kBytes,
    kArray,
    kOther,  // the server reads the text
};

struct SqlColumn {
    std::string name;
    ColumnKind kind = ColumnKind::kOther;
    std::string type;  // as the server writes it, without a size
    // The most characters of a text, or digits after the point of a time's seconds. A server would
    // cut a text that has more, and in some cases say nothing.
    std::optional<std::int64_t> limit{};
    std::string fallback{};  // PostgreSQL only: the column's default as SQL; empty: NULL

    friend bool operator==(const SqlColumn&, const SqlColumn&) = default;
};

// How a sink writes to its table.
struct TableUse {
    enum class Mode : std::uint8_t { kOnce, kUpsert, kInsert };

    std::string id_column;
    Mode mode = Mode::kOnce;
    std::vector<std::string> key{};     // of an upsert
    std::string time_column{};          // of an upsert
    std::vector<std::string> fields{};  // the fields that the rules send
    TimeUnit time_unit = TimeUnit::kNone;
};
[[nodiscard]] TableUse table_use(const SinkSettings& settings);

struct SqlTable {
    std::vector<SqlColumn> columns;
    // The columns of each unique index that always holds, and is over whole values.
    std::vector<std::vector<std::string>> unique_indexes;
    std::string unsafe{};  // why a crash could leave a part of a batch; empty: it cannot

    // The column of that name, or else one whose name differs only in case. Null: there is none.
    [[nodiscard]] const SqlColumn* find(std::string_view name) const;
    // The id's column, and then the others of the smallest unique index that has it. Empty: no
    // index has it.
    [[nodiscard]] std::vector<const SqlColumn*> key(std::string_view id_column) const;

    friend bool operator==(const SqlTable&, const SqlTable&) = default;
};

// Why rows could be lost or doubled in this table. `name` is the table's, as SQL.
[[nodiscard]] std::optional<SqlFault> unfit(const SqlTable& table, SqlDialect dialect,
                                            const std::string& name, const TableUse& use);

[[nodiscard]] std::string quoted_name(SqlDialect dialect, std::string_view name);
// The name of a sink's table, quoted for SQL.
[[nodiscard]] std::string quoted_table(SqlDialect dialect, const SinkSettings& settings);

}  // namespace causeway::rules
