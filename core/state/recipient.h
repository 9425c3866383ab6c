// Who gets a copy of a message, and how a copy is addressed to a connection. Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include <absl/container/inlined_vector.h>

#include "core/state/context.h"
#include "core/state/session.h"

namespace causeway::state {

struct Recipient {
    Session* session = nullptr;
    std::uint8_t qos = 0;
    bool retain = false;
    absl::InlinedVector<std::uint32_t, 2> ids;  // subscription identifiers
    std::string_view group;                     // the shared subscription it comes by; empty: none
    bool paced = false;                         // past the inbox it counts towards the page

    // Whether the copy goes through the inbox.
    [[nodiscard]] bool durable() const { return qos != 0 && session->inbox; }
};

// A new delivery to the session's connection. `message` is an index into its stream's messages.
inline Delivery& add_delivery(Outputs& out, const Session& session, std::uint32_t message) {
    Delivery& delivery = out.stream(session.stream).deliveries.emplace_back();
    delivery.nonce = session.nonce;
    delivery.epoch = session.epoch;
    delivery.message = message;
    return delivery;
}

}  // namespace causeway::state
