// What a connection keeps of its client's certificate, so that it can be held to other CAs and
// revocation lists later. A parsed certificate takes 5 KiB. This takes about 150 bytes, because all
// that it has in common with the other certificates of its CA is shared with them. Any thread.
#pragma once

#include <array>
#include <cstdint>
#include <memory>

#include "certs/context.h"

struct asn1_string_st;

namespace causeway::certs {

class ClientCertificate {
public:
    // The arguments are what io::TlsSession::shown() says, and may be freed afterwards. `leaf` is
    // not null.
    ClientCertificate(x509_st* leaf, const stack_st_X509* chain, SslContext* made_by);

    // Whether a server context would let it in: it, and those above it, are of a CA that is trusted
    // and on no revocation list. Dates are not looked at again, nor signatures but where only they
    // tell of whom a certificate is. One of a resumed session that is not directly of a trusted CA
    // is not: what was between them is not known any more. True for the context of its handshake.
    // About 1 us.
    [[nodiscard]] bool trusted_by(SslContext* context) const;
    // Its notAfter, in seconds since 1970. That of a resumed session may be over.
    [[nodiscard]] std::uint64_t end_s() const { return end_s_; }
    [[nodiscard]] bool expired() const;
    // Effect: the context takes no ticket any more that holds this certificate: who has another by
    // now is asked for it. It remembers about 1,000.
    void stop_resuming(SslContext* context) const;

private:
    struct Lineage;
    struct FreeSerial {
        void operator()(asn1_string_st* serial) const;
    };

    std::shared_ptr<const Lineage> lineage_;
    std::unique_ptr<asn1_string_st, FreeSerial> serial_;
    std::array<unsigned char, 32> fingerprint_;
    std::uint64_t end_s_;
};

}  // namespace causeway::certs
