// mosquitto's bridges as sinks of the type mqtt, in a rule file. Source: mosquitto.conf(5) and
// docs/rules/sinks.md. What would make the hub refuse that file is left out, with a note.
#include <algorithm>
#include <utility>

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "gateway/access/auth/acl.h"
#include "gateway/program/migrate/mosquitto_conf.h"

namespace causeway::migrate {
namespace {

constexpr std::size_t kBridgeMapsMax = 64;  // in each direction
constexpr std::size_t kBridgeFilterBytesMax = 400;
constexpr std::size_t kBridgeIdBytesMax = 64;

// A line "topic". Its two filters include their prefixes.
struct BridgedTopics {
    Place place;
    std::string local{};
    std::string remote{};
    bool goes_out = true;
    bool comes_in = false;
    unsigned qos = 0;
    std::size_t shared_size = 0;  // of the levels at the end of both filters; 0: there are none
};

std::vector<std::string> words_of_value(const Setting& setting) {
    return absl::StrSplit(setting.value, absl::ByAnyChar(" \t"), absl::SkipEmpty());
}

// The longest end of both filters, of at most `most` bytes, that begins a level in each.
std::size_t size_of_shared_levels(const std::string& a, const std::string& b, std::size_t most) {
    const auto begins_level = [](const std::string& filter, std::size_t size) {
        return size == filter.size() || filter[filter.size() - size - 1] == '/';
    };
    std::size_t size = std::min({most, a.size(), b.size()});
    while (size != 0 && !(begins_level(a, size) && begins_level(b, size) &&
                          a.ends_with(std::string_view{b}.substr(b.size() - size)))) {
        --size;
    }
    return size;
}

// nullopt: it is not PATTERN [DIRECTION [QOS [LOCAL_PREFIX [REMOTE_PREFIX]]]].
std::optional<BridgedTopics> read_bridged_topics(const Setting& setting) {
    std::vector<std::string> words = words_of_value(setting);
    const auto is_comment = [](const std::string& word) { return word.starts_with('#'); };
    if (!words.empty()) {
        words.erase(std::find_if(words.begin() + 1, words.end(), is_comment), words.end());
    }
    words.resize(5);
    std::replace(words.begin(), words.end(), std::string("\"\""), std::string());
    const std::string& pattern = words[0];
    const std::string direction = words[1].empty() ? "out" : absl::AsciiStrToLower(words[1]);
    BridgedTopics topics{setting.place, words[3] + pattern, words[4] + pattern, direction != "in",
                         direction != "out"};
    if (!is_among(direction, "in out both") ||
        !absl::SimpleAtoi(words[2].empty() ? "0" : words[2], &topics.qos) || topics.qos > 2 ||
        (words[3] + words[4]).find_first_of("+#") != std::string::npos ||
        !valid_topic_filter(topics.local) || !valid_topic_filter(topics.remote)) {
        return std::nullopt;
    }
    // The hub's prefixes end with a slash. Where mosquitto's do too, they stay as they are written.
    topics.shared_size = size_of_shared_levels(topics.local, topics.remote, pattern.size());
    if (topics.shared_size == 0) {
        topics.shared_size = size_of_shared_levels(topics.local, topics.remote, SIZE_MAX);
    }
    return topics;
}

// Empty: there is none.
std::string obstacle_of_topics(const BridgedTopics& topics) {
    if (is_own_topic(topics.local) || is_shared_filter(topics.remote)) {
        return "A bridge of the hub uses neither $SYS, $queue and $events here nor $share. Give "
               "these topics another prefix.";
    }
    if (std::max(topics.local.size(), topics.remote.size()) > kBridgeFilterBytesMax) {
        return "The filter is too long for a bridge. Write a shorter one with a wildcard.";
    }
    const bool is_plain = (topics.local + topics.remote).find_first_of("'\\{") == std::string::npos;
    if (topics.shared_size == 0 && ((topics.goes_out && topics.comes_in) || !is_plain)) {
        return "A map of the hub changes only the first levels of a topic. Give this topic the "
               "same last level on both sides, or write rules for it (docs/rules/sinks.md).";
    }
    return "";
}

Json topic_map_of(const BridgedTopics& topics) {
    Json map{{"filter", topics.local.substr(topics.local.size() - topics.shared_size)}};
    if (topics.local.size() != topics.shared_size) {
        map["local_prefix"] = topics.local.substr(0, topics.local.size() - topics.shared_size);
    }
    if (topics.remote.size() != topics.shared_size) {
        map["remote_prefix"] = topics.remote.substr(0, topics.remote.size() - topics.shared_size);
    }
    map["qos_max"] = topics.qos;
    return map;
}

class BridgeMigration {
public:
    // Precondition: the first setting of `scope` is its "connection".
    BridgeMigration(Draft& draft, const MosquittoConf& conf, Scope scope)
        : draft_(draft), conf_(conf), scope_(std::move(scope)), head_(scope_.settings.front()) {
        scope_.settings.erase(scope_.settings.begin());
    }

