#include "rules/engine/bridges.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/digits.h"
#include "core/base/hash.h"
#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "rules/engine/loops.h"
#include "rules/sql/parser.h"
#include "rules/sql/printer.h"

namespace causeway::rules {
namespace {

constexpr std::size_t kMapFilterBytesMax = 500;  // so that all of them fit one query

std::optional<SettingFault> fault_of_maps(const std::string& key, std::span<const TopicWay> ways) {
    if (ways.size() > sql::kSourcesMax) {
        return SettingFault{key, "'" + key + "' may have 64 topic maps"};
    }
    for (const TopicWay& way : ways) {
        const std::string& local = key == "in" ? way.to_filter : way.from_filter;
        const std::string& remote = key == "in" ? way.from_filter : way.to_filter;
        if (std::max(local.size(), remote.size()) > kMapFilterBytesMax) {
            return SettingFault{key, "a filter may have 500 bytes with its prefix"};
        }
        if (is_own_topic(local)) {
            return SettingFault{key, "'" + local + "' is the hub's own: give a 'local_prefix'"};
        }
        if (is_shared_filter(remote)) {
            return SettingFault{key, "a bridge cannot use a shared subscription"};
        }
    }
    return std::nullopt;
}

// MQTT 3.1.1 has no properties, so nothing tells our own messages from the others.
std::optional<SettingFault> fault_of_circle(const SinkSettings& settings) {
    const std::vector<TopicWay> incoming = ways_in(settings);
    for (const TopicWay& out : ways_out(settings)) {
        for (const TopicWay& in : incoming) {
            if (filters_meet(out.to_filter, in.from_filter)) {
                return SettingFault{"in", "what goes out to '" + out.to_filter +
                                              "' would come back by '" + in.from_filter +
                                              "': keep them apart, or use the protocol 5.0"};
            }
        }
    }
    return std::nullopt;
}

std::optional<SettingFault> fault_of_bridge(const SinkConfig& sink,
                                            std::span<const SinkConfig> before) {
    const SinkSettings& settings = sink.settings;
    const bool old = settings.text("protocol") == "3.1.1";
    for (const std::string key : {"alpn", "server_name"}) {
        if (!sink.tls.given && !settings.text(key).empty()) {
            return SettingFault{key, "'" + key + R"(' is a part of TLS: add "tls": {})"};
        }
    }
    if (settings.text("alpn").size() > UINT8_MAX) {
        return SettingFault{"alpn", "'alpn' may have 255 bytes"};
    }
    if (old && !sink.secrets.empty() && settings.text("user").empty()) {
        return SettingFault{"password", "in MQTT 3.1.1 a 'password' needs a 'user'"};
    }
    if (settings.text("in_client_id") == settings.text("client_id")) {
        return SettingFault{"in_client_id", "'in_client_id' must differ from 'client_id'"};
    }
    for (const SinkConfig& other : before) {
        if (other.type == sink.type && other.id != sink.id &&
            bridge_name(other.settings) == bridge_name(settings)) {
            return SettingFault{
                "client_id", "the sink '" + other.id + "' has this client id at the same broker"};
        }
    }
    auto fault = fault_of_maps("out", ways_out(settings));
    fault = fault ? fault : fault_of_maps("in", ways_in(settings));
    return fault || !old ? fault : fault_of_circle(settings);
}

// One rule has all the filters, so that a message which matches several goes out once.
Rule forwarding_rule(const SinkConfig& sink, std::vector<TopicWay> ways, const Diagnostic& where) {
    std::string query = "SELECT topic FROM ";
    for (const TopicWay& way : ways) {
        query += (&way == ways.data() ? "" : ", ") + sql::print_string(way.from_filter);
    }
    const SourceFile source{{},
                            R"({"id": "out", "sql": )" + json_string(query) +
                                R"(, "actions": [{"mqtt": {"body": "${$.payload}", "sink": )" +
                                json_string(sink.id) + "}}]}"};
    Diagnostics none;
    const FileReader file(source, none);
    std::optional<Rule> read = read_rule(file, *parse_json_text(source.text), nullptr);
    CW_CHECK(read.has_value(), query);
    Rule rule = std::move(read).value();
    rule.id = sink.id + ".out";
    rule.id_hash = hash64(rule.id);
    rule.description = "The 'out' maps of the sink " + sink.id;
    rule.implied = true;
    rule.reads_payload = false;  // It does not wait for a Sparkplug birth.
    rule.suspicions.clear();
    rule.where = rule.sql_where = where;
    std::ranges::fill(rule.source_where, where);
    Action& action = rule.actions.front();
    action.where = where;
    action.properties.clear();
    action.forwards = std::move(ways);
    return rule;
}

void forward_message(const MessageView& message, MappedTopic to, std::vector<Property>& out) {
    const auto add = [&out](std::string_view name, std::optional<std::string_view> value) {
        if (value) {
            out.push_back({std::string(name), std::string(*value)});
        }
    };
    out.push_back({std::string(kBridgedTopic), std::move(to.topic)});
    add(kBridgedQos, std::to_string(std::min(message.qos, to.qos_max)));
    add(kBridgedRetain, message.retain ? "true" : "false");
    add(kBridgedContentType, message.properties.content_type);
    add(kBridgedResponseTopic, message.properties.response_topic);
    if (message.properties.payload_is_utf8) {
        add(kBridgedIsUtf8, *message.properties.payload_is_utf8 ? "true" : "false");
    }
    if (message.properties.message_expiry_s) {
        add(kBridgedExpiry, std::to_string(*message.properties.message_expiry_s));
    }
    constexpr std::size_t kPartBytes = 48'000;
    const auto& data = message.properties.correlation_data;
    for (std::size_t at = 0; data && at <= data->size(); at += kPartBytes) {
        add(kBridgedCorrelation, "");
        append_base64(data->substr(at, kPartBytes), out.back().value);
    }
    for (const auto& [name, value] : message.properties.user) {
        add(std::string(name.starts_with(':') ? ":" : "").append(name), value);
    }
}

}  // namespace

std::optional<Rule> read_bridge(const FileReader& file, const JsonNode& object,
                                const SinkConfig& sink, std::span<const SinkConfig> before) {
    if (const auto fault = fault_of_bridge(sink, before)) {
        const JsonNode* node = object.find(fault->key);
        file.report((node != nullptr ? *node : object).offset, fault->message);
        return std::nullopt;
    }
    std::vector<TopicWay> ways = ways_out(sink.settings);
    const auto sound = [](const TopicWay& way) { return valid_topic_filter(way.from_filter); };
    if (ways.empty() || sink.id.empty() || !std::ranges::all_of(ways, sound)) {
        return std::nullopt;
    }
    return forwarding_rule(sink, std::move(ways), file.at(object.find("out")->offset));
}

bool has_passed_bridge(const Action& action, const MessageView& message) {
    return action.kind == ActionKind::kMqtt &&
           std::ranges::any_of(message.properties.user, [&](const UserProperty& one) {
               return one.name == kPassedBridge && one.value == action.bridge;
           });
}

std::optional<RenderError> make_bridged(const Action& action, const MessageView& message,
                                        Output& made) {
    const auto wrong = [](std::string why) {
        return RenderError{FailReason::kTemplate, std::move(why)};
    };
    if (!action.forwards.empty()) {
        auto to = map_topic(action.forwards, message.topic);
        if (!to) {
            return wrong("at the other broker the topic would be empty, too long or begin with $");
        }
        forward_message(message, std::move(*to), made.properties);
        return std::nullopt;
    }
    for (const auto& [name, value] : made.properties) {
        if (name == kBridgedTopic && !valid_topic_name(value)) {
            return wrong("'topic' made no topic name");
        }
        if (name == kBridgedQos && value != "0" && value != "1" && value != "2") {
            return wrong("'qos' made no QoS (0, 1 or 2)");
        }
        if (name == kBridgedRetain && value != "true" && value != "false") {
            return wrong("'retain' made neither true nor false");
        }
    }
    for (const auto& [name, value] : message.properties.user) {
        if (name == kPassedBridge) {
            made.properties.push_back({std::string(name), std::string(value)});
        }
    }
    return std::nullopt;
}

}  // namespace causeway::rules
