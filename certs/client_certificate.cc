#include "certs/client_certificate.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <cstddef>
#include <ctime>
#include <string>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "certs/openssl.h"
#include "certs/tickets.h"
#include "certs/trust.h"
#include "core/base/check.h"

namespace causeway::certs {
namespace {

// That a thread can find again. It forgets all at the limit, which costs one more of each.
constexpr std::size_t kLineagesMax = 1'024;

CertificatePtr held(X509* certificate) {
    CW_CHECK(X509_up_ref(certificate) == 1);
    return CertificatePtr(certificate);
}

void append_part(const unsigned char* bytes, std::size_t size, std::string& key) {
    key.append(std::to_string(size)).append(":").append(bytes, bytes + size);
}

void append_fingerprint(const X509* certificate, std::string& key) {
    const Fingerprint fingerprint = fingerprint_of(certificate);
    append_part(fingerprint.data(), fingerprint.size(), key);
}

// Equal for two certificates only if the question who has issued them has the same answer for both.
std::string lineage_key(X509* leaf, const STACK_OF(X509) * chain, SslContext* made_by) {
    std::string key = std::to_string(reinterpret_cast<std::uintptr_t>(made_by)) + " " +
                      std::to_string(X509_get_signature_nid(leaf)) +
                      (chain == nullptr ? " resumed " : " verified ");
    const unsigned char* issuer = nullptr;
    std::size_t issuer_size = 0;
    CW_CHECK(X509_NAME_get0_der(X509_get_issuer_name(leaf), &issuer, &issuer_size) == 1);
    append_part(issuer, issuer_size, key);
    if (const int at = X509_get_ext_by_NID(leaf, NID_authority_key_identifier, -1); at >= 0) {
        const ASN1_OCTET_STRING* id = X509_EXTENSION_get_data(X509_get_ext(leaf, at));
        append_part(ASN1_STRING_get0_data(id), static_cast<std::size_t>(ASN1_STRING_length(id)),
                    key);
    }
    key += '/';
    for (int i = 1; i < sk_X509_num(chain); ++i) {
        append_fingerprint(sk_X509_value(chain, i), key);
    }
    if (chain == nullptr && X509_get0_authority_key_id(leaf) == nullptr) {
        const ContextExtra* extra = extra_of(made_by);
        const X509* signer = extra == nullptr ? nullptr : trusted_issuer_of(*extra, leaf);
        append_fingerprint(signer != nullptr ? signer : leaf, key);
    }
    return key;
}

}  // namespace

struct ClientCertificate::Lineage {
    static std::shared_ptr<const Lineage> of(X509* leaf, const STACK_OF(X509) * chain,
                                             SslContext* made_by) {
        thread_local absl::flat_hash_map<std::string, std::weak_ptr<const Lineage>> known;
        if (known.size() >= kLineagesMax) {
            known.clear();
        }
        std::weak_ptr<const Lineage>& place = known[lineage_key(leaf, chain, made_by)];
        if (auto found = place.lock()) {
            return found;
        }
        auto made = std::make_shared<Lineage>();
        CW_CHECK(SSL_CTX_up_ref(made_by) == 1);
        made->context.reset(made_by);
        made->sibling = held(leaf);
        for (int i = 1; i < sk_X509_num(chain); ++i) {
            made->above.push_back(held(sk_X509_value(chain, i)));
        }
        made->resumed = chain == nullptr;
        place = made;
        return made;
    }

    // Of the handshake. Held, so that no later one can have its address.
    std::unique_ptr<SSL_CTX, Freer<SSL_CTX_free>> context;
    CertificatePtr sibling;  // The first one that came. It is only asked who has issued it.
    std::vector<CertificatePtr> above;  // As they were verified.
    bool resumed = false;               // Those above are not known.
};

void ClientCertificate::FreeSerial::operator()(asn1_string_st* serial) const {
    ASN1_INTEGER_free(serial);
}

ClientCertificate::ClientCertificate(x509_st* leaf, const stack_st_X509* chain, SslContext* made_by)
    : lineage_(Lineage::of(leaf, chain, made_by)),
      serial_(ASN1_INTEGER_dup(X509_get0_serialNumber(leaf))),
      fingerprint_(fingerprint_of(leaf)),
      end_s_(static_cast<std::uint64_t>(
          std::max<std::int64_t>(seconds_of(X509_get0_notAfter(leaf)), 0))) {
    CW_CHECK(serial_ != nullptr);
}

bool ClientCertificate::trusted_by(SslContext* context) const {
    if (lineage_->context.get() == context || SSL_CTX_get_verify_mode(context) == SSL_VERIFY_NONE) {
        return true;
    }
    const ContextExtra* extra = extra_of(context);
    if (extra == nullptr || revoked(extra->crls, lineage_->sibling.get(), serial_.get())) {
        return false;
    }
    if (lineage_->resumed) {
        return trusted_issuer_of(*extra, lineage_->sibling.get()) != nullptr;
    }
    const std::vector<CertificatePtr>& above = lineage_->above;
    const auto is_revoked = [&](const CertificatePtr& one) {
        return revoked(extra->crls, one.get());
    };
    const auto is_in_chain = [&](const Trusted& authority) {
        return authority.fingerprint == fingerprint_ ||
               std::any_of(above.begin(), above.end(), [&](const CertificatePtr& one) {
                   return X509_cmp(authority.certificate.get(), one.get()) == 0;
               });
    };
    return std::none_of(above.begin(), above.end(), is_revoked) &&
           std::any_of(extra->trusted.begin(), extra->trusted.end(), is_in_chain);
}

bool ClientCertificate::expired() const {
    return end_s_ <= static_cast<std::uint64_t>(std::time(nullptr));
}

void ClientCertificate::stop_resuming(SslContext* context) const {
    refuse_tickets_of(context, fingerprint_);
}

}  // namespace causeway::certs
