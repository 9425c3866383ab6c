// What a broker's error code means to a producer: whose fault it is, and what an operator can do.
// Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/kafka/protocol.h"

namespace causeway::rules {

enum class KafkaBlame : std::uint8_t {
    kCluster,  // the cluster or its operator
    kTopic,    // the topic does not exist, or we may not write to it
    kSize,     // the size of the batch
    kRecord,   // one or more records of the batch
};

struct KafkaFault {
    KafkaBlame blame = KafkaBlame::kCluster;
    std::string text;  // such as "MESSAGE_TOO_LARGE (10)", and then what the broker has said
    std::string_view remedy;
};

[[nodiscard]] KafkaFault kafka_fault(kafka::Error error, std::string_view said = {});

}  // namespace causeway::rules
