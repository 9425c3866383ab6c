// A connection to MySQL or MariaDB, by libmariadb.
#include <fcntl.h>
#include <poll.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <set>
#include <utility>

#include <mysql.h>

#include "core/curl/authorities.h"
#include "rules/destination/sql/databases.h"
#include "rules/destination/sql/table_writer.h"

namespace causeway::rules {
namespace {

// Without a strict mode, the server would store what is nearest to a bad value.
constexpr const char* kMysqlSession =
    "SET autocommit = 1, time_zone = '+00:00', sql_mode = 'STRICT_ALL_TABLES,NO_ZERO_DATE,"
    "NO_ZERO_IN_DATE,ERROR_FOR_DIVISION_BY_ZERO,NO_AUTO_VALUE_ON_ZERO'";

constexpr const char* kMysqlServer =
    "SELECT VERSION(), @@max_allowed_packet, @@innodb_flush_log_at_trx_commit, @@read_only + 0";

// MariaDB's JSON is a longtext with a check, which is named after its column.
constexpr const char* kMysqlColumns = R"(
SELECT COLUMN_NAME,
       /*M!100310 IF(COLUMN_NAME IN (SELECT CONSTRAINT_NAME FROM information_schema.CHECK_CONSTRAINTS
           WHERE CONSTRAINT_SCHEMA = DATABASE() AND TABLE_NAME = ? AND CHECK_CLAUSE LIKE 'json_valid(%'), 'json', */
       DATA_TYPE /*M!100310 ) */,
       COALESCE(CHARACTER_MAXIMUM_LENGTH, NUMERIC_SCALE, DATETIME_PRECISION), '',
       (SELECT CONCAT('has the engine ', ENGINE) FROM information_schema.TABLES JOIN information_schema.ENGINES USING (ENGINE)
        WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = ? AND TRANSACTIONS <> 'YES')
FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = ? ORDER BY ORDINAL_POSITION)";

// An index over the beginning of a value names no column here, and so is of no use.
constexpr const char* kMysqlIndexes = R"(
SELECT INDEX_NAME, IF(COALESCE(SUB_PART, 29) >= 29, COLUMN_NAME, '') FROM information_schema.STATISTICS
WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = ? AND NON_UNIQUE = 0 ORDER BY INDEX_NAME, SEQ_IN_INDEX)";

constexpr unsigned kDuplicateEntry = 1062;
constexpr std::size_t kParametersMax = 65'535;
constexpr std::size_t kParameterOverheadBytes = 24;  // in the statement's text or in its packet
constexpr std::size_t kAnswerFieldBytesMax = 512;

// The library blocks, but waits by a function of ours, which has no argument for this.
thread_local Deadline* current_deadline = nullptr;

// Effect: the library's waits on this thread end with the deadline. Outside, they end at once.
class WaitsUntil {
public:
    explicit WaitsUntil(Deadline& deadline) { current_deadline = &deadline; }
    ~WaitsUntil() { current_deadline = nullptr; }
    WaitsUntil(const WaitsUntil&) = delete;
    WaitsUntil& operator=(const WaitsUntil&) = delete;
};

// With TLS, the library reads from a socket that it has made to block.
void never_block(int socket) { ::fcntl(socket, F_SETFL, O_NONBLOCK); }

int wait_for_server(my_socket socket, my_bool reads, int /*timeout*/) {
    never_block(socket);
    return current_deadline != nullptr &&
                   current_deadline->wait(socket, reads != 0 ? POLLIN : POLLOUT)
               ? 1
               : 0;
}

MYSQL_BIND parameter_of(std::string_view value, enum_field_types type = MYSQL_TYPE_STRING) {
    MYSQL_BIND bind{};
    bind.buffer_type = type;
    bind.buffer = const_cast<char*>(
        value.data());  // NOLINT(cppcoreguidelines-pro-type-const-cast): it is only read
    bind.buffer_length = value.size();
    return bind;
}

class Mysql final : public Database {
public:
    explicit Mysql(const DestinationOptions& options)
        : options_(options), table_(quoted_table(SqlDialect::kMysql, options.settings)) {}

