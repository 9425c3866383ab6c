// Certificates in the forms in which devices and operators send and get them; see issuer.h.
#include <openssl/err.h>
#include <openssl/pkcs7.h>
#include <openssl/x509v3.h>

#include "certs/authority.h"
#include "certs/issuer.h"
#include "core/base/digits.h"

namespace causeway::certs {
namespace {

// Returns at least one certificate.
Result<std::vector<CertificatePtr>> certificates_in_text(std::string_view bytes) {
    const auto objects = decode_objects(std::string(bytes), ObjectKind::kCertificate, "FILE");
    if (!objects) {
        return fail("the text " + objects.error().message);
    }
    std::vector<CertificatePtr> all;
    for (const EncodedObject& object : *objects) {
        const auto* at = reinterpret_cast<const unsigned char*>(object.der.data());
        if (!all.emplace_back(d2i_X509(nullptr, &at, static_cast<long>(object.der.size())))) {
            return fail("the certificate at " + object.place +
                        " cannot be read: " + openssl_reason());
        }
    }
    return all;
}

}  // namespace

std::string certificate_pem(std::string_view der) {
    constexpr std::size_t kBytesOfLine = 48;  // which are 64 characters
    std::string pem = "-----BEGIN CERTIFICATE-----\n";
    for (std::size_t at = 0; at < der.size(); at += kBytesOfLine) {
        append_base64(der.substr(at, kBytesOfLine), pem);
        pem += '\n';
    }
    return pem + "-----END CERTIFICATE-----\n";
}

Result<std::string> certs_only_message(std::string_view pem) {
    const auto certificates = certificates_in_text(pem);
    if (!certificates) {
        return tl::unexpected(certificates.error());
    }
    const Owned<PKCS7, PKCS7_free> message(PKCS7_new());
    bool made = message != nullptr && PKCS7_set_type(message.get(), NID_pkcs7_signed) == 1 &&
                PKCS7_content_new(message.get(), NID_pkcs7_data) == 1 &&
                PKCS7_set_detached(message.get(), 1) == 1;
    for (const CertificatePtr& one : *certificates) {
        made = made && PKCS7_add_certificate(message.get(), one.get()) == 1;
    }
    if (!made) {
        return fail("cannot make the PKCS #7 message: " + openssl_reason());
    }
    return to_der<i2d_PKCS7>(message.get());
}

Result<CertificateFacts> describe_certificate(std::string_view bytes) {
    return certificates_in_text(bytes).map([](const std::vector<CertificatePtr>& all) {
        X509* one = all.front().get();
        CertificateFacts facts{fingerprint_text(one),
                               serial_of(one),
                               name_text(X509_get_subject_name(one)),
                               common_name_of(X509_get_subject_name(one)),
                               alternative_names_in(one, GEN_URI),
                               seconds_of(X509_get0_notAfter(one)),
                               X509_check_ca(one) != 0,
                               to_der<i2d_X509>(one)};
        ERR_clear_error();
        return facts;
    });
}

}  // namespace causeway::certs
