#include "certs/cluster_rules.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/digits.h"

namespace causeway::certs {
namespace {

bool is_key_among(const X509* certificate, const std::vector<CertificatePtr>& all) {
    return std::ranges::any_of(
        all, [&](const CertificatePtr& one) { return have_same_key(one.get(), certificate); });
}

// Names do not count, because one key may stand in several certificates.
bool is_or_is_signed_by(X509* certificate, const X509* issuer) {
    const bool found = have_same_key(certificate, issuer) ||
                       X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
    ERR_clear_error();
    return found;
}

bool is_made_as_issuer(X509* authority) {
    return X509_get_extended_key_usage(authority) == XKU_SSL_CLIENT &&
           common_name_of(X509_get_subject_name(authority)).starts_with(kIssuerNamePrefix);
}

bool has_uri_under(const X509* certificate, std::string_view prefix) {
    return std::ranges::any_of(alternative_names_in(certificate, GEN_URI),
                               [&](const std::string& uri) { return uri.starts_with(prefix); });
}

template <auto Encode, typename Object>
std::string encoding_of(const Object* object) {
    std::string der(static_cast<std::size_t>(std::max(Encode(object, nullptr), 0)), '\0');
    auto* at = reinterpret_cast<unsigned char*>(der.data());
    CW_CHECK(!der.empty() && Encode(object, &at) > 0);
    return der;
}

// `constructed` and `tag` as in ASN1_put_object().
std::string der_object(int constructed, int tag, const std::string& content) {
    unsigned char head[8] = {};
    unsigned char* end = head;
    ASN1_put_object(&end, constructed, static_cast<int>(content.size()), tag, V_ASN1_UNIVERSAL);
    return std::string(head, end) + content;
}

// Empty: `signature` is none of ECDSA.
std::string twin_signature(const ASN1_BIT_STRING* signature, const BIGNUM* order) {
    const unsigned char* at = ASN1_STRING_get0_data(signature);
    const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(
        d2i_ECDSA_SIG(nullptr, &at, ASN1_STRING_length(signature)));
    if (pair == nullptr) {
        return {};
    }
    Owned<BIGNUM, BN_free> negated(BN_new());
    CW_CHECK(negated != nullptr && BN_sub(negated.get(), order, ECDSA_SIG_get0_s(pair.get())) == 1);
    BN_set_negative(negated.get(), 0);  // It is negative only if the signature is bad anyway.
    CW_CHECK(ECDSA_SIG_set0(pair.get(), BN_dup(ECDSA_SIG_get0_r(pair.get())), negated.release()) ==
             1);
    return encoding_of<i2d_ECDSA_SIG>(pair.get());
}

}  // namespace

ClusterRules::ClusterRules(const ClusterTrust& trust, Peers peers, const std::vector<X509*>& own)
    : peers_(peers) {
    for (const ClusterTrust::Issuer& one : trust.issuers) {
        std::vector<CertificatePtr> chain = parse_certificates(one.chain_pem);
        if (chain.empty()) {
            continue;
        }
        X509* issuer = chain.front().get();
        if (std::ranges::any_of(own,
                                [&](X509* ours) { return is_or_is_signed_by(ours, issuer); })) {
            excepted_.push_back(held(issuer));
        } else {
            (one.retired || keeps_devices_out() ? refused_ : accepted_).push_back(held(issuer));
        }
        if (peers == Peers::kDevices) {
            std::ranges::move(chain, std::back_inserter(chains_));
        }
    }
    for (const std::string& digits : trust.revoked) {
        Fingerprint fingerprint{};
        const std::string bytes = from_hex(digits).value_or("");
        if (peers != Peers::kNodes && bytes.size() == fingerprint.size()) {
            std::ranges::copy(bytes, fingerprint.begin());
            revoked_.insert(short_hash_of(fingerprint));
        }
    }
}

bool ClusterRules::refuses_authority(X509* authority) const {
    return is_key_among(authority, refused_) ||
           (keeps_devices_out() && is_made_as_issuer(authority));
}

bool ClusterRules::accepts_issuer(const X509* authority) const {
    return is_key_among(authority, accepted_);
}

bool ClusterRules::is_enrolled(const X509* certificate, const X509* issuer) const {
    return accepts_issuer(issuer) && has_uri_under(certificate, kEnrolledUri);
}

Objection ClusterRules::judge(X509* certificate, const Issuers& issuers) const {
    X509* refused = refuses_authority(certificate) ? certificate : nullptr;
    for (const CertificatePtr& one : issuers) {
        refused = refuses_authority(one.get()) ? one.get() : refused;
    }
    if (refused != nullptr) {
        const std::string name = name_text(X509_get_subject_name(refused));
        return keeps_devices_out()
                   ? Objection{X509_V_ERR_CERT_REJECTED,
                               "CA " + name + " signs for devices; get a certificate of another CA"}
                   : Objection{X509_V_ERR_CERT_REVOKED, "issuer " + name + " is retired"};
    }
    if (keeps_devices_out() &&
        (has_uri_under(certificate, kEnrolledUri) || has_uri_under(certificate, kClaimUri))) {
        return {X509_V_ERR_CERT_REJECTED,
                "it is a device's or a claim, which only listeners accept, subject " +
                    name_text(X509_get_subject_name(certificate))};
    }
    // Else a thief of the issuer's key could pass for another CA, whose names need no record.
    if (peers_ == Peers::kDevices && !issuers.empty() && is_made_as_issuer(issuers.front().get()) &&
        !has_uri_under(certificate, kEnrolledUri)) {
        return {X509_V_ERR_CERT_REJECTED,
                "no hub has issued it, although its issuer signs only for hubs, subject " +
                    name_text(X509_get_subject_name(certificate))};
    }
    if (!revoked_.empty() &&
        (is_revoked(short_hash_of(fingerprint_of(certificate))) ||
         is_revoked(twin_hash_of(certificate, curve_order_of(issuers).get())))) {
        return {X509_V_ERR_CERT_REVOKED, "`causeway revocation list` names serial " +
                                             serial_of(certificate) + ", issuer " +
                                             name_text(X509_get_issuer_name(certificate))};
    }
    return {};
}

std::uint64_t short_hash_of(const Fingerprint& fingerprint) {
    std::uint64_t hash = 0;
    std::memcpy(&hash, fingerprint.data(), sizeof(hash));
    return hash | 1U;
}

Owned<BIGNUM, BN_free> curve_order_of(const Issuers& issuers) {
    const EVP_PKEY* key = issuers.empty() ? nullptr : X509_get0_pubkey(issuers.front().get());
    BIGNUM* order = nullptr;
    if (key != nullptr && EVP_PKEY_get_base_id(key) == EVP_PKEY_EC) {
        EVP_PKEY_get_bn_param(key, OSSL_PKEY_PARAM_EC_ORDER, &order);
    }
    return Owned<BIGNUM, BN_free>(order);
}

// A certificate is a SEQUENCE that ends with its signature, «RFC 5280» §4.1.
std::uint64_t twin_hash_of(const X509* certificate, const BIGNUM* order) {
    const ASN1_BIT_STRING* signature = nullptr;
    X509_get0_signature(&signature, nullptr, certificate);
    const std::string other = order == nullptr ? "" : twin_signature(signature, order);
    if (other.empty()) {
        return 0;
    }
    const std::string der = encoding_of<i2d_X509>(certificate);
    const auto* content = reinterpret_cast<const unsigned char*>(der.data());
    long size = 0;
    int ignored = 0;
    ASN1_get_object(&content, &size, &ignored, &ignored, static_cast<long>(der.size()));
    const std::string unchanged(content, content + size - i2d_ASN1_BIT_STRING(signature, nullptr));
    const std::string twin =
        der_object(1, V_ASN1_SEQUENCE, unchanged + der_object(0, V_ASN1_BIT_STRING, '\0' + other));
    Fingerprint fingerprint{};
    CW_CHECK(EVP_Digest(twin.data(), twin.size(), fingerprint.data(), nullptr, EVP_sha256(),
                        nullptr) == 1);
    return short_hash_of(fingerprint);
}

Result<> check_issuer_apart(const std::string& chain_pem, std::span<const std::string> files) {
    const CertificatePtr issuer = parse_certificate(chain_pem);
    if (issuer == nullptr) {
        return fail("an issuer's certificate cannot be read; copy its file again");
    }
    for (const std::string& path : files) {
        const auto all =
            path.empty() ? std::vector<CertificatePtr>() : read_certificates(path, "certificate");
        if (!all) {
            return tl::unexpected(all.error());
        }
        for (const CertificatePtr& one : *all) {
            if (!is_or_is_signed_by(one.get(), issuer.get())) {
                continue;
            }
            return fail(
                "issuer " + name_text(X509_get_subject_name(issuer.get())) +
                (have_same_key(one.get(), issuer.get())
                     ? " is in "
                     : " has signed " + name_text(X509_get_subject_name(one.get())) + " in ") +
                path +
                ", but links and the API refuse all that an issuer signs; give devices a "
                "CA of their own, for example with: causeway cert init-issuer");
        }
    }
    return {};
}

}  // namespace causeway::certs
