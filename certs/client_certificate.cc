#include "certs/client_certificate.h"

#include <openssl/x509v3.h>

#include <algorithm>
#include <cstddef>
#include <ctime>
#include <string>
#include <utility>

#include <absl/container/flat_hash_map.h>

#include "certs/openssl.h"
#include "certs/tickets.h"
#include "certs/trust.h"
#include "core/base/check.h"
#include "core/base/digits.h"

namespace causeway::certs {
namespace {

// That a thread can find again. It forgets all at the limit, which costs one more of each.
constexpr std::size_t kLineagesMax = 1'024;

void append_part(const unsigned char* bytes, std::size_t size, std::string& key) {
    key.append(std::to_string(size)).append(":").append(bytes, bytes + size);
}

// Equal for two certificates only if the question who has issued them has the same answer for both.
std::string lineage_key(X509* leaf, const Issuers& above, std::uint64_t context_id) {
    std::string key = std::to_string(context_id) + " ";
    const unsigned char* issuer = nullptr;
    std::size_t issuer_size = 0;
    CW_CHECK(X509_NAME_get0_der(X509_get_issuer_name(leaf), &issuer, &issuer_size) == 1);
    append_part(issuer, issuer_size, key);
    if (const ASN1_OCTET_STRING* id = X509_get0_authority_key_id(leaf)) {
        append_part(ASN1_STRING_get0_data(id), static_cast<std::size_t>(ASN1_STRING_length(id)),
                    key);
    }
    key += '/';
    for (const CertificatePtr& one : above) {
        const Fingerprint fingerprint = fingerprint_of(one.get());
        append_part(fingerprint.data(), fingerprint.size(), key);
    }
    return key;
}

// A CA's certificate may be made anew, or be signed by another CA too.
bool is_same_authority(const X509* one, const X509* other) {
    return X509_subject_name_cmp(one, other) == 0 && have_same_key(one, other);
}

}  // namespace

struct ClientCertificate::Lineage {
    static std::shared_ptr<const Lineage> of(X509* leaf, const STACK_OF(X509) * chain,
                                             SslContext* made_by) {
        thread_local absl::flat_hash_map<std::string, std::weak_ptr<const Lineage>> known;
        if (known.size() >= kLineagesMax) {
            known.clear();
        }
        const ContextExtra* extra = extra_of(made_by);
        CW_CHECK(extra != nullptr);
        Issuers above =
            chain != nullptr ? issuers_in(chain) : issuers_of(*extra, leaf).value_or(Issuers());
        std::weak_ptr<const Lineage>& place = known[lineage_key(leaf, above, extra->id)];
        if (auto found = place.lock()) {
            return found;
        }
        auto made = std::make_shared<Lineage>();
        made->context_id = extra->id;
        made->sibling = held(leaf);
        for (const CertificatePtr& one : above) {
            const Fingerprint fingerprint = fingerprint_of(one.get());
            made->authorities.push_back(
                to_hex(std::string(fingerprint.begin(), fingerprint.end())));
        }
        made->curve_order = curve_order_of(above);
        made->above = std::move(above);
        place = made;
        return made;
    }

    std::uint64_t context_id = 0;  // of the handshake
    CertificatePtr sibling;        // The first one that came. It is only asked who has issued it.
    Issuers above;
    std::vector<std::string> authorities;  // the fingerprints of `above`
    Owned<BIGNUM, BN_free> curve_order;
};

void ClientCertificate::FreeSerial::operator()(asn1_string_st* serial) const {
    ASN1_INTEGER_free(serial);
}

ClientCertificate::ClientCertificate(x509_st* leaf, const stack_st_X509* chain, SslContext* made_by)
    : lineage_(Lineage::of(leaf, chain, made_by)),
      serial_(ASN1_INTEGER_dup(X509_get0_serialNumber(leaf))),
      fingerprint_(fingerprint_of(leaf)),
      twin_hash_(twin_hash_of(leaf, lineage_->curve_order.get())),
      end_s_(static_cast<std::uint64_t>(
          std::max<std::int64_t>(seconds_of(X509_get0_notAfter(leaf)), 0))) {
    CW_CHECK(serial_ != nullptr);
}

bool ClientCertificate::trusted_by(SslContext* context, bool needs_ca) const {
    const ContextExtra* extra = extra_of(context);
    CW_CHECK(extra != nullptr);
    if (lineage_->context_id == extra->id || SSL_CTX_get_verify_mode(context) == SSL_VERIFY_NONE) {
        return true;
    }
    const ClusterRules& cluster = extra->cluster;
    if (cluster.is_revoked(short_hash_of(fingerprint_)) || cluster.is_revoked(twin_hash_)) {
        return false;
    }
    if (!needs_ca) {
        return !has_list_of_issuer(*extra, lineage_->sibling.get());
    }
    const Issuers& above = lineage_->above;
    for (std::size_t i = 0; i < above.size(); ++i) {
        X509* below = i == 0 ? lineage_->sibling.get() : above[i - 1].get();
        if (cluster.refuses_authority(above[i].get()) ||
            find_revocation(extra->lists, below, above[i].get(),
                            i == 0 ? serial_.get() : nullptr) != nullptr) {
            return false;
        }
    }
    return std::ranges::any_of(extra->trusted, [&](const Trusted& authority) {
        return authority.fingerprint == fingerprint_ ||
               std::ranges::any_of(above, [&](const CertificatePtr& one) {
                   return is_same_authority(authority.certificate.get(), one.get());
               });
    });
}

std::shared_ptr<const std::vector<std::string>> ClientCertificate::authorities() const {
    return {lineage_, &lineage_->authorities};
}

bool ClientCertificate::expired() const {
    return end_s_ <= static_cast<std::uint64_t>(std::time(nullptr));
}

void ClientCertificate::stop_resuming(SslContext* context) const {
    refuse_tickets_of(context, fingerprint_);
}

}  // namespace causeway::certs
