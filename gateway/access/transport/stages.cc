#include "gateway/access/transport/stages.h"

#include <utility>

#include "certs/psk_file.h"
#include "core/io/address.h"
#include "core/io/proxy_header.h"
#include "core/message/usage.h"
#include "gateway/access/transport/channel.h"

namespace causeway::transport {
namespace {

// More than a client may say before it was answered: one record.
constexpr std::size_t kClientHelloMax = std::size_t{17} * 1024;

std::string_view view_of(const std::vector<char>& bytes) { return {bytes.data(), bytes.size()}; }

}  // namespace

// One on() for each stage and event that means something in it. enter() destroys the stage, and so
// may a call that has the stream or the protocol go on: what is needed later is moved out before.
class Channel::Steps {
public:
    explicit Steps(Channel& channel)
        : channel_(channel),
          protocol_(channel.protocol_),
          options_(channel.listener_.options),
          services_(channel.listener_.services) {}

    // The header comes before everything else, TLS too.
    void on(stage::AwaitsProxyHeader& at, const event::Bytes& got) {
        at.bytes.insert(at.bytes.end(), got.bytes.begin(), got.bytes.end());
        const io::ProxyHeader header = io::read_proxy_header(view_of(at.bytes));
        if (header.status == io::ProxyHeader::Status::kNeedMore) {
            return;
        }
        if (header.status == io::ProxyHeader::Status::kError) {
            ++services_.status.proxy_failed;
            protocol_.note_end({.cause = history::Cause::kProxyHeader});
            protocol_.on_left(Leaving::kFailed);
            return;
        }
        if (!header.host.empty()) {
            std::string host = io::normal_address(header.host).value_or(header.host);
            if (!services_.admission.admit_address(host)) {
                protocol_.set_host(std::move(host));
                protocol_.note_end({.cause = history::Cause::kAddressRate});
                protocol_.on_left(Leaving::kFailed);
                return;
            }
            protocol_.set_host(std::move(host));
        }
        const std::vector<char> bytes = std::move(at.bytes);
        enter(options_.tls != nullptr ? Stage(stage::AwaitsClientHello{}) : stage::AwaitsConnect{});
        if (bytes.size() > header.size) {
            channel_.on_bytes(channel_.stream(), view_of(bytes).substr(header.size));
        }
    }

    void on(stage::AwaitsClientHello&, const event::Bytes& got) {
        enter(stage::QueuedForHandshake{});
        channel_.step(got);
        if (channel_.open()) {
            channel_.stream().pause_reading();
            services_.admission.queue_handshake(channel_.nonce_);
        }
    }

    void on(stage::QueuedForHandshake& at, const event::Bytes& got) {
        at.bytes.insert(at.bytes.end(), got.bytes.begin(), got.bytes.end());
        if (at.bytes.size() > kClientHelloMax) {
            ++services_.status.tls_failed;
            protocol_.note_end({.cause = history::Cause::kTls, .detail = "its hello is too long"});
            protocol_.on_left(Leaving::kFailed);
        }
    }

    void on(stage::QueuedForHandshake& at, const event::Turn&) {
        const std::vector<char> hello = std::move(at.bytes);
        enter(stage::Handshaking{});
        auto tls = io::TlsSession::server(options_.tls.get());
        if (!tls) {  // no memory
            protocol_.note_end({.cause = history::Cause::kTls, .detail = "the hub has no memory"});
            protocol_.on_left(Leaving::kFailed);
            return;
        }
        const std::uint32_t record_bytes = options_.output.tls_record_bytes_max;
        (*tls)->limit_records(record_bytes != 0 ? record_bytes : OutputLimits::kJoinedBytesMax);
        channel_.stream().resume_reading();
        channel_.stream().begin_tls(std::move(*tls), view_of(hello));
    }