    // The library checks a certificate against what it connects to, so an address can be chosen
    // only where the name does not count. If no server can write, the insert says so.
    tl::expected<Greeting, SqlFault> connect(const std::vector<std::string>& addresses,
                                             Deadline& deadline) override {
        for (std::size_t i = 0; addresses.size() > 1 && i < addresses.size() && !verifies_name();
             ++i) {
            if (auto greeting = connect_to(addresses[i], deadline); greeting && !read_only_) {
                return greeting;
            }
            deadline.renew();
        }
        return connect_to(options_.settings.text("host"), deadline);
    }

    tl::expected<SqlTable, SqlFault> describe(Deadline& deadline) override {
        const MYSQL_BIND name = parameter_of(options_.settings.text("table"));
        auto columns = ask(kMysqlColumns, {name, name, name}, deadline);
        auto indexes = columns ? ask(kMysqlIndexes, {name}, deadline) : columns;
        if (!indexes) {
            return tl::unexpected(indexes.error());
        }
        return described_table(SqlDialect::kMysql, *columns, *indexes);
    }

    // INSERT IGNORE would hide bad values, and ON DUPLICATE KEY a clash in another unique index. So
    // a duplicate fails the statement, and only rows whose ids are found are then left out.
    std::optional<SqlFault> insert(const SqlRows& rows, RowIndexes chosen,
                                   Deadline& deadline) override {
        std::vector<std::size_t> left(chosen.begin(), chosen.end());
        while (!left.empty()) {
            std::optional<SqlFault> fault = insert_all(rows, left, deadline);
            if (!fault || last_error_ != kDuplicateEntry || rows.mode() != TableUse::Mode::kOnce) {
                return fault;
            }
            const auto id_of = [&](std::size_t row) { return rows.value(rows.cell(row, 0)); };
            const std::string id = quoted_name(SqlDialect::kMysql, rows.columns()[0]->name);
            std::string sql = "SELECT " + id;
            sql.append(" FROM ").append(table_).append(" WHERE ").append(id).append(" IN (");
            std::vector<MYSQL_BIND> ids;
            for (const std::size_t row : left) {
                ids.push_back(parameter_of(id_of(row)));
                sql += "?,";
            }
            sql.back() = ')';
            const auto found = ask(sql, std::move(ids), deadline);
            if (!found) {
                return found.error();
            }
            std::set<std::string_view> present;
            for (const std::vector<std::string>& row : *found) {
                present.insert(row.front());
            }
            if (std::erase_if(left,
                              [&](std::size_t row) { return present.contains(id_of(row)); }) == 0) {
                return fault;
            }
        }
        return std::nullopt;
    }

    std::optional<SqlFault> execute(const std::string& sql, Deadline& deadline) override {
        const WaitsUntil waits(deadline);
        if (mysql_real_query(connection_.get(), sql.data(), sql.size()) != 0) {
            return fault_of_connection(deadline);
        }
        return std::nullopt;
    }

    [[nodiscard]] int socket() const override {
        return connection_ != nullptr ? mysql_get_socket(connection_.get()) : -1;
    }

private:
    [[nodiscard]] bool verifies_name() const {
        return options_.tls.on && options_.tls.verify && options_.settings.flag("verify_name");
    }

