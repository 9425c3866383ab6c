#include "rules/destination/sql/table.h"

#include <algorithm>

#include <absl/strings/match.h>

#include "rules/sink/delivery_ids.h"

namespace causeway::rules {

const SqlColumn* SqlTable::find(std::string_view name) const {
    auto found = std::ranges::find(columns, name, &SqlColumn::name);
    if (found == columns.end()) {
        found =
            std::ranges::find_if(columns, [wanted = std::string(name)](const SqlColumn& column) {
                return absl::EqualsIgnoreCase(column.name, wanted);
            });
    }
    return found == columns.end() ? nullptr : &*found;
}

std::vector<const SqlColumn*> SqlTable::key(std::string_view id_column) const {
    const SqlColumn* id = find(id_column);
    std::vector<const SqlColumn*> best;
    for (const std::vector<std::string>& index : unique_indexes) {
        std::vector<const SqlColumn*> key{id};
        for (const std::string& name : index) {
            if (const SqlColumn* column = find(name); std::ranges::count(key, column) == 0) {
                key.push_back(column);
            }
        }
        if (id != nullptr && std::ranges::count(index, id->name) != 0 &&
            std::ranges::count(key, nullptr) == 0 && (best.empty() || key.size() < best.size())) {
            best = std::move(key);
        }
    }
    return best;
}

std::optional<SqlFault> unfit(const SqlTable& table, SqlDialect dialect, const std::string& name,
                              const std::string& id_column) {
    const std::string id = quoted_name(dialect, id_column);
    const SqlColumn* column = table.find(id_column);
    if (table.columns.empty()) {
        return SqlFault{
            "table: " + name + " does not exist, or the user may not see it",
            name.find('.') != std::string::npos && name.find("\".\"") == std::string::npos
                ? R"(a schema or database does not go into "table", but has a key of its own)"
                : "`causeway sink schema` prints the statement that creates it"};
    }
    if (!table.unsafe.empty()) {
        return SqlFault{"table: " + name + " " + table.unsafe + ", so a crash could lose rows",
                        "ALTER TABLE " + name +
                            (dialect == SqlDialect::kMysql ? " ENGINE=InnoDB" : " SET LOGGED")};
    }
    if (column == nullptr) {
        return SqlFault{"table: " + name + " has no column " + id + " for the delivery's id",
                        "ALTER TABLE " + name + " ADD " + id + " varchar(29) UNIQUE"};
    }
    constexpr auto kIdLength = static_cast<std::int64_t>(kDeliveryIdBytes);
    if (column->kind != ColumnKind::kText || column->limit.value_or(kIdLength) < kIdLength) {
        return SqlFault{"table: the column " + id + " of " + name + " cannot hold a delivery's id",
                        "make it a text of at least 29 characters"};
    }
    if (table.key(id_column).empty()) {
        return SqlFault{
            "table: no unique index of " + name + " has " + id + ", so rows could be doubled",
            "ALTER TABLE " + name + " ADD UNIQUE (" + id + "), with the partitions' column if any"};
    }
    return std::nullopt;
}

std::string quoted_name(SqlDialect dialect, std::string_view name) {
    const char quote = dialect == SqlDialect::kMysql ? '`' : '"';
    std::string out(1, quote);
    for (const char c : name) {
        out.append(c == quote ? 2 : 1, c);
    }
    return out + quote;
}

std::string quoted_table(SqlDialect dialect, const SinkSettings& settings) {
    const std::string schema = dialect == SqlDialect::kPostgres ? settings.text("schema") : "";
    return (schema.empty() ? "" : quoted_name(dialect, schema) + ".") +
           quoted_name(dialect, settings.text("table"));
}

}  // namespace causeway::rules
