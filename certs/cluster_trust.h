// What the control group says about certificates, beside the files of each node. It reaches every
// TLS context of a node through Revocations::set_cluster_trust().
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace causeway::certs {

// Each certificate that a running hub issues has an alternative name that begins with this, and
// goes on with its product. Such a certificate counts only while its device's record holds it.
inline constexpr std::string_view kEnrolledUri = "urn:causeway:enrolled:";
// A claim certificate has this and its product. It can only enrol.
inline constexpr std::string_view kClaimUri = "urn:causeway:claim:";

struct ClusterTrust {
    struct Issuer {
        std::string chain_pem;  // as in IssuerFacts
        bool retired = false;

        friend bool operator==(const Issuer&, const Issuer&) = default;
    };

    // The CAs that sign, or have signed, devices' certificates in this cluster. A context for
    // devices accepts their certificates if its own CAs vouch for the issuer, also from a client
    // that sends no chain, until the issuer is retired. No other context accepts them.
    std::vector<Issuer> issuers;
    // The SHA-256 fingerprints of single certificates that a context for clients refuses, in
    // lower-case hexadecimal.
    std::vector<std::string> revoked;

    friend bool operator==(const ClusterTrust&, const ClusterTrust&) = default;
};

// An error if the key of the issuer, the first certificate of `chain_pem`, is that of a certificate
// in one of the PEM files, or has signed one. These are the files of links and of the API, which
// refuse all that an issuer signs. A name that is empty is passed over.
Result<> check_issuer_apart(const std::string& chain_pem, std::span<const std::string> files);

}  // namespace causeway::certs
