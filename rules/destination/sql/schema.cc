#include "rules/destination/sql/schema.h"

#include <array>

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
    std::string sql =
        "CREATE TABLE " + quoted_table(dialect, sink.settings) + " (\n    " +
        quoted_name(dialect, sink.settings.text("id_column")) +
        (mysql ? " char(29) CHARACTER SET ascii COLLATE ascii_bin" : " text COLLATE \"C\"") +
        " PRIMARY KEY";
    for (const SinkField& field : fields_sent_to(set, sink.id)) {
        sql.append(",\n    ").append(quoted_name(dialect, field.name)).append(" ");
        sql += (mysql ? kOfMysql : kOfPostgres).at(static_cast<std::size_t>(field.type));
        sql += field.type == FieldType::kUnknown
                   ? " /* neither the SQL nor a test tells its type */"
                   : "";
    }
    return sql + (mysql ? "\n) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4;\n" : "\n);\n");
}

}  // namespace causeway::rules
