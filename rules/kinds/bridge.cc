#include "rules/kinds/bridge.h"

#include <utility>

#include "core/message/topic.h"

namespace causeway::rules {

std::string bridge_name(const SinkSettings& settings) {
    return settings.text("client_id") + "@" + settings.text("host") + ":" + settings.text("port");
}

std::string incoming_client_id(const SinkSettings& settings) {
    const std::string& given = settings.text("in_client_id");
    if (settings.flag("one_connection")) {
        return settings.text("client_id");
    }
    return given.empty() ? settings.text("client_id") + "-in" : given;
}

std::vector<TopicWay> ways_out(const SinkSettings& settings) {
    std::vector<TopicWay> ways;
    for (const TopicMap& map : settings.topic_maps("out")) {
        ways.push_back({map.local_prefix, map.local_prefix + map.filter, map.remote_prefix,
                        map.remote_prefix + map.filter, map.qos_max});
    }
    return ways;
}

std::vector<TopicWay> ways_in(const SinkSettings& settings) {
    std::vector<TopicWay> ways;
    for (const TopicMap& map : settings.topic_maps("in")) {
        ways.push_back({map.remote_prefix, map.remote_prefix + map.filter, map.local_prefix,
                        map.local_prefix + map.filter, map.qos_max});
    }
    return ways;
}

std::optional<MappedTopic> map_topic(std::span<const TopicWay> ways, std::string_view topic) {
    for (const TopicWay& way : ways) {
        if (topic.starts_with(way.from_prefix) && topic_matches(way.from_filter, topic)) {
            std::string to = way.to_prefix;
            to += topic.substr(way.from_prefix.size());
            if (valid_topic_name(to) && topic_matches(way.to_filter, to)) {
                return MappedTopic{std::move(to), way.qos_max};
            }
        }
    }
    return std::nullopt;
}

}  // namespace causeway::rules
