// The SQL that goes to PostgreSQL and MySQL, and what their answers mean. No value is ever part of
// a statement's text. Pure.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "rules/destination/sql/rows.h"
#include "rules/destination/sql/table.h"

namespace causeway::rules {

// Indexes into SqlRows, ascending.
using RowIndexes = std::span<const std::size_t>;
// The rows of an answer, as text. NULL is empty.
using SqlAnswer = std::vector<std::vector<std::string>>;

struct PostgresInsert {
    std::string sql;
    std::vector<std::string> arrays;  // the statement's parameters, in the binary format
};
// One statement, whatever fields the rows have. SqlRows::mode() says what becomes of rows whose key
// is in the table already.
[[nodiscard]] PostgresInsert postgres_insert(const std::string& table, const SqlRows& rows,
                                             RowIndexes chosen);

// An INSERT with a parameter for each cell that has a value, row by row.
[[nodiscard]] std::string mysql_insert(const std::string& table, const SqlRows& rows,
                                       RowIndexes chosen);

// A row of `columns` has the name, the type, its size, the default, and SqlTable::unsafe. The size
// is PostgreSQL's type modifier, or MySQL's length, scale or precision. A row of `indexes` has an
// index and one of its columns, and those of one index are together.
[[nodiscard]] SqlTable described_table(SqlDialect dialect, SqlAnswer columns, SqlAnswer indexes);

// `state` is the SQLSTATE, and empty if the error is libpq's own. `function` is the server's.
[[nodiscard]] SqlFault postgres_fault(std::string_view state, std::string_view function,
                                      const std::string& message);
[[nodiscard]] SqlFault mysql_fault(unsigned code, std::string_view state,
                                   const std::string& message);

}  // namespace causeway::rules
