// Judges a peer's chain: OpenSSL verifies it, and then each certificate is looked up in the
// cluster's rules and the revocation lists. See trust.h. Runs in handshakes, on any thread.
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "certs/trust.h"
#include "core/base/check.h"

namespace causeway::certs {
namespace {

// The clients of a chain beyond these cannot resume sessions.
constexpr std::size_t kSentChainsMax = 1'024;

Issuers copy_of(const Issuers& issuers) {
    Issuers copy;
    for (const CertificatePtr& one : issuers) {
        copy.push_back(held(one.get()));
    }
    return copy;
}

// For a certificate whose signature is known to be good.
bool is_issuer_of(X509* authority, X509* certificate) {
    // Without a key id the name may be that of another CA.
    return X509_get0_authority_key_id(certificate) != nullptr
               ? X509_check_issued(authority, certificate) == X509_V_OK
               : has_signed(authority, certificate);
}

const Trusted* find_trusted(const ContextExtra& extra, const X509* certificate) {
    const auto found = std::ranges::find_if(extra.trusted, [&](const Trusted& one) {
        return X509_cmp(one.certificate.get(), certificate) == 0;
    });
    return found == extra.trusted.end() ? nullptr : &*found;
}

void remember_sent(ContextExtra& extra, Issuers issuers) {
    const std::lock_guard lock(extra.sent_mutex);
    const auto is_same = [&](const Issuers& known) {
        return X509_cmp(known.front().get(), issuers.front().get()) == 0;
    };
    if (extra.sent.size() < kSentChainsMax && std::ranges::none_of(extra.sent, is_same)) {
        extra.sent.push_back(std::move(issuers));
    }
}

// What OpenSSL has objected to, with the most telling part first.
std::string seen_in(X509_STORE_CTX* verified) {
    X509* certificate = X509_STORE_CTX_get_current_cert(verified);
    if (certificate == nullptr) {
        return {};
    }
    const std::string subject = name_text(X509_get_subject_name(certificate));
    const std::string issuer = "issuer " + name_text(X509_get_issuer_name(certificate));
    const std::string who = X509_STORE_CTX_get_error_depth(verified) == 0 ? "it" : "CA " + subject;
    switch (X509_STORE_CTX_get_error(verified)) {
        case X509_V_ERR_CERT_HAS_EXPIRED:
            return who + " ended on " + date_text(X509_get0_notAfter(certificate)) + ", " + issuer;
        case X509_V_ERR_CERT_NOT_YET_VALID:
            return who + " begins on " + date_text(X509_get0_notBefore(certificate)) + ", " +
                   issuer;
        case X509_V_ERR_EE_KEY_TOO_SMALL:
        case X509_V_ERR_CA_KEY_TOO_SMALL:
            return who + " has a key of " +
                   std::to_string(EVP_PKEY_get_bits(X509_get0_pubkey(certificate))) + " bits, " +
                   issuer;
        default:
            return issuer + ", subject " + subject;
    }
}

// Where a session holds the certificate that it has refused, which OpenSSL would drop.
int refused_index() {
    static const int index = SSL_get_ex_new_index(
        0, nullptr, nullptr, nullptr, [](void*, void* kept, CRYPTO_EX_DATA*, int, long, void*) {
            X509_free(static_cast<X509*>(kept));
        });
    return index;
}

struct FreeStack {
    void operator()(STACK_OF(X509) * stack) const { sk_X509_free(stack); }
};
using StackPtr = std::unique_ptr<STACK_OF(X509), FreeStack>;  // It owns no certificates.

// `sent`, which may be null, and then the chains of the cluster's issuers.
StackPtr with_cluster_chains(const STACK_OF(X509) * sent, const ClusterRules& cluster) {
    StackPtr all(sent == nullptr ? sk_X509_new_null() : sk_X509_dup(sent));
    for (const CertificatePtr& one : cluster.chains()) {
        CW_CHECK(sk_X509_push(all.get(), one.get()) > 0);
    }
    return all;
}

// What the steps of one X509_verify_cert() share.
struct Verification {
    const ContextExtra& extra;
    SSL* ssl;
    X509_STORE_CTX_verify_fn check_signatures_and_dates;  // OpenSSL's

