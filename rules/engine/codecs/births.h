// Sparkplug's births: a node or device names its metrics and their types once, and its later
// messages may leave both out («Sparkplug 3.0 §6.4.6»). What a birth says is kept as the catalog of
// a key: docs/decisions/0041-births.md. This works on Protobuf's wire format, because a birth may
// be far larger than what a rule may decode. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/keyed/model.h"

namespace causeway::rules {

class Machine;

using keyed::kSparkplugBirthsBudget;
using keyed::kSparkplugBirthsRuleId;
inline constexpr std::string_view kSparkplugPrefix = "spBv1.0/";

// A parsed topic of the form spBv1.0/GROUP/TYPE/NODE[/DEVICE].
struct SparkplugTopic {
    std::string key;  // of the node or device; it is in the topic's set
    bool is_birth = false;
};
[[nodiscard]] std::optional<SparkplugTopic> sparkplug_topic(std::string_view topic);
[[nodiscard]] inline bool is_birth_topic(std::string_view topic) {
    return topic.starts_with(kSparkplugPrefix) &&
           sparkplug_topic(topic).value_or(SparkplugTopic{}).is_birth;
}

// An observation that replaces what is known of the key. Metrics beyond `bytes_max` are left out.
[[nodiscard]] keyed::Observation birth_observation(std::string key, std::string_view payload,
                                                   std::size_t bytes_max);
// An observation that asks for what the payload's metrics lack. The answer's cell is `asker`.
[[nodiscard]] keyed::Observation birth_question(std::string key, std::string_view payload,
                                                std::uint64_t asker);

// The payload with the names and types that `answer` has for it. Effect: the machine is charged,
// and is told of a metric that stays incomplete.
[[nodiscard]] std::string completed_by_birth(Machine& machine, std::string_view payload,
                                             std::string_view answer);

}  // namespace causeway::rules