    // The handshake stands still until the key is there, or it is known that there is none.
    void on(stage::Handshaking& at, const event::PskNamed& psk) {
        at.named = std::make_unique<TlsIdentity>();
        at.named->psk_identity = psk.name;
        at.guesses = true;
        channel_.psk_file_key_ = 0;  // A session that could not be resumed has named one before.
        ++services_.status.tls_psk;
        const std::string* known =
            options_.psks == nullptr ? nullptr : options_.psks->find(psk.name);
        if (known != nullptr) {
            channel_.psk_file_key_ = hash_of_key(*known);
            channel_.stream().give_psk(*known);
            return;
        }
        if (!options_.policy.schemes.has(auth::Scheme::kPsk)) {
            channel_.stream().give_psk({});  // its devices do not prove themselves so
            return;
        }
        auto take = [services = &services_,
                     nonce = channel_.nonce_](const identity::Authenticator::Psk& found) {
            if (Channel* waiting = services->find(nonce)) {
                waiting->step(event::PskFound{found});
            }
        };
        const std::string identity = services_.authenticator.identity_on(options_.policy, psk.name);
        at.named->psk_identity = identity;  // for a failure; a success puts TLS's own back
        services_.authenticator.find_psk(identity, protocol_.host(), take);
    }

    void on(stage::Handshaking& at, const event::PskFound& found) {
        at.named->psk_secret = found.psk.secret;
        at.guesses = !found.psk.unavailable;  // what nobody knows is no guess
        channel_.stream().give_psk(found.psk.key);
    }

    void on(stage::Handshaking& at, const event::HandshakeDone&) {
        io::TlsSession& tls = *channel_.stream().tls();
        services_.status.tls_resumed += tls.resumed() ? 1 : 0;
        services_.status.tls_handed_over += tls.handed_over() ? 1 : 0;
        auto peer = tls.peer();
        if (peer) {
            channel_.certificate_ = keep_certificate(tls, *peer);
        }
        const KeptCertificate* certificate = channel_.certificate();
        // The context may be another since the handshake began, and the certificate's time may be
        // over since the session that was resumed.
        if (!channel_.still_trusted() ||
            (tls.resumed() && certificate != nullptr && certificate->trust.expired())) {
            channel_.dismiss();
            return;
        }
        const bool proven = peer && (peer->verified || !peer->psk_identity.empty());
        std::unique_ptr<TlsIdentity> who;
        if (proven) {
            who = at.named != nullptr ? std::move(at.named) : std::make_unique<TlsIdentity>();
            who->has_certificate = peer->verified;
            who->psk_identity = peer->psk_identity;
            who->certificate = {
                std::move(peer->common_name),
                std::move(peer->subject),
                std::move(peer->fingerprint),
                std::move(peer->uris),
                peer->ends_s,
                certificate == nullptr ? nullptr : certificate->trust.authorities()};
            who->certificate.twin_hash =
                certificate == nullptr ? 0 : certificate->trust.twin_hash();
        } else if (certificate != nullptr && options_.policy.pinned_certificates) {
            // No CA vouches for what the certificate says, so only its fingerprint is passed on.
            who = std::make_unique<TlsIdentity>();
            who->has_certificate = true;
            who->certificate.fingerprint = std::move(peer->fingerprint);
            who->certificate.ends_s = peer->ends_s;
        }
        if (!peer || peer->psk_identity.empty()) {
            channel_.psk_file_key_ = 0;  // named, but not used
        }
        enter(stage::AwaitsConnect{std::move(who)});
        protocol_.on_secured(proven);
    }

    void on(stage::AwaitsConnect& at, const event::Connect& connect) {
        if (!services_.admission.admit_client(connect.presented.client_id, protocol_.host())) {
            connect.decision.kind = Decision::Kind::kTooOften;
            connect.decision.retry_after_s = 1;
            enter(stage::Ended{});
            return;
        }
        identify(std::move(at.tls), std::make_shared<identity::Attempt>(), connect);
    }

    void on(stage::AwaitsConnect& at, const event::UrlVerified&) {
        enter(stage::HasSignedUrl{std::move(at.tls)});
    }

    void on(stage::HasSignedUrl& at, const event::Connect& connect) {
        enter(stage::AwaitsConnect{std::move(at.tls)});
        channel_.step(connect);
    }

    void on(stage::AwaitsAnswer& at, const event::Answered&) {
        enter(stage::HasAnswer{std::move(at.tls), std::move(at.attempt)});
        channel_.stream().resume_reading();
        protocol_.resume();
    }

    void on(stage::HasAnswer& at, const event::Connect& connect) {
        identify(std::move(at.tls), std::move(at.attempt), connect);
    }

    void on(stage::QueuedForCore&, const event::Turn&) {
        enter(stage::Called{});
        protocol_.resume();
    }

    void on(stage::Called&, const event::Connect& connect) { admit(connect.decision); }

