// The Kafka destination: a producer on the hub's own codec, which writes at least once and with
// acks=all. Source: docs/rules/sinks.md and docs/decisions/0057-kafka-producer.md.
#pragma once

#include <memory>

#include "rules/destination/destination.h"

namespace causeway::rules {

std::unique_ptr<Destination> make_kafka(const DestinationOptions& options);

}  // namespace causeway::rules
