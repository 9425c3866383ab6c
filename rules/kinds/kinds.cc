#include "rules/kinds/kinds.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace causeway::rules {
namespace {

using enum SettingType;

constexpr SettingKey kHost{"host", kText, "The server's name or address.", true};
constexpr SettingKey kPassword{"password", kSecret, "The user's password."};

constexpr SettingKey port_key(std::string_view fallback) {
    return {"port", kNumber, "The server's port.", false, fallback, {}, 1, 65'535};
}

constexpr SettingKey kRate{
    "max_per_s", kNumber,   "The most deliveries a second of each connection; 0: any.",
    false,       "0",       {},
    0,           10'000'000};
constexpr SettingKey kTimeUnit{
    "time_unit", kChoice, "The unit of numbers that are times since 1970.",
    false,       "none",  "none s ms us ns auto"};

std::string host_and_port(const SinkSettings& settings) {
    const std::string& host = settings.text("host");
    return (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" +
           settings.text("port");
}

// --- PostgreSQL and MySQL -----------------------------------------------------------------------

constexpr SettingKey kDatabase{"database", kText, "The database that holds the table.", true};
constexpr SettingKey kUser{"user", kText, "The user to log in as.", true};
constexpr SettingKey kTable{"table", kText, "The table, spelt as the server has it.", true};
constexpr SettingKey kIdColumn{"id_column", kText, "The unique column for the delivery's id.",
                               false, "delivery_id"};

constexpr SettingKey kMode{
    "mode", kChoice, "Each row once by its id, the latest row of each key, or plain inserts.",
    false,  "once",  "once upsert insert"};
constexpr SettingKey kKey{"key", kTexts, "The columns of an upsert's unique index."};
constexpr SettingKey kTimeColumn{
    "time_column", kText, "The column by which an upsert knows the newer row.", false, "time"};
constexpr SettingKey kVerifyName{
    "verify_name", kFlag, "The server's certificate must have the host's name.", false, "true"};

constexpr std::array kPostgresSettings{
    kHost,       port_key("5432"),
    kDatabase,   kUser,
    kPassword,   SettingKey{"schema", kText, "The table's schema, if the search path lacks it."},
    kTable,      kIdColumn,
    kMode,       kKey,
    kTimeColumn, kTimeUnit,
    kVerifyName, kRate,
};
constexpr std::array kMysqlSettings{
    kHost, port_key("3306"), kDatabase, kUser,       kPassword, kTable, kIdColumn, kMode,
    kKey,  kTimeColumn,      kTimeUnit, kVerifyName, kRate,
};

std::optional<SettingFault> check_table(const SinkSettings& settings) {
    const std::vector<std::string>& key = settings.list("key");
    if (key.empty() == (settings.text("mode") == "upsert")) {
        return SettingFault{key.empty() ? "mode" : "key",
                            R"("mode": "upsert" and 'key' belong together)"};
    }
    for (const char* own : {"time_column", "id_column"}) {
        if (std::ranges::count(key, settings.text(own)) != 0) {
            return SettingFault{"key", std::string("'key' cannot have the sink's ") + own};
        }
    }
    return std::nullopt;
}

std::string table_target(const SinkSettings& settings) {
    return host_and_port(settings) + "/" + settings.text("database") + "/" + settings.text("table");
}

// --- Kafka --------------------------------------------------------------------------------------

constexpr std::array kKafkaSettings{
    SettingKey{"brokers", kTexts, "Some brokers of the cluster, each as HOST:PORT.", true},
    SettingKey{"topic", kText, "The topic of an action that names none.", true},
    SettingKey{"compression", kChoice, "How batches are compressed.", false, "none",
               "none gzip snappy lz4 zstd"},
    SettingKey{"sasl", kChoice, "How to log in.", false, "none",
               "none plain scram-sha-256 scram-sha-512"},
    SettingKey{"user", kText, "The user to log in as."},
    kPassword,
    kRate,
};
constexpr std::array kKafkaActionKeys{ActionKey{"topic"}};

bool is_host_and_port(std::string_view text) {
    const std::size_t colon = text.rfind(':');
    const std::string_view host = text.substr(0, colon);
    const std::string_view digits = text.substr(colon + 1);
    std::uint16_t port = 0;
    const char* end = std::from_chars(digits.begin(), digits.end(), port).ptr;
    const bool bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
    return colon != std::string_view::npos && end == digits.end() && port != 0 && !host.empty() &&
           (bracketed || host.find_first_of(":/,[] ") == std::string_view::npos);
}

std::optional<SettingFault> check_kafka(const SinkSettings& settings) {
    if (!std::ranges::all_of(settings.list("brokers"), is_host_and_port)) {
        return SettingFault{"brokers", R"(each broker is HOST:PORT, such as "kafka-1:9092")"};
    }
    const std::string& topic = settings.text("topic");
    constexpr std::string_view kAllowed =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    if (topic.size() > 249 || topic == "." || topic == ".." ||
        topic.find_first_not_of(kAllowed) != std::string::npos) {
        return SettingFault{"topic",
                            "a topic has up to 249 letters, digits, dots, underscores and hyphens; "
                            "a template goes into the action's 'topic'"};
    }
    const bool logs_in = settings.text("sasl") != "none";
    if (settings.text("user").empty() == logs_in || settings.text("password").empty() == logs_in) {
        return SettingFault{"sasl", "a login needs all of 'sasl', 'user' and 'password'"};
    }
    return std::nullopt;
}

std::string kafka_target(const SinkSettings& settings) {
    return settings.list("brokers").front() + "/" + settings.text("topic");
}

// --- MQTT ---------------------------------------------------------------------------------------

constexpr std::array kMqttSettings{
    kHost,
    port_key("1883"),
    SettingKey{"client_id", kText, "The bridge's client id at the other broker.", true},
    SettingKey{"protocol", kChoice, "The version of MQTT.", false, "5.0", "5.0 3.1.1"},
    SettingKey{"user", kText, "The user to log in as."},
    kPassword,
    SettingKey{"keep_alive_s", kNumber, "The keep alive, in seconds.", false, "60", {}, 5, 65'535},
    SettingKey{"server_name", kText, "The name in the broker's certificate, if not the host."},
    SettingKey{"alpn", kText, "The protocol to name in TLS, such as x-amzn-mqtt-ca."},
    SettingKey{"out", kTopicMaps, "The topics that go to the other broker."},
    SettingKey{"in", kTopicMaps, "The topics that come from the other broker."},
    SettingKey{"in_client_id", kText, "The client id that receives, if not client_id and -in."},
    SettingKey{"session_expiry_s", kNumber, "How long the broker keeps what is to come in, in 5.0.",
               false, "4294967295", "", 1, UINT32_MAX},
    SettingKey{"bridge_flag", kFlag, "In 3.1.1, ask as mosquitto does that RETAIN comes in too.",
               false, "true"},
    SettingKey{"one_connection", kFlag, "Send and receive by one connection, as client_id.", false,
               "false"},
    kRate,
};
constexpr std::array kMqttActionKeys{
    ActionKey{"topic", "${$.topic:levels}", true},
    ActionKey{"qos", "${$.qos}"},
    ActionKey{"retain", "false"},
};

std::optional<SettingFault> check_mqtt(const SinkSettings& settings) {
    if (settings.flag("one_connection") && !settings.text("in_client_id").empty()) {
        return SettingFault{"in_client_id", "with 'one_connection' there is only 'client_id'"};
    }
    return std::nullopt;
}

// --- InfluxDB -----------------------------------------------------------------------------------

constexpr std::array kInfluxSettings{
    SettingKey{"url", kUrl, "The server, such as http://localhost:8086.", true},
    SettingKey{"database", kText, "The database, in version 1 and VictoriaMetrics."},
    SettingKey{"retention_policy", kText, "The retention policy, if not the database's default."},
    SettingKey{"user", kText, "The user to log in as, in version 1."},
    kPassword,
    SettingKey{"org", kText, "The organization, in version 2."},
    SettingKey{"bucket", kText, "The bucket, in version 2."},
    SettingKey{"token", kSecret, "The API token, in version 2."},
    SettingKey{"integers", kTexts, "The fields that are integers. Other numbers are floats."},
    SettingKey{"delivery_id", kFlag, "Each point has the delivery's id as a field.", false, "true"},
    kTimeUnit,
    kRate,
};
constexpr std::array kInfluxActionKeys{ActionKey{"measurement", "${rule_id}"}, ActionKey{"time"}};

std::optional<SettingFault> check_influx(const SinkSettings& settings) {
    const auto has = [&](std::string_view key) { return !settings.text(key).empty(); };
    if (has("database") == has("bucket")) {
        return SettingFault{"bucket", "name either 'database' (version 1) or 'bucket' (version 2)"};
    }
    for (const auto& [key, needed] : {std::pair("org", "bucket"), std::pair("password", "user"),
                                      std::pair("retention_policy", "database")}) {
        if (has(key) && !has(needed)) {
            return SettingFault{key, std::string("'") + key + "' needs '" + needed + "'"};
        }
    }
    if (has("user") && has("token")) {
        return SettingFault{"token", "log in either with 'user' or with 'token'"};
    }
    return std::nullopt;
}

std::string influx_target(const SinkSettings& settings) {
    return settings.text("url") + " " + settings.text("database") + settings.text("bucket");
}

// --- S3 -----------------------------------------------------------------------------------------

constexpr std::array kS3Settings{
    SettingKey{"url", kUrl, "The endpoint, such as https://s3.eu-west-1.amazonaws.com.", true},
    SettingKey{"region", kText, "The bucket's region.", false, "us-east-1"},
    SettingKey{"bucket", kText, "The bucket.", true},
    SettingKey{"addressing", kChoice, "Whether the bucket stands in the path or before the host.",
               false, "path", "path virtual"},
    SettingKey{"access_key", kSecret, "The id of the access key.", true},
    SettingKey{"secret_key", kSecret, "The secret of the access key.", true},
    SettingKey{"session_token", kSecret, "The token of temporary credentials."},
    SettingKey{"object_key", kText, "How objects are named. It must have ${unique}.", false,
               "${folder}/${year}/${month}/${day}/${hour}${minute}${second}-${unique}.jsonl.gz"},
    kRate,
};
constexpr std::array kS3ActionKeys{ActionKey{"folder", {}, true}};

std::optional<SettingFault> check_s3(const SinkSettings& settings) {
    constexpr std::string_view kLetters =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    constexpr std::string_view kParts =
        "${folder} ${year} ${month} ${day} ${hour} ${minute} ${second} ${unique}";
    for (const std::string key : {"bucket", "region"}) {
        if (settings.text(key).find_first_not_of(kLetters) != std::string::npos) {
            return SettingFault{key, "'" + key + "' may have letters, digits, '-', '_' and '.'"};
        }
    }
    const std::string_view pattern = settings.text("object_key");
    for (auto at = pattern.find("${"); at != std::string::npos; at = pattern.find("${", at + 1)) {
        const std::string_view part = pattern.substr(at, pattern.substr(at).find('}') + 1);
        if (part.empty() || kParts.find(part) == std::string::npos) {
            return SettingFault{"object_key", "'object_key' knows only " + std::string(kParts)};
        }
    }
    if (pattern.find("${unique}") == std::string::npos) {
        return SettingFault{
            "object_key", "'object_key' must have ${unique}, or objects would replace each other"};
    }
    return std::nullopt;
}

std::string s3_target(const SinkSettings& settings) {
    return settings.text("url") + " " + settings.text("bucket");
}

constexpr std::array kKinds{
    SinkKind{.name = "postgres",
             .title = "PostgreSQL",
             .settings = kPostgresSettings,
             .json_only = true,
             .check = check_table,
             .target = table_target},
    SinkKind{.name = "mysql",
             .title = "MySQL or MariaDB",
             .settings = kMysqlSettings,
             .json_only = true,
             .check = check_table,
             .target = table_target},
    SinkKind{.name = "kafka",
             .title = "Kafka",
             .settings = kKafkaSettings,
             .action_keys = kKafkaActionKeys,
             .action_map = "headers",
             .batch = {5'000, 5, 1U << 20U},
             .check = check_kafka,
             .target = kafka_target},
    SinkKind{.name = "mqtt",
             .title = "MQTT bridge",
             .settings = kMqttSettings,
             .action_keys = kMqttActionKeys,
             .action_map = "user_properties",
             .batch = {1'000, 0, 1U << 20U},
             .check = check_mqtt,
             .target = host_and_port},
    SinkKind{.name = "influxdb",
             .title = "InfluxDB",
             .settings = kInfluxSettings,
             .action_keys = kInfluxActionKeys,
             .action_map = "tags",
             .json_only = true,
             .batch = {5'000, 100, 1U << 20U},
             .check = check_influx,
             .target = influx_target},
    SinkKind{.name = "s3",
             .title = "S3",
             .settings = kS3Settings,
             .action_keys = kS3ActionKeys,
             .json_only = true,
             .batch = {50'000, 60'000, 8U << 20U},
             .check = check_s3,
             .target = s3_target},
};

}  // namespace

std::span<const SinkKind> sink_kinds() { return kKinds; }

const SinkKind* find_sink_kind(std::string_view name) {
    const auto* found = std::ranges::find(kKinds, name, &SinkKind::name);
    return found == kKinds.end() ? nullptr : found;
}

}  // namespace causeway::rules