    // A second CONNECT is the protocol's to refuse.
    void on(stage::Admitted&, const event::Connect& connect) { admit(connect.decision); }

    void on(stage::Admitted&, const event::Submitted&) { enter(stage::Opening{}); }

    void on(stage::Opening&, const event::Accepted&) { enter(stage::Online{}); }

    void on(stage::AwaitsConnect&, const event::LoggedIn&) { enter(stage::Online{}); }

    template <typename AnyStage>
    void on(AnyStage&, const event::Over&) {
        enter(stage::Ended{});
    }

    template <typename AnyStage, typename AnyEvent>
    void on(AnyStage&, const AnyEvent&) {}

private:
    void enter(Stage next) {
        if (channel_.in<stage::Handshaking>()) {
            services_.admission.end_handshake(channel_.nonce_);
        }
        const Standing before = channel_.standing();
        channel_.stage_ = std::move(next);
        services_.admission.move(before, channel_.standing());
    }

    void identify(std::unique_ptr<TlsIdentity> tls, std::shared_ptr<identity::Attempt> attempt,
                  const event::Connect& connect) {
        auth::Presented presented = connect.presented;
        presented.host = protocol_.host();
        if (tls != nullptr) {
            presented.certificate = tls->has_certificate ? &tls->certificate : nullptr;
            presented.psk_identity = tls->psk_identity;
            presented.psk_secret = tls->psk_secret;
            if (channel_.psk_file_key_ != 0) {
                // It is no device of the registry.
                presented.known = std::exchange(presented.psk_identity, {});
            }
        }
        identity::Verdict verdict =
            services_.authenticator.step(channel_.nonce_, attempt, presented, options_.policy);
        switch (verdict.kind) {
            case identity::Verdict::Kind::kWait:
                enter(stage::AwaitsAnswer{std::move(tls), std::move(attempt)});
                channel_.stream().pause_reading();
                break;
            case identity::Verdict::Kind::kDeny:
                deny(verdict, attempt->claim, connect.decision);
                break;
            case identity::Verdict::Kind::kGrant:
                // Its ticket would bring it back as an applicant when it has its own certificate.
                if (verdict.grant.applicant != nullptr && channel_.certificate() != nullptr) {
                    channel_.certificate()->trust.stop_resuming(options_.tls.get());
                }
                channel_.membership_ = std::move(verdict.membership);
                channel_.certified_ = std::move(verdict.certified);
                connect.decision.grant = std::move(verdict.grant);
                admit_or_queue(connect, attempt->is_no_device
                                            ? std::string_view()
                                            : owner_in(attempt->claim.device_key));
                break;
        }
    }

    void deny(const identity::Verdict& verdict, const auth::Claim& claim, Decision& decision) {
        const KeptCertificate* certificate = channel_.certificate();
        if (certificate != nullptr && channel_.stream().tls()->resumed() &&
            auth::is_failure(verdict.denial)) {
            // What the ticket holds may be a certificate that was replaced.
            certificate->trust.stop_resuming(options_.tls.get());
        }
        decision.kind = Decision::Kind::kDenied;
        decision.denial = verdict.denial;
        decision.why = verdict.why;
        decision.client_id = claim.client_id;
        // A user name that names no product may be a token.
        if (services_.authenticator.memberships().is_device_client_id(claim.device_key)) {
            decision.device = claim.device_key;
        }
        decision.retry_after_s = verdict.retry_after_s;
        enter(stage::Ended{});
    }

    void admit_or_queue(const event::Connect& connect, std::string_view owner) {
        if (services_.admission.connect_may_go()) {
            admit(connect.decision);
        } else if (services_.admission.queue_connect(channel_.nonce_, connect.bytes, owner)) {
            enter(stage::QueuedForCore{});
            channel_.stream().pause_reading();
        } else {
            connect.decision.kind = Decision::Kind::kBusy;
            connect.decision.retry_after_s = services_.admission.refuse_busy();
            enter(stage::Ended{});
        }
    }

    void admit(Decision& decision) {
        enter(stage::Admitted{});
        decision.kind = Decision::Kind::kGo;
    }

    Channel& channel_;
    Protocol& protocol_;
    const ListenerOptions& options_;
    const Services& services_;
};

void Channel::step(const Event& what) {
    Steps steps(*this);
    std::visit([&steps](auto& at, const auto& one) { steps.on(at, one); }, stage_, what);
}

}  // namespace causeway::transport
