// A connection to PostgreSQL 12 or later, by libpq without its blocking calls.
#include <poll.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <utility>

#include <libpq-fe.h>

#include "core/curl/authorities.h"
#include "rules/destination/sql/databases.h"
#include "rules/destination/sql/table_writer.h"

namespace causeway::rules {
namespace {

constexpr const char* kPostgresServer =
    "SELECT current_setting('server_version'), current_setting('fsync')";

// It begins each transaction and holds only for that, since a pooler gives the session to others.
// The server gives up when the hub does, or sessions would pile up behind a lock. A level of
// synchronous_commit that waits for standbys is kept.
constexpr const char* kTransactionSettings = R"(
SELECT set_config('lock_timeout', $1, true), set_config('statement_timeout', $2, true),
       CASE current_setting('synchronous_commit') WHEN 'off' THEN set_config('synchronous_commit', 'on', true) END)";

// A domain counts as the type that it is made of.
constexpr const char* kPostgresColumns = R"(
WITH RECURSIVE c AS (
    SELECT attnum, attname, atttypid AS type, atttypmod AS modifier,
           CASE WHEN attidentity = '' THEN pg_get_expr(adbin, adrelid)
                ELSE format('nextval(%L)', pg_get_serial_sequence($1, attname)) END AS fallback
    FROM pg_attribute LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
    WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped
  UNION ALL
    SELECT attnum, attname, typbasetype, typtypmod, coalesce(fallback, pg_get_expr(typdefaultbin, 0))
    FROM c JOIN pg_type t ON t.oid = type AND typtype = 'd')
SELECT attname, format_type(type, -1), modifier, fallback,
       (SELECT min('is unlogged') FROM pg_class WHERE relpersistence <> 'p'
        AND oid = ANY (to_regclass($1)::oid || ARRAY(SELECT relid::oid FROM pg_partition_tree(to_regclass($1)))))
FROM c JOIN pg_type t ON t.oid = type AND typtype <> 'd' ORDER BY attnum)";

constexpr const char* kPostgresIndexes = R"(
SELECT indexrelid, attname
FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey[0:indnkeyatts - 1])
WHERE indrelid = to_regclass($1) AND indisunique AND indisvalid AND indimmediate AND indpred IS NULL
      AND indexprs IS NULL
ORDER BY indexrelid, attnum)";

std::string text_or_none(const char* text) { return text != nullptr ? text : ""; }

std::string first_line(const std::string& text) { return text.substr(0, text.find('\n')); }

const char* ssl_mode_of(const DestinationOptions& options) {
    if (!options.tls.on) {
        return "prefer";
    }
    if (!options.tls.verify) {
        return "require";
    }
    return options.settings.flag("verify_name") ? "verify-full" : "verify-ca";
}

// libpq takes what a connection string leaves open from PG* variables and from files in ~.
std::string connection_string(const DestinationOptions& options,
                              const std::vector<std::string>& addresses) {
    const SinkSettings& settings = options.settings;
    const DestinationTls& tls = options.tls;
    const auto file = [](const std::string& path) {
        return path.empty() ? "/dev/null/none" : path;
    };
    const std::string authorities = tls.ca_file.empty() ? curl::system_ca_file() : tls.ca_file;
    std::map<std::string, std::string> values{
        {"port", settings.text("port")},
        {"dbname", settings.text("database")},
        {"user", settings.text("user")},
        {"password", settings.text("password")},
        {"passfile", file("")},
        {"client_encoding", "UTF8"},
        {"application_name", "causeway " + options.sink},
        {"gssencmode", "disable"},
        {"target_session_attrs", "read-write"},  // the first of the addresses that is no standby
        {"sslmode", ssl_mode_of(options)},
        {"sslrootcert", file(tls.on && tls.verify ? authorities : "")},
        {"sslcrl", file("")},
        {"sslcert", file(tls.cert_file)},
        {"sslkey", file(tls.key_file)},
        {"sslpassword", "none"},  // or an encrypted key would be asked for at the terminal
    };
    for (const std::string& address : addresses) {
        const char* comma = values.contains("host") ? "," : "";
        values["host"] += comma + settings.text("host");
        values["hostaddr"] += comma + address;
    }
    PQconninfoOption* known = PQconninfoParse("", nullptr);
    for (const PQconninfoOption* one = known; one != nullptr && one->keyword != nullptr; ++one) {
        if (one->envvar != nullptr && std::getenv(one->envvar) != nullptr) {
            values.emplace(one->keyword, text_or_none(one->compiled));
        }
    }
    PQconninfoFree(known);
    std::string text;
    for (const auto& [key, value] : values) {
        text += key + "='";
        for (const char c : value) {
            text.append(c == '\'' || c == '\\' ? "\\" : "").push_back(c);
        }
        text += "' ";
    }
    return text;
}

