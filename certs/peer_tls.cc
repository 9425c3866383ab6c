#include "certs/peer_tls.h"

#include <utility>

#include "certs/doubts.h"
#include "certs/openssl.h"
#include "certs/trust.h"
#include "certs/watch.h"
#include "core/base/node_name.h"

namespace causeway::certs {

PeerTls::PeerTls(PeerTlsConfig config, std::shared_ptr<Revocations> revocations)
    : config_(std::move(config)),
      revocations_(revocations ? std::move(revocations) : std::make_shared<Revocations>()) {}

Result<PeerTls> PeerTls::open_with(PeerTls made, bool of_copies) {
    made.stamps_ = stamps_of(made.files());
    auto shown = read_shown(made.config_, {});
    if (!shown) {
        return tl::unexpected(shown.error());
    }
    const auto load = of_copies ? &Revocations::load_or_recall : &Revocations::load;
    const auto opened =
        (*made.revocations_.*load)(list_files_of(made.config_), made.config_.ca).and_then([&] {
            return made.make(std::move(*shown), made.trust_hash());
        });
    return opened.map([&] { return std::move(made); });
}

Result<PeerTls> PeerTls::open(PeerTlsConfig config, std::shared_ptr<Revocations> revocations) {
    return open_with({std::move(config), std::move(revocations)}, false);
}

Result<PeerTls> PeerTls::open_copies(PeerTlsConfig copies, PeerTlsConfig config,
                                     std::shared_ptr<Revocations> revocations) {
    copies.ended_too = true;
    auto made = open_with({std::move(copies), std::move(revocations)}, true);
    if (made) {
        made->config_ = std::move(config);
        made->stamps_.clear();
    }
    return made;
}

std::vector<std::string> PeerTls::files() const {
    std::vector<std::string> all{config_.certificate, config_.private_key, config_.ca, config_.crl};
    std::erase(all, "");
    return all;
}

std::uint64_t PeerTls::trust_hash() const { return hash_of({&config_.ca, 1}); }

bool PeerTls::is_reading() { return revocations_->is_reading(list_files_of(config_), config_.ca); }

bool PeerTls::is_early() const { return shown_->is_early(); }

// The files behind `trust` are read twice: what changes in between shows up at the next refresh.
Result<> PeerTls::make(Shown shown, std::uint64_t trust) {
    auto contexts = make_peer_contexts(config_, shown, *revocations_);
    if (!contexts) {
        return tl::unexpected(contexts.error());
    }
    contexts_ = std::move(*contexts);
    fault_ = shown.fault;
    shown_ = std::make_shared<const Shown>(std::move(shown));
    trust_ = trust;
    lists_version_ = revocations_->version();
    return {};
}

Result<PeerTls::Change> PeerTls::refresh(bool always) {
    std::string stamps = stamps_of(files());
    const bool same = !always && stamps == stamps_ && lists_version_ == revocations_->version();
    if (same && fault_.empty()) {
        return Change::kNone;
    }
    auto shown = read_shown(config_, *shown_);
    if (!shown) {
        return tl::unexpected(shown.error());
    }
    if (same && shown->fault == fault_) {
        return fail(fault_);
    }
    if (auto loaded = revocations_->load(list_files_of(config_), config_.ca); !loaded) {
        return tl::unexpected(loaded.error());
    }
    const std::uint64_t trust = trust_hash();
    const bool new_trust = trust != trust_ || lists_version_ != revocations_->version();
    if (!always && !shown->fault.empty() && !shown->fresh && !new_trust) {
        fault_ = shown->fault;
        stamps_ = std::move(stamps);
        return fail(fault_);
    }
    if (auto made = make(std::move(*shown), trust); !made) {
        return tl::unexpected(made.error());
    }
    stamps_ = std::move(stamps);
    return new_trust ? Change::kTrust : Change::kContexts;
}

Result<> PeerTls::check_fit(const std::string& name) const {
    const auto certified = node_name_of(config_.certificate);
    if (!certified) {
        return tl::unexpected(certified.error());
    }
    const std::string remedy = "; make one with: causeway cert issue-node --name " + name;
    if (!certifies_node(*certified, name)) {
        return fail("certificate " + config_.certificate + " is that of node " + *certified +
                    ", and this is " + name + ", so other nodes refuse it" + remedy);
    }
    // A handshake with itself, in memory, judges it exactly as they do.
    using Side = std::unique_ptr<SSL, Freer<SSL_free>>;
    const Side client(SSL_new(contexts_.client.get()));
    const Side server(SSL_new(contexts_.server.get()));
    constexpr std::size_t kFlightBytesMax = 128U << 10;
    BIO* near = nullptr;
    BIO* far = nullptr;
    if (!client || !server ||
        BIO_new_bio_pair(&near, kFlightBytesMax, &far, kFlightBytesMax) != 1) {
        return fail("cannot set up TLS between nodes: " + openssl_reason());
    }
    SSL_set_bio(client.get(), near, near);
    SSL_set_bio(server.get(), far, far);
    for (int flights = 0; flights < 3 && SSL_is_init_finished(server.get()) == 0; ++flights) {
        SSL_connect(client.get());
        SSL_accept(server.get());
    }
    static_cast<void>(openssl_reason());
    for (const SSL* side : {client.get(), server.get()}) {
        if (const long verdict = SSL_get_verify_result(side); verdict != X509_V_OK) {
            return fail("nodes that trust " + config_.ca + " refuse certificate " +
                        config_.certificate + ": " + X509_verify_cert_error_string(verdict) +
                        remedy);
        }
    }
    return {};
}

std::vector<std::string> PeerTls::warnings(std::int64_t now_s, int days) const {
    const std::vector<std::string> certificates{config_.certificate, config_.ca};
    std::vector<std::string> lines = ending_within(certificates, now_s, days);
    std::vector<std::string> named;
    if (!config_.crl.empty()) {
        append_lists_due(contexts_.server.get(), now_s, lines);
        named.push_back(config_.crl);
    }
    append_unnamed_lists(contexts_.server.get(), config_.ca, named, lines);
    for (const CertificatePtr& issuer : extra_of(contexts_.server.get())->cluster.excepted()) {
        lines.push_back("certificate " + config_.certificate + " is of the devices' issuer " +
                        name_text(X509_get_subject_name(issuer.get())) +
                        ", so nodes of other CAs refuse it; give all nodes certificates of "
                        "another CA with: causeway cert issue-node");
    }
    append_doubts(contexts_.server.get(), config_, *shown_, lines);
    return lines;
}

}  // namespace causeway::certs
