// Judges a peer's chain: OpenSSL verifies it, and then each certificate is looked up in the
// revocation lists. See trust.h. Runs in handshakes, on any thread.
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

int verify_chain(X509_STORE_CTX* verified, void* argument) {
    auto& extra = *static_cast<ContextExtra*>(argument);
    auto* ssl = static_cast<SSL*>(
        X509_STORE_CTX_get_ex_data(verified, SSL_get_ex_data_X509_STORE_CTX_idx()));
    X509* leaf = X509_STORE_CTX_get0_cert(verified);
    std::string seen;
    if (X509_verify_cert(verified) == 1) {
        Issuers issuers = issuers_in(X509_STORE_CTX_get0_chain(verified));
        Objection objection = judge_by_lists(extra, leaf, issuers);
        if (objection.error == X509_V_OK) {
            if (issuers.size() > 1) {
                remember_sent(extra, std::move(issuers));
            }
            return 1;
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

// A chain ends at the first certificate that stands in the CA file. What the lists say of that one
// was looked at when the context was made.
Objection judge_by_lists(const ContextExtra& extra, X509* certificate, const Issuers& issuers) {
    X509* below = certificate;
    for (const CertificatePtr& issuer : issuers) {
        if (const ListInForce* list = find_revocation(extra.lists, below, issuer.get())) {
            const std::string which =
                below == certificate ? "" : "CA " + name_text(X509_get_subject_name(below)) + ", ";
            return {X509_V_ERR_CERT_REVOKED, list->origin + " names " + which + "serial " +
                                                 serial_of(below) + ", issuer " +
                                                 name_text(X509_get_issuer_name(below))};
        }
        if (extra.crl_required) {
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
