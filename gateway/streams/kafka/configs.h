// A stream's settings under the names of Kafka's topic configs (docs/apps/kafka.md). Pure; any
// thread.
#pragma once

#include <vector>

#include "core/kafka/admin_messages.h"
#include "core/streaming/model.h"
#include "gateway/streams/kafka/lookup.h"

namespace causeway::broker {

using ConfigEntries = std::vector<kafka::DescribeConfigsResponse::Entry>;

[[nodiscard]] ConfigEntries topic_configs(const streaming::Settings& settings);
// The defaults of new streams, under the names that they have in a broker.
[[nodiscard]] ConfigEntries broker_configs(std::int32_t broker);

// After a refusal, both overloads of change_configs() leave `settings` partly changed.
[[nodiscard]] Refusal change_configs(const std::vector<kafka::ConfigChange>& changes,
                                     streaming::Settings& settings);
// Effect: the configs that are not named get their defaults, except those that decide which records
// are deleted. What has no name in Kafka stays.
[[nodiscard]] Refusal change_configs(const std::vector<kafka::Config>& configs,
                                     streaming::Settings& settings);

}  // namespace causeway::broker
