// One client of another protocol as an MQTT 5.0 client (docs/decisions/0054-http-for-devices.md).
// Its bytes become packets for a session, and the session's packets become its bytes. So identity,
// permissions, limits, history and traces know only MQTT. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "gateway/devices/translation/forms.h"

namespace causeway::translation {

// Every function adds to it.
struct Output {
    std::string packets;               // whole ones, for the session
    std::vector<std::string> replies;  // for the client; over UDP each is a datagram
};

class Translator {
public:
    virtual ~Translator() = default;

    // Of the client.
    virtual void take(std::string_view bytes, MonoMs now, Output& out) = 0;
    // Whole packets of the session.
    virtual void answer(std::string_view packets, MonoMs now, Output& out) = 0;
    // Effect: it takes no more requests, and this is its last response behind those that are due.
    virtual void refuse(Refusal refusal, Output& out) = 0;
    // The client sends no more.
    virtual void end_input() = 0;
    // TLS has told who the client is.
    virtual void on_proven(MonoMs /*now*/) {}
    // Its product says for how long it may be silent; 0: it does not say.
    virtual void keep_for(std::uint32_t /*seconds*/) {}
    virtual void on_timer(MonoMs /*now*/, Output& /*out*/) {}
    // When on_timer() is wanted; 0: never.
    [[nodiscard]] virtual MonoMs deadline() const { return 0; }

    // It has given its last response, and the connection is to be closed behind that.
    [[nodiscard]] virtual bool is_over() const = 0;
    // Why it has refused a request by itself, and ends; empty: it has not.
    [[nodiscard]] virtual std::string_view fault() const = 0;
    // Of a request that is not complete.
    [[nodiscard]] virtual std::size_t held_bytes() const = 0;
    // Of deliveries that wait for the client.
    [[nodiscard]] virtual std::size_t queued_bytes() const { return 0; }
    // Among a device's clients that may leave without a word, the lowest is the first to be ended.
    // 0: it is none of those.
    [[nodiscard]] virtual MonoMs rank() const { return 0; }
};

}  // namespace causeway::translation
