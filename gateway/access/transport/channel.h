// A transport with an identity: one client's stream, what lies between it and the protocol (PROXY
// header, TLS, WebSocket), how far the client has come, and what let it in. Owned by its Protocol;
// loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <variant>

#include "certs/client_certificate.h"
#include "core/io/tcp_stream.h"
#include "core/io/websocket.h"
#include "gateway/access/transport/listeners.h"
#include "gateway/access/transport/protocol.h"
#include "gateway/access/transport/stages.h"

namespace causeway::transport {

// What is asked about a client's certificate after the handshake.
struct KeptCertificate {
    certs::ClientCertificate trust;
    std::string name;           // the device that it names, else its common name
    bool names_device = false;  // and was verified
    bool has_known_ca = false;
};
// Effect: `tls` frees its parsed certificate. Null: `peer`, the peer of `tls`, showed none.
std::unique_ptr<const KeptCertificate> keep_certificate(io::TlsSession& tls,
                                                        const io::TlsPeer& peer);

// Tells a pre-shared key from the one that it replaces. It is never 0.
[[nodiscard]] std::uint64_t hash_of_key(std::string_view key);

class Channel final : io::StreamOwner {
public:
    // `subprotocols`: the protocol's names in WebSocket; static storage.
    Channel(Protocol& protocol, const Listener& listener, std::uint64_t nonce,
            io::AnyStreamPtr stream, std::span<const std::string_view> subprotocols);

    // Effect: starts reading. The connection counts in admission from start() to retire().
    void start();
    void retire() { listener_.services.admission.remove(standing()); }
    // Effect: handles the event in the present stage, which may ignore it. No other function
    // changes the stage. Events that do not come from the protocol may call the protocol.
    void step(const Event& what);
    // Effect: has the protocol close the channel unless its certificate or key is good for the
    // listener as it is now.
    void check_trust();
    // Effect: drops the stream; with `flush`, after sending its output. Precondition: open().
    void close(bool flush);

    // Whatever the protocol writes to stream() must follow a begin_message() with its size. Over
    // WebSocket, each message and each answer is a frame of its own.
    void begin_message(std::size_t size);
    // Effect: the bytes are sent in front of the messages that have to wait.
    void write_answer(std::string_view bytes);
    // Returns the lower inflight_bytes_max of the listener and the product; 0: neither has one.
    // Effect: bounds, by that limit, the unsent output that write_answer() cannot overtake.
    [[nodiscard]] std::uint32_t limit_output();
    [[nodiscard]] io::Stream& stream() const { return *stream_; }

    template <typename... Stages>
    [[nodiscard]] bool in() const {
        return (std::holds_alternative<Stages>(stage_) || ...);
    }
    [[nodiscard]] Standing standing() const;
    // Whether the client's CONNECT is waiting, so that nothing more is to be read.
    [[nodiscard]] bool waits() const { return in<stage::AwaitsAnswer, stage::QueuedForCore>(); }
    // Whether the authenticator has accepted the client.
    [[nodiscard]] bool identified() const {
        return in<stage::QueuedForCore, stage::Called, stage::Admitted, stage::Opening,
                  stage::Online>();
    }
    [[nodiscard]] bool open() const { return stream_ != nullptr; }
    [[nodiscard]] std::uint64_t nonce() const { return nonce_; }
    [[nodiscard]] const Listener& listener() const { return listener_; }
    // What admitted the client; null: it is no device.
    [[nodiscard]] identity::Membership* membership() { return membership_.get(); }
    // Null unless the client is no device, but its certificate names one.
    [[nodiscard]] auth::CertifiedDevice* certified() { return certified_.get(); }
    // Null: the client has shown no certificate that was accepted.
    [[nodiscard]] const KeptCertificate* certificate() const { return certificate_.get(); }
    // The device or common name of its client's certificate, even of one that was not accepted.
    [[nodiscard]] std::string certificate_name() const;
    // Null: the channel is not in the stage Online.
    [[nodiscard]] stage::Online* online() { return std::get_if<stage::Online>(&stage_); }

private:
    class Steps;  // stages.cc

    void on_open(io::Stream& stream) override;
    void on_bytes(io::Stream& stream, std::string_view bytes) override;
    void on_psk(io::Stream& stream, std::string_view identity) override;
    void on_writable(io::Stream& stream) override;
    void on_end(io::Stream& stream, io::StreamEnd end, std::string_view why) override;

    void take_frames(std::string_view bytes);
    [[nodiscard]] bool still_trusted() const;
    void dismiss();

    Protocol& protocol_;
    const Listener& listener_;
    std::uint64_t nonce_;
    io::AnyStreamPtr stream_;
    std::unique_ptr<io::WebSocket> websocket_;
    std::unique_ptr<identity::Membership> membership_;
    std::unique_ptr<auth::CertifiedDevice> certified_;
    std::unique_ptr<const KeptCertificate> certificate_;
    // A hash of the pre-shared key that the listener's file had for the handshake; 0: it had none.
    std::uint64_t psk_file_key_ = 0;
    Stage stage_;
};

}  // namespace causeway::transport
