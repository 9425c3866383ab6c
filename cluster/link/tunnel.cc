#include "cluster/link/tunnel.h"

#include <optional>
#include <utility>
#include <variant>

#include "cluster/link/hub.h"
#include "core/base/node_name.h"

namespace causeway::link {

Tunnel::Tunnel(Hub& hub, const DirectlyLinkedPeer& relay, NodeId peer, Conduit::Owner& owner)
    : hub_(hub),
      relay_name_(relay.name),
      peer_(peer),
      owner_(owner),
      relay_reply_reader_(wire::kHelloBytesMax + 1),
      relay_conduit_(hub.connect(relay.place, hub.client, *this)) {}

void Tunnel::on_open(PeerCertificateName name) {
    if (!name || !certifies_node(name->node, relay_name_)) {
        return on_end(io::StreamEnd::kConnectFailed, "the relay's certificate is not its own");
    }
    relay_conduit_->write(hello_of(hub_.options, hub_.port(), peer_));
}

// No bytes follow the relay's answer in the same read, because a TLS server waits for its client.
void Tunnel::on_bytes(std::string_view bytes) {
    if (inner_tls_) {
        return decrypt(bytes);
    }
    std::optional<wire::Frame> frame;
    const bool incomplete =
        relay_reply_reader_.feed(bytes, [&frame](std::uint8_t type, const SharedBytes& body) {
            frame = wire::decode(type, body);
            return false;
        });
    if (incomplete) {
        return;
    }
    const auto* answer = frame ? std::get_if<wire::Reply>(&*frame) : nullptr;
    if (answer == nullptr || !answer->ok) {
        return on_end(io::StreamEnd::kConnectFailed, "the relay refused");
    }
    auto session = io::TlsSession::client(hub_.client.get(), {});
    if (!session) {
        return on_end(io::StreamEnd::kConnectFailed, session.error().message);
    }
    inner_tls_ = std::move(*session);
    decrypt({});
}

// The owner is called last and only once, since it may destroy the tunnel. No plaintext comes with
// the end of the handshake, because the peer waits for the hello.
void Tunnel::decrypt(std::string_view bytes) {
    const bool was_open = inner_tls_->status() == io::TlsStatus::kOpen;
    std::string plain;
    std::string out;
    const auto keep = [&plain](std::string_view piece) {
        plain += piece;
        return true;
    };
    const io::TlsStatus status = inner_tls_->feed(bytes, keep, out);
    if (!out.empty()) {
        relay_conduit_->write(out);
    }
    if (status == io::TlsStatus::kFailed) {
        on_end(io::StreamEnd::kTlsFailed, std::string(inner_tls_->error()));
    } else if (!was_open && status == io::TlsStatus::kOpen) {
        owner_.on_open(certified_name(inner_tls_.get()));
    } else if (was_open && !plain.empty()) {
        owner_.on_bytes(plain);
    }
}

void Tunnel::write(std::string_view bytes) {
    if (std::string records; inner_tls_->write(bytes, records)) {
        relay_conduit_->write(records);
    }
}

RelayedConnection::RelayedConnection(Hub& hub, Conduit& dialer, const Place& peer,
                                     absl::AnyInvocable<void()> ended)
    : hub_(hub),
      dialer_conduit_(dialer),
      on_ended_(std::move(ended)),
      backpressure_timer_(hub.loop, [this] { apply_backpressure(); }),
      peer_(hub.connect(peer, nullptr, *this)) {
    ++hub_.accepted.relayed;
}

RelayedConnection::~RelayedConnection() { --hub_.accepted.relayed; }

void RelayedConnection::on_open(Conduit::PeerCertificateName /*name*/) {
    peer_connected_ = true;
    std::string frame;
    append(wire::Reply{0, true, {}}, frame);
    dialer_conduit_.write(frame);
}

bool RelayedConnection::forward(std::string_view bytes) {
    if (peer_connected_) {
        peer_->write(bytes);
        apply_backpressure();
    }
    return peer_connected_;
}

void RelayedConnection::on_bytes(std::string_view bytes) {
    dialer_conduit_.write(bytes);
    apply_backpressure();
}

void RelayedConnection::on_end(io::StreamEnd /*end*/, const std::string& /*why*/) {
    dialer_conduit_
        .close_after_flush();  // The peer's last bytes may say why it refuses the dialer.
    std::exchange(on_ended_, nullptr)();
}

void RelayedConnection::apply_backpressure() {
    constexpr MonoMs kPollMs = 2;
    const bool peer_has_capacity = peer_->queued_bytes() < kQueuedBytesMax;
    const bool dialer_has_capacity = dialer_conduit_.queued_bytes() < kQueuedBytesMax;
    dialer_conduit_.set_reading(peer_has_capacity);
    peer_->set_reading(dialer_has_capacity);
    if (!peer_has_capacity || !dialer_has_capacity) {
        backpressure_timer_.start(kPollMs);
    }
}

}  // namespace causeway::link
