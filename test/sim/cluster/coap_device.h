// A device that asks for its shadows by confirmable CoAP requests, over a way that loses, delays
// and reorders datagrams. The product's translator stands between that way and a session, and ends
// with the session. A repeat is known only to that translator, so the device then gives its request
// up.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "gateway/devices/coap/translator.h"
#include "test/sim/cluster/shadow_notes.h"

namespace causeway::sim {

class CoapDevice final : public SocketOwner {
public:
    CoapDevice(ShadowNotes& notes, std::string key)
        : notes_(notes), world_(notes.world), key_(std::move(key)) {}
    ~CoapDevice() override { let_go(); }
    CoapDevice(const CoapDevice&) = delete;
    CoapDevice& operator=(const CoapDevice&) = delete;

    void start() { act(); }

    // SocketOwner: from the session to the translator.
    void on_bytes(std::uint64_t connection, std::string_view bytes) override;
    void on_closed(std::uint64_t /*connection*/) override { let_go(); }

private:
    struct Asking {
        std::size_t id = 0;
        coap::Message message;
        TimeUs since = 0;
        bool repeats = true;  // no ACK has come
    };

    void act();
    void ask();
    void send(const coap::Message& message);
    // Effect: `arrives` happens unless the datagram is lost, or the translator has ended by then.
    void travel(Action arrives);
    void pass_on(coap::Translator::Output out);
    void take(const coap::Message& message);
    void let_go();
    [[nodiscard]] MonoMs now_ms() const { return world_.now() / kMs + 1; }

    ShadowNotes& notes_;
    World& world_;
    std::string key_;
    SocketPtr socket_;
    std::unique_ptr<coap::Translator> translator_;  // as long as the socket
    std::uint64_t endings_ = 0;
    std::optional<Asking> asking_;
};

}  // namespace causeway::sim
