// One accepted connection: a peer's way to us, a joining node's, or one that we relay. Internal to
// cluster/link; one loop. Closed at once, destroyed by the hub at the end of the turn.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "cluster/link/transport.h"
#include "cluster/link/links.h"
#include "cluster/link/tunnel.h"
#include "cluster/wire/frame_reader.h"
#include "core/io/timer.h"

namespace causeway::link {

class Hub;

class Incoming final : public Transport::Handler {
public:
    // Effect: begins the TLS handshake.
    Incoming(Hub& hub, ConnectionId id, io::StreamPtr stream);

    [[nodiscard]] ConnectionId id() const { return id_; }
    // Empty until the handshake is accepted, and for a connection that we relay.
    [[nodiscard]] const Remote& remote() const { return remote_; }
    // Whether it is a peer's open connection, and the present context takes that peer.
    [[nodiscard]] bool is_still_trusted() const;
    bool reply(const wire::Reply& reply);
    // Effect: closes the stream and leaves the hub; `malformed`: the peer has broken the protocol.
    void close();
    void close_malformed(std::string_view why);

    std::uint64_t bytes_received = 0;
    std::uint64_t frames_received = 0;

private:
    enum class State : std::uint8_t { kShaking, kUp, kRelaying, kClosed };

    void on_open(Transport::PeerCertificateName name) override;
    void on_bytes(std::string_view bytes) override;
    void on_end(io::StreamEnd end, const std::string& why) override;

    void on_timer();
    void tick_later();
    bool on_frame(std::uint8_t type, SharedBytes body);
    bool on_hello(const SharedBytes& body);
    void relay_for(const Remote& dialer);
    bool on_call(std::uint8_t type, const SharedBytes& body);
    // Effect: says why to the peer, if it can hear it, and closes.
    void refuse(bool certificate, std::string_view why);
    [[nodiscard]] std::string who() const;

    Hub& hub_;
    ConnectionId id_;
    State state_ = State::kShaking;
    std::string address_;
    Certified certified_;
    Remote remote_;
    std::unique_ptr<Transport> stream_;
    std::unique_ptr<RelayForwarder> splice_;
    wire::FrameReader reader_;
    unsigned silent_ticks_ = 0;
    std::uint64_t ticks_ = 0;
    io::Timer timer_;  // The end of our patience with the handshake; then a tick of silence.
};

}  // namespace causeway::link
