// A mosquitto bridge tells the other broker on one topic whether it is connected. By default
// it publishes "1" there, and leaves "0" as its will, whatever its protocol version.
//
// It is the one topic below $SYS to which a client may publish: under its own client id, and as its
// permissions allow. A will that is not allowed is dropped, so that a bridge which can be told of
// the refusal of its message stays connected.
#pragma once

#include <optional>
#include <string_view>

namespace causeway::session {

// Returns the client id in "$SYS/broker/connection/ID/state"; nullopt for any other topic.
[[nodiscard]] constexpr std::optional<std::string_view> bridge_client_id_of(
    std::string_view topic) {
    constexpr std::string_view kFront = "$SYS/broker/connection/";
    constexpr std::string_view kBack = "/state";
    if (!topic.starts_with(kFront) || !topic.substr(kFront.size()).ends_with(kBack)) {
        return std::nullopt;
    }
    return topic.substr(kFront.size(), topic.size() - kFront.size() - kBack.size());
}

}  // namespace causeway::session
