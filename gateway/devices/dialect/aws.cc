#include "gateway/devices/dialect/aws.h"

#include "core/base/concat.h"
#include "core/message/topic.h"
#include "gateway/devices/dialect/aws_jobs.h"

namespace causeway::dialect::aws {

std::optional<std::string> own_topic(const Speaker& speaker, std::string_view topic) {
    constexpr std::string_view kThings = "$aws/things/";
    if (!speaker.features.shadows || !topic.starts_with(kThings) ||
        topic_level(topic, 4) != "shadow") {
        return aws_jobs::own_topic(speaker, topic);
    }
    const std::string_view thing = topic_level(topic, 3).value_or("");
    return concat(speaker.product, "/", thing, "/$",
                  topic.substr(kThings.size() + thing.size() + 1));
}

std::optional<std::string> own_filter(const Speaker& speaker, std::string_view filter) {
    return aws::own_topic(speaker, filter);
}

std::optional<Spoken> spoken(const shadow::Address& address, std::string_view payload) {
    if (address.area != shadow::Area::kShadow) {
        return aws_jobs::spoken(address, payload);
    }
    return Spoken{shadow_topic(address), std::string(payload)};
}

std::string shadow_topic(const shadow::Address& address) {
    return concat("$aws/things/", address.device.substr(address.product.size() + 1), "/shadow/",
                  address.rest);
}

}  // namespace causeway::dialect::aws
