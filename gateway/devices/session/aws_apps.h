// Apps that were written for AWS IoT, and use the shadows of things by MQTT
// (docs/start/from-aws.md, "Apps"). For the parts of the session only.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/devices/dialect/aws.h"
#include "gateway/devices/session/context.h"

namespace causeway::session {

// The product whose devices a client means by things, if its own product has none.
[[nodiscard]] inline std::optional<dialect::Speaker> speaker_for_things(const Limits& limits) {
    const std::string_view product =
        limits.cluster.product_of_things ? limits.cluster.product_of_things() : "";
    return product.empty() ? std::nullopt
                           : std::optional(dialect::Speaker{product, limits.features_of(product)});
}

// Whether the client may make this request for a shadow that is not its own. A permission must name
// the topic of AWS, which no wildcard in the first level covers.
[[nodiscard]] inline bool may_use_shadow_of_thing(const Context& c, const shadow::Address& address,
                                                  const shadow::Features& features,
                                                  std::uint8_t qos) {
    if (c.access() == nullptr || features.dialect != shadow::Dialect::kAws ||
        address.area != shadow::Area::kShadow) {
        return false;
    }
    // The topic of AWS names no product, so it must not reach a namesake in another one.
    const std::string_view key = c.access()->device_key();
    const bool is_meant =
        key.substr(0, key.find('/')) == address.product ||
        (c.limits->cluster.product_of_things && !c.limits->cluster.product_of_things().empty());
    return is_meant && c.access()->may_publish(dialect::aws::shadow_topic(address), qos, false);
}

}  // namespace causeway::session
