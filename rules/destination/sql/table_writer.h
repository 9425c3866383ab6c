// The destination that PostgreSQL and MySQL share: it makes rows of deliveries, and finds those
// that the server refuses. It runs on a destination's thread. Source: docs/rules/sinks.md.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <tl/expected.hpp>

#include "rules/destination/destination.h"
#include "rules/destination/sql/statements.h"

namespace causeway::rules {

// One connection to a database. After a fault without `of_rows`, all later calls may fail.
class Database {
public:
    struct Greeting {
        std::string cipher;   // empty: no TLS
        std::string server;   // its version
        std::string warning;  // a setting of the server by which it can lose what it has committed
    };

    virtual ~Database() = default;

    // Effect: logs in, once. `addresses` are those of the sink's host.
    virtual tl::expected<Greeting, SqlFault> connect(const std::vector<std::string>& addresses,
                                                     Deadline& deadline) = 0;
    // Describes the sink's table. The result has no columns if the table does not exist.
    virtual tl::expected<SqlTable, SqlFault> describe(Deadline& deadline) = 0;
    // Effect: commits all of the rows whose id the table does not have, in their order, or none.
    virtual std::optional<SqlFault> insert(const SqlRows& rows, RowIndexes chosen,
                                           Deadline& deadline) = 0;
    virtual std::optional<SqlFault> execute(const std::string& sql, Deadline& deadline) = 0;
    [[nodiscard]] virtual int socket() const = 0;
};

// `options` must outlive the Database that is made.
using MakeDatabase = std::unique_ptr<Database> (*)(const DestinationOptions& options);

[[nodiscard]] std::unique_ptr<Destination> make_table_writer(const DestinationOptions& options,
                                                             SqlDialect dialect, MakeDatabase make);

[[nodiscard]] inline std::optional<SqlFault> fault_in(
    const tl::expected<SqlAnswer, SqlFault>& answer) {
    return answer ? std::nullopt : std::optional(answer.error());
}

[[nodiscard]] inline SqlFault no_answer_in_time() {
    return {"timeout: the server has not answered in time",
            "look for locks and load at the server, or raise timeout_ms"};
}

}  // namespace causeway::rules
