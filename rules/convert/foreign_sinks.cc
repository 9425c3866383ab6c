#include "rules/convert/foreign_sinks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>
#include <re2/re2.h>

#include "rules/convert/http_actions.h"
#include "rules/engine/signatures.h"

namespace causeway::rules {
namespace {

// No such name can exist (RFC 6761).
constexpr std::string_view kNoHost = "unknown.invalid";

// First those that are read for every kind, then those that only the other product's administration
// needs.
constexpr std::string_view kSinkKeys =
    "enable connector $resource ssl cacertfile certfile keyfile verify local_topic local "
    "fallback_actions description tags created_at last_modified_at roleArn region";
// How and when they send, and not what.
constexpr std::string_view kSinkTuningKeys =
    "resource_opts pool_size auto_reconnect connect_timeout disable_prepared_statements "
    "enable_batch batch_size batch_time insert_mode sync_timeout socket_opts required_acks "
    "metadata_request_timeout min_metadata_refresh_interval partition_count_refresh_interval "
    "max_batch_bytes max_inflight max_linger_time max_linger_bytes buffer query_mode "
    "sync_query_timeout health_check_topic retry_interval reconnect_interval keepalive clean_start "
    "bridge_mode mode max_inactive aggregation min_part_size max_part_size";

// Those that come first count.
void add_settings(const Block& part, Block& all) {
    for (const Block& child : part.children) {
        if (child.is_among("parameters kafka egress remote clientProperties") &&
            child.text.empty()) {
            add_settings(child, all);
        } else {
            all.children.push_back(child);
        }
    }
}

bool is_known(const std::string& value) {
    return !value.empty() && value.find(kUnresolved) == std::string::npos &&
           value.find("${") == std::string::npos;
}

// All is empty if it has any other form, such as one with a password.
struct ForeignAddress {
    explicit ForeignAddress(const std::string& text) {
        re2::RE2::FullMatch(text,
                            R"(\s*(?:(\w+)://)?([\w.-]+|\[[\w:]+\])(?::([1-9]\d{0,4}))?/?\s*)",
                            &scheme, &host, &port);
    }
    // With "host" and "port" as keys of their own, or with one key for both.
    explicit ForeignAddress(const Block& settings)
        : ForeignAddress(settings.child({"server", "address", "host"}).text +
                         (settings["port"].empty() ? "" : ":" + settings["port"].text)) {}

    [[nodiscard]] std::string url(bool tls, std::string_view usual_port) const {
        const std::string number = port.empty() ? std::string(usual_port) : port;
        return host.empty() ? ""
                            : absl::StrCat(tls ? "https://" : "http://", host,
                                           number.empty() ? "" : ":", number);
    }