    void run() && {
        id_ = free_id();
        sink_ = {{"sink", id_}, {"type", "mqtt"}};
        if (const std::string obstacle = take_address(); !obstacle.empty()) {
            draft_.not_carried(head_.place, "The bridge is left out. " + obstacle);
            for (const Setting& setting : scope_.settings) {
                draft_.not_carried(setting.place, setting.name + ": Its bridge is left out.");
            }
            return;
        }
        carry_login();
        carry_tls();
        carry_topics();
        carry_protocol();
        carry_session();
        note_the_rest(draft_, scope_);
        draft_.add_bridge(std::move(sink_), std::move(rules_));
    }

private:
    [[nodiscard]] bool has_sink(const Json& like) const {
        return std::ranges::any_of(draft_.rule_file(), [&](const Json& known) {
            Json changed = known;
            changed.update(like);
            return changed == known;
        });
    }

    [[nodiscard]] std::string free_id() const {
        std::string name = head_.first_word().substr(0, kBridgeIdBytesMax);
        std::ranges::replace_if(
            name, [](unsigned char c) { return !absl::ascii_isalnum(c) && c != '-'; }, '_');
        std::string id = name.empty() ? "bridge" : name;
        for (std::size_t number = 2; has_sink({{"sink", id}}); ++number) {
            id = absl::StrCat(name, "-", number);
        }
        return id;
    }

    // Returns why there can be no bridge, or nothing. Without its TLS, a bridge would show its
    // password to the network.
    std::string take_address() {
        if (scope_.has("bridge_psk bridge_identity")) {
            return "A bridge of the hub has no pre-shared keys. Give it certificates.";
        }
        const auto setting = scope_.take(draft_, "address addresses");
        const std::vector<std::string> all = words_of_value(setting.value_or(Setting()));
        const std::string first = all.empty() ? "" : all.front();
        const std::size_t colon = first.rfind(':');
        std::string host = first.substr(0, colon);
        std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
        std::uint32_t port = 1883;
        if ((colon != std::string::npos && !absl::SimpleAtoi(first.substr(colon + 1), &port)) ||
            port == 0 || port > UINT16_MAX || host.empty() ||
            host.find_first_of("/@#") != std::string::npos || std::ranges::count(host, ':') == 1) {
            return "It has no line \"address HOST:PORT\". Write one.";
        }
        if (setting && all.size() > 1 && !all[1].starts_with('#')) {
            draft_.not_carried(setting->place,
                               "A bridge of the hub has one address, so it takes the first. Name a "
                               "load balancer as its \"host\" if it must fail over.");
        }
        const Json login{{"host", host}, {"port", port}, {"client_id", take_client_id()}};
        if (has_sink(login)) {
            return "Another has the same address and client id. Give it its own remote_clientid.";
        }
        sink_.update(login);
        return "";
    }

    std::string take_client_id() {
        const auto given = scope_.take(draft_, "remote_clientid clientid");
        if (given && !given->value.empty()) {
            return given->value;
        }
        std::string id = draft_.machine.read("/proc/sys/kernel/hostname").value_or("");
        absl::StripAsciiWhitespace(&id);
        id += (id.empty() ? "" : ".") + head_.first_word();
        draft_.warn(head_.place,
                    "mosquitto makes this bridge's client id of its machine's name, "
                    "which here gives " +
                        in_quotes(id) + ". Write remote_clientid if it runs on another machine.");
        return id;
    }

    void carry_login() {
        const auto user = scope_.take(draft_, "remote_username username");
        const auto password = scope_.take(draft_, "remote_password password");
        if (user && !user->value.empty()) {
            sink_["user"] = user->value;
        }
        if (password && sink_.contains("user") && !password->value.empty()) {
            sink_["password"]["file"] = draft_.add_file(id_ + ".txt", password->value, "secrets");
        } else if (password) {
            draft_.not_needed(password->place, "Without a user name, mosquitto sends no password.");
        }
    }

