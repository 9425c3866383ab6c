// What a connection keeps of its client's certificate, to check it later against other CAs and
// revocation lists. A parsed certificate takes 5 KiB. This takes about 150 bytes, because what it
// has in common with the other certificates of its CA is shared with them. Any thread.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "certs/context.h"

struct asn1_string_st;  // NOLINT(readability-identifier-naming): the name is OpenSSL's

namespace causeway::certs {

class ClientCertificate {
public:
    // The arguments come from io::TlsSession::shown(), and may be freed later. `leaf` is not null.
    ClientCertificate(x509_st* leaf, const stack_st_X509* chain, SslContext* made_by);

    // Whether a server context would accept the certificate: its chain has a trusted CA, and
    // nothing that a list or the cluster refuses. Dates are not checked again, and signatures only
    // where nothing else tells the issuer. A resumed TLS session has the chain that its context
    // knows for that issuer. Always true for the context of the handshake. About 1 us.
    // Without `needs_ca`, it is enough that the cluster has not revoked it, and no list is its
    // CA's.
    [[nodiscard]] bool trusted_by(SslContext* context, bool needs_ca = true) const;
    // The certificate's notAfter, in seconds since 1970. After TLS resumption it may be past.
    [[nodiscard]] std::uint64_t end_s() const { return end_s_; }
    [[nodiscard]] bool expired() const;
    // The SHA-256 of the certificate.
    [[nodiscard]] const std::array<unsigned char, 32>& fingerprint() const { return fingerprint_; }
    // As twin_hash_of() in certs/cluster_rules.h.
    [[nodiscard]] std::uint64_t twin_hash() const { return twin_hash_; }
    // The SHA-256 fingerprints of the CAs of its chain, from its issuer to the first one that the
    // CA file has, in lower-case hexadecimal. All certificates with that chain share them.
    [[nodiscard]] std::shared_ptr<const std::vector<std::string>> authorities() const;
    // Effect: the context refuses session tickets that hold this certificate, so the client must
    // show its current one. The context remembers about 1,000 such certificates.
    void stop_resuming(SslContext* context) const;

private:
    struct Lineage;
    struct FreeSerial {
        void operator()(asn1_string_st* serial) const;
    };

    std::shared_ptr<const Lineage> lineage_;
    std::unique_ptr<asn1_string_st, FreeSerial> serial_;
    std::array<unsigned char, 32> fingerprint_;
    std::uint64_t twin_hash_;  // see twin_hash_of()
    std::uint64_t end_s_;
};

}  // namespace causeway::certs
