// OpenSSL's objects as unique_ptrs, its PEM as strings and its errors as one line. Internal to the
// module.
#pragma once

#include <openssl/bio.h>
#include <openssl/evp.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "certs/decode.h"
#include "core/base/result.h"

namespace causeway::certs {

template <auto Free>
struct Freer {
    template <typename T>
    void operator()(T* object) const {
        Free(object);
    }
};
template <typename T, auto Free>
using Owned = std::unique_ptr<T, Freer<Free>>;
using BioPtr = Owned<BIO, BIO_free_all>;
using KeyPtr = Owned<EVP_PKEY, EVP_PKEY_free>;
using CertificatePtr = Owned<X509, X509_free>;
using CrlPtr = Owned<X509_CRL, X509_CRL_free>;
using RequestPtr = Owned<X509_REQ, X509_REQ_free>;

// Another reference to the certificate.
CertificatePtr held(X509* certificate);

// Effect: empties OpenSSL's error queue of this thread; returns the first reason in it.
std::string openssl_reason();

// Reads a file of at most 64 MiB with decode_objects(). `what` and `path` name it in an error.
Result<std::vector<EncodedObject>> read_objects(const std::string& path, std::string_view what,
                                                ObjectKind kind);
// Every certificate of a file, in PEM or DER; at least one.
Result<std::vector<CertificatePtr>> read_certificates(const std::string& path,
                                                      std::string_view what);
// A private key that others may read is an error: core/base/secret_file.h.
Result<KeyPtr> read_key(const std::string& path, std::string_view what);
// Every revocation list of a file, in PEM or DER; at least one.
Result<std::vector<CrlPtr>> read_crls(const std::string& path);
// The first certificate of the text; null: there is none.
CertificatePtr parse_certificate(std::string_view pem);
// Those of the text, up to the first that cannot be read.
std::vector<CertificatePtr> parse_certificates(std::string_view pem);
std::string to_pem(X509* certificate);
std::string to_pem(EVP_PKEY* key);
std::string to_pem(X509_CRL* crl);

// The content of the string; empty for null.
std::string_view bytes_in(const ASN1_STRING* string);
// The certificate's alternative names of a type that is text, which is GEN_DNS or GEN_URI.
std::vector<std::string> alternative_names_in(const X509* certificate, int type);
// Why the entry of a revocation list is there, as a CRL_REASON_ code.
long reason_code_of(const X509_REVOKED* entry);
// Lower-case hexadecimal digits, an even number of them.
std::string serial_of(const X509* certificate);
std::string serial_text(const ASN1_INTEGER* serial);
// SHA-256 of the whole certificate.
using Fingerprint = std::array<unsigned char, 32>;
Fingerprint fingerprint_of(const X509* certificate);
// The one CN of a name; empty: none, several, or one with a zero byte.
std::string common_name_of(const X509_NAME* name);
// As in «RFC 2253», in ASCII, and cut to a size that suits a message.
std::string name_text(const X509_NAME* name);
// Such as "Jan  5 03:00:00 2027 GMT".
std::string date_text(const ASN1_TIME* time);
// What the CN of the CAs that make_issuer() writes begins with.
inline constexpr std::string_view kIssuerNamePrefix = "Causeway device issuer";
bool have_same_key(const X509* one, const X509* other);
// Whether `issuer` has issued the certificate, by names, key identifiers and signature.
bool has_signed(X509* issuer, X509* certificate);
// Of the certificates behind the first, its issuer that ends last; null: none is its issuer.
const X509* last_issuer_in(const std::vector<CertificatePtr>& chain);
// Seconds since 1970.
std::int64_t seconds_of(const ASN1_TIME* time);

// An error if `certificate` (of the file `path`) is not valid now.
Result<> check_validity(const X509* certificate, const std::string& path);

}  // namespace causeway::certs
