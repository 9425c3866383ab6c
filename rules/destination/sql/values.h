// Turns a JSON value into what is bound for a column. It refuses what the server would cut, or
// read differently at another time. Pure. Source: docs/rules/sinks.md.
#pragma once

#include <string>
#include <string_view>

#include "rules/destination/sql/table.h"

namespace causeway::rules {

struct SqlValue {
    std::string_view json;            // not null
    std::string_view text;            // a string's content, and otherwise the JSON
    TimeUnit unit = TimeUnit::kNone;  // if it is a number for a time
};

// Effect: appends the value's text, or its bytes for kBytes. Returns why the column cannot take it,
// or nothing. `out` may have grown in both cases.
[[nodiscard]] std::string_view append_sql_value(const SqlColumn& column, SqlDialect dialect,
                                                SqlValue value, std::string& out);

}  // namespace causeway::rules
