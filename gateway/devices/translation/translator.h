// One client of another protocol as an MQTT 5.0 client (docs/decisions/0054-http-for-devices.md).
// Its bytes become packets for a session, and the session's packets become its bytes. So identity,
// permissions, limits, history and traces know only MQTT. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "gateway/devices/translation/forms.h"

namespace causeway::translation {

// Every function of a Translator appends to its Output.
struct Output {
    std::string packets;               // whole ones, for the session
    std::vector<std::string> replies;  // for the client; over UDP each is a datagram
    // The driver writes its response behind `replies`, and then calls on_file_sent(). Until then
    // the translator has nothing for the client.
    std::optional<FileRequest> file{};
};

class Translator {
public:
    virtual ~Translator() = default;

    // Takes bytes from the client.
    virtual void take(std::string_view bytes, MonoMs now, Output& out) = 0;
    // Takes whole MQTT packets from the session.
    virtual void answer(std::string_view packets, MonoMs now, Output& out) = 0;
    // Effect: no more requests are taken. `refusal` is the last response, after those that are due.
    virtual void refuse(Refusal refusal, Output& out) = 0;
    // The client sends no more.
    virtual void end_input() = 0;
    // TLS has authenticated the client.
    virtual void on_proven(MonoMs /*now*/) {}
    // How long the client's product lets it be silent; 0: the product does not say.
    virtual void keep_for(std::uint32_t /*seconds*/) {}
    // The response to Output::file has been sent. Unless `keeps_alive`, it was the last one.
    virtual void on_file_sent(bool /*keeps_alive*/, MonoMs /*now*/, Output& /*out*/) {}
    virtual void on_timer(MonoMs /*now*/, Output& /*out*/) {}
    // When on_timer() is wanted; 0: never.
    [[nodiscard]] virtual MonoMs deadline() const { return 0; }

    // Whether the last response has been given. The connection is to be closed after that response.
    [[nodiscard]] virtual bool is_over() const = 0;
    // Why the translator itself has refused a request and is ending; empty: it has not.
    [[nodiscard]] virtual std::string_view fault() const = 0;
    // The bytes of a request that is not complete.
    [[nodiscard]] virtual std::size_t held_bytes() const = 0;
    // The bytes of deliveries that wait for the client.
    [[nodiscard]] virtual std::size_t queued_bytes() const { return 0; }
    // Of a device's clients that may leave silently, the one with the lowest rank is ended first.
    // 0: this client is not of that kind.
    [[nodiscard]] virtual MonoMs rank() const { return 0; }
};

}  // namespace causeway::translation
