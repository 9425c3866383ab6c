// What stands for a source of an AWS rule that lies under a thing's shadow. Pure; any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace causeway::rules {

struct AwsShadowSource {
    std::string source;     // empty: no rule of the hub gets such messages
    std::string condition;  // for WHERE; empty: none is needed
};

// Returns nullopt unless the filter begins with "$aws/things/THING/shadow/".
[[nodiscard]] std::optional<AwsShadowSource> aws_shadow_source(std::string_view filter);

// SQL for the topic on which AWS IoT has a message of such a source.
inline constexpr std::string_view kAwsShadowTopic =
    "concat('$aws/things/', topic(2), '/', regex_replace(topic(), '^[^$]*[$]', ''))";

}  // namespace causeway::rules
