// Describes who gets a copy of a message, and addresses it to a connection. Apply thread only.
#pragma once

#include <cstdint>
#include <string_view>

#include <absl/container/inlined_vector.h>

#include "core/state/table/context.h"
#include "core/state/table/outgoing.h"
#include "core/state/table/session.h"

namespace causeway::state {

// A trace gives this reason for a copy at QoS 0 to an offline session.
inline constexpr std::string_view kNotKeptWhileOffline =
    "not connected, and this message is not kept for it";

struct Recipient {
    Session* session = nullptr;
    std::uint8_t qos = 0;
    bool retain = false;
    absl::InlinedVector<std::uint32_t, 2> subscription_ids;
    std::string_view shared_filter;  // This is empty for a plain subscription.
    // A copy that bypasses the inbox fills the replay's page.
    bool counts_for_retained_page = false;
    bool was_passed_on = false;  // See Item::was_passed_on.

    [[nodiscard]] bool uses_inbox() const { return qos != 0 && session->inbox; }
};

// Returns the message's index in the channel's outputs, and adds it unless it is the last there.
inline std::uint32_t find_or_add_output_message(Context& context, StreamId stream,
                                                const Outgoing& message) {
    auto& messages = context.out->stream(stream).messages;
    const SetMs expires_at = context.calendar().end_of(message.expires_at);
    const bool same = !messages.empty() &&
                      messages.back().body.view().data() == message.body.data() &&
                      messages.back().topic.view().data() == message.topic.data() &&
                      messages.back().expires_at == expires_at;
    if (!same) {
        context.pushes.bytes += message.topic.size() + message.body.size();
        messages.push_back(
            Message{context.share(message.topic), context.share(message.body), expires_at});
    }
    return static_cast<std::uint32_t>(messages.size() - 1);
}

// Adds a delivery to the session's connection. `message` is an index into the channel's outputs.
inline Delivery& add_delivery(Outputs& out, const Session& session, std::uint32_t message) {
    Delivery& delivery = out.stream(session.stream).deliveries.emplace_back();
    delivery.nonce = session.nonce;
    delivery.epoch = session.epoch;
    delivery.message = message;
    return delivery;
}

}  // namespace causeway::state
