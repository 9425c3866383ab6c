// OpenSSL's objects, PEM and errors for certs.
#include "certs/openssl.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <ctime>
#include <utility>

#include "certs/files.h"
#include "core/base/check.h"
#include "core/base/digits.h"
#include "core/base/text.h"

namespace causeway::certs {
namespace {

BioPtr reading(std::string_view bytes) {
    return BioPtr(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

std::string contents(BIO* bio) {
    char* data = nullptr;
    const long size = BIO_get_mem_data(bio, &data);
    return {data, static_cast<std::size_t>(size)};
}

// An encrypted key is an error, not a prompt on the terminal.
int no_password(char*, int, int, void*) { return -1; }

}  // namespace

CertificatePtr held(X509* certificate) {
    CW_CHECK(X509_up_ref(certificate) == 1);
    return CertificatePtr(certificate);
}

std::string openssl_reason() {
    const unsigned long code = ERR_get_error();
    ERR_clear_error();
    const char* reason = ERR_reason_error_string(code);
    return reason != nullptr ? reason : "unknown error";
}

Result<std::vector<EncodedObject>> read_objects(const std::string& path, std::string_view what,
                                                ObjectKind kind) {
    auto bytes = read_file(path, what, {.bytes_max = kListBytesMax, .text = false});
    if (!bytes) {
        return tl::unexpected(bytes.error());
    }
    auto objects = decode_objects(std::move(*bytes), kind, path);
    return objects ? std::move(objects)
                   : fail(std::string(what) + " " + path + " " + objects.error().message);
}

namespace {

template <typename Pointer, auto Decode>
Result<std::vector<Pointer>> read_all(const std::string& path, std::string_view what,
                                      ObjectKind kind) {
    const auto objects = read_objects(path, what, kind);
    if (!objects) {
        return tl::unexpected(objects.error());
    }
    std::vector<Pointer> all;
    for (const EncodedObject& object : *objects) {
        const auto* at = reinterpret_cast<const unsigned char*>(object.der.data());
        if (!all.emplace_back(Decode(nullptr, &at, static_cast<long>(object.der.size())))) {
            return fail(std::string(what) + " " + path + " cannot be read at " + object.place +
                        ": " + openssl_reason() + "; copy the file again");
        }
    }
    return all;
}

}  // namespace

Result<std::vector<CertificatePtr>> read_certificates(const std::string& path,
                                                      std::string_view what) {
    return read_all<CertificatePtr, d2i_X509>(path, what, ObjectKind::kCertificate);
}

Result<std::vector<CrlPtr>> read_crls(const std::string& path) {
    return read_all<CrlPtr, d2i_X509_CRL>(path, "revocation list", ObjectKind::kRevocationList);
}

Result<KeyPtr> read_key(const std::string& path, std::string_view what) {
    auto bytes = read_file(path, what, {.secret = true, .text = false});
    if (!bytes) {
        return tl::unexpected(bytes.error());
    }
    std::string& secret = *bytes;
    const auto* der = reinterpret_cast<const unsigned char*>(secret.data());
    KeyPtr key(secret.starts_with('0')  // the tag of a SEQUENCE
                   ? d2i_AutoPrivateKey(nullptr, &der, static_cast<long>(secret.size()))
                   : nullptr);
    auto text = decode_text(secret);
    std::string& pem = text ? *text : secret;
    if (key == nullptr) {
        key.reset(PEM_read_bio_PrivateKey(reading(pem).get(), nullptr, no_password, nullptr));
    }
    const std::string why = key != nullptr ? ""
                            : text         ? why_no_key(pem, path)
                                           : "cannot be read: " + text.error().message;
    OPENSSL_cleanse(pem.data(), pem.size());
    OPENSSL_cleanse(secret.data(), secret.size());
    ERR_clear_error();
    if (key == nullptr) {
        return fail(std::string(what) + " " + path + " " + why);
    }
    return key;
}

CertificatePtr parse_certificate(std::string_view pem) {
    CertificatePtr found(PEM_read_bio_X509(reading(pem).get(), nullptr, nullptr, nullptr));
    ERR_clear_error();
    return found;
}

std::vector<CertificatePtr> parse_certificates(std::string_view pem) {
    std::vector<CertificatePtr> all;
    const BioPtr text = reading(pem);
    while (X509* one = PEM_read_bio_X509(text.get(), nullptr, no_password, nullptr)) {
        all.emplace_back(one);
    }
    ERR_clear_error();
    return all;
}

std::string to_pem(X509* certificate) {
    const BioPtr bio(BIO_new(BIO_s_mem()));
    PEM_write_bio_X509(bio.get(), certificate);
    return contents(bio.get());
}

std::string to_pem(EVP_PKEY* key) {
    const BioPtr bio(BIO_new(BIO_s_secmem()));
    PEM_write_bio_PrivateKey(bio.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
    return contents(bio.get());
}

std::string to_pem(X509_CRL* crl) {
    const BioPtr bio(BIO_new(BIO_s_mem()));
    PEM_write_bio_X509_CRL(bio.get(), crl);
    return contents(bio.get());
}

std::string_view bytes_in(const ASN1_STRING* string) {
    return string == nullptr
               ? std::string_view()
               : std::string_view(reinterpret_cast<const char*>(ASN1_STRING_get0_data(string)),
                                  static_cast<std::size_t>(ASN1_STRING_length(string)));
}

std::vector<std::string> alternative_names_in(const X509* certificate, int type) {
    std::vector<std::string> found;
    const Owned<GENERAL_NAMES, GENERAL_NAMES_free> all(static_cast<GENERAL_NAMES*>(
        X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr)));
    for (int i = 0; i < sk_GENERAL_NAME_num(all.get()); ++i) {
        if (const GENERAL_NAME* name = sk_GENERAL_NAME_value(all.get(), i); name->type == type) {
            found.emplace_back(bytes_in(name->d.ia5));
        }
    }
    return found;
}

long reason_code_of(const X509_REVOKED* entry) {
    const Owned<ASN1_ENUMERATED, ASN1_ENUMERATED_free> code(static_cast<ASN1_ENUMERATED*>(
        X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, nullptr, nullptr)));
    return code == nullptr ? CRL_REASON_UNSPECIFIED : ASN1_ENUMERATED_get(code.get());
}

std::string serial_text(const ASN1_INTEGER* serial) { return to_hex(bytes_in(serial)); }

Fingerprint fingerprint_of(const X509* certificate) {
    Fingerprint fingerprint{};
    CW_CHECK(X509_digest(certificate, EVP_sha256(), fingerprint.data(), nullptr) == 1);
    return fingerprint;
}

std::string serial_of(const X509* certificate) {
    return serial_text(X509_get0_serialNumber(certificate));
}

std::string common_name_of(const X509_NAME* name) {
    const int at = X509_NAME_get_index_by_NID(name, NID_commonName, -1);
    if (at < 0 || X509_NAME_get_index_by_NID(name, NID_commonName, at) >= 0) {
        return {};
    }
    unsigned char* utf8 = nullptr;
    const int size =
        ASN1_STRING_to_UTF8(&utf8, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at)));
    if (size < 0) {
        ERR_clear_error();
        return {};
    }
    std::string text(reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size));
    OPENSSL_free(utf8);
    return text.find('\0') == std::string::npos ? text : std::string{};
}

