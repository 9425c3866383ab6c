// A connection to a peer by way of a third node, the relay (docs/decisions/0061-relayed-links.md).
// Tunnel is the dialer's side and Splice is the relay's. The peer accepts an ordinary connection,
// because its TLS session with the dialer runs inside the tunnel. Internal to cluster/link; on the
// hub's loop.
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
struct Neighbour {
    std::string name;
    Place place;
};

class Tunnel final : public Conduit, Conduit::Owner {
public:
    // Effect: dials `relay` and asks it for `peer`. `owner` gets on_open() with the name in the
    // peer's certificate, or on_end() if the relay cannot or will not reach the peer.
    Tunnel(Hub& hub, const Neighbour& relay, NodeId peer, Conduit::Owner& owner);

    void write(std::string_view bytes) override;
    void write(SharedBytes piece) override { write(piece.view()); }
    void close_after_flush() override { to_relay_->close_after_flush(); }
    void set_reading(bool reading) override { to_relay_->set_reading(reading); }
    [[nodiscard]] std::size_t queued_bytes() const override { return to_relay_->queued_bytes(); }

private:
    void on_open(Name name) override;
    void on_bytes(std::string_view bytes) override;
    void on_end(io::StreamEnd end, const std::string& why) override { owner_.on_end(end, why); }
    void decrypt(std::string_view bytes);

    Hub& hub_;
    std::string relay_name_;
    NodeId peer_;
    Conduit::Owner& owner_;
    wire::FrameReader reply_reader_;
    std::unique_ptr<io::TlsSession> tls_;  // The inner session; null until the relay has agreed.
    std::unique_ptr<Conduit> to_relay_;
};

// Copies bytes both ways between an accepted connection and one that it makes to the peer.
class Splice final : Conduit::Owner {
public:
    // One side is not read while this many bytes wait for the other. A slow peer thus fills the
    // dialer's queue, as it would on a direct link.
    static constexpr std::size_t kQueuedBytesMax = std::size_t{4} << 20;

    // Effect: dials `peer`, and answers `dialer` when that connection is made. `ended` is called
    // when it fails or ends, and must destroy the splice. `dialer` must outlive the splice.
    Splice(Hub& hub, Conduit& dialer, const Place& peer, absl::AnyInvocable<void()> ended);
    ~Splice() override;
    Splice(const Splice&) = delete;
    Splice& operator=(const Splice&) = delete;

    // Forwards the dialer's bytes. Returns false if they came before the relay's answer.
    bool forward(std::string_view bytes);

private:
    void on_open(Conduit::Name name) override;
    void on_bytes(std::string_view bytes) override;
    void on_end(io::StreamEnd end, const std::string& why) override;
    void apply_backpressure();

    Hub& hub_;
    Conduit& dialer_;
    absl::AnyInvocable<void()> ended_;
    bool open_ = false;
    io::Timer timer_;  // The timer runs while reading from a side is paused.
    std::unique_ptr<Conduit> peer_;
};

}  // namespace causeway::link
