#include "gateway/access/transport/channel.h"

#include <algorithm>
#include <string>
#include <utility>

#include "certs/context.h"
#include "certs/psk_file.h"
#include "core/base/hash.h"
#include "core/io/tls_psk.h"
#include "gateway/access/auth/explain.h"
#include "gateway/access/auth/naming.h"

namespace causeway::transport {
namespace {

// The kernel has up to this much, and so has the slice that waits for it. Less would cost a fast
// client more calls of send().
constexpr std::uint32_t kUnsentBytes = 128U << 10U;
constexpr std::uint32_t kUnsentBytesMin = 1U << 10U;

Stage first_stage(const ListenerOptions& options) {
    if (options.proxy_protocol) {
        return stage::AwaitsProxyHeader{};
    }
    return options.tls != nullptr ? Stage(stage::AwaitsClientHello{}) : stage::AwaitsConnect{};
}

// Some libraries offer PSK suites without having a key, and leave when one is chosen.
bool owes_psk_identity(const io::TlsSession* tls) {
    return tls != nullptr && tls->native() != nullptr && tls->wanted_psk().empty() &&
           io::expects_psk_identity(tls->native());
}

std::string device_named_by(const io::TlsPeer& peer) {
    return auth::named_device({peer.common_name, {}, {}, peer.uris});
}

}  // namespace

std::unique_ptr<const KeptCertificate> keep_certificate(io::TlsSession& tls,
                                                        const io::TlsPeer& peer) {
    const io::TlsSession::Shown shown = tls.shown();
    if (shown.certificate == nullptr) {
        return nullptr;
    }
    const std::string device = device_named_by(peer);
    auto kept = std::make_unique<const KeptCertificate>(
        KeptCertificate{{shown.certificate, shown.chain, shown.context},
                        device.empty() ? peer.common_name : device,
                        peer.verified && !device.empty(),
                        peer.verified});
    tls.drop_certificate();
    return kept;
}

Channel::Channel(Protocol& protocol, const Listener& listener, std::uint64_t nonce,
                 io::AnyStreamPtr stream, std::span<const std::string_view> subprotocols)
    : protocol_(protocol),
      listener_(listener),
      nonce_(nonce),
      stream_(std::move(stream)),
      stage_(first_stage(listener.options)) {
    if (listener.options.websocket) {
        websocket_ = std::make_unique<io::WebSocket>(subprotocols, &listener.options.origins);
    }
}

void Channel::start() {
    stream_->start(*this);
    listener_.services.admission.add();
}

Standing Channel::standing() const {
    if (in<stage::Online>()) {
        return listener_.options.of_driver ? Standing::kForeign : Standing::kOnline;
    }
    if (in<stage::HasSignedUrl>()) {
        return Standing::kForeign;
    }
    if (in<stage::QueuedForCore, stage::Called>()) {
        return Standing::kQueued;
    }
    if (in<stage::Opening>()) {
        return Standing::kOpening;
    }
    return in<stage::Ended>() ? Standing::kEnded : Standing::kHalfOpen;
}

void Channel::on_open(io::Stream&) { step(event::HandshakeDone{}); }

void Channel::on_psk(io::Stream&, std::string_view identity) { step(event::PskNamed{identity}); }

void Channel::on_writable(io::Stream&) { protocol_.on_writable(); }

void Channel::on_bytes(io::Stream&, std::string_view bytes) {
    if (in<stage::AwaitsProxyHeader, stage::AwaitsClientHello, stage::QueuedForHandshake>()) {
        step(event::Bytes{bytes});
    } else if (websocket_ == nullptr) {
        listener_.services.status.bytes_in += bytes.size();
        protocol_.on_bytes(bytes);
    } else if (websocket_->status() != io::WebSocket::Status::kEnded) {
        listener_.services.status.bytes_in += bytes.size();
        take_frames(bytes);
    }
}

void Channel::take_frames(std::string_view bytes) {
    std::string payload;
    std::string reply;
    const auto status = websocket_->take(bytes, payload, reply);
    if (status == io::WebSocket::Status::kEnded) {
        stream_->write(reply);
    } else {
        stream_->write_ahead(reply);
    }
    if (!payload.empty()) {
        protocol_.on_bytes(payload);
    }
    if (open()) {
        protocol_.enforce_output_limit();  // pongs need no payload
    }
    if (status == io::WebSocket::Status::kEnded && open()) {
        protocol_.on_left(Leaving::kWebSocketEnded);
    }
}

void Channel::on_end(io::Stream&, io::StreamEnd end, std::string_view why) {
    const bool keyless = open() && owes_psk_identity(stream_->tls());
    if (keyless) {
        why = "it offered PSK suites and then named no key";
    }
    if (keyless || end == io::StreamEnd::kTlsFailed) {
        const Services& services = listener_.services;
        ++services.status.tls_failed;
        const auto* handshake = std::get_if<stage::Handshaking>(&stage_);
        if (handshake != nullptr && handshake->named != nullptr) {
            protocol_.note_end(
                {.cause = handshake->guesses ? history::Cause::kPsk : history::Cause::kUnavailable,
                 .name = handshake->named->psk_identity});
        } else {
            protocol_.note_end({.cause = history::Cause::kTls, .detail = why});
        }
        if (handshake != nullptr && handshake->guesses) {
            services.authenticator.psk_failed(handshake->named->psk_identity, protocol_.host());
        } else if (standing() < Standing::kOpening && services.refusals != nullptr) {
            // The log limits its lines by their cause, so what differs between clients follows it.
            const std::size_t end_of_cause = why.find("): ");
            const std::string_view cause =
                end_of_cause == std::string_view::npos ? why : why.substr(0, end_of_cause + 1);
            std::string more(why.substr(std::min(why.size(), cause.size() + 2)));
            const std::string_view remedy = auth::tls_remedy(cause);
            more.append(more.empty() || remedy.empty() ? "" : "; ").append(remedy);
            services.refusals->refused(protocol_.host(), certificate_name(), cause, more,
                                       services.loop.now_ms());
        }
    }
    protocol_.on_left(end == io::StreamEnd::kPeerClosed ? Leaving::kHalfClosed : Leaving::kFailed);
}

void Channel::begin_message(std::size_t size) {
    stream_->begin_message();
    // Long messages cost both sides a third more in short records.
    io::TlsSession* tls = stream_->tls();
    if (tls != nullptr && size > tls->record_bytes_max() &&
        listener_.options.output.tls_record_bytes_max == 0) {
        tls->limit_records(size);
    }
    if (websocket_ != nullptr) {
        std::string head;
        io::WebSocket::append_head(size, head);
        stream_->write(head);
    }
}

void Channel::write_answer(std::string_view bytes) {
    if (websocket_ != nullptr) {
        std::string head;
        io::WebSocket::append_head(bytes.size(), head);
        stream_->write_ahead(head);
    }
    stream_->write_ahead(bytes);
}

std::uint32_t Channel::limit_output() {
    const std::uint32_t of_listener = listener_.options.output.inflight_bytes_max;
    const std::uint32_t of_product =
        membership_ != nullptr ? membership_->product->limits.inflight_bytes_max : 0;
    const std::uint32_t limit = of_listener == 0 || of_product == 0
                                    ? std::max(of_listener, of_product)
                                    : std::min(of_listener, of_product);
    stream_->limit_unsent(limit == 0 ? kUnsentBytes : std::max(limit / 2, kUnsentBytesMin));
    return limit;
}

void Channel::close(bool flush) {
    io::AnyStreamPtr closing = std::move(stream_);
    if (!flush) {
        // The client may return at once through another loop, whose OPEN must not pass this CLOSE.
        io::Stream::close_after_hooks(std::move(closing));
        return;
    }
    if (websocket_ != nullptr) {
        std::string bye;
        websocket_->append_close(bye);
        closing->write(bye);
    }
    io::Stream::close_after_flush(std::move(closing));
}

std::string Channel::certificate_name() const {
    // On a listener with a product, a common name is that of one of its users.
    const auto with_product = [this](const std::string& name) {
        const std::string& product = listener_.options.policy.product;
        const std::string key = product.empty() || name.find('/') != std::string::npos
                                    ? std::string()
                                    : auth::Naming{product}.key_of(name);
        return key.empty() ? name : key;
    };
    if (certificate_ != nullptr) {
        return with_product(certificate_->name);
    }
    const io::TlsSession* tls = open() ? stream_->tls() : nullptr;
    const x509_st* shown =
        tls == nullptr || tls->handed_over() ? nullptr : certs::shown_certificate(tls->native());
    if (shown == nullptr) {
        return {};
    }
    const io::TlsPeer peer = io::describe_peer(shown);
    const std::string device = device_named_by(peer);
    return with_product(device.empty() ? peer.common_name : device);
}

std::uint64_t hash_of_key(std::string_view key) { return hash64(key) | 1; }

bool Channel::still_trusted() const {
    const io::TlsSession* tls = stream_->tls();
    if (tls == nullptr || tls->status() == io::TlsStatus::kHandshaking) {
        return true;  // it is looked at when the handshake is done
    }
    const ListenerOptions& options = listener_.options;
    // A handshake may name an identity and then go on with a certificate, or without any.
    const auto peer = psk_file_key_ == 0 ? std::nullopt : tls->peer();
    if (peer && !peer->psk_identity.empty()) {
        const std::string* key =
            options.psks == nullptr ? nullptr : options.psks->find(peer->psk_identity);
        if (key == nullptr || hash_of_key(*key) != psk_file_key_) {
            return false;
        }
    }
    return certificate_ == nullptr ||
           certificate_->trust.trusted_by(options.tls.get(), certificate_->has_known_ca);
}

void Channel::check_trust() {
    if (!still_trusted()) {
        dismiss();
    }
}

void Channel::dismiss() {
    const Services& services = listener_.services;
    ++services.status.tls_dismissed;
    if (services.refusals != nullptr) {
        services.refusals->refused(protocol_.host(), certificate_name(),
                                   "its certificate or key is not good any more",
                                   "it was revoked, replaced or has ended", services.loop.now_ms());
    }
    protocol_.on_distrusted();
}

}  // namespace causeway::transport
