// A connection to a peer by way of a third node, the relay (docs/decisions/0061-relayed-links.md).
// Tunnel is the dialer's side and RelayedConnection is the relay's. The peer accepts an ordinary
// connection, because its TLS session with the dialer runs inside the tunnel. Internal to
// cluster/link; on the hub's loop.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <absl/functional/any_invocable.h>

#include "cluster/link/conduit.h"
#include "cluster/wire/frame_reader.h"
#include "core/io/timer.h"
#include "core/io/tls.h"

namespace causeway::link {

class Hub;

// A peer to which this node has a direct connection, and the address at which that was made.
struct DirectlyLinkedPeer {
    std::string name;
    Place place;
};

class Tunnel final : public Conduit, Conduit::Owner {
public:
    // Dials `relay` and asks it for `peer`. `owner` gets on_open() with the name in the
    // peer's certificate, or on_end() if the relay cannot or will not reach the peer.
    Tunnel(Hub& hub, const DirectlyLinkedPeer& relay, NodeId peer, Conduit::Owner& owner);

    void write(std::string_view bytes) override;
    void write(SharedBytes piece) override { write(piece.view()); }
    void close_after_flush() override { relay_conduit_->close_after_flush(); }
    void set_reading(bool reading) override { relay_conduit_->set_reading(reading); }
    [[nodiscard]] std::size_t queued_bytes() const override {
        return relay_conduit_->queued_bytes();
    }

private:
    void on_open(PeerCertificateName name) override;
    void on_bytes(std::string_view bytes) override;
    void on_end(io::StreamEnd end, const std::string& why) override { owner_.on_end(end, why); }
    void decrypt(std::string_view bytes);

    Hub& hub_;
    std::string relay_name_;
    NodeId peer_;
    Conduit::Owner& owner_;
    wire::FrameReader relay_reply_reader_;
    std::unique_ptr<io::TlsSession> inner_tls_;  // It is null until the relay has agreed.
    std::unique_ptr<Conduit> relay_conduit_;
};

// Copies bytes both ways between an accepted connection and one that it makes to the peer.
class RelayedConnection final : Conduit::Owner {
public:
    // One side is not read while this many bytes wait for the other. A slow peer thus fills the
    // dialer's queue, as it would on a direct link.
    static constexpr std::size_t kQueuedBytesMax = std::size_t{4} << 20;

    // Dials `peer`, and answers `dialer` when that connection is made. `ended` is called
    // when it fails or ends, and must destroy this object, which `dialer` must outlive.
    RelayedConnection(Hub& hub, Conduit& dialer, const Place& peer,
                      absl::AnyInvocable<void()> ended);
    ~RelayedConnection() override;
    RelayedConnection(const RelayedConnection&) = delete;
    RelayedConnection& operator=(const RelayedConnection&) = delete;

    // Forwards the dialer's bytes. Returns false if they came before the relay's answer.
    bool forward(std::string_view bytes);

private:
    void on_open(Conduit::PeerCertificateName name) override;
    void on_bytes(std::string_view bytes) override;
    void on_end(io::StreamEnd end, const std::string& why) override;
    void apply_backpressure();

    Hub& hub_;
    Conduit& dialer_conduit_;
    absl::AnyInvocable<void()> on_ended_;
    bool peer_connected_ = false;
    io::Timer backpressure_timer_;  // The timer runs while reading from a side is paused.
    std::unique_ptr<Conduit> peer_;
};

}  // namespace causeway::link
