#include "cluster/link/tunnel.h"

#include <optional>
#include <utility>
#include <variant>

#include "cluster/link/hub.h"
#include "core/base/node_name.h"

namespace causeway::link {

RelayTunnel::RelayTunnel(Hub& hub, const DirectlyLinkedPeer& relay, NodeId peer,
                         Transport::Handler& owner)
    : all_links_(hub),
      relay_name_(relay.node_name),
      target_node_(peer),
      handler_(owner),
      relay_reply_reader_(wire::kHelloBytesMax + 1),
      relay_transport_(hub.connect(relay.dialed_address, hub.client, *this)) {}

void RelayTunnel::on_open(PeerCertificateName name) {
    if (!name || !certifies_node(name->node, relay_name_)) {
        return on_end(io::StreamEnd::kConnectFailed, "the relay's certificate is not its own");
    }
    relay_transport_->write(hello_of(all_links_.options, all_links_.port(), target_node_));
}

// No bytes follow the relay's answer in the same read, because a TLS server waits for its client.
void RelayTunnel::on_bytes(std::string_view bytes) {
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
    auto session = io::TlsSession::client(all_links_.client.get(), {});
    if (!session) {
        return on_end(io::StreamEnd::kConnectFailed, session.error().message);
    }
    inner_tls_ = std::move(*session);
    decrypt({});
}

// The owner is called last and only once, since it may destroy the tunnel. No plaintext comes with
// the end of the handshake, because the peer waits for the hello.
void RelayTunnel::decrypt(std::string_view bytes) {
    const bool was_open = inner_tls_->status() == io::TlsStatus::kOpen;
    std::string plain;
    std::string out;
    const auto keep = [&plain](std::string_view piece) {
        plain += piece;
        return true;
    };
    const io::TlsStatus status = inner_tls_->feed(bytes, keep, out);
    if (!out.empty()) {
        relay_transport_->write(out);
    }
    if (status == io::TlsStatus::kFailed) {
        on_end(io::StreamEnd::kTlsFailed, std::string(inner_tls_->error()));
    } else if (!was_open && status == io::TlsStatus::kOpen) {
        handler_.on_open(certified_name(inner_tls_.get()));
    } else if (was_open && !plain.empty()) {
        handler_.on_bytes(plain);
    }
}

void RelayTunnel::write(std::string_view bytes) {
    if (std::string records; inner_tls_->write(bytes, records)) {
        relay_transport_->write(records);
    }
}

RelayForwarder::RelayForwarder(Hub& hub, Transport& dialer, const Place& peer,
                               absl::AnyInvocable<void()> ended)
    : all_links_(hub),
      dialer_transport_(dialer),
      on_ended_(std::move(ended)),
      backpressure_timer_(hub.loop, [this] { apply_backpressure(); }),
      target_transport_(hub.connect(peer, nullptr, *this)) {
    ++all_links_.accepted.relayed;
}

RelayForwarder::~RelayForwarder() { --all_links_.accepted.relayed; }

void RelayForwarder::on_open(Transport::PeerCertificateName /*name*/) {
    target_connected_ = true;
    std::string frame;
    append(wire::Reply{0, true, {}}, frame);
    dialer_transport_.write(frame);
}

bool RelayForwarder::forward(std::string_view bytes) {
    if (target_connected_) {
        target_transport_->write(bytes);
        apply_backpressure();
    }
    return target_connected_;
}

void RelayForwarder::on_bytes(std::string_view bytes) {
    dialer_transport_.write(bytes);
    apply_backpressure();
}

void RelayForwarder::on_end(io::StreamEnd /*end*/, const std::string& /*why*/) {
    // The peer's last bytes may say why it refuses the dialer.
    dialer_transport_.close_after_flush();
    std::exchange(on_ended_, nullptr)();
}

void RelayForwarder::apply_backpressure() {
    constexpr MonoMs kPollMs = 2;
    const bool peer_has_capacity = target_transport_->queued_bytes() < kQueuedBytesMax;
    const bool dialer_has_capacity = dialer_transport_.queued_bytes() < kQueuedBytesMax;
    dialer_transport_.set_reading(peer_has_capacity);
    target_transport_->set_reading(dialer_has_capacity);
    if (!peer_has_capacity || !dialer_has_capacity) {
        backpressure_timer_.start(kPollMs);
    }
}

}  // namespace causeway::link
