#include "rules/destination/sql/schema.h"

#include <algorithm>
#include <array>
#include <vector>

#include "rules/destination/sql/table.h"
#include "rules/engine/sink_fields.h"

namespace causeway::rules {

std::string create_table_statement(const RuleSet& set, const SinkConfig& sink) {
    // In the order of FieldType.
    using Types = std::array<const char*, 7>;
    constexpr Types kOfPostgres{"jsonb",       "boolean", "bigint", "double precision",
                                "timestamptz", "text",    "jsonb"};
    constexpr Types kOfMysql{"json", "boolean", "bigint", "double", "datetime(6)", "text", "json"};
    const bool mysql = sink.type == ActionKind::kMysql;
    const SqlDialect dialect = mysql ? SqlDialect::kMysql : SqlDialect::kPostgres;
    const TableUse use = table_use(sink.settings);
    const bool upsert = use.mode == TableUse::Mode::kUpsert;
    std::string sql = "CREATE TABLE " + quoted_table(dialect, sink.settings) + " (";
    const auto line = [&sql](const std::string& text) -> std::string& {
        return sql.append(sql.back() == '(' ? "\n    " : ",\n    ").append(text);
    };
    if (use.mode != TableUse::Mode::kInsert) {
        line(quoted_name(dialect, use.id_column))
            .append(mysql ? " char(29) CHARACTER SET ascii COLLATE ascii_bin"
                          : " text COLLATE \"C\"")
            .append(upsert ? "" : " PRIMARY KEY");
    }
    std::vector<SinkField> fields = fields_sent_to(set, sink.id);
    if (upsert && std::ranges::count(fields, use.time_column, &SinkField::name) == 0) {
        fields.push_back({use.time_column, FieldType::kTime});
    }
    std::string key;
    for (const SinkField& field : fields) {
        const std::string name = quoted_name(dialect, field.name);
        const bool in_key = std::ranges::count(use.key, field.name) != 0;
        key += in_key ? ", " + name : "";
        // MySQL has no index over a whole text, and would take "a" for "A".
        line(name).append(" ").append(
            mysql && in_key && field.type == FieldType::kText
                ? "varchar(255) COLLATE utf8mb4_bin"
                : (mysql ? kOfMysql : kOfPostgres).at(static_cast<std::size_t>(field.type)));
        sql += field.type == FieldType::kUnknown
                   ? " /* neither the SQL nor a test tells its type */"
                   : "";
    }
    if (upsert) {
        line("PRIMARY KEY (" + key.erase(0, 2) + ")");
    }
    return sql + (mysql ? "\n) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4;\n" : "\n);\n");
}

}  // namespace causeway::rules