class Postgres final : public Database {
public:
    explicit Postgres(const DestinationOptions& options)
        : options_(options), table_(quoted_table(SqlDialect::kPostgres, options.settings)) {}

    tl::expected<Greeting, SqlFault> connect(const std::vector<std::string>& addresses,
                                             Deadline& deadline) override {
        // libpq stays at an address that is silent. This thread's next try begins behind it.
        thread_local std::size_t time_outs = 0;
        std::vector<std::string> in_turn = addresses;
        if (!in_turn.empty()) {
            const auto first = static_cast<std::ptrdiff_t>(time_outs % in_turn.size());
            std::rotate(in_turn.begin(), in_turn.begin() + first, in_turn.end());
        }
        if (auto fault = log_in(in_turn, deadline)) {
            time_outs += deadline.over() ? 1 : 0;
            return tl::unexpected(std::move(*fault));
        }
        return ask(kPostgresServer, {}, false, deadline).map([&](const SqlAnswer& answer) {
            const bool answered = answer.size() == 1 && answer[0].size() >= 2;
            return Greeting{
                text_or_none(PQsslAttribute(connection_.get(), "cipher")),
                "PostgreSQL " + (answered ? answer[0][0] : ""),
                answered && answer[0][1] == "off" ? "with fsync off, a power cut loses rows" : ""};
        });
    }

    tl::expected<SqlTable, SqlFault> describe(Deadline& deadline) override {
        auto columns = ask(kPostgresColumns, {table_}, false, deadline);
        auto indexes = columns ? ask(kPostgresIndexes, {table_}, false, deadline) : columns;
        if (!indexes) {
            return tl::unexpected(indexes.error());
        }
        return described_table(SqlDialect::kPostgres, *columns, *indexes);
    }

    std::optional<SqlFault> insert(const SqlRows& rows, RowIndexes chosen,
                                   Deadline& deadline) override {
        const PostgresInsert insert = postgres_insert(table_, rows, chosen);
        return fault_in(ask(insert.sql.c_str(), insert.arrays, true, deadline));
    }

    std::optional<SqlFault> execute(const std::string& sql, Deadline& deadline) override {
        return send(sql.c_str(), {}, false) ? fault_in(finish(deadline)) : lost();
    }

    [[nodiscard]] int socket() const override { return PQsocket(connection_.get()); }

private:
    std::optional<SqlFault> log_in(const std::vector<std::string>& addresses, Deadline& deadline) {
        if (std::getenv("PGSERVICE") != nullptr) {  // no connection string can undo it
            return SqlFault{"connect: PGSERVICE is set, and would steer the sink",
                            "start the hub without it"};
        }
        connection_.reset(PQconnectStart(connection_string(options_, addresses).c_str()));
        PGconn* connection = connection_.get();
        PQsetNoticeProcessor(connection, [](void*, const char*) {}, nullptr);
        PQsetErrorVerbosity(connection, PQERRORS_VERBOSE);  // the only way to a refusal's SQLSTATE
        ConnStatusType reached = CONNECTION_BAD;
        for (auto next = PGRES_POLLING_WRITING; PQstatus(connection) != CONNECTION_BAD;
             next = PQconnectPoll(connection)) {
            if (next == PGRES_POLLING_OK) {
                PQsetnonblocking(connection, 1);
                PQenterPipelineMode(connection);
                return std::nullopt;
            }
            reached = PQstatus(connection);
            if (!deadline.wait(socket(), next == PGRES_POLLING_READING ? POLLIN : POLLOUT)) {
                return no_answer_in_time();
            }
        }
        // It has a paragraph for each address that was tried.
        std::string cause = PQerrorMessage(connection);
        if (cause.find("session is read-only") != std::string::npos) {
            return SqlFault{"connect: the server is read-only",
                            R"(let "host" lead to the primary; it may have several addresses)"};
        }
        constexpr std::string_view kFailed = " failed: ";
        if (const auto at = cause.find(kFailed, cause.rfind("connection to server at"));
            at != std::string::npos) {
            cause.erase(0, at + kFailed.size());
        }
        cause = first_line(cause);
        if (reached == CONNECTION_SSL_STARTUP) {
            return SqlFault{"tls: " + cause};
        }
        const bool busy =
            cause.find(" 57P") != std::string::npos || cause.find(" 53300") != std::string::npos;
        if (!busy && (reached == CONNECTION_AWAITING_RESPONSE || reached == CONNECTION_AUTH_OK)) {
            return SqlFault{"login: " + cause, "check the sink's user, password, database and tls"};
        }
        return SqlFault{"connect: " + cause};
    }

