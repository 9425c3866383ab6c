// Whom a context trusts, and what revocation lists say of them; see trust.h and context.h.
#include <openssl/x509v3.h>

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "certs/trust.h"

namespace causeway::certs {
namespace {

constexpr std::int64_t kRevoked = -1;
constexpr std::int64_t kNoEnd = std::numeric_limits<std::int64_t>::max();

// A request for a certificate must fit one record, because Mbed TLS cannot join a message from
// several, and small devices have room for 4 KiB. A request without names asks for any certificate.
constexpr std::size_t kAnnouncedBytesMax = 3 << 10;

Trusted standing_alone(CertificatePtr certificate, std::span<const ListInForce> lists) {
    Trusted one;
    X509* raw = certificate.get();
    one.fingerprint = fingerprint_of(raw);
    one.root = (X509_get_extension_flags(raw) & EXFLAG_SS) != 0;
    one.listed_until_s = listed_until(lists, raw, nullptr);
    // Nobody vouches for a device's certificate but its CA.
    one.vouched_until_s = one.root || X509_check_ca(raw) != 0 ? kNoEnd : 0;
    one.certificate = std::move(certificate);
    return one;
}

// Effect: those that others of the file have signed are vouched for by these and their lists alone.
void look_above(std::vector<Trusted>& all, std::span<const ListInForce> lists) {
    std::vector<std::vector<const Trusted*>> above(all.size());
    for (std::size_t i = 0; i < all.size(); ++i) {
        X509* certificate = all[i].certificate.get();
        X509* issuer = all[i].root ? certificate : nullptr;
        for (const Trusted& other : all) {
            if (&other != &all[i] && !all[i].root &&
                has_signed(other.certificate.get(), certificate)) {
                above[i].push_back(&other);
                all[i].vouched_until_s = kNoEnd;
                issuer = other.certificate.get();
            }
        }
        if (find_revocation(lists, certificate, issuer) != nullptr) {
            all[i].vouched_until_s = kRevoked;
        }
    }
    // Each round only lowers them, to a value that is there already: it ends, whoever signed whom.
    for (bool changed = true; changed;) {
        changed = false;
        for (std::size_t i = 0; i < all.size(); ++i) {
            std::int64_t best = above[i].empty() ? kNoEnd : kRevoked;
            for (const Trusted* other : above[i]) {
                best = std::max(best, std::min(other->vouched_until_s, other->listed_until_s));
            }
            changed = changed || best < all[i].vouched_until_s;
            all[i].vouched_until_s = std::min(all[i].vouched_until_s, best);
        }
    }
}

// Of several CAs with one name OpenSSL takes one that fits, and a certificate without an authority
// key id fits each. Then who has signed it decides; of several the one that ends last.
int find_signer(X509** issuer, X509_STORE_CTX* context, X509* certificate) {
    const int found = X509_STORE_CTX_get1_issuer(issuer, context, certificate);
    if (found != 1 || has_signed(*issuer, certificate)) {
        return found;
    }
    X509* best = nullptr;
    STACK_OF(X509)* named = X509_STORE_CTX_get1_certs(context, X509_get_issuer_name(certificate));
    for (int i = 0; i < sk_X509_num(named); ++i) {
        X509* one = sk_X509_value(named, i);
        if (has_signed(one, certificate) &&
            (best == nullptr ||
             ASN1_TIME_compare(X509_get0_notAfter(one), X509_get0_notAfter(best)) > 0)) {
            best = one;
        }
    }
    if (best != nullptr && X509_up_ref(best) == 1) {
        X509_free(*issuer);
        *issuer = best;
    }
    sk_X509_pop_free(named, X509_free);
    return found;
}

bool share_a_name(const std::vector<Trusted>& all) {
    std::set<unsigned long> names;
    return std::any_of(all.begin(), all.end(), [&](const Trusted& one) {
        return !names.insert(X509_subject_name_hash(one.certificate.get())).second;
    });
}

// Go and Java show a certificate only if one of these has signed a part of their chain.
Result<> announce(SSL_CTX* context, const std::vector<Trusted>& trusted, std::vector<X509*> all) {
    for (const Trusted& one : trusted) {
        all.push_back(one.certificate.get());
    }
    std::size_t size = 0;
    for (const X509* one : all) {
        size += 2 + static_cast<std::size_t>(i2d_X509_NAME(X509_get_subject_name(one), nullptr));
    }
    for (X509* one : all) {
        if (size <= kAnnouncedBytesMax && SSL_CTX_add_client_CA(context, one) != 1) {
            return fail("cannot set up TLS: " + openssl_reason());
        }
    }
    return {};
}

}  // namespace

Result<> trust(SSL_CTX* context, TrustRules rules) {
    auto all = read_certificates(rules.ca, "CA file");
    if (!all) {
        return tl::unexpected(all.error());
    }
    ContextExtra* extra = extra_of(context);
    if (extra == nullptr) {
        return fail("cannot set up TLS: out of memory");
    }
    extra->lists = std::move(rules.lists);
    extra->crl_required = rules.crl_required;
    extra->cluster = std::move(rules.cluster);
    extra->admits_ended_enrolled = rules.admits_ended_enrolled;
    extra->admits_unknown_cas = rules.admits_unknown_cas;
    for (ListInForce& one : extra->lists) {
        one.verified = std::ranges::any_of(*all, [&](const CertificatePtr& authority) {
            return one.list->is_signed_by(authority.get());
        });
    }
    std::vector<Trusted> trusted;
    for (CertificatePtr& one : *all) {
        trusted.push_back(standing_alone(std::move(one), extra->lists));
    }
    look_above(trusted, extra->lists);
    X509_STORE* store = SSL_CTX_get_cert_store(context);
    for (Trusted& one : trusted) {
        X509* certificate = one.certificate.get();
        if (one.vouched_until_s == kRevoked) {
            extra->revoked_names.push_back(common_name_of(X509_get_subject_name(certificate)));
            continue;
        }
        if (X509_STORE_add_cert(store, certificate) != 1) {
            return fail("cannot use " + name_text(X509_get_subject_name(certificate)) +
                        " of CA file " + rules.ca + ": " + openssl_reason());
        }
        extra->trusted.push_back(std::move(one));
    }
    if (share_a_name(extra->trusted)) {  // else it would cost every handshake a signature
        X509_STORE_set_get_issuer(store, find_signer);
    }
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    std::vector<X509*> issuers = learn_cluster_issuers(*extra, store);
    return rules.announce ? announce(context, extra->trusted, std::move(issuers)) : Result<>();
}

void append_lists_due(SSL_CTX* context, std::int64_t now_s, std::vector<std::string>& lines) {
    const ContextExtra* extra = extra_of(context);
    if (extra == nullptr) {
        return;
    }
    for (const std::string& name : extra->revoked_names) {
        lines.push_back("CA " + name + " is revoked, or who signed it: nobody gets in by it");
    }
    for (const Trusted& authority : extra->trusted) {
        const std::string name = common_name_of(X509_get_subject_name(authority.certificate.get()));
        if (authority.listed_until_s == 0 &&
            extra->cluster.accepts_issuer(authority.certificate.get())) {
            continue;  // The registry decides on what it signs.
        }
        if (authority.listed_until_s == 0) {
            lines.push_back("CA " + name + " has no revocation list");
        } else if (authority.listed_until_s < now_s) {
            lines.push_back("the revocation list of CA " + name + " should have been made anew");
        }
    }
}

}  // namespace causeway::certs
