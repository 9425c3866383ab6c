// What the OpenAPI file and the manual say of the routes for publishing. gateway/http/openapi.h
// explains the form of these texts.
#pragma once

#include <string_view>

namespace causeway::api {

inline constexpr std::string_view kPublishDescriptions = R"md(
# POST /v1/publish
Publishes a message to an MQTT topic. It is treated like a client's publish at QoS 1, and passes
through the rules. 200 means that it is durable. The hub's own topics are refused.

    POST /v1/publish {"topic": "plant/7/cmd", "payload": "on"}
    200 {"subscribers":true}

Request:
- `topic`: The MQTT topic.
- `payload`, `encoding`: The message as a string. For bytes, set the encoding to `base64`.
- `retain`: If true, the message is retained.
- `qos`: The QoS at which subscribers get it. The default is 1. At 0 it is not kept for a subscriber
  that is offline.
- `expiry_s`: Its Message Expiry Interval.
- `payload_is_utf8`, `content_type`, `response_topic`: These properties of MQTT 5.0.
- `correlation_data`: That property, in base64.
- `user_properties`: Up to 4,096 User Properties, written as `[["name", "value"]]`.
- `replayed`: Marks the message as one that somebody else sent earlier. It is for
  `causeway campus replay`, and needs an admin. It has `at_ms`, and may have `client_id`,
  `username`, `peer_host`, `product`, `device` and `tags`.

Answer:
- `subscribers`: Whether the topic has subscribers.

Statuses:
- 403: The token's `topics` do not allow this topic, or it is a topic of a device's shadows or
  commands.
- 503: The set has no leader, or lost it. The error says whether the message may have been
  published.
- 422: A rule has [rejected](../rules/validation.md) the message. The error has its reason.
- 507: A queue or the disk is full, or a limit, share or quota is reached.
)md";

}  // namespace causeway::api
