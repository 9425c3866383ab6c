// What POST /v1/publish may say of a message besides its topic and payload: its QoS, and the
// properties of MQTT 5.0 («MQTT 5.0 §3.3.2.3»). Any thread.
#pragma once

#include <cstdint>
#include <string>

#include "core/base/time.h"
#include "gateway/http/fast_json.h"
#include "gateway/json/json_fields.h"

namespace causeway::api {

// Who first published a message that `causeway campus replay` sends, and when.
struct Replayed {
    SetMs at = 0;  // 0: the message is not a replay
    std::string client_id;
    std::string username;
    std::string peer_host;
    std::string device;  // device_facts.h
};

struct PublishOptions {
    std::uint8_t qos = 1;
    std::uint32_t expiry_s = 0;  // 0: none
    std::string properties;      // as a body holds them
    Replayed replayed{};
};

// What is wrong becomes the problem of `body`.
[[nodiscard]] PublishOptions publish_options_of(JsonFields& body);

}  // namespace causeway::api