    static const Verification& of(const X509_STORE_CTX* verified) {
        return *static_cast<const Verification*>(X509_STORE_CTX_get_app_data(verified));
    }
};

// Whether exactly these CAs were verified before, and are all between their dates now.
bool has_known_issuers(const ContextExtra& extra, const STACK_OF(X509) * chain) {
    const Issuers issuers = issuers_in(chain);
    const auto is_valid = [](const CertificatePtr& one) {
        return X509_cmp_current_time(X509_get0_notBefore(one.get())) < 0 &&
               X509_cmp_current_time(X509_get0_notAfter(one.get())) > 0;
    };
    const auto is_same = [](const CertificatePtr& one, const CertificatePtr& other) {
        return X509_cmp(one.get(), other.get()) == 0;
    };
    if (!std::ranges::all_of(issuers, is_valid)) {
        return false;
    }
    const std::lock_guard lock(extra.sent_mutex);
    return std::ranges::any_of(extra.sent, [&](const Issuers& known) {
        return std::ranges::equal(known, issuers, is_same);
    });
}

// Hides the upper part of a known chain from the one step of OpenSSL that checks signatures and
// dates. Its other steps, which check purposes, path lengths, names and key sizes, see all of it.
int check_new_signatures(X509_STORE_CTX* verified) {
    const Verification& verification = Verification::of(verified);
    STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(verified);
    std::vector<X509*> hidden;
    if (sk_X509_num(chain) > 2 && has_known_issuers(verification.extra, chain)) {
        while (sk_X509_num(chain) > 2) {
            hidden.push_back(sk_X509_pop(chain));
        }
    }
    const int good = verification.check_signatures_and_dates(verified);
    for (; !hidden.empty(); hidden.pop_back()) {
        CW_CHECK(sk_X509_push(chain, hidden.back()) > 0);
    }
    return good;
}

// OpenSSL calls it for each fault, and goes on with its other checks if that one is forgiven.
int forgive_ended_enrolled(int good, X509_STORE_CTX* verified) {
    const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(verified);
    if (good != 0 || X509_STORE_CTX_get_error(verified) != X509_V_ERR_CERT_HAS_EXPIRED ||
        X509_STORE_CTX_get_error_depth(verified) != 0 || sk_X509_num(chain) < 2) {
        return good;
    }
    const Verification& verification = Verification::of(verified);
    if (!verification.extra.cluster.is_enrolled(sk_X509_value(chain, 0), sk_X509_value(chain, 1))) {
        return 0;
    }
    X509_STORE_CTX_set_error(verified, X509_V_OK);
    SSL_set_num_tickets(verification.ssl, 0);  // No session of an ended certificate is resumed.
    return 1;
}

bool has_good_chain(X509_STORE_CTX* verified, const ContextExtra& extra, SSL* ssl) {
    Verification verification{extra, ssl, X509_STORE_CTX_get_verify(verified)};
    CW_CHECK(X509_STORE_CTX_set_app_data(verified, &verification) == 1);
    X509_STORE_CTX_set_verify(verified, check_new_signatures);
    if (extra.admits_ended_enrolled) {
        X509_STORE_CTX_set_verify_cb(verified, forgive_ended_enrolled);
    }
    STACK_OF(X509)* sent = X509_STORE_CTX_get0_untrusted(verified);
    const StackPtr untrusted = with_cluster_chains(sent, extra.cluster);
    X509_STORE_CTX_set0_untrusted(verified, untrusted.get());
    const bool good = X509_verify_cert(verified) == 1;
    X509_STORE_CTX_set0_untrusted(verified, sent);
    return good;
}

// Whether the chain has failed only because it leads to no CA that is trusted.
bool lacks_only_a_ca(const X509_STORE_CTX* verified, const X509* leaf) {
    const int error = X509_STORE_CTX_get_error(verified);
    return (error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
            error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT ||
            error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN) &&
           X509_cmp_current_time(X509_get0_notBefore(leaf)) < 0 &&
           X509_cmp_current_time(X509_get0_notAfter(leaf)) > 0;
}

int verify_chain(X509_STORE_CTX* verified, void* argument) {
    auto& extra = *static_cast<ContextExtra*>(argument);
    auto* ssl = static_cast<SSL*>(
        X509_STORE_CTX_get_ex_data(verified, SSL_get_ex_data_X509_STORE_CTX_idx()));
    X509* leaf = X509_STORE_CTX_get0_cert(verified);
    std::string seen;
    if (has_good_chain(verified, extra, ssl)) {
        Issuers issuers = issuers_in(X509_STORE_CTX_get0_chain(verified));
        Objection objection = judge_peer(extra, leaf, issuers);
        if (objection.error == X509_V_OK) {
            if (issuers.size() > 1) {
                remember_sent(extra, std::move(issuers));
            }
            return 1;
        }
        X509_STORE_CTX_set_error(verified, objection.error);
        seen = std::move(objection.seen);
    } else if (extra.admits_unknown_cas && lacks_only_a_ca(verified, leaf) &&
               !has_list_of_issuer(extra, leaf)) {  // A revoked client must not hide its CA.
        Objection objection = extra.cluster.judge(leaf, {});
        if (objection.error == X509_V_OK) {
            SSL_set_num_tickets(ssl, 0);  // Only a session with a known CA is resumed.
            ERR_clear_error();
            return 1;  // The error stays in the session, which so counts as not verified.
        }
        X509_STORE_CTX_set_error(verified, objection.error);
        seen = std::move(objection.seen);
    } else {
        seen = seen_in(verified);
    }
    if (SSL_get_ex_data(ssl, refused_index()) == nullptr &&
        SSL_set_ex_data(ssl, refused_index(), leaf) == 1) {
        X509_up_ref(leaf);
    }
    // io::TlsSession reports the first error of the queue, with its text.
    ERR_clear_error();
    ERR_raise_data(ERR_LIB_SSL, SSL_R_CERTIFICATE_VERIFY_FAILED, "%s", seen.c_str());
    return 0;
}

Objection unless_current(std::int64_t until_s, const char* relation, const X509* authority) {
    if (until_s > std::time(nullptr)) {
        return {};
    }
    return {until_s <= 0 ? X509_V_ERR_UNABLE_TO_GET_CRL : X509_V_ERR_CRL_HAS_EXPIRED,
            relation + name_text(X509_get_subject_name(authority))};
}

}  // namespace

Issuers issuers_in(const STACK_OF(X509) * chain) {
    Issuers issuers;
    for (int i = 1; i < sk_X509_num(chain); ++i) {
        issuers.push_back(held(sk_X509_value(chain, i)));
    }
    return issuers;
}

std::vector<X509*> learn_cluster_issuers(ContextExtra& extra, X509_STORE* store) {
    const StackPtr untrusted = with_cluster_chains(nullptr, extra.cluster);
    std::vector<X509*> learned;
    for (const CertificatePtr& issuer : extra.cluster.accepted()) {
        const Owned<X509_STORE_CTX, X509_STORE_CTX_free> verified(X509_STORE_CTX_new());
        CW_CHECK(verified != nullptr &&
                 X509_STORE_CTX_init(verified.get(), store, issuer.get(), untrusted.get()) == 1);
        X509_STORE_CTX_set_flags(verified.get(), X509_V_FLAG_NO_CHECK_TIME);  // Handshakes do that.
        if (find_trusted(extra, issuer.get()) == nullptr && X509_verify_cert(verified.get()) == 1) {
            Issuers chain = issuers_in(X509_STORE_CTX_get0_chain(verified.get()));
            chain.insert(chain.begin(), held(issuer.get()));
            remember_sent(extra, std::move(chain));
            learned.push_back(issuer.get());
        }
    }
    ERR_clear_error();
    return learned;
}

bool has_list_of_issuer(const ContextExtra& extra, const X509* certificate) {
    return std::ranges::any_of(extra.lists, [certificate](const ListInForce& one) {
        return X509_NAME_cmp(one.list->issuer(), X509_get_issuer_name(certificate)) == 0;
    });
}

// A chain ends at the first certificate that stands in the CA file. What the lists say of that one
// was looked at when the context was made.
Objection judge_peer(const ContextExtra& extra, X509* certificate, const Issuers& issuers) {
    if (Objection objection = extra.cluster.judge(certificate, issuers);
        objection.error != X509_V_OK) {
        return objection;
    }
    X509* below = certificate;
    for (const CertificatePtr& issuer : issuers) {
        if (const ListInForce* list = find_revocation(extra.lists, below, issuer.get())) {
            const std::string which =
                below == certificate ? "" : "CA " + name_text(X509_get_subject_name(below)) + ", ";
            return {X509_V_ERR_CERT_REVOKED, list->origin + " names " + which + "serial " +
                                                 serial_of(below) + ", issuer " +
                                                 name_text(X509_get_issuer_name(below))};
        }
        // The registry decides on an enrolled certificate.
        if (extra.crl_required &&
            (below != certificate || !extra.cluster.is_enrolled(below, issuer.get()))) {
            Objection late = unless_current(listed_until(extra.lists, issuer.get(), below),
                                            "issuer ", issuer.get());
            if (late.error != X509_V_OK) {
                return late;
            }
        }
        below = issuer.get();
    }
    if (!extra.crl_required) {
        return {};
    }
    const Trusted* last = find_trusted(extra, below);
    if (last != nullptr && last->root && issuers.empty()) {
        return unless_current(last->listed_until_s, "issuer ", below);
    }
    return unless_current(last == nullptr ? 0 : last->vouched_until_s, "a CA above ", below);
}

std::optional<Issuers> issuers_of(const ContextExtra& extra, X509* certificate) {
    Issuers found;
    for (const Trusted& one : extra.trusted) {
        if (X509_cmp(one.certificate.get(), certificate) != 0 &&
            is_issuer_of(one.certificate.get(), certificate)) {
            found.push_back(held(one.certificate.get()));
            return found;
        }
    }
    const std::lock_guard lock(extra.sent_mutex);
    for (const Issuers& known : extra.sent) {
        if (is_issuer_of(known.front().get(), certificate)) {
            return copy_of(known);
        }
    }
    return find_trusted(extra, certificate) != nullptr ? std::optional(std::move(found))
                                                       : std::nullopt;
}

void verify_peers(SSL_CTX* context, int mode) {
    ContextExtra* extra = extra_of(context);
    CW_CHECK(extra != nullptr);
    SSL_CTX_set_verify(context, mode, nullptr);
    SSL_CTX_set_cert_verify_callback(context, verify_chain, extra);
}

const x509_st* shown_certificate(const ssl_st* session) {
    const X509* taken = SSL_get0_peer_certificate(session);
    return taken != nullptr ? taken
                            : static_cast<const X509*>(SSL_get_ex_data(session, refused_index()));
}

}  // namespace causeway::certs
