// The template of Settings::publish_topic (docs/rules/stream-rules.md). Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/streaming/batch.h"

namespace causeway::streaming {

// Says in one line what is wrong with the template. Empty: nothing is, or there is no template.
[[nodiscard]] std::string problem_of_publish_topic(std::string_view pattern);

// Fills in the template. Empty: the record lacks a named value, or the topic may not be published.
[[nodiscard]] std::string publish_topic_of(std::string_view pattern, std::string_view stream,
                                           std::uint32_t partition, const BatchRecord& record);

}  // namespace causeway::streaming
