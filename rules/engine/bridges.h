// The engine's part of an MQTT bridge: what its sink may not say, the rule that stands for its
// `out` maps, and the deliveries of the action `mqtt`. Internal to rules/engine.
#pragma once

#include <optional>
#include <span>

#include "rules/engine/rule_reader.h"

namespace causeway::rules {

// Effect: reports what is wrong with the sink that was read from `object`, beside the sinks that
// were read before it. Returns the rule SINK.out, if it has `out` maps and nothing is wrong.
[[nodiscard]] std::optional<Rule> read_bridge(const FileReader& file, const JsonNode& object,
                                              const SinkConfig& sink,
                                              std::span<const SinkConfig> before);

// True if the action is for a bridge that the message has passed.
[[nodiscard]] bool has_passed_bridge(const Action& action, const MessageView& message);

// Effect: checks what the templates have made, and adds what is forwarded with the message.
[[nodiscard]] std::optional<RenderError> make_bridged(const Action& action,
                                                      const MessageView& message, Output& made);

}  // namespace causeway::rules