    void carry_tls() {
        const auto file = scope_.take(draft_, "bridge_cafile");
        const auto folder = scope_.take(draft_, "bridge_capath");
        const bool by_system =
            scope_.take_flag(draft_, "bridge_tls_use_os_certs", false) ||
            (folder && is_among(folder->value, "/etc/ssl/certs /etc/ssl/certs/"));
        const auto certificate = scope_.take(draft_, "bridge_certfile");
        const auto key = scope_.take(draft_, "bridge_keyfile");
        const auto alpn = scope_.take(draft_, "bridge_alpn");
        if (!file && !folder && !by_system) {
            if (certificate || key || alpn) {
                draft_.warn(head_.place,
                            "Without bridge_cafile or bridge_capath, this bridge has no TLS in "
                            "either broker. Add one if it is meant to have.");
            }
            return;
        }
        Json tls = Json::object();
        if (folder && (file || !by_system) && draft_.machine.list(conf_.locate(draft_, *folder))) {
            tls["ca_file"] = conf_.joined_authorities(draft_, file, *folder, id_ + "-cas.pem");
        } else if (file) {
            tls["ca_file"] = conf_.copy_of(draft_, *file);
        } else if (folder && !by_system) {
            tls["ca_file"] = "tls/" + id_ + "-cas.pem";
            draft_.not_carried(folder->place, "The folder cannot be read. Put its CAs into tls/" +
                                                  id_ + "-cas.pem before you start the hub.");
        }
        if (certificate && key) {
            tls["cert_file"] = conf_.copy_of(draft_, *certificate);
            tls["key_file"] = conf_.copy_of(draft_, *key);
        } else if (const auto& half = certificate ? certificate : key) {
            draft_.not_carried(half->place,
                               "It needs both bridge_certfile and bridge_keyfile. Add the other.");
        }
        sink_["tls"] = std::move(tls);
        if (alpn && !alpn->value.empty()) {
            sink_["alpn"] = alpn->value;
        }
    }

    void add_rule(const std::string& sql, const char* kind, Json action) {
        action["body"] = "${$.payload}";
        Json rule{{"id", absl::StrCat(id_, ".rename", rules_.size() + 1)}, {"sql", sql}};
        rule["actions"][0][kind] = std::move(action);
        rules_.push_back(std::move(rule));
    }

    // No map changes the last level of a topic, so rules do.
    void carry_renamed_topic(const BridgedTopics& topic) {
        draft_.warn(topic.place,
                    "A rule renames this topic, and drops the properties of MQTT 5.0. Give the "
                    "topic the same last level on both sides if you need them.");
        if (topic.goes_out) {
            add_rule(absl::StrCat("SELECT CASE WHEN qos > ", topic.qos, " THEN ", topic.qos,
                                  " ELSE qos END AS lowered FROM '", topic.local, "'"),
                     "mqtt",
                     {{"sink", id_},
                      {"topic", topic.remote},
                      {"qos", "${lowered}"},
                      {"retain", "${$.retain}"}});
            return;
        }
        draft_.warn(topic.place,
                    "The renamed message counts as a new one, so it goes back if the bridge also "
                    "sends " +
                        in_quotes(topic.local) + ". Keep that out of its \"out\" maps.");
        const std::string prefix = "$bridges/" + id_ + "/";  // which no subscriber of "#" gets
        sink_["in"].push_back(
            Json{{"filter", topic.remote}, {"local_prefix", prefix}, {"qos_max", topic.qos}});
        for (const bool retain : {false, true}) {
            add_rule(absl::StrCat("SELECT qos FROM '", prefix, topic.remote,
                                  "' WHERE retain = ", retain ? "true" : "false"),
                     "republish", {{"topic", topic.local}, {"qos", "${qos}"}, {"retain", retain}});
        }
    }

