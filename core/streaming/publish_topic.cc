#include "core/streaming/publish_topic.h"

#include <optional>

#include "core/message/topic.h"

namespace causeway::streaming {
namespace {

constexpr std::string_view kHeaderPlaceholder = "header.";

using Filling = std::optional<std::string_view>;

// Nothing: a placeholder is not closed, has no value, or makes the topic too long.
std::optional<std::string> fill_placeholders(
    std::string_view pattern, absl::FunctionRef<Filling(std::string_view name)> value_of) {
    std::string topic;
    for (std::size_t open = 0; (open = pattern.find("${")) != std::string_view::npos;) {
        const std::size_t close = pattern.find('}', open);
        if (close == std::string_view::npos) {
            return std::nullopt;
        }
        const Filling value = value_of(pattern.substr(open + 2, close - open - 2));
        if (!value || topic.size() + value->size() > kTopicBytesMax) {
            return std::nullopt;
        }
        topic.append(pattern.substr(0, open)).append(*value);
        pattern.remove_prefix(close + 1);
    }
    topic.append(pattern);
    return topic;
}

bool may_be_published(std::string_view topic) {
    return valid_topic_name(topic) && !topic.starts_with('$');
}

bool names_header(std::string_view name) {
    return name.starts_with(kHeaderPlaceholder) && name != kHeaderPlaceholder;
}

}  // namespace

std::string problem_of_publish_topic(std::string_view pattern) {
    const auto sample = fill_placeholders(pattern, [](std::string_view name) {
        const bool known =
            name == "key" || name == "stream" || name == "partition" || names_header(name);
        return known ? Filling("x") : std::nullopt;
    });
    if (!sample) {
        return "publish_topic has an unknown or unclosed placeholder; there are ${key}, ${stream}, "
               "${partition} and ${header.NAME}";
    }
    if (!pattern.empty() && !may_be_published(*sample)) {
        return "publish_topic must make a topic in UTF-8 that has no + or # and does not begin "
               "with $";
    }
    return {};
}

std::string publish_topic_of(std::string_view pattern, std::string_view stream,
                             std::uint32_t partition, const BatchRecord& record) {
    const std::string number = std::to_string(partition);
    const auto topic = fill_placeholders(pattern, [&](std::string_view name) -> Filling {
        if (name == "key") {
            return record.key;
        }
        if (!names_header(name)) {
            return name == "stream" ? stream : std::string_view{number};
        }
        Filling last;
        for (const Header& header : record.headers) {
            last = header.name == name.substr(kHeaderPlaceholder.size()) ? header.value : last;
        }
        return last;
    });
    return topic && may_be_published(*topic) ? *topic : std::string();
}

}  // namespace causeway::streaming
