// What POST /v1/publish may say of a message besides its topic and payload: its QoS, and the
// properties of MQTT 5.0 («MQTT 5.0 §3.3.2.3»). Any thread.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/result.h"
#include "gateway/clients/http/json_body.h"

namespace causeway::api {

struct PublishOptions {
    std::uint8_t qos = 1;
    std::uint32_t expiry_s = 0;  // 0: none
    std::string properties;      // as a body holds them
};

// Errors: the key, and what its value must be.
[[nodiscard]] Result<PublishOptions> publish_options_of(const Json& body);

}  // namespace causeway::api
