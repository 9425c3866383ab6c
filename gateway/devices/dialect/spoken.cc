#include "gateway/devices/dialect/spoken.h"

#include "gateway/devices/dialect/aws.h"
#include "gateway/devices/dialect/tencent.h"

namespace causeway::dialect {

using shadow::Dialect;

std::optional<std::string> own_topic(const Speaker& speaker, std::string_view topic) {
    const Dialect dialect = speaker.features.dialect;
    return dialect == Dialect::kAws       ? aws::own_topic(speaker, topic)
           : dialect == Dialect::kTencent ? tencent::own_topic(speaker, topic)
                                          : std::nullopt;
}

std::optional<std::string> own_filter(const Speaker& speaker, std::string_view filter) {
    const Dialect dialect = speaker.features.dialect;
    return dialect == Dialect::kAws       ? aws::own_filter(speaker, filter)
           : dialect == Dialect::kTencent ? tencent::own_filter(speaker, filter)
                                          : std::nullopt;
}

std::optional<Spoken> spoken(const Speaker& speaker, const shadow::Address& address,
                             std::string_view payload) {
    if (address.product != speaker.product || !speaker.features.has(address.area)) {
        return std::nullopt;
    }
    const Dialect dialect = speaker.features.dialect;
    return dialect == Dialect::kAws       ? aws::spoken(address, payload)
           : dialect == Dialect::kTencent ? tencent::spoken(address, payload)
                                          : std::nullopt;
}

}  // namespace causeway::dialect
