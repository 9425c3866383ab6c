// Whole frames as strings, for the tests of Kafka's protocol.
#pragma once

#include <string>

#include "core/kafka/admin_fields.h"
#include "core/kafka/group_fields.h"

namespace causeway::kafka {

inline std::string joined(const std::vector<SharedBytes>& pieces) {
    std::string whole;
    for (const SharedBytes& piece : pieces) {
        whole += piece.view();
    }
    return whole;
}

std::string frame_of(Encoding encoding, const auto&... parts) {
    Writer writer(encoding);
    writer(parts...);
    return joined(std::move(writer).finish());
}

std::string body_of(Encoding encoding, const auto& message) {
    return frame_of(encoding, message).substr(4);
}

}  // namespace causeway::kafka
