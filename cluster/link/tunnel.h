// A connection to a peer by way of a third node, the relay (docs/decisions/0061-relayed-links.md).
// RelayTunnel is the dialer's side and RelayForwarder is the relay's. The peer accepts an ordinary
// connection, because its TLS session with the dialer runs inside the tunnel. Internal to
// cluster/link; on the hub's loop.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <absl/functional/any_invocable.h>

#include "cluster/link/transport.h"
#include "cluster/wire/frame_reader.h"
#include "core/io/timer.h"
#include "core/io/tls.h"

namespace causeway::link {

class Hub;

struct DirectlyLinkedPeer {
    std::string node_name;
    Place dialed_address;
};

class RelayTunnel final : public Transport, Transport::Handler {
public:
    // Dials `relay` and asks it for `peer`. `owner` gets on_open() with the name in the
    // peer's certificate, or on_end() if the relay cannot or will not reach the peer.
    RelayTunnel(Hub& hub, const DirectlyLinkedPeer& relay, NodeId peer, Transport::Handler& owner);

    void write(std::string_view bytes) override;
    void write(SharedBytes piece) override { write(piece.view()); }
    void close_after_flush() override { relay_transport_->close_after_flush(); }
    void set_reading(bool reading) override { relay_transport_->set_reading(reading); }
    [[nodiscard]] std::size_t queued_bytes() const override {
        return relay_transport_->queued_bytes();
    }

private:
    void on_open(PeerCertificateName name) override;
    void on_bytes(std::string_view bytes) override;
    void on_end(io::StreamEnd end, const std::string& why) override { handler_.on_end(end, why); }
    void decrypt(std::string_view bytes);

    Hub& all_links_;
    std::string relay_name_;
    NodeId target_node_;
    Transport::Handler& handler_;
    wire::FrameReader relay_reply_reader_;
    std::unique_ptr<io::TlsSession> inner_tls_;  // It is null until the relay has agreed.
    std::unique_ptr<Transport> relay_transport_;
};

// Copies bytes both ways between an accepted connection and one that it makes to the peer.
class RelayForwarder final : Transport::Handler {
public:
    // One side is not read while this many bytes wait for the other. A slow peer thus fills the
    // dialer's queue, as it would on a direct link.
    static constexpr std::size_t kQueuedBytesMax = std::size_t{4} << 20;

    // Dials `peer`, and answers `dialer` when that connection is made. `ended` is called
    // when it fails or ends, and must destroy this object, which `dialer` must outlive.
    RelayForwarder(Hub& hub, Transport& dialer, const Place& peer,
                   absl::AnyInvocable<void()> ended);
    ~RelayForwarder() override;
    RelayForwarder(const RelayForwarder&) = delete;
    RelayForwarder& operator=(const RelayForwarder&) = delete;

    // Forwards the dialer's bytes. Returns false if they came before the relay's answer.
    bool forward(std::string_view bytes);

private:
    void on_open(Transport::PeerCertificateName name) override;
    void on_bytes(std::string_view bytes) override;
    void on_end(io::StreamEnd end, const std::string& why) override;
    void apply_backpressure();

    Hub& all_links_;
    Transport& dialer_transport_;
    absl::AnyInvocable<void()> on_ended_;
    bool target_connected_ = false;
    io::Timer backpressure_timer_;  // The timer runs while reading from a side is paused.
    std::unique_ptr<Transport> target_transport_;
};

}  // namespace causeway::link