    tl::expected<Greeting, SqlFault> connect_to(const std::string& host, Deadline& deadline) {
        // The server gives up waiting when the hub does, or sessions would pile up behind a lock.
        const std::string seconds = std::to_string(options_.timeout_ms / 1'000 + 1);
        std::optional<SqlFault> fault = log_in(host, deadline);
        // Like PostgreSQL's sslmode=prefer, for a server that has only older versions of TLS.
        if (fault && !options_.tls.on && fault->reason.starts_with("tls: ")) {
            prefers_tls_ = false;
            fault = log_in(host, deadline);
        }
        if (fault || (fault = execute(kMysqlSession + (", lock_wait_timeout = " + seconds) +
                                          ", innodb_lock_wait_timeout = " + seconds,
                                      deadline))) {
            return tl::unexpected(std::move(*fault));
        }
        return ask(kMysqlServer, {}, deadline).map([&](const SqlAnswer& answer) {
            std::vector<std::string> row = answer.empty() ? std::vector<std::string>() : answer[0];
            row.resize(4);
            read_only_ = row[3] == "1";
            std::from_chars(row[1].data(), row[1].data() + row[1].size(), packet_bytes_max_);
            const char* cipher = mysql_get_ssl_cipher(connection_.get());
            return Greeting{cipher != nullptr ? cipher : "", row[0],
                            row[2] == "1" || row[2] == "3"
                                ? ""
                                : "innodb_flush_log_at_trx_commit is not 1, so a crash loses rows"};
        });
    }

    std::optional<SqlFault> log_in(const std::string& host, Deadline& deadline) {
        // From version 3.4 on, the library checks either the chain and the name or nothing.
        if (MARIADB_PACKAGE_VERSION_ID >= 30'400 && options_.tls.on && options_.tls.verify &&
            !verifies_name()) {
            return SqlFault{"login: this libmariadb cannot verify a certificate without its name"};
        }
        statement_.reset();
        prepared_.clear();
        static const bool started = mysql_library_init(0, nullptr, nullptr) == 0;
        connection_.reset(started ? mysql_init(nullptr) : nullptr);
        MYSQL* connection = connection_.get();
        if (connection == nullptr) {
            return SqlFault{"connect: libmariadb cannot start"};
        }
        set_options();
        const SinkSettings& settings = options_.settings;
        const WaitsUntil waits(deadline);
        if (mysql_real_connect(connection, host.c_str(), settings.text("user").c_str(),
                               settings.text("password").c_str(), settings.text("database").c_str(),
                               settings.number("port"), nullptr, 0) == nullptr) {
            return fault_of_connection(deadline);
        }
        never_block(socket());
        if (options_.tls.on && mysql_get_ssl_cipher(connection) == nullptr) {
            return SqlFault{"tls: the server does not offer it"};
        }
        return std::nullopt;
    }

    void set_options() {
        const auto set = [this](mysql_option option, const void* value) {
            mysql_options(connection_.get(), option, value);
        };
        const DestinationTls& tls = options_.tls;
        const unsigned tcp = MYSQL_PROTOCOL_TCP;
        const unsigned no = 0;
        const unsigned second = 1;
        const my_bool yes = 1;
        set(MYSQL_OPT_PROTOCOL, &tcp);     // "localhost" would be a socket in the file system
        set(MYSQL_OPT_LOCAL_INFILE, &no);  // a server could ask for the hub's files
        set(MYSQL_OPT_CONNECT_TIMEOUT, &second);  // bounds a wait that comes before never_block()
        set(MYSQL_SET_CHARSET_NAME, "utf8mb4");
        mysql_optionsv(connection_.get(), MARIADB_OPT_IO_WAIT, wait_for_server);
        // Neither "dialog", which asks at the terminal, nor a password that others could read.
        const std::string logins =
            "mysql_native_password,caching_sha2_password,sha256_password,client_ed25519,parsec";
        set(MARIADB_OPT_RESTRICTED_AUTH,
            (logins + (tls.on && tls.verify ? ",mysql_clear_password" : "")).c_str());
        if (!tls.on && !prefers_tls_) {
            return;
        }
        // Despite its name, this only asks for TLS if the server offers it. log_in() enforces it.
        set(MYSQL_OPT_SSL_ENFORCE, &yes);
        set(MARIADB_OPT_TLS_VERSION, "TLSv1.2,TLSv1.3");
        if (!tls.on || !tls.verify) {
            const my_bool verifies = 0;  // From version 3.4 on, the library's default is 1.
            set(MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies);
        } else {
            const my_bool name = verifies_name() ? 1 : 0;  // A CA alone has the chain checked.
            set(MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &name);
            set(MYSQL_OPT_SSL_CA,
                (tls.ca_file.empty() ? curl::system_ca_file() : tls.ca_file).c_str());
        }
        if (!tls.cert_file.empty()) {
            set(MYSQL_OPT_SSL_CERT, tls.cert_file.c_str());
            set(MYSQL_OPT_SSL_KEY, tls.key_file.c_str());
            set(MARIADB_OPT_TLS_PASSPHRASE, "none");
        }
    }

    std::optional<SqlFault> insert_all(const SqlRows& rows, RowIndexes chosen, Deadline& deadline) {
        std::vector<MYSQL_BIND> values;
        std::size_t bytes = 0;
        for (const std::size_t row : chosen) {
            for (std::size_t i = 0; i < rows.columns().size(); ++i) {
                const SqlCell cell = rows.cell(row, i);
                bytes += cell.size + kParameterOverheadBytes;
                if (cell.state == SqlCell::State::kValue) {
                    const bool binary = rows.columns()[i]->kind == ColumnKind::kBytes;
                    values.push_back(parameter_of(rows.value(cell),
                                                  binary ? MYSQL_TYPE_BLOB : MYSQL_TYPE_STRING));
                }
            }
        }
        last_error_ = 0;
        // The server would close the connection.
        if (values.size() > kParametersMax || bytes + kAnswerFieldBytesMax > packet_bytes_max_) {
            return SqlFault{"row: it is larger than the server takes",
                            "raise the server's max_allowed_packet", true};
        }
        return fault_in(ask(mysql_insert(table_, rows, chosen), std::move(values), deadline));
    }

    // The last statement stays prepared, as full batches of one rule have the same.
    tl::expected<SqlAnswer, SqlFault> ask(const std::string& sql,
                                          std::vector<MYSQL_BIND> parameters, Deadline& deadline) {
        const WaitsUntil waits(deadline);
        const bool prepared = sql == std::exchange(prepared_, {});
        if (!prepared) {
            statement_.reset(mysql_stmt_init(connection_.get()));
        }
        MYSQL_STMT* statement = statement_.get();
        if (statement == nullptr) {
            return tl::unexpected(fault_of_connection(deadline));
        }
        SqlAnswer answer;
        if ((!prepared && mysql_stmt_prepare(statement, sql.data(), sql.size()) != 0) ||
            mysql_stmt_param_count(statement) > parameters.size() ||
            mysql_stmt_bind_param(statement, parameters.data()) != 0 ||
            mysql_stmt_execute(statement) != 0 || !fetch(statement, answer, deadline)) {
            last_error_ = mysql_stmt_errno(statement);
            return tl::unexpected(deadline.over()
                                      ? no_answer_in_time()
                                      : mysql_fault(last_error_, mysql_stmt_sqlstate(statement),
                                                    mysql_stmt_error(statement)));
        }
        prepared_ = sql;
        return answer;
    }

    static bool fetch(MYSQL_STMT* statement, SqlAnswer& answer, const Deadline& deadline) {
        struct Field {
            std::array<char, kAnswerFieldBytesMax> text{};
            unsigned long size = 0;
            my_bool null = 0;
        };
        std::vector<Field> fields(mysql_stmt_field_count(statement));
        std::vector<MYSQL_BIND> binds;
        for (Field& field : fields) {
            MYSQL_BIND& bind =
                binds.emplace_back(parameter_of({field.text.data(), field.text.size()}));
            bind.length = &field.size;
            bind.is_null = &field.null;
        }
        if (fields.empty() || mysql_stmt_bind_result(statement, binds.data()) != 0) {
            return fields.empty();
        }
        int status = 0;
        while (answer.size() <= kParametersMax && !deadline.over() &&
               (status = mysql_stmt_fetch(statement)) == 0) {
            std::vector<std::string>& row = answer.emplace_back();
            for (const Field& field : fields) {
                row.emplace_back(field.text.data(),
                                 field.null != 0 ? 0 : std::min(field.size, field.text.size()));
            }
        }
        return status == MYSQL_NO_DATA;
    }

    [[nodiscard]] SqlFault fault_of_connection(const Deadline& deadline) const {
        MYSQL* connection = connection_.get();
        return deadline.over() ? no_answer_in_time()
                               : mysql_fault(mysql_errno(connection), mysql_sqlstate(connection),
                                             mysql_error(connection));
    }

    const DestinationOptions& options_;
    const std::string table_;
    std::unique_ptr<MYSQL, decltype(&mysql_close)> connection_{nullptr, mysql_close};
    std::unique_ptr<MYSQL_STMT, decltype(&mysql_stmt_close)> statement_{nullptr, mysql_stmt_close};
    std::string prepared_;
    unsigned last_error_ = 0;
    bool prefers_tls_ = true;  // without the key "tls"
    bool read_only_ = false;
    std::size_t packet_bytes_max_ = std::size_t{1} << 20U;
};

}  // namespace

std::unique_ptr<Destination> make_mysql(const DestinationOptions& options) {
    return make_table_writer(options, SqlDialect::kMysql,
                             [](const DestinationOptions& kept) -> std::unique_ptr<Database> {
                                 return std::make_unique<Mysql>(kept);
                             });
}

}  // namespace causeway::rules
