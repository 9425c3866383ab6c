#include "rules/destination/sql/table.h"

#include <algorithm>

#include <absl/strings/match.h>

#include "rules/sink/delivery_ids.h"

namespace causeway::rules {
namespace {

std::optional<SqlFault> unfit_for_upsert(const SqlTable& table, SqlDialect dialect,
                                         const std::string& name, const TableUse& use) {
    const auto among = [&table](const std::vector<std::string>& names) {
        return [&table, &names](const std::string& one) {
            const SqlColumn* column = table.find(one);
            return column != nullptr && std::ranges::any_of(names, [&](const std::string& other) {
                       return table.find(other) == column;
                   });
        };
    };
    const SqlColumn* time = table.find(use.time_column);
    if (time == nullptr || (time->kind != ColumnKind::kTime && time->kind != ColumnKind::kNumber)) {
        return SqlFault{"table: " + name + " has no time or number " +
                            quoted_name(dialect, use.time_column) + " to tell the newer row by",
                        R"(add that column, or name another as "time_column")"};
    }
    bool has_index = false;
    for (const std::vector<std::string>& index : table.unique_indexes) {
        const bool has_key = std::ranges::all_of(use.key, among(index));
        has_index = has_index || (has_key && index.size() == use.key.size());
        // MySQL would update the row that it meets in any unique index.
        if (dialect == SqlDialect::kMysql && !has_key &&
            std::ranges::any_of(index, among(use.fields))) {
            return SqlFault{"table: " + name +
                                " has a second unique index, so an upsert could hit "
                                "the wrong row",
                            "drop the one that has " + quoted_name(dialect, index.front())};
        }
    }
    if (!has_index) {
        std::string key;
        for (const std::string& column : use.key) {
            key += (key.empty() ? "" : ", ") + quoted_name(dialect, column);
        }
        return SqlFault{"table: no unique index of " + name + " is of the sink's key",
                        "ALTER TABLE " + name + " ADD UNIQUE (" + key + ")"};
    }
    return std::nullopt;
}

}  // namespace

TableUse table_use(const SinkSettings& settings) {
    const std::string& mode = settings.text("mode");
    return {settings.text("id_column"),
            mode == "upsert"   ? TableUse::Mode::kUpsert
            : mode == "insert" ? TableUse::Mode::kInsert
                               : TableUse::Mode::kOnce,
            settings.list("key"),
            settings.text("time_column"),
            settings.list(kFieldsSetting),
            time_unit_named(settings.text("time_unit"))};
}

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
                              const TableUse& use) {
    const std::string& id_column = use.id_column;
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
    if (use.mode != TableUse::Mode::kOnce) {
        return use.mode == TableUse::Mode::kUpsert ? unfit_for_upsert(table, dialect, name, use)
                                                   : std::nullopt;
    }
    if (column == nullptr) {
        return SqlFault{
            "table: " + name + " has no column " + id + " for the delivery's id",
            "ALTER TABLE " + name + " ADD " + id + R"( varchar(29) UNIQUE, or choose a "mode")"};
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
