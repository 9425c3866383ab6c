// Reads the settings of a sink that writes to a destination, by the table of its kind.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <absl/strings/str_split.h>

#include "core/message/topic.h"
#include "rules/engine/rule_reader.h"

namespace causeway::rules {
namespace {

constexpr std::size_t kSettingBytesMax = 1024;
constexpr std::size_t kSettingItemsMax = 256;

class SettingsReader {
public:
    SettingsReader(const FileReader& file, const JsonNode& object, SinkConfig& sink)
        : file_(file), object_(object), sink_(sink), settings_(sink.settings) {}

    void run(const SinkKind& kind) {
        for (const SettingKey& key : kind.settings) {
            read(key);
        }
        if (!complete_ || kind.check == nullptr) {
            return;
        }
        SinkSettings named = settings_;
        for (const SinkHeader& secret : sink_.secrets) {
            named.values[secret.name] = "?";
        }
        if (const auto fault = kind.check(named)) {
            const JsonNode* node = object_.find(fault->key);
            file_.report((node != nullptr ? *node : object_).offset, fault->message);
        }
    }

private:
    void fault(const JsonNode& node, std::string_view key, std::string_view what) {
        complete_ = false;
        file_.report(node.offset, "'" + std::string(key) + "' " + std::string(what));
    }

    void read(const SettingKey& key) {
        const std::string name(key.name);
        const JsonNode* node = object_.find(name);
        if (node == nullptr && key.required) {
            fault(object_, name, "is missing. " + std::string(key.help));
        }
        if (key.type == SettingType::kTexts || key.type == SettingType::kTopicMaps) {
            return list(key, node);
        }
        std::string& value = settings_.values[name] = key.fallback;
        if (node == nullptr) {
            return;
        }
        if (key.type == SettingType::kSecret) {
            secret(name, *node);
        } else if (key.type == SettingType::kNumber) {
            value = std::to_string(file_.integer(object_, name, {key.low, key.high, key.low}));
        } else if (key.type == SettingType::kFlag) {
            value = file_.boolean(object_, name, false) ? "true" : "false";
        } else {
            value = text(*node, name);
            check_text(key, *node);
        }
    }

    std::string text(const JsonNode& node, std::string_view key) {
        const auto control = [](unsigned char c) { return c < 0x20 || c == 0x7F; };
        if (!node.is(JsonNode::Kind::kString) || node.text.empty()) {
            fault(node, key, "must be a string that is not empty");
        } else if (node.text.size() > kSettingBytesMax || std::ranges::any_of(node.text, control)) {
            fault(node, key, "may have 1,024 bytes, and no control character");
        }
        return node.text;
    }

    void check_text(const SettingKey& key, const JsonNode& node) {
        const std::string& value = node.text;
        if (key.type == SettingType::kChoice && !value.empty()) {
            const std::vector<std::string> choices = absl::StrSplit(std::string(key.choices), ' ');
            if (std::ranges::count(choices, value) == 0) {
                fault(node, key.name, "must be one of: " + std::string(key.choices));
            }
        } else if (key.name == "host" && (value.find_first_of(" /@[") != std::string::npos ||
                                          std::ranges::count(value, ':') == 1)) {
            fault(node, key.name,
                  "must be only a name or an address; 'port' and the login have keys of their own");
        } else if (key.type == SettingType::kUrl &&
                   ((!value.starts_with("http://") && !value.starts_with("https://")) ||
                    value.find_first_of(" @?#") != std::string::npos)) {
            fault(node, key.name,
                  "must begin with http:// or https://, and have no user, query or blank");
        }
    }

    // The message never repeats what stands there.
    void secret(const std::string& name, const JsonNode& node) {
        if (!node.is(JsonNode::Kind::kObject)) {
            return fault(node, name,
                         R"(is a secret, which a rule file only names: {"env": NAME} or )"
                         R"({"file": PATH})");
        }
        sink_.secrets.push_back({name, read_secret(file_, node, name)});
    }

    void list(const SettingKey& key, const JsonNode* node) {
        const std::string name(key.name);
        const bool maps = key.type == SettingType::kTopicMaps;
        maps ? settings_.maps[name].clear() : settings_.lists[name].clear();
        if (node == nullptr) {
            return;
        }
        if (!node->is(JsonNode::Kind::kArray) || node->items.size() > kSettingItemsMax ||
            (key.required && node->items.empty())) {
            return fault(*node, name, "must be an array of up to 256. " + std::string(key.help));
        }
        for (const JsonNode& item : node->items) {
            if (maps) {
                settings_.maps[name].push_back(topic_map(item));
            } else {
                settings_.lists[name].push_back(text(item, name));
            }
        }
    }

    TopicMap topic_map(const JsonNode& node) {
        TopicMap map;
        if (!file_.want(node, JsonNode::Kind::kObject, "a topic map")) {
            complete_ = false;
            return map;
        }
        file_.check_keys(node, {"filter", "local_prefix", "remote_prefix", "qos_max"});
        map.filter = file_.string(node, "filter", "");
        map.local_prefix = file_.string(node, "local_prefix", "");
        map.remote_prefix = file_.string(node, "remote_prefix", "");
        map.qos_max = static_cast<std::uint8_t>(file_.integer(node, "qos_max", {0, 2, 2}));
        if (!valid_topic_filter(map.filter)) {
            fault(node, "filter", R"(must be a topic filter, such as "sensors/#")");
        }
        for (const auto& [key, prefix] : {std::pair("local_prefix", &map.local_prefix),
                                          std::pair("remote_prefix", &map.remote_prefix)}) {
            if (!prefix->empty() && (!valid_topic_name(*prefix) || !prefix->ends_with('/'))) {
                fault(node, key,
                      R"(must be topic levels that end with a slash, such as "site/7/")");
            }
        }
        return map;
    }

    const FileReader& file_;
    const JsonNode& object_;
    SinkConfig& sink_;
    SinkSettings& settings_;
    bool complete_ = true;
};

}  // namespace

void read_settings(const FileReader& file, const JsonNode& object, const SinkKind& kind,
                   SinkConfig& sink) {
    SettingsReader(file, object, sink).run(kind);
}

}  // namespace causeway::rules
