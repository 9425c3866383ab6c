// The pure parts of the sinks for PostgreSQL and MySQL. test/e2e/sql_sinks_test.py has real
// servers.
#include <array>
#include <string>
#include <vector>

#include <gmock/gmock.h>

#include "rules/destination/sql/schema.h"
#include "rules/destination/sql/statements.h"

namespace causeway::rules::sql_sink_test {
namespace {

using enum SqlDialect;
using testing::HasSubstr;
using testing::StartsWith;

constexpr std::string_view kId = "0123456789abcdef-000000000001";

Record record_of(std::string_view body) { return {kId, 1'500, {}, body, {}, {}}; }

SqlTable table_with(SqlAnswer columns, SqlDialect dialect = kPostgres,
                    SqlAnswer indexes = {{"pk", "id"}}) {
    columns.push_back({"id", "text"});
    return described_table(dialect, std::move(columns), std::move(indexes));
}

// What is bound for the JSON value, or why its row is refused.
std::string bound(const std::string& type, const std::string& size, const std::string& json,
                  SqlDialect dialect = kPostgres) {
    const SqlTable table = table_with({{"v", type, size}}, dialect);
    SqlRows rows(table, dialect, {"id"});
    if (const auto fault = rows.add(record_of(R"({"v": )" + json + " }"))) {
        EXPECT_TRUE(fault->of_rows);
        EXPECT_EQ(rows.size(), 0U);
        const std::size_t from =
            fault->reason.find('v') + std::string_view("value for \"v\" ").size();
        return "! " + fault->reason.substr(from, fault->reason.find(':', from) - from);
    }
    return std::string(rows.value(rows.cell(0, 1)));
}

struct ValueCase {
    const char* type;
    const char* size;
    const char* json;
    const char* expected;
};

TEST(SqlValues, FitTheirColumnOrAreRefused) {
    constexpr const char* kStamp = "timestamp with time zone";
    constexpr const char* kNoTime = "! is no time in milliseconds or RFC 3339";
    constexpr const char* kClock =
        "! may be the digits of a date, which time_to_epoch(str(x), format) reads";
    const std::vector<ValueCase> cases{
        {"integer", "-1", "21.0", "21"},
        {"integer", "-1", "-1.5e+3", "-1500"},
        {"integer", "-1", "-0.0", "0"},
        {"integer", "-1", "true", "1"},
        {"integer", "-1", R"("007")", "7"},
        {"integer", "-1", "21.5", "21.5"},
        {"integer", "-1", R"("")", "! is no number"},
        {"integer", "-1", R"("1e")", "! is no number"},
        {"integer", "-1", R"("7 ")", "! is no number"},
        {"integer", "-1", "[1]", "! is no number"},
        {"double precision", "-1", R"("NaN")", "! is no number"},
        {"double precision", "-1", "1e-3", "0.001"},
        {"numeric", "-1", "1e401", "! is no number"},
        {"numeric", "-1", "12345678901234567890123.25", "12345678901234567890123.25"},
        {"numeric", "327686", "1.250", "1.25"},  // numeric(5, 2)
        {"numeric", "327686", "1.255", "1.255"},
        {"character varying", "7", R"("żó🌡")", "żó🌡"},  // varchar(3)
        {"character varying", "7", R"("abc ")", "! is too long"},
        {"text", "-1", R"("a\u0000")", "! has NUL, which PostgreSQL cannot store"},
        {"text", "-1", R"("null")", "null"},
        {"text", "-1", R"({"a":[1,"]"]})", R"({"a":[1,"]"]})"},
        {"jsonb", "-1", R"("a\"b")", R"("a\"b")"},
        {"bytea", "-1", R"("aGk=")", "hi"},
        {"bytea", "-1", "1234", "! is not base64"},
        {"text[]", "-1", R"("[1]")", "! is no array"},
        {kStamp, "-1", "1772366400250", "2026-03-01 12:00:00.250000+00"},
        {kStamp, "-1", "-0.5", "1969-12-31 23:59:59.999500+00"},
        {kStamp, "-1", "253402300799999", "9999-12-31 23:59:59.999000+00"},
        {kStamp, "-1", "253402300800000", kNoTime},
        {kStamp, "-1", "-1e30", kNoTime},
        {kStamp, "-1", "20260701120000", "2026-07-01 12:00:00.000000+00"},
        {kStamp, "-1", R"("20260701120000250")", "2026-07-01 12:00:00.250000+00"},
        {kStamp, "-1", "20260701120000250", "2026-07-01 12:00:00.250000+00"},
        {kStamp, "-1", "20260231120000", kClock},
        {kStamp, "-1", "202607011200", kClock},
        {kStamp, "-1", "260701120000", kClock},
        {"date", "-1", "20260701", kClock},
        {kStamp, "-1", R"("2026-03-01T00:30:00.123456789+01:00")", "2026-02-28 23:30:00.123456+00"},
        {kStamp, "-1", R"("2026-03-01 12:00:00")", "2026-03-01 12:00:00.000000+00"},
        {kStamp, "-1", R"("2026-02-30T12:00:00Z")", kNoTime},
        {kStamp, "-1", R"("now")", kNoTime},
        {kStamp, "-1", R"("infinite-future")", kNoTime},
        {kStamp, "0", "1001", "1970-01-01 00:00:01.001000+00"},
        {"date", "-1", R"("2024-02-29")", "2024-02-29"},
        {"date", "-1", "1000", "1970-01-01"},
    };
    for (const ValueCase& one : cases) {
        EXPECT_EQ(bound(one.type, one.size, one.json), one.expected) << one.type << " " << one.json;
    }
    EXPECT_EQ(bound("datetime", "3", "1", kMysql), "1970-01-01 00:00:00.001000");
    EXPECT_EQ(bound("double", "1", "0.25", kMysql), "0.25");
    EXPECT_EQ(bound("varchar", "1", R"("\u0000")", kMysql), std::string(1, '\0'));
}

TEST(SqlRows, OnlyAMissingColumnHoldsTheSinkUp) {
    const SqlTable table = table_with({{"v", "text"}});
    SqlRows rows(table, kPostgres, {"id"});
    for (const char* body :
         {"[1]", "", "{", R"({"v":"\ud800"})", "{\"v\":\"\xff\"}", R"({"id":"mine"})"}) {
        EXPECT_TRUE(rows.add(record_of(body)).value().of_rows) << body;
    }
    EXPECT_FALSE(rows.add(record_of(R"({"w":null})")).value().of_rows);
    EXPECT_EQ(rows.size(), 0U);
    EXPECT_FALSE(rows.add(record_of(R"({"V":1})")));
}

TEST(SqlRows, TheKeyIsTheSameInEveryAttempt) {
    const SqlTable table =
        table_with({{"at", "datetime", "0"}, {"site", "text"}, {"n", "int"}}, kMysql,
                   {{"a", "n"},
                    {"b", "at"},
                    {"b", "id"},
                    {"b", "site"},
                    {"b", "n"},
                    {"c", "at"},
                    {"c", "site"},
                    {"c", "id"},
                    {"d", "id"},
                    {"d", ""}});
    SqlRows rows(table, kMysql, {"id"});
    EXPECT_EQ(rows.key_size(), 3U);
    EXPECT_THAT(rows.add(record_of("{}")).value().reason, HasSubstr("no value for `site`"));
    EXPECT_THAT(rows.add(record_of(R"({"site":"a","at":null})")).value().reason, HasSubstr("`at`"));
    ASSERT_FALSE(rows.add(record_of(R"({"site":"a"})")));
    EXPECT_EQ(rows.value(rows.cell(0, 0)), kId);
    EXPECT_EQ(rows.value(rows.cell(0, 1)), "1970-01-01 00:00:01.000000");
}

TEST(SqlStatements, TellMissingFromNullAndHoldNoValue) {
    const SqlTable table = table_with({{"a\"`", "integer", "-1", "7"}, {"b", "text", "-1"}});
    SqlRows rows(table, kPostgres, {"id"});
    ASSERT_FALSE(rows.add(record_of(R"({"a\"`":null})")));
    ASSERT_FALSE(rows.add(record_of(R"({"b":"'x"})")));
    constexpr std::array<std::size_t, 2> kBoth{0, 1};
    EXPECT_EQ(mysql_insert("t", rows, kBoth),
              "INSERT INTO t (`id`, `a\"```, `b`) VALUES (?,NULL,DEFAULT),(?,DEFAULT,?)");
    const PostgresInsert insert = postgres_insert("t", rows, kBoth);
    EXPECT_THAT(
        insert.sql,
        StartsWith(
            R"(INSERT INTO t ("id", "a""`", "b") SELECT p1::text, CASE WHEN p3 IS NULL THEN (7)::integer ELSE p2::numeric::integer END, p4::text FROM)"));
    ASSERT_EQ(insert.arrays.size(), 4U);
    EXPECT_EQ(insert.arrays[3].substr(20), std::string("\xff\xff\xff\xff\0\0\0\2'x", 10));
}

TEST(SqlFaults, AreOfARowOnlyIfItsDataCausedThem) {
    for (const char* state : {"22003", "22P02", "23502", "23505", "23514", "54000", "P0001"}) {
        EXPECT_TRUE(postgres_fault(state, "", "").of_rows) << state;
    }
    for (const char* state : {"", "08006", "2200H", "25006", "40P01", "42501", "42703", "42P10",
                              "53100", "57014", "57P01", "XX001"}) {
        EXPECT_FALSE(postgres_fault(state, "", "").of_rows) << state;
    }
    EXPECT_TRUE(postgres_fault("42501", "ExecWithCheckOptions", "").of_rows);
    EXPECT_TRUE(mysql_fault(1364, "HY000", "").of_rows);
    EXPECT_TRUE(mysql_fault(1264, "22003", "").of_rows);
    EXPECT_FALSE(mysql_fault(167, "22003", "").of_rows);
    EXPECT_FALSE(mysql_fault(1114, "HY000", "").of_rows);
    EXPECT_THAT(mysql_fault(1045, "28000", "").reason, StartsWith("login: "));
}

TEST(SqlFaults, AreDoubtfulIfTheirCodeDoesNotTell) {
    for (const SqlFault& fault : {postgres_fault("XX000", "", ""), postgres_fault("55000", "", ""),
                                  mysql_fault(3751, "01000", ""), mysql_fault(4242, "HY000", "")}) {
        EXPECT_TRUE(fault.of_rows && fault.doubtful) << fault.reason;
    }
    EXPECT_FALSE(postgres_fault("23502", "", "").doubtful);
    for (const auto& [code, state] :
         {std::pair(1205U, "HY000"), std::pair(1213U, "40001"), std::pair(1290U, "HY000"),
          std::pair(1226U, "42000"), std::pair(2013U, "HY000"), std::pair(1927U, "70100")}) {
        EXPECT_FALSE(mysql_fault(code, state, "").of_rows) << code;
    }
}

// The columns behind the id, for rules that are each given as their keys.
std::string columns_for(const std::vector<std::string>& rules) {
    std::string text =
        R"([{"sink": "db", "type": "postgres", "host": "h", "database": "d", "user": "u", "table": "t"})";
    for (const std::string& rule : rules) {
        text += R"(, {"id": "r)" + std::to_string(text.size()) + "\", " + rule + "}";
    }
    const auto set = RuleSet::compile(std::array{SourceFile{"a.json", text + "]"}});
    if (!set) {
        return set.error().front().message;
    }
    std::string sql = create_table_statement(**set, (*set)->sinks().front());
    std::erase_if(sql, [](char c) { return c == '"' || c == '\n'; });
    for (std::size_t at = 0; (at = sql.find("    ")) != std::string::npos;) {
        sql.erase(at, 3);
    }
    const std::size_t from = sql.find("KEY, ") + 5;
    return sql.substr(from, sql.size() - from - 2);
}

std::string rule_of(const std::string& sql, const std::string& more = "") {
    return R"("sql": ")" + sql + R"(", "actions": [{"postgres": {"sink": "db"}}])" + more;
}

TEST(SqlSchema, HasTheTypesOfTheSql) {
    EXPECT_EQ(
        columns_for({rule_of("SELECT timestamp AS at, at AS again, topic(2), qos, qos > 0 AS sure, "
                             "qos / 2 AS half, payload, 1 AS a.b, payload.x FROM 'a'")}),
        "at timestamptz, again timestamptz, topic text, qos bigint, sure boolean, half double "
        "precision, payload jsonb, a jsonb, "
        "x jsonb /* neither the SQL nor a test tells its type */");
    EXPECT_EQ(columns_for({rule_of("SELECT window_start, count(*) AS n, avg(payload.t) AS t FROM "
                                   "'a' GROUP BY tumbling('1m')")}),
              "window_start timestamptz, n bigint, t double precision");
    EXPECT_EQ(
        columns_for(
            {R"("sql": "SELECT timestamp FROM 'a'", "actions": [{"postgres": {"sink": "db", "body":
        {"at": "${timestamp}", "who": "${$.clientid}", "says": "at ${timestamp}", "on": true}}}],
        "error_actions": [{"postgres": {"sink": "db", "body": {"why": "${failures}"}}}])"}),
        "at timestamptz, who text, says text, on boolean, why jsonb");
}

TEST(SqlSchema, HasTheTypesOfAllTestsOfAllRules) {
    const auto tests = [](const std::string& first, const std::string& second) {
        const std::string head =
            R"({"topic": "a", "expect": [{"action": "postgres"}], "payload": )";
        return R"(, "tests": [)" + head + first + "}, " + head + second + "}]";
    };
    EXPECT_EQ(columns_for({rule_of("SELECT payload.t, payload.late, payload.odd FROM 'a'",
                                   tests(R"({"t": 21, "odd": 1})",
                                         R"({"t": null, "late": "x", "odd": "y"})")),
                           rule_of("SELECT payload.serial FROM 'a'",
                                   tests(R"({"serial": 9007199254740993})", "{}"))}),
              "t double precision, late text, odd jsonb, serial bigint");
}

TEST(SqlSchema, NoDeviceCanNameAField) {
    for (const char* sql : {"SELECT VALUE payload FROM 'a'", "FOREACH payload.rows FROM 'a'"}) {
        EXPECT_THAT(columns_for({rule_of(sql)}), HasSubstr("takes JSON only"));
    }
}

}  // namespace
}  // namespace causeway::rules::sql_sink_test
