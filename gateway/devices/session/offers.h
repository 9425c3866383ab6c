// Which request a device's connection may write next (INV-stopped-request). A request that is
// delivered to the device itself only gives the connection a place in its order of deliveries. When
// that place comes up, it asks the device's set, and writes what that offers. So a request is as
// fresh as one answer, however long it has waited, and requests arrive in the order of their
// making. Pure; part of a session.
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
        kMessage,  // It is delivered like any other.
        kNone,     // It is a wake-up for another client.
        kAll,      // Call take_all().
        kPlace,    // Hold it, and ask() when it is the first.
    };
    // `device`: the client's key; empty: it is no device.
    [[nodiscard]] static Use use_of(const Message& message, std::string_view device,
                                    const shadow::FeaturesOf& features_of);

    // Effect: if the filter has all requests of the device, places stand for any of them.
    // `replays`: and those that the connection got are offered again.
    void subscribes(std::string_view filter, std::string_view device, bool replays);
    void take_all() { takes_all_ = true; }
    void held(const Message& place);
    // The question for the first place, which points into that. Nothing: it is under way.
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