    void carry_topic(const Setting& setting) {
        const auto topics = read_bridged_topics(setting);
        if (!topics) {
            draft_.not_carried(setting.place,
                               "The line is not \"topic PATTERN in|out|both QOS LOCAL_PREFIX "
                               "REMOTE_PREFIX\" with a topic filter on each side. Fix it.");
            return;
        }
        std::string obstacle = obstacle_of_topics(*topics);
        if ((topics->goes_out && outgoing_.size() == kBridgeMapsMax) ||
            (topics->comes_in && incoming_.size() == kBridgeMapsMax)) {
            obstacle = "A bridge has 64 topics in each direction. Join them with wildcards.";
        }
        if (!obstacle.empty()) {
            draft_.not_carried(setting.place, obstacle);
            return;
        }
        if (topics->shared_size == 0) {
            carry_renamed_topic(*topics);
        }
        for (const bool out : {true, false}) {
            if (!(out ? topics->goes_out : topics->comes_in)) {
                continue;
            }
            (out ? outgoing_ : incoming_).push_back(*topics);
            if (topics->shared_size != 0) {
                sink_[out ? "out" : "in"].push_back(topic_map_of(*topics));
            }
        }
    }

    void carry_topics() {
        const auto is_topic = [](const Setting& setting) { return setting.name == "topic"; };
        for (const Setting& setting : scope_.settings) {
            if (is_topic(setting)) {
                carry_topic(setting);
            }
        }
        std::erase_if(scope_.settings, is_topic);
        if (incoming_.empty()) {
            return;
        }
        // A second connection would have another client id, which the other broker may refuse, and
        // would not get what waits there in mosquitto's session.
        sink_["one_connection"] = true;
        for (const BridgedTopics& topics : outgoing_) {
            if (topics.qos == 2) {
                draft_.warn(topics.place,
                            "With one connection, the bridge sends at QoS 1 at most. Delete its "
                            "\"one_connection\" if the other broker takes a second client id.");
            }
        }
    }

    [[nodiscard]] bool would_come_back(const BridgedTopics& sent) const {
        return std::ranges::any_of(incoming_, [&](const BridgedTopics& taken) {
            return auth::filters_overlap(sent.remote, taken.remote);
        });
    }

    void carry_protocol() {
        const auto version = scope_.take(draft_, "bridge_protocol_version");
        const std::string word = version ? version->first_word() : "mqttv311";
        sink_["protocol"] = word == "mqttv50" ? "5.0" : "3.1.1";
        if (version && !is_among(word, "mqttv311 mqttv50")) {
            draft_.not_carried(version->place,
                               "A bridge of the hub speaks MQTT 3.1.1 or 5.0. Check that the other "
                               "broker does, with `causeway sink test`.");
        }
        const auto both = std::ranges::find_if(
            outgoing_, [&](const BridgedTopics& sent) { return would_come_back(sent); });
        if (word != "mqttv50" && both != outgoing_.end()) {
            sink_["protocol"] = "5.0";
            draft_.warn(both->place,
                        "These topics go both ways, for which the hub needs MQTT 5.0, so the "
                        "bridge speaks that. Check the other broker with `causeway sink test`. If "
                        "it has only 3.1.1, keep the topics of the two directions apart.");
        }
        if (!scope_.take_flag(draft_, "try_private", true)) {
            sink_["bridge_flag"] = false;
        }
        if (const auto interval = scope_.take(draft_, "keepalive_interval")) {
            sink_["keep_alive_s"] =
                std::clamp<std::uint64_t>(interval->number(draft_), 5, UINT16_MAX);
        }
    }

    void carry_session() {
        const auto clean = scope_.take(draft_, "cleansession");
        if (clean && clean->flag(draft_)) {
            sink_["session_expiry_s"] = 1;
            draft_.warn(clean->place,
                        "What goes out waits in the hub while the other broker is away, and under "
                        "MQTT 3.1.1 what comes in waits there. Set the bridge's retry.max_age_s if "
                        "old messages must not be sent.");
        }
        const auto asked = scope_.take(draft_, "notifications");
        if (!asked || asked->flag(draft_)) {
            draft_.warn(asked ? asked->place : head_.place,
                        "The hub does not publish a bridge's state to $SYS/broker/connection/. "
                        "Watch `causeway sink show` or the metrics instead.");
        }
    }

    Draft& draft_;
    const MosquittoConf& conf_;
    Scope scope_;
    Setting head_;  // its line "connection"
    std::string id_;
    Json sink_;
    std::vector<Json> rules_;
    std::vector<BridgedTopics> outgoing_;
    std::vector<BridgedTopics> incoming_;
};

}  // namespace

void carry_bridges(Draft& draft, const MosquittoConf& conf) {
    for (const Scope& bridge : conf.bridges) {
        BridgeMigration(draft, conf, bridge).run();
    }
}

}  // namespace causeway::migrate
