#include "rules/destination/sql/statements.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <initializer_list>
#include <utility>

#include "core/base/concat.h"

namespace causeway::rules {
namespace {

// pg_type.oid
constexpr std::uint32_t kByteaOid = 17;
constexpr std::uint32_t kTextOid = 25;

// `words` has a comma before and behind each.
bool listed_in(std::string_view words, std::string_view word) {
    return words.find("," + std::string(word) + ",") != std::string_view::npos;
}

void append_int32(std::size_t value, std::string& out) {
    const std::array<char, 4> bytes{static_cast<char>(value >> 24U),
                                    static_cast<char>(value >> 16U), static_cast<char>(value >> 8U),
                                    static_cast<char>(value)};
    out.append(bytes.data(), bytes.size());
}

// As array_recv() reads it. `element` gives nothing for NULL.
template <typename Element>
std::string binary_array(std::uint32_t type, RowIndexes chosen, Element element) {
    std::string out;
    // One dimension, which may have NULLs, and counts from 1.
    for (const std::size_t word :
         std::initializer_list<std::size_t>{1, 1, type, chosen.size(), 1}) {
        append_int32(word, out);
    }
    for (const std::size_t row : chosen) {
        const std::optional<std::string_view> value = element(row);
        append_int32(value ? value->size() : ~std::size_t{0}, out);
        out += value.value_or("");
    }
    return out;
}

std::string column_list(SqlDialect dialect, std::span<const SqlColumn* const> columns) {
    std::string names;
    for (const SqlColumn* column : columns) {
        names += (names.empty() ? "" : ", ") + quoted_name(dialect, column->name);
    }
    return "(" + names + ")";
}

// The type has no size, because a cast to varchar(n) cuts where an assignment refuses. An integer
// takes a fraction only from a numeric.
std::string postgres_cast(const SqlColumn& column, const std::string& value) {
    if (listed_in(",smallint,integer,bigint,", column.type)) {
        return value + "::numeric::" + column.type;
    }
    if (column.kind != ColumnKind::kArray) {
        return value + "::" + column.type;
    }
    return "CASE WHEN " + value + " IS NOT NULL THEN ARRAY(SELECT json_array_elements_text(" +
           value + "::json))::" + column.type + " END";
}

ColumnKind kind_of_type(std::string_view type) {
    constexpr std::array<std::pair<ColumnKind, std::string_view>, 6> kKindsOfTypes{{
        {ColumnKind::kText,
         ",text,character varying,bpchar,char,varchar,tinytext,mediumtext,longtext,"},
        {ColumnKind::kNumber,
         ",smallint,integer,bigint,numeric,bit,tinyint,mediumint,int,decimal,real,"
         "double precision,float,double,"},
        {ColumnKind::kTime,
         ",timestamp with time zone,timestamp without time zone,datetime,timestamp,"},
        {ColumnKind::kDate, ",date,"},
        {ColumnKind::kJson, ",json,jsonb,"},
        {ColumnKind::kBytes, ",bytea,binary,varbinary,tinyblob,blob,mediumblob,longblob,"},
    }};
    for (const auto& [kind, types] : kKindsOfTypes) {
        if (listed_in(types, type)) {
            return kind;
        }
    }
    return type.ends_with("[]") ? ColumnKind::kArray : ColumnKind::kOther;
}

std::optional<std::int64_t> limit_of(SqlDialect dialect, const SqlColumn& column,
                                     std::string_view size) {
    std::int64_t given = -1;
    std::from_chars(size.begin(), size.end(), given);
    if (given < 0 || (column.kind != ColumnKind::kText && column.kind != ColumnKind::kTime)) {
        return std::nullopt;
    }
    constexpr std::int64_t kTextHeaderBytes = 4;  // VARHDRSZ
    const bool has_header = dialect == SqlDialect::kPostgres && column.kind == ColumnKind::kText;
    return has_header ? given - kTextHeaderBytes : given;
}

SqlFault refusal_of_row(const std::string& message) {
    return {
        "row: " + message,
        "fix the table or the rule; rows that wait or are parked keep the fields that they have",
        true};
}

// Any code may come of one row's values, by way of a function, an index or a generated column.
SqlFault unclear_fault(const std::string& message) {
    return {"server: " + message, "see the server's log", true, true};
}

// The condition on which an upsert replaces a row. `was` and `comes` name a column of that row and
// of the new one. Ids ascend, so they tell the newer of two that have the same time.
template <typename Was, typename Comes>
std::string is_newer(const SqlRows& rows, Was was, Comes comes) {
    const std::size_t time = rows.key_size();
    const std::string later = was(time) + " IS NULL OR " + was(time) + " < " + comes(time) + " OR ";
    const std::string same = was(time) + " = " + comes(time);
    return "(" + later +
           (rows.has_id() ? "(" + same + " AND COALESCE(" + was(time + 1) +
                                ", '') <= " + comes(time + 1) + ")"
                          : same) +
           ")";
}

// One statement may touch a row only once, so the newest of each key is chosen first.
std::string postgres_upsert(const std::string& table, const SqlRows& rows,
                            const std::string& values, const std::string& sources) {
    const auto name = [&](std::size_t i) {
        return quoted_name(SqlDialect::kPostgres, rows.columns()[i]->name);
    };
    std::string key;
    std::string columns;
    std::string changes;
    for (std::size_t i = 0; i < rows.columns().size(); ++i) {
        const std::string column = "c" + std::to_string(i);
        columns.append(i == 0 ? "" : ", ").append(column);
        if (i < rows.key_size()) {
            key = columns;
        } else {
            append_all(changes, changes.empty() ? "" : ", ", name(i), " = excluded.", name(i));
        }
    }
    return "INSERT INTO " + table + " AS old " +
           column_list(SqlDialect::kPostgres, rows.columns()) + " SELECT DISTINCT ON (" + key +
           ") " + columns + " FROM (SELECT " + values + ", row_number() OVER () FROM (SELECT " +
           sources + ") AS batch) AS typed (" + columns + ", n) ORDER BY " + key + ", c" +
           std::to_string(rows.key_size()) + " DESC, " +
           (rows.has_id() ? "c" + std::to_string(rows.key_size() + 1) : "n") +
           " DESC ON CONFLICT " +
           column_list(SqlDialect::kPostgres, rows.columns().first(rows.key_size())) +
           " DO UPDATE SET " + changes + " WHERE " +
           is_newer(
               rows, [&](std::size_t i) { return "old." + name(i); },
               [&](std::size_t i) { return "excluded." + name(i); });
}

// Each assignment sees those before it, so the id and then the time come last.
std::string mysql_changes(const SqlRows& rows) {
    const auto name = [&](std::size_t i) {
        return quoted_name(SqlDialect::kMysql, rows.columns()[i]->name);
    };
    const auto comes = [&](std::size_t i) { return "VALUES(" + name(i) + ")"; };
    const std::string newer = is_newer(rows, name, comes);
    std::string changes = " ON DUPLICATE KEY UPDATE ";
    for (std::size_t i = rows.columns().size(); i-- > rows.key_size();) {
        changes.append(name(i)).append(" = IF(").append(newer).append(", ").append(comes(i));
        changes.append(", ").append(name(i)).append(i == rows.key_size() ? ")" : "), ");
    }
    return changes;
}

}  // namespace

PostgresInsert postgres_insert(const std::string& table, const SqlRows& rows, RowIndexes chosen) {
    PostgresInsert insert;
    std::string sources;
    const auto bind = [&](std::uint32_t type, auto element) {
        insert.arrays.push_back(binary_array(type, chosen, element));
        const std::string number = std::to_string(insert.arrays.size());
        sources += (sources.empty() ? "unnest($" : ", unnest($") + number +
                   (type == kByteaOid ? "::bytea[]) AS p" : "::text[]) AS p") + number;
        return "p" + number;
    };
    std::string values;
    for (std::size_t i = 0; i < rows.columns().size(); ++i) {
        const SqlColumn& column = *rows.columns()[i];
        const auto missing = [&](std::size_t row) {
            return rows.cell(row, i).state == SqlCell::State::kMissing;
        };
        const std::string value = postgres_cast(
            column,
            bind(column.kind == ColumnKind::kBytes ? kByteaOid : kTextOid, [&](std::size_t row) {
                const SqlCell cell = rows.cell(row, i);
                return cell.state == SqlCell::State::kValue ? std::optional(rows.value(cell))
                                                            : std::nullopt;
            }));
        values += i == 0 ? "" : ", ";
        if (column.fallback.empty() || std::ranges::none_of(chosen, missing)) {
            values += value;
            continue;
        }
        // DEFAULT cannot stand in a SELECT. A statement for each run of like rows would let a
        // device that changes its fields slow the sink down.
        const std::string absent = bind(kTextOid, [&](std::size_t row) {
            return missing(row) ? std::nullopt : std::optional<std::string_view>("");
        });
        append_all(values, "CASE WHEN ", absent, " IS NULL THEN (", column.fallback,
                   ")::", column.type, " ELSE ", value, " END");
    }
    if (rows.mode() == TableUse::Mode::kUpsert) {
        insert.sql = postgres_upsert(table, rows, values, sources);
        return insert;
    }
    insert.sql = "INSERT INTO " + table + " " + column_list(SqlDialect::kPostgres, rows.columns()) +
                 " SELECT " + values + " FROM (SELECT " + sources + ") AS batch";
    if (rows.mode() == TableUse::Mode::kOnce) {
        insert.sql += " ON CONFLICT " +
                      column_list(SqlDialect::kPostgres, rows.columns().first(rows.key_size())) +
                      " DO NOTHING";
    }
    return insert;
}

std::string mysql_insert(const std::string& table, const SqlRows& rows, RowIndexes chosen) {
    std::string sql =
        "INSERT INTO " + table + " " + column_list(SqlDialect::kMysql, rows.columns()) + " VALUES ";
    for (const std::size_t row : chosen) {
        sql += row == chosen.front() ? "(" : ",(";
        for (std::size_t i = 0; i < rows.columns().size(); ++i) {
            const SqlCell::State state = rows.cell(row, i).state;
            sql += state == SqlCell::State::kMissing ? "DEFAULT,"
                   : state == SqlCell::State::kNull  ? "NULL,"
                   : rows.columns()[i]->type == "bit"
                       ? "CAST(? AS DECIMAL(65)),"  // or it takes the text's bits
                       : "?,";
        }
        sql.back() = ')';
    }
    return rows.mode() == TableUse::Mode::kUpsert ? sql + mysql_changes(rows) : sql;
}

SqlTable described_table(SqlDialect dialect, SqlAnswer columns, SqlAnswer indexes) {
    SqlTable table;
    for (std::vector<std::string>& row : columns) {
        row.resize(5);
        SqlColumn& column =
            table.columns.emplace_back(SqlColumn{row[0], kind_of_type(row[1]), row[1]});
        column.limit = limit_of(dialect, column, row[2]);
        column.fallback = row[3];
        table.unsafe = row[4];
    }
    for (std::size_t i = 0; i < indexes.size(); ++i) {
        indexes[i].resize(2);
        if (i == 0 || indexes[i][0] != indexes[i - 1][0]) {
            table.unique_indexes.emplace_back();
        }
        table.unique_indexes.back().push_back(indexes[i][1]);
    }
    return table;
}

// «PostgreSQL, Appendix A». Types such as tsvector call bad input a syntax error. A policy for
// rows, a trigger's RAISE and PostGIS refuse with codes that do not tell, so their functions do.
SqlFault postgres_fault(std::string_view state, std::string_view function,
                        const std::string& message) {
    const std::string said = message + (state.empty() ? "" : " (" + std::string(state) + ")");
    constexpr std::string_view kRefusers =
        ",ExecWithCheckOptions,exec_stmt_raise,pg_error,pg_parser_errhint,";
    const bool sequence_used_up = state == "2200H";
    if ((listed_in(",21,22,23,27,44,54,P0,", state.substr(0, 2)) && !sequence_used_up) ||
        state == "42601" || listed_in(kRefusers, function)) {
        return refusal_of_row(said);
    }
    if (state == "42501") {
        return {"table: " + said, "grant the user INSERT and SELECT, and UPDATE for an upsert"};
    }
    // The line, a read-only server, the login, conflicts, the table, resources, operators and
    // files.
    constexpr std::string_view kClassesOfServer = ",08,25,26,28,3D,3F,40,42,53,57,58,";
    if (!state.empty() && !listed_in(kClassesOfServer, state.substr(0, 2)) &&
        !listed_in(",2200H,55P03,XX001,XX002,", state)) {
        return unclear_fault(said);
    }
    return {(state.empty() || state.starts_with("08") || state.starts_with("57P") ? "connect: "
             : state == "57014" || state == "55P03"                               ? "timeout: "
             : state.starts_with("42")                                            ? "table: "
                                                                                  : "server: ") +
            said};
}

SqlFault mysql_fault(unsigned code, std::string_view state, const std::string& message) {
    const std::string number = std::to_string(code);
    const std::string said = message + " (" + number + ")";
    // Faults of a row whose state does not tell: too large, cut, no text of that character set, no
    // default, no partition, a SIGNAL, a failed CHECK.
    constexpr std::string_view kOfRows =
        ",1118,1265,1300,1364,1366,1411,1526,1644,1748,3819,3854,3988,";
    const bool counter_used_up = code == 167;
    if ((listed_in(",22,23,45,", state.substr(0, 2)) && !counter_used_up) ||
        listed_in(kOfRows, number)) {
        return refusal_of_row(said);
    }
    if (listed_in(",1044,1045,1049,1130,1251,1698,2059,2061,3159,5010,", number)) {
        return {"login: " + said, "check the sink's user, password, database and tls"};
    }
    if (listed_in(",1142,1143,", number)) {
        return {"table: " + said, "grant the user INSERT and SELECT, and UPDATE for an upsert"};
    }
    // Files, memory, a full table, locks, a read-only server, a used-up counter, logs and
    // time-outs.
    constexpr std::string_view kOfServer =
        ",1021,1026,1030,1036,1041,1114,1135,1180,1197,1205,1206,1223,1290,1467,1598,1836,1874,"
        "3024,3100,3101,";
    const bool of_client = (code >= 2000 && code < 3000) || (code >= 5000 && code < 6000);
    if (code >= 1000 && !of_client && !listed_in(kOfServer, number) && state != "HY001" &&
        !listed_in(",08,25,28,3D,40,42,70,", state.substr(0, 2))) {
        return unclear_fault(said);
    }
    return {(code == 2026                                               ? "tls: "
             : state.starts_with("08") || (code >= 2000 && code < 3000) ? "connect: "
             : state.starts_with("42")                                  ? "table: "
                                                                        : "server: ") +
            said};
}

}  // namespace causeway::rules
