#include "cluster/link/tunnel.h"

#include <optional>
#include <utility>
#include <variant>

#include "cluster/link/hub.h"
#include "core/base/node_name.h"

namespace causeway::link {

Tunnel::Tunnel(Hub& hub, const Neighbour& relay, NodeId peer, Conduit::Owner& owner)
    : hub_(hub),
      relay_name_(relay.name),
      peer_(peer),
      owner_(owner),
      reply_reader_(wire::kHelloBytesMax + 1),
      to_relay_(hub.connect(relay.place, hub.client, *this)) {}

void Tunnel::on_open(Name name) {
    if (!name || !certifies_node(name->node, relay_name_)) {
        return on_end(io::StreamEnd::kConnectFailed, "the relay's certificate is not its own");
    }
    to_relay_->write(hello_of(hub_.options, hub_.port(), peer_));
}

// No bytes follow the relay's answer in the same read, because a TLS server waits for its client.
void Tunnel::on_bytes(std::string_view bytes) {
    if (tls_) {
        return decrypt(bytes);
    }
    std::optional<wire::Frame> frame;
    const bool incomplete =
        reply_reader_.feed(bytes, [&frame](std::uint8_t type, const SharedBytes& body) {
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
    tls_ = std::move(*session);
    decrypt({});
}

// The owner is called last and only once, since it may destroy the tunnel. No plaintext comes with
// the end of the handshake, because the peer waits for the hello.
void Tunnel::decrypt(std::string_view bytes) {
    const bool was_open = tls_->status() == io::TlsStatus::kOpen;
    std::string plain;
    std::string out;
    const auto keep = [&plain](std::string_view piece) {
        plain += piece;
        return true;
    };
    const io::TlsStatus status = tls_->feed(bytes, keep, out);
    if (!out.empty()) {
        to_relay_->write(out);
    }
    if (status == io::TlsStatus::kFailed) {
        on_end(io::StreamEnd::kTlsFailed, std::string(tls_->error()));
    } else if (!was_open && status == io::TlsStatus::kOpen) {
        owner_.on_open(certified_name(tls_.get()));
    } else if (was_open && !plain.empty()) {
        owner_.on_bytes(plain);
    }
}

void Tunnel::write(std::string_view bytes) {
    if (std::string records; tls_->write(bytes, records)) {
        to_relay_->write(records);
    }
}

Splice::Splice(Hub& hub, Conduit& dialer, const Place& peer, absl::AnyInvocable<void()> ended)
    : hub_(hub),
      dialer_(dialer),
      ended_(std::move(ended)),
      timer_(hub.loop, [this] { apply_backpressure(); }),
      peer_(hub.connect(peer, nullptr, *this)) {
    ++hub_.accepted.relayed;
}

Splice::~Splice() { --hub_.accepted.relayed; }

void Splice::on_open(Conduit::Name /*name*/) {
    open_ = true;
    std::string frame;
    append(wire::Reply{0, true, {}}, frame);
    dialer_.write(frame);
}

bool Splice::forward(std::string_view bytes) {
    if (open_) {
        peer_->write(bytes);
        apply_backpressure();
    }
    return open_;
}

void Splice::on_bytes(std::string_view bytes) {
    dialer_.write(bytes);
    apply_backpressure();
}

void Splice::on_end(io::StreamEnd /*end*/, const std::string& /*why*/) {
    dialer_.close_after_flush();  // The peer's last bytes may say why it refuses the dialer.
    std::exchange(ended_, nullptr)();
}

void Splice::apply_backpressure() {
    constexpr MonoMs kPollMs = 2;
    const bool peer_has_capacity = peer_->queued_bytes() < kQueuedBytesMax;
    const bool dialer_has_capacity = dialer_.queued_bytes() < kQueuedBytesMax;
    dialer_.set_reading(peer_has_capacity);
    peer_->set_reading(dialer_has_capacity);
    if (!peer_has_capacity || !dialer_has_capacity) {
        timer_.start(kPollMs);
    }
}

}  // namespace causeway::link
