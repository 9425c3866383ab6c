#include "gateway/devices/server/shedding.h"

namespace causeway::net {

std::size_t Shedding::shed(std::size_t count, Shed why) {
    const bool stops = why == Shed::kToStop;
    const auto send_away = [stops](session::Session& session, session::Effects& out) {
        session.on_shutdown(
            stops ? mqtt::ReasonCode::kServerShuttingDown : mqtt::ReasonCode::kUseAnotherServer,
            out, stops ? history::Cause::kStopping : history::Cause::kRebalanced);
    };
    const std::size_t slots = connections_.slots().slot_count();
    std::size_t closed = 0;
    for (std::size_t looked = 0; looked < 2 * slots && closed < count; ++looked) {
        Connection* connection = connections_.slots().at(next_slot_++ % slots);
        if (connection == nullptr || !connection->open() || !connection->session().online() ||
            (!stops && connection->channel().listener().options.datagrams)) {
            continue;
        }
        if (looked >= slots || (connection->session().answered() && !connection->has_packets())) {
            connections_.step(*connection, send_away);
            ++closed;
        }
    }
    return closed;
}

}  // namespace causeway::net
