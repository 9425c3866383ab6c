#include "gateway/devices/server/tencent_clock.h"

#include "core/io/clock.h"
#include "gateway/devices/dialect/tencent.h"
#include "gateway/devices/server/connections.h"

namespace causeway::net {

bool TencentClock::serves(Connection& connection, std::string_view topic) const {
    const identity::Membership* membership = connection.channel().membership();
    return membership != nullptr && membership->product != nullptr &&
           membership->product->features.dialect == shadow::Dialect::kTencent &&
           dialect::tencent::is_time_topic(topic);
}

void TencentClock::on_request(Connection& /*connection*/, Request request) {
    if (const auto answer =
            dialect::tencent::time_answer(request.topic, io::SystemClock().wall_ms())) {
        send_to_one(connections_, request.nonce, answer->topic, answer->payload);
    }
    acknowledge(connections_, request);
}

}  // namespace causeway::net
