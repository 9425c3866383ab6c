// What a ClusterTrust means for the peers of one context. Immutable; any thread. Internal to the
// module.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <absl/container/flat_hash_set.h>

#include "certs/cluster_trust.h"
#include "certs/openssl.h"

namespace causeway::certs {

// The CAs above a certificate, from its issuer to one that is trusted.
using Issuers = std::vector<CertificatePtr>;

// Why a certificate is kept out although its chain is good.
struct Objection {
    int error = X509_V_OK;  // X509_V_OK: it is not
    std::string seen;       // for a message
};

// Who is at the other end of a context's connections.
enum class Peers : std::uint8_t {
    kServers,    // those that the hub or a tool connects to; the cluster has no say about them
    kDevices,    // of a listener
    kOperators,  // of the API
    kNodes,      // of a link
};

class ClusterRules {
public:
    ClusterRules() = default;
    // `own`: a node's own chain. Its links go on accepting an issuer that this chain goes through,
    // since they would else refuse every node of the same CA.
    ClusterRules(const ClusterTrust& trust, Peers peers, const std::vector<X509*>& own = {});

    [[nodiscard]] Objection judge(X509* certificate, const Issuers& issuers) const;
    // Whether no chain may go through this certificate.
    [[nodiscard]] bool refuses_authority(X509* authority) const;
    // `hash`: a short_hash_of() or a twin_hash_of().
    [[nodiscard]] bool is_revoked(std::uint64_t hash) const { return revoked_.contains(hash); }
    // Whether it has the key of an issuer that the context accepts.
    [[nodiscard]] bool accepts_issuer(const X509* authority) const;
    // Whether the certificate has kEnrolledUri, and `issuer`, which signed it, is accepted.
    [[nodiscard]] bool is_enrolled(const X509* certificate, const X509* issuer) const;

    [[nodiscard]] const std::vector<CertificatePtr>& accepted() const { return accepted_; }
    // The certificates that complete the chain of a device that sends only its own. Untrusted.
    [[nodiscard]] const std::vector<CertificatePtr>& chains() const { return chains_; }
    // The issuers that links accept because of `own`.
    [[nodiscard]] const std::vector<CertificatePtr>& excepted() const { return excepted_; }

private:
    [[nodiscard]] bool keeps_devices_out() const { return peers_ >= Peers::kOperators; }

    Peers peers_ = Peers::kServers;
    std::vector<CertificatePtr> accepted_;
    std::vector<CertificatePtr> refused_;
    std::vector<CertificatePtr> excepted_;
    std::vector<CertificatePtr> chains_;
    absl::flat_hash_set<std::uint64_t> revoked_;
};

// The first 8 bytes of a fingerprint, but never 0.
[[nodiscard]] std::uint64_t short_hash_of(const Fingerprint& fingerprint);
// Anybody can turn an ECDSA signature (r, s) into (r, -s), which is as good. So a certificate with
// one has a twin with another fingerprint, and revoking either must revoke both. Returns the twin's
// short_hash_of(); 0: it has none. `order`: the curve_order_of() its issuers.
[[nodiscard]] std::uint64_t twin_hash_of(const X509* certificate, const BIGNUM* order);
// The order of the curve of the first issuer's key; null: there is no such key.
[[nodiscard]] Owned<BIGNUM, BN_free> curve_order_of(const Issuers& issuers);

}  // namespace causeway::certs
