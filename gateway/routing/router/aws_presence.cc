#include "gateway/routing/router/aws_presence.h"

#include <array>
#include <string_view>
#include <utility>

#include "core/base/concat.h"
#include "core/message/body.h"
#include "core/message/command.h"
#include "core/message/topic.h"
#include "core/shadow/texts.h"

namespace causeway::router {
namespace {

constexpr std::string_view kByClient = "CLIENT_INITIATED_DISCONNECT";

std::string_view aws_disconnect_reason(const Event& event) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 5> kByCause{
        {{"keep_alive", "MQTT_KEEP_ALIVE_TIMEOUT"},
         {"protocol_error", "CLIENT_ERROR"},
         {"publish_denied", "CLIENT_ERROR"},
         {"kicked", "API_INITIATED_DISCONNECT"},
         {"stopping", "SERVER_INITIATED_DISCONNECT"}}};
    for (const auto& [cause, theirs] : kByCause) {
        if (event.has_cause() && event.key == cause) {
            return theirs;
        }
    }
    const std::string_view reason = event.reason;
    return reason == "normal" || reason == "with_will" ? kByClient
           : reason == "taken_over"                    ? "DUPLICATE_CLIENTID"
           : reason == "gateway_lost"                  ? "SERVER_ERROR"
                                                       : "CONNECTION_LOST";
}

}  // namespace

void append_aws_presence(const Event& event, std::string& outputs) {
    const bool has_connected = event.kind == EventKind::kClientConnected;
    const std::string_view type = has_connected ? "connected" : "disconnected";
    const std::string topic = concat("$aws/events/presence/", type, "/", event.client_id);
    if (!valid_topic_name(topic)) {
        return;
    }
    std::string json = concat(R"({"clientId":")", shadow::escaped(event.client_id));
    append_all(json, R"(","timestamp":)", event.at, R"(,"eventType":")", type,
               R"(","sessionIdentifier":")", event.session_epoch, R"(","principalIdentifier":")",
               shadow::escaped(event.device), R"(","versionNumber":)", event.session_epoch);
    if (has_connected) {
        append_all(json, R"(,"ipAddress":")", shadow::escaped(event.peer_host), "\"}");
    } else {
        const std::string_view reason = aws_disconnect_reason(event);
        append_all(json, R"(,"clientInitiatedDisconnect":)", reason == kByClient ? "true" : "false",
                   R"(,"disconnectReason":")", reason, "\"}");
    }
    append_route_output({RouteKind::kRepublish, topic, {}, make_body({}, json), 0, 1, false, {}},
                        outputs);
}

}  // namespace causeway::router
