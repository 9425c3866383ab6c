// Basic Ingest of AWS IoT: a publish to "$aws/rules/RULE/TOPIC" goes to that rule alone, whatever
// its sources are, and the rule sees TOPIC (docs/start/from-aws.md, "Basic Ingest"). Pure; any
// thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "rules/engine/rule.h"

namespace causeway::rules {

inline constexpr std::uint32_t kLevelOfBasicIngest = 22;

struct BasicIngest {
    std::uint32_t rule = 0;
    std::string_view topic;  // as the rule sees it; all of it if nothing follows the rule's id
};

// Returns nullopt unless the topic names an enabled rule that reads messages. It is an ordinary
// topic too if that rule's own sources match it as it is written.
[[nodiscard]] inline std::optional<BasicIngest> basic_ingest_of(const RuleSetImpl& set,
                                                                std::string_view topic) {
    constexpr std::string_view kFront = "$aws/rules/";
    if (!topic.starts_with(kFront)) {
        return std::nullopt;
    }
    const std::string_view rest = topic.substr(kFront.size());
    const std::string_view id = rest.substr(0, rest.find('/'));
    const auto found = set.of_messages.find(absl::string_view(id.data(), id.size()));
    if (found == set.of_messages.end()) {
        return std::nullopt;
    }
    bool is_source = false;
    set.trie.match(topic, [&](std::uint32_t rule) { is_source |= rule == found->second; });
    if (is_source) {
        return std::nullopt;
    }
    return BasicIngest{found->second,
                       rest.size() > id.size() + 1 ? rest.substr(id.size() + 1) : topic};
}

}  // namespace causeway::rules
