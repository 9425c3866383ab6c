// Decides which command request a device's connection may write next (INV-stopped-request). A
// request delivered to the device itself is only a placeholder in its delivery order. When that is
// first, the connection asks the device's set, and writes the request that the set offers. So a
// request is as fresh as that answer, however long it has waited, and requests arrive in the order
// in which they were made. The same holds for the notifications of AWS's jobs. Pure; part of a
// session.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "core/message/output.h"
#include "core/shadow/model.h"
#include "core/shadow/topics.h"

namespace causeway::session {

class DeviceCommandFetcher {
public:
    enum class DeliveryAction : std::uint8_t {
        kMessage,
        kIgnore,  // The message is a wake-up for another client.
        kMarkSubscribedToAll,
        kPlaceholder,  // Hold a placeholder, and call make_fetch_request() when it is first.
    };
    // A quick test before action_for(), for which all other messages are plain ones.
    [[nodiscard]] static bool may_be_placeholder(const Message& message) {
        const std::string_view topic = message.topic.view();
        return topic.ends_with("/request") || topic.ends_with("/notify") ||
               topic.ends_with("/notify-next");
    }
    // Returns how to treat the message. `device` is the client's key, or empty if it is no device.
    [[nodiscard]] static DeliveryAction action_for(const Message& message, std::string_view device,
                                                   const shadow::FeaturesOf& features_of);

    // If the filter matches all of the device's requests, a placeholder stands for any of them.
    // With `replays`, the requests that the connection already got are then offered again.
    // The dialect tencent has fewer replays (docs/decisions/0101-tencents-ota.md).
    void on_subscribe(std::string_view filter, std::string_view device, bool replays,
                      const shadow::FeaturesOf& features_of);
    void mark_subscribed_to_all() { subscribed_to_all_commands_ = true; }
    // Effect: all requests that wait are offered again, as they are to a new connection.
    void restart() {
        last_fetched_command_number_ = 0;
        subscribed_to_all_commands_ = true;
        subscribed_during_fetch_ = fetch_in_flight_;
    }
    void add_placeholder(const Message& placeholder);
    // Forgets the first placeholder. Returns false, and does nothing, while its query is in flight.
    bool try_drop_placeholder() {
        held_placeholder_count_ -= fetch_in_flight_ ? 0 : 1;
        return !fetch_in_flight_;
    }
    // Returns the query for the first placeholder, with views into it; nullopt if one is in flight.
    [[nodiscard]] std::optional<shadow::Request> make_fetch_request(const Message& placeholder,
                                                                    MonoMs now);

    struct FetchResult {
        bool must_fetch_again = false;
        std::optional<Message> request{};  // If it is nullopt, the placeholder is dropped.
    };
    // Handles the set's answer. `can_send` says that the request could be written at once.
    [[nodiscard]] FetchResult on_fetch_reply(const Message& placeholder, std::string_view detail,
                                             MonoMs now, bool can_send);

private:
    std::uint64_t last_fetched_command_number_ = 0;
    // The numbers of the last Offers for notify and notify-next; null: no such placeholder came.
    std::unique_ptr<std::array<std::uint64_t, 2>> last_notifications_;
    MonoMs fetch_sent_at_ = 0;
    std::uint32_t held_placeholder_count_ = 0;
    std::uint8_t consecutive_late_replies_ = 0;
    bool fetch_in_flight_ = false;
    bool subscribed_during_fetch_ = false;
    bool subscribed_to_all_commands_ = false;
    bool refetches_running_commands_ = false;
};

}  // namespace causeway::session
