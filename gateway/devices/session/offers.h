// Decides which command request a device's connection may write next (INV-stopped-request). A
// request delivered to the device itself is only a placeholder ("place") in its delivery order.
// When the place comes up, the connection asks the device's set, and writes the request that the
// set offers. So a request is as fresh as that answer, however long it has waited, and requests
// arrive in the order in which they were made. Pure; part of a session.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/message/output.h"
#include "core/shadow/model.h"
#include "core/shadow/topics.h"

namespace causeway::session {

class Offers {
public:
    enum class Use : std::uint8_t {
        kMessage,  // Deliver the message like any other.
        kNone,     // The message is a wake-up for another client.
        kAll,      // Call take_all().
        kPlace,    // Hold the message as a place, and ask() when it is the first.
    };
    // `device`: the client's key; empty: it is no device.
    [[nodiscard]] static Use use_of(const Message& message, std::string_view device,
                                    const shadow::FeaturesOf& features_of);

    // Effect: if the filter matches all of the device's requests, a place stands for any of them.
    // With `replays`, the requests that the connection already got are then offered again.
    void subscribes(std::string_view filter, std::string_view device, bool replays);
    void take_all() { takes_all_ = true; }
    void held(const Message& place);
    // The query to the set for the first place; it points into `place`. Nullopt: one is in flight.
    [[nodiscard]] std::optional<shadow::Request> ask(const Message& place, MonoMs now);

    struct Answer {
        bool asks_again = false;
        std::optional<Message> request{};  // nothing: the place is given up
    };
    // `has_room`: the request could be written at once.
    [[nodiscard]] Answer answered(const Message& place, std::string_view detail, MonoMs now,
                                  bool has_room);

private:
    std::uint64_t after_ = 0;  // the number of the last offer
    MonoMs asked_at_ = 0;
    std::uint32_t places_ = 0;
    std::uint8_t late_answers_ = 0;  // in a row
    bool asking_ = false;
    bool outdated_ = false;  // A SUBSCRIBE has come since the question.
    bool takes_all_ = false;
    bool running_too_ = false;
};

}  // namespace causeway::session