std::string name_text(const X509_NAME* name) {
    constexpr std::size_t kBytesMax = 200;
    const BioPtr text(BIO_new(BIO_s_mem()));
    X509_NAME_print_ex(text.get(), name, 0, XN_FLAG_RFC2253);
    return contents(text.get()).substr(0, kBytesMax);
}

std::string date_text(const ASN1_TIME* time) {
    const BioPtr text(BIO_new(BIO_s_mem()));
    ASN1_TIME_print(text.get(), time);
    return contents(text.get());
}

bool have_same_key(const X509* one, const X509* other) {
    return ASN1_STRING_cmp(X509_get0_pubkey_bitstr(one), X509_get0_pubkey_bitstr(other)) == 0;
}

bool has_signed(X509* issuer, X509* certificate) {
    if (X509_NAME_cmp(X509_get_subject_name(issuer), X509_get_issuer_name(certificate)) != 0) {
        return false;
    }
    const bool signed_it = X509_check_issued(issuer, certificate) == X509_V_OK &&
                           X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
    ERR_clear_error();
    return signed_it;
}

const X509* last_issuer_in(const std::vector<CertificatePtr>& chain) {
    const X509* last = nullptr;
    for (std::size_t i = 1; i < chain.size(); ++i) {
        if (has_signed(chain[i].get(), chain.front().get()) &&
            (last == nullptr ||
             ASN1_TIME_compare(X509_get0_notAfter(chain[i].get()), X509_get0_notAfter(last)) > 0)) {
            last = chain[i].get();
        }
    }
    return last;
}

std::int64_t seconds_of(const ASN1_TIME* time) {
    std::tm parts{};
    return ASN1_TIME_to_tm(time, &parts) == 1 ? static_cast<std::int64_t>(::timegm(&parts)) : 0;
}

Result<> check_validity(const X509* certificate, const std::string& path) {
    const ASN1_TIME* from = X509_get0_notBefore(certificate);
    const ASN1_TIME* until = X509_get0_notAfter(certificate);
    if (X509_cmp_current_time(until) < 0) {
        return fail("certificate " + path + " expired on " + date_text(until) +
                    "; issue a new one");
    }
    if (X509_cmp_current_time(from) > 0) {
        return fail("certificate " + path + " is valid only from " + date_text(from) +
                    "; check this machine's clock");
    }
    return {};
}

}  // namespace causeway::certs