    std::string scheme;
    std::string host;
    std::string port;
};

// Version 4 has a switch where version 5 has an object.
bool uses_tls(const Block& holder, bool usual) {
    return holder["ssl"].flag().value_or(holder["ssl"]["enable"].flag().value_or(usual));
}

}  // namespace

std::string sink_type_of(const std::string& kind) {
    for (const auto& [type, theirs] :
         {std::pair("postgres", "(data_to_)?(pgsql|timescale(db)?|matrix(db)?)"),
          std::pair("mysql", "(data_to_)?mysql"),
          std::pair("kafka", "(data_to_)?(c?kafka|confluent|azure_event_hub)(_producer)?"),
          std::pair("mqtt", "mqtt|data_to_mqtt_broker"),
          std::pair("influxdb", "influxdb(_api_v[12])?"), std::pair("s3", "s3")}) {
        if (re2::RE2::FullMatch(lower_case(kind), theirs)) {
            return type;
        }
    }
    return {};
}

Block settings_of(const Block& whole, const ForeignAction& action) {
    Block all;
    add_settings(action.settings, all);
    if (!action.name.empty()) {
        const std::vector<const Block*> parts = parts_of_action(whole, action);
        add_settings(*parts[1], all);
        add_settings(*parts[0], all);
    }
    const std::string resource = all["$resource"].text;
    for (const Block& one : whole["resources"].children) {
        if (!resource.empty() && one["id"].text == resource) {
            add_settings(one["config"], all);
        }
    }
    return all;
}

SinkDraft::SinkDraft(std::string id, const std::string& type, const Block& theirs, Notes& notes)
    : id_(std::move(id)), theirs_(theirs), notes_(notes) {
    members_.text("sink", id_).text("type", type).text("dead_letter", id_ + "-dead");
}

void SinkDraft::report_keys(std::string_view own, std::string_view more) {
    std::string known;
    for (const std::string_view words : {kSinkKeys, kSinkTuningKeys, own, more}) {
        known.append(known.empty() ? "" : " ").append(words);
    }
    report_other_keys(theirs_, known, "the sink '" + id_ + "'", notes_);
    if (std::ranges::any_of(theirs_.children,
                            [](const Block& one) { return one.is_among(kSinkTuningKeys); })) {
        notes_.check("the sink has the hub's own timeouts, retries and buffers");
    }
    if (!theirs_["fallback_actions"].empty()) {
        notes_.cannot("the fallback_actions; what the sink gives up waits in the queue '" + id_ +
                      "-dead'");
    }
}

void SinkDraft::ask_for(const std::string& key) {
    notes_.check("the input does not say the " + key + " of the sink '" + id_ +
                 "': replace \"unknown\" there");
}

void SinkDraft::require(const std::string& key, const std::string& value,
                        std::string_view otherwise) {
    members_.text(key, is_known(value) ? value : otherwise);
    if (!is_known(value)) {
        ask_for(key);
    }
}

void SinkDraft::server() {
    const ForeignAddress address(theirs_);
    require("host", absl::StrReplaceAll(address.host, {{"[", ""}, {"]", ""}}), kNoHost);
    if (!address.port.empty()) {
        members_.raw("port", address.port);
    }
    tls(theirs_, address.scheme == "mqtts");
}

void SinkDraft::secret(const std::string& key, const Block& given) {
    std::string path;
    if (re2::RE2::FullMatch(given.text, "file://(.+)", &path)) {
        notes_.check("the sink reads " + path + ": copy it to each node, and fix its path");
        members_.object(key, Members().text("file", path));
    } else {
        members_.raw(key, from_environment(id_, key, notes_));
    }
}

void SinkDraft::login(const std::string& user, const Block& password) {
    require("user", user);
    if (!password.empty()) {
        secret("password", password);
    }
}

void SinkDraft::tls(const Block& holder, bool usual) {
    if (!uses_tls(holder, usual)) {
        return;
    }
    ForeignTls given;
    read_tls(holder, "the ssl of the sink '" + id_ + "'", given, notes_);
    report_verification(given, !holder["ssl"].empty(), notes_);
    members_.raw("tls", given.members().json());
}

void SinkDraft::database(const std::string& database, std::string_view more) {
    report_keys("server host port database dbname username user password userpwd instanceid", more);
    server();
    require("database", database.empty() ? theirs_.child({"database", "dbname"}).text : database);
    login(theirs_.child({"username", "user"}).text, theirs_.child({"password", "userpwd"}));
}

void SinkDraft::kafka(const std::string& kind, std::string_view more) {
    report_keys(
        "bootstrap_hosts servers bootstrap.servers authentication username password compression "
        "compression.type security.protocol sasl.mechanism sasl.plain.username sasl.plain.password "
        "sasl.scram.username sasl.scram.password destinationArn instance acks key.serializer "
        "value.serializer",
        more);
    std::vector<std::string> brokers;
    const Block& hosts = theirs_.child({"bootstrap_hosts", "servers", "bootstrap.servers"});
    const std::vector<std::string> listed = absl::StrSplit(hosts.text, ',');
    for (const std::string& one : listed) {
        if (const ForeignAddress address(one); !address.host.empty()) {
            brokers.push_back(
                json_string(address.host + ":" + (address.port.empty() ? "9092" : address.port)));
        }
    }
    if (brokers.empty() || !is_known(hosts.text)) {
        ask_for("brokers");
        brokers = {json_string(std::string(kNoHost) + ":9092")};
    }
    members_.raw("brokers", "[" + absl::StrJoin(brokers, ", ") + "]");
    const std::string& compression = theirs_.child({"compression", "compression.type"}).text;
    if (re2::RE2::FullMatch(compression, "gzip|snappy|lz4|zstd")) {
        members_.text("compression", compression);
    }
    const bool of_azure = kind.find("event_hub") != std::string::npos;
    tls(theirs_, of_azure || kind.starts_with("confluent") ||
                     !theirs_.child({"security.protocol", "destinationArn"}).empty());

    const Block& given = theirs_["authentication"];
    const Block& from = given.children.empty() ? theirs_ : given;
    const Block& password = from.child({"password", "sasl.scram.password", "sasl.plain.password"});
    const Block& user = from.child({"username", "sasl.scram.username", "sasl.plain.username"});
    const std::string& mechanism = from.child({"mechanism", "sasl.mechanism"}).text;
    const std::string sasl =
        mechanism.empty() ? "plain" : absl::StrReplaceAll(lower_case(mechanism), {{"_", "-"}});
    if (!password.empty() && re2::RE2::FullMatch(sasl, "plain|scram-sha-(256|512)")) {
        members_.text("sasl", sasl);
        login(of_azure ? "$ConnectionString" : user.text, password);
    } else if (!mechanism.empty() || (!given.empty() && given.text != "none")) {
        notes_.cannot("the login of the sink '" + id_ + "', which knows only PLAIN and SCRAM");
    }
}

void SinkDraft::mqtt(std::string_view more) {
    report_keys("server address clientid clientid_prefix proto_ver username password ingress",
                more);
    server();
    const std::string& prefix = theirs_.child({"clientid_prefix", "clientid"}).text;
    const std::string client_id = (is_known(prefix) ? prefix : "causeway") + "-" + id_;
    notes_.check("the client ids of the bridge begin with " + client_id);
    members_.text("client_id", client_id);
    members_.text("protocol", theirs_["proto_ver"].text.ends_with('5') ? "5.0" : "3.1.1");
    if (!theirs_["username"].empty()) {
        login(theirs_["username"].text, theirs_["password"]);
    }
}

void SinkDraft::influxdb(std::string_view more) {
    report_keys("server influxdb_type database username password org bucket token", more);
    require("url", ForeignAddress(theirs_).url(uses_tls(theirs_, false), "8086"),
            "https://" + std::string(kNoHost));
    tls(theirs_, false);
    if (theirs_["bucket"].empty()) {
        require("database", theirs_["database"].text);
    } else {
        require("bucket", theirs_["bucket"].text);
        require("org", theirs_["org"].text);
    }
    if (!theirs_["token"].empty()) {
        secret("token", theirs_["token"]);
    } else if (!theirs_["username"].empty()) {
        login(theirs_["username"].text, theirs_["password"]);
    }
    members_.raw("delivery_id", "false");  // their series keep the fields that they have
}

void SinkDraft::s3(std::string_view more) {
    report_keys(
        "host port access_key_id secret_access_key access_method transport_options bucket "
        "bucketName",
        more);
    const ForeignAddress address(theirs_);
    const Block& transport = theirs_["transport_options"];
    const bool secure = uses_tls(transport, address.scheme == "https" || address.port == "443");
    require("url", address.url(secure, ""), "https://" + std::string(kNoHost));
    tls(transport, false);
    std::string region;
    re2::RE2::PartialMatch(address.host, R"(s3[.-]([a-z]+(?:-[a-z]+)+-\d)\.amazonaws\.)", &region);
    if (!region.empty() || address.host.empty()) {
        require("region", region);
    }
    require("bucket", theirs_.child({"bucket", "bucketName"}).text);
    members_.text("addressing", theirs_["access_method"].text == "vhost" ? "virtual" : "");
    secret("access_key", theirs_["access_key_id"]);
    secret("secret_key", theirs_["secret_access_key"]);
}

BridgedSql bridge_sources(const Block& whole, const std::string& sql, Notes& notes) {
    BridgedSql made{sql};
    re2::StringPiece rest(sql);
    for (std::string name; re2::RE2::FindAndConsume(&rest, R"(\$bridges/mqtt:([\w-]+))", &name);) {
        const Block& source = whole["sources"]["mqtt"].named(name);
        const Block& bridge = whole["bridges"]["mqtt"].named(name);
        Block settings;
        add_settings(source.empty() ? bridge["ingress"] : source, settings);
        add_settings(
            source.empty() ? bridge : whole["connectors"]["mqtt"].named(source["connector"].text),
            settings);
        std::string filter =
            (source.empty() ? bridge["ingress"]["remote"] : source["parameters"])["topic"].text;
        if (!is_known(filter) || filter.find_first_of("\"'\\") != std::string::npos) {
            notes.refuse("the input lacks the topic of the source " + name +
                         "; cluster.hocon has it");
            continue;
        }
        re2::RE2::Replace(&filter, R"(^\$(share/[^/]+|queue)/)", "");  // one node subscribes here
        made.prefix = "bridges/" + name + "/";
        re2::RE2::GlobalReplace(&made.sql, R"(\$bridges/mqtt:)" + name + R"((["']))",
                                absl::StrCat(made.prefix, filter, R"(\1)"));
        if (std::ranges::any_of(settings.children, [](const Block& one) {
                return one.is("enable") && one.flag() == false;
            })) {
            notes.check("the source " + name + " is switched off there, and is left out");
            continue;
        }
        notes.check("what the bridge receives is published below " + made.prefix +
                    ", where clients could read and write too; a republish does not keep RETAIN");
        SinkDraft sink(name + "-source", "mqtt", settings, notes);
        sink.mqtt("topic qos retain payload no_local");
        Members map;
        map.text("filter", filter).text("local_prefix", made.prefix);
        const std::string& qos = settings["qos"].text;
        map.raw("qos_max", qos == "0" || qos == "2" ? qos : "1");
        const bool as_bridge = read_switch(settings["bridge_mode"], false, notes);
        sink.members().raw("bridge_flag", as_bridge ? "true" : "false");
        sink.members().raw("in", "[" + map.json() + "]");
        made.sinks[sink.id()] = sink.json();
    }
    return made;
}

}  // namespace causeway::rules