    // The settings and the statement are one transaction, and one round trip. statement_timeout
    // also counts the time in which the values travel, so each of their bytes adds a millisecond.
    tl::expected<SqlAnswer, SqlFault> ask(const char* sql,
                                          const std::vector<std::string>& parameters, bool binary,
                                          Deadline& deadline) {
        std::size_t statement_ms = options_.timeout_ms;
        for (const std::string& parameter : parameters) {
            statement_ms += parameter.size();
        }
        if (!send(kTransactionSettings,
                  {std::to_string(options_.timeout_ms), std::to_string(statement_ms)}, false) ||
            !send(sql, parameters, binary)) {
            return tl::unexpected(lost());
        }
        return finish(deadline);
    }

    // The statement has no name, so that it also goes through a pooler.
    bool send(const char* sql, const std::vector<std::string>& parameters, bool binary) {
        std::vector<const char*> values;
        std::vector<int> sizes;
        for (const std::string& parameter : parameters) {
            values.push_back(parameter.c_str());
            sizes.push_back(static_cast<int>(parameter.size()));
        }
        const std::vector<int> formats(values.size(), binary ? 1 : 0);
        return PQsendQueryParams(connection_.get(), sql, static_cast<int>(values.size()), nullptr,
                                 values.data(), sizes.data(), formats.data(), 0) != 0;
    }

    // Returns the answer to the last statement that was sent, or the first fault. The commit is
    // behind that answer, and may fail too. So all is read.
    tl::expected<SqlAnswer, SqlFault> finish(Deadline& deadline) {
        if (PQpipelineSync(connection_.get()) == 0) {
            return tl::unexpected(lost());
        }
        tl::expected<SqlAnswer, SqlFault> answer;
        std::optional<SqlFault> fault;
        // One null ends the results of a statement. After two, nothing more will come.
        for (int nulls = 0; nulls < 2 && !(fault = await_result(deadline));) {
            const std::unique_ptr<PGresult, decltype(&PQclear)> result(
                PQgetResult(connection_.get()), PQclear);
            nulls = result == nullptr ? nulls + 1 : 0;
            if (result != nullptr && PQresultStatus(result.get()) == PGRES_PIPELINE_SYNC) {
                return answer;
            }
            if (result != nullptr && answer) {
                answer = read(result.get());
            }
        }
        // A server that ends the session has said why.
        return answer || answer.error().of_rows ? tl::unexpected(fault.value_or(lost())) : answer;
    }

    std::optional<SqlFault> await_result(Deadline& deadline) {
        PGconn* connection = connection_.get();
        for (int unsent = 0;
             (unsent = PQflush(connection)) >= 0 && PQstatus(connection) == CONNECTION_OK;) {
            if (unsent == 0 && PQisBusy(connection) == 0) {
                return std::nullopt;
            }
            if (!deadline.wait(socket(), unsent > 0 ? POLLIN | POLLOUT : POLLIN)) {
                return no_answer_in_time();
            }
            if (PQconsumeInput(connection) == 0) {
                break;
            }
        }
        return lost();
    }

    [[nodiscard]] SqlFault lost() const {
        return postgres_fault("", "", first_line(PQerrorMessage(connection_.get())));
    }

    static tl::expected<SqlAnswer, SqlFault> read(const PGresult* result) {
        if (const ExecStatusType status = PQresultStatus(result);
            status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) {
            const auto field = [result](int code) {
                return text_or_none(PQresultErrorField(result, code));
            };
            const std::string message = field(PG_DIAG_MESSAGE_PRIMARY);
            return tl::unexpected(postgres_fault(
                field(PG_DIAG_SQLSTATE), field(PG_DIAG_SOURCE_FUNCTION),
                message.empty() ? first_line(PQresultErrorMessage(result)) : message));
        }
        SqlAnswer answer(static_cast<std::size_t>(PQntuples(result)));
        for (int row = 0; std::vector<std::string>& values : answer) {
            for (int column = 0; column < PQnfields(result); ++column) {
                values.emplace_back(PQgetvalue(result, row, column));
            }
            ++row;
        }
        return answer;
    }

    const DestinationOptions& options_;
    const std::string table_;
    std::unique_ptr<PGconn, decltype(&PQfinish)> connection_{nullptr, PQfinish};
};

}  // namespace

std::unique_ptr<Destination> make_postgres(const DestinationOptions& options) {
    return make_table_writer(options, SqlDialect::kPostgres,
                             [](const DestinationOptions& kept) -> std::unique_ptr<Database> {
                                 return std::make_unique<Postgres>(kept);
                             });
}

}  // namespace causeway::rules
