// The CA with which a running hub signs devices' certificates, and what it reads and writes for
// them (docs/devices/certificates.md). Only read_issuers() and make_issuer() touch files. All else
// only computes, may take a millisecond, and may be called on any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "certs/issue.h"
#include "core/base/result.h"

struct evp_pkey_st;

namespace causeway::certs {

inline constexpr std::size_t kSigningRequestBytesMax = 16U << 10U;

// A public key whose holder asks for a certificate. Nothing else of a request reaches one.
struct SigningRequest {
    std::shared_ptr<evp_pkey_st> key;
    std::string key_hash;     // SHA-256 of its SubjectPublicKeyInfo, 32 bytes
    std::string common_name;  // of the request's subject; empty: it has none, or several
};
// Reads a PKCS #10 request in PEM, DER or base64. An error says what the device must change: the
// request is too large or malformed, its signature does not prove its key, or the key is weak.
Result<SigningRequest> read_signing_request(std::string_view bytes);

struct DeviceKey {
    SigningRequest request;
    std::string private_key_pem;
};
// A new key for a device that cannot make one.
Result<DeviceKey> make_device_key();

// What everybody may know of an issuer.
struct IssuerFacts {
    std::string id;  // the first 16 hexadecimal digits of the SHA-256 of its public key
    std::string subject;
    std::int64_t ends_s = 0;  // of the certificate in `chain_pem` that ends first
    std::string chain_pem;    // its certificate, and then those of the CAs above it
};

struct DeviceProfile {
    std::string common_name;  // left out if it has more than 64 bytes
    std::vector<std::string> uris;
    int days = 0;  // The certificate ends with its issuer at the latest.
};
struct SignedCertificate {
    std::string der;
    std::string serial;       // lower-case hexadecimal
    std::string fingerprint;  // SHA-256 of `der`, likewise
    std::int64_t begins_s = 0;
    std::int64_t ends_s = 0;
};

struct ListEntry {
    std::string serial;
    std::int64_t revoked_s = 0;
    std::string reason;  // one that is_revocation_reason()
};
// Whether it is a word of «RFC 5280» §5.3.1 that revoke() takes, such as keyCompromise.
[[nodiscard]] bool is_revocation_reason(std::string_view word);

class Issuer {
public:
    struct Parts;
    explicit Issuer(std::shared_ptr<const Parts> parts);

    [[nodiscard]] const IssuerFacts& facts() const;
    // A certificate for client authentication that is no CA's. Errors: the issuer is not valid now,
    // or the name begins like a node's or an operator's.
    [[nodiscard]] Result<SignedCertificate> sign(const SigningRequest& request,
                                                 const DeviceProfile& profile) const;
    // A revocation list in DER, which is due in `days`. Its number rises with the time.
    [[nodiscard]] Result<std::string> revocation_list(std::span<const ListEntry> entries,
                                                      int days) const;

private:
    std::shared_ptr<const Parts> parts_;
};

// The files of `folder` that read_issuers() reads, sorted.
[[nodiscard]] std::vector<std::string> issuer_files(const std::string& folder);
// Reads each pair NAME.crt and NAME.key of the folder, and returns them by their beginning, oldest
// first. An error names a file and the remedy: it has no partner, the key is another's or is open
// to others, or the certificate is a root, is no CA's, or may not sign clients' certificates.
Result<std::vector<Issuer>> read_issuers(const std::string& folder);
// Effect: a new pair in `folder`, signed by the CA in `parent`. It can sign only for clients, and
// no further CA, and ends with its parent at the latest. NAME is its id. Of the options, only
// `days` and `key` count.
Result<IssuedFiles> make_issuer(const std::string& folder, const std::string& parent,
                                const CaOptions& options);

[[nodiscard]] std::string certificate_pem(std::string_view der);
// The certificates of a PEM text as a "certs-only" PKCS #7 in DER («RFC 7030» §4.1.3).
Result<std::string> certs_only_message(std::string_view pem);

// What is needed to revoke a certificate that an operator shows.
struct CertificateFacts {
    std::string fingerprint;
    std::string serial;
    std::string subject;
    std::string common_name;
    std::vector<std::string> uris;
    std::int64_t ends_s = 0;
    bool is_authority = false;
    std::string der{};
};
// Of the first certificate of a text in PEM, or of one in DER.
Result<CertificateFacts> describe_certificate(std::string_view bytes);

}  // namespace causeway::certs
