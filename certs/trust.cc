// Whom a context trusts, and what revocation lists say of them; see trust.h and context.h.
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <limits>
#include <set>
#include <utility>

#include "certs/trust.h"

namespace causeway::certs {
namespace {

constexpr std::int64_t kRevoked = -1;
constexpr std::int64_t kNoEnd = std::numeric_limits<std::int64_t>::max();

// Of two CAs with one name and their own numbers the key says which is meant, if both have it.
bool names_another_key(const X509_CRL* crl, X509* certificate) {
    auto* listed = static_cast<AUTHORITY_KEYID*>(
        X509_CRL_get_ext_d2i(crl, NID_authority_key_identifier, nullptr, nullptr));
    const ASN1_OCTET_STRING* own = X509_get0_authority_key_id(certificate);
    const bool another = listed != nullptr && listed->keyid != nullptr && own != nullptr &&
                         ASN1_OCTET_STRING_cmp(listed->keyid, own) != 0;
    AUTHORITY_KEYID_free(listed);
    return another;
}

bool has_signed(X509* issuer, X509* certificate) {
    const bool signed_it = X509_check_issued(issuer, certificate) == X509_V_OK &&
                           X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
    ERR_clear_error();
    return signed_it;
}

// Whether the list would name the certificate: it may be one of CAs only, of others only, or of one
// distribution point, «RFC 5280» §5.2.5. Null: any certificate.
bool speaks_of(const X509_CRL* crl, X509* certificate) {
    if (certificate == nullptr) {
        return true;
    }
    auto* scope = static_cast<ISSUING_DIST_POINT*>(
        X509_CRL_get_ext_d2i(crl, NID_issuing_distribution_point, nullptr, nullptr));
    if (scope == nullptr) {
        return true;
    }
    const bool authority = X509_check_ca(certificate) != 0;
    const bool elsewhere = scope->distpoint != nullptr &&
                           X509_get_ext_by_NID(certificate, NID_crl_distribution_points, -1) >= 0;
    const bool speaks = !elsewhere && scope->onlysomereasons == nullptr && scope->onlyattr <= 0 &&
                        scope->indirectCRL <= 0 &&
                        (authority ? scope->onlyuser : scope->onlyCA) <= 0;
    ISSUING_DIST_POINT_free(scope);
    return speaks;
}

// When the newest list of a CA, of those that speak of `certificate`, should be made anew; 0: it
// has none.
std::int64_t listed_until(const std::vector<CrlPtr>& crls, X509* authority,
                          X509* certificate = nullptr) {
    std::int64_t until = 0;
    for (const CrlPtr& crl : crls) {
        if (X509_NAME_cmp(X509_CRL_get_issuer(crl.get()), X509_get_subject_name(authority)) == 0 &&
            speaks_of(crl.get(), certificate) &&
            X509_CRL_verify(crl.get(), X509_get0_pubkey(authority)) == 1) {
            const ASN1_TIME* next = X509_CRL_get0_nextUpdate(crl.get());
            until = std::max(until, next == nullptr ? kNoEnd : seconds_of(next));
        }
    }
    ERR_clear_error();
    return until;
}

Trusted standing_alone(CertificatePtr certificate, const std::vector<CrlPtr>& crls) {
    Trusted one;
    X509* raw = certificate.get();
    one.fingerprint = fingerprint_of(raw);
    one.root = (X509_get_extension_flags(raw) & EXFLAG_SS) != 0;
    one.listed_until_s = listed_until(crls, raw);
    // Nobody vouches for a device's certificate but its CA.
    one.vouched_until_s = revoked(crls, raw)                    ? kRevoked
                          : one.root || X509_check_ca(raw) != 0 ? kNoEnd
                                                                : 0;
    one.certificate = std::move(certificate);
    return one;
}

// Effect: those that others of the file have signed are vouched for by these and their lists alone.
void look_above(std::vector<Trusted>& all) {
    std::vector<std::vector<const Trusted*>> above(all.size());
    for (std::size_t i = 0; i < all.size(); ++i) {
        for (const Trusted& other : all) {
            if (&other != &all[i] && !all[i].root &&
                has_signed(other.certificate.get(), all[i].certificate.get())) {
                above[i].push_back(&other);
                all[i].vouched_until_s = all[i].vouched_until_s == kRevoked ? kRevoked : kNoEnd;
            }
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

bool is_about_lists(int error) {
    switch (error) {
        case X509_V_ERR_UNABLE_TO_GET_CRL:
        case X509_V_ERR_UNABLE_TO_GET_CRL_ISSUER:
        case X509_V_ERR_CRL_SIGNATURE_FAILURE:
        case X509_V_ERR_CRL_NOT_YET_VALID:
        case X509_V_ERR_CRL_HAS_EXPIRED:
        case X509_V_ERR_KEYUSAGE_NO_CRL_SIGN:
        case X509_V_ERR_DIFFERENT_CRL_SCOPE:
        case X509_V_ERR_UNHANDLED_CRITICAL_CRL_EXTENSION:
        case X509_V_ERR_CRL_PATH_VALIDATION_ERROR:
            return true;
        default:
            return false;
    }
}

// OpenSSL looks at one list for each certificate. Of another scope, or of another CA with the same
// name, it is the wrong one: there may be a right one beside it.
bool is_wrong_list(int error) {
    return error == X509_V_ERR_UNABLE_TO_GET_CRL || error == X509_V_ERR_DIFFERENT_CRL_SCOPE ||
           error == X509_V_ERR_CRL_SIGNATURE_FAILURE || error == X509_V_ERR_CRL_HAS_EXPIRED;
}

// Whether one that is not the last of its chain is good, though the list that was looked at is not.
bool good_by_lists(const ContextExtra& extra, X509_STORE_CTX* context, int error) {
    X509* looked_at = X509_STORE_CTX_get_current_cert(context);
    if (looked_at == nullptr || revoked(extra.crls, looked_at)) {
        X509_STORE_CTX_set_error(context, X509_V_ERR_CERT_REVOKED);
        return false;
    }
    if (!extra.crl_required) {
        return true;
    }
    const STACK_OF(X509)* chain = X509_STORE_CTX_get0_chain(context);
    const int depth = X509_STORE_CTX_get_error_depth(context);
    if (depth + 1 >= sk_X509_num(chain)) {
        return depth > 0;  // a root is trusted by its file: no list is above it
    }
    return is_wrong_list(error) && listed_until(extra.crls, sk_X509_value(chain, depth + 1),
                                                looked_at) > std::time(nullptr);
}

// The one of the file at which the chain ends, if that is what is looked at and it is no root.
const Trusted* last_of_chain(const ContextExtra& extra, X509_STORE_CTX* context) {
    const X509* looked_at = X509_STORE_CTX_get_current_cert(context);
    const int last = sk_X509_num(X509_STORE_CTX_get0_chain(context)) - 1;
    if (looked_at == nullptr || X509_STORE_CTX_get_error_depth(context) != last) {
        return nullptr;
    }
    const auto found =
        std::find_if(extra.trusted.begin(), extra.trusted.end(), [&](const Trusted& one) {
            return !one.root && X509_cmp(one.certificate.get(), looked_at) == 0;
        });
    return found == extra.trusted.end() ? nullptr : &*found;
}

// OpenSSL ends a chain at the first certificate that stands in the file. Unless that is a root it
// then looks among those below for who signed the list it is on, and refuses all; what the lists
// say of it was looked at when the context was made. Elsewhere a list that is missing, late or of
// no use would keep a whole fleet out, if it is not asked for.
int on_verified(int ok, X509_STORE_CTX* context) {
    const int error = X509_STORE_CTX_get_error(context);
    if (ok == 1 || !is_about_lists(error)) {
        return ok;
    }
    const auto* ssl = static_cast<const SSL*>(
        X509_STORE_CTX_get_ex_data(context, SSL_get_ex_data_X509_STORE_CTX_idx()));
    const ContextExtra* extra = extra_of(SSL_get_SSL_CTX(ssl));
    if (extra == nullptr) {
        return 0;
    }
    const Trusted* last = last_of_chain(*extra, context);
    const bool good = last != nullptr
                          ? !extra->crl_required || last->vouched_until_s > std::time(nullptr)
                          : good_by_lists(*extra, context, error);
    if (good) {
        X509_STORE_CTX_set_error(context, X509_V_OK);
    }
    return good ? 1 : 0;
}

// Where a session holds the certificate that it has refused, which OpenSSL would drop.
int refused_index() {
    static const int index = SSL_get_ex_new_index(
        0, nullptr, nullptr, nullptr, [](void*, void* kept, CRYPTO_EX_DATA*, int, long, void*) {
            X509_free(static_cast<X509*>(kept));
        });
    return index;
}

int verify_and_keep_refused(int ok, X509_STORE_CTX* context) {
    if (on_verified(ok, context) == 1) {
        return 1;
    }
    auto* ssl = static_cast<SSL*>(
        X509_STORE_CTX_get_ex_data(context, SSL_get_ex_data_X509_STORE_CTX_idx()));
    X509* leaf = X509_STORE_CTX_get0_cert(context);
    if (ssl != nullptr && leaf != nullptr && SSL_get_ex_data(ssl, refused_index()) == nullptr &&
        SSL_set_ex_data(ssl, refused_index(), leaf) == 1) {
        X509_up_ref(leaf);
    }
    return 0;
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

Result<> read_lists(const std::vector<std::string>& paths, std::vector<CrlPtr>& out) {
    for (const std::string& path : paths) {
        auto crls = read_crls(path);
        if (!crls) {
            std::error_code unknown;
            const bool missing = !std::filesystem::exists(path, unknown) && !unknown;
            return fail(crls.error().message +
                        (missing ? "; make one with: causeway cert crl" : ""));
        }
        std::move(crls->begin(), crls->end(), std::back_inserter(out));
    }
    return {};
}

}  // namespace

Result<> trust(SSL_CTX* context, const TrustRules& rules) {
    auto all = read_certificates(rules.ca, "CA file");
    if (!all) {
        return tl::unexpected(all.error());
    }
    ContextExtra* extra = extra_of(context);
    if (extra == nullptr) {
        return fail("cannot set up TLS: out of memory");
    }
    if (auto read = read_lists(rules.crls, extra->crls); !read) {
        return read;
    }
    extra->crl_required = rules.crl_required;
    std::vector<Trusted> trusted;
    for (CertificatePtr& one : *all) {
        trusted.push_back(standing_alone(std::move(one), extra->crls));
    }
    look_above(trusted);
    X509_STORE* store = SSL_CTX_get_cert_store(context);
    for (Trusted& one : trusted) {
        X509* certificate = one.certificate.get();
        if (one.vouched_until_s == kRevoked) {
            extra->revoked_names.push_back(common_name_of(X509_get_subject_name(certificate)));
            continue;
        }
        if (X509_STORE_add_cert(store, certificate) != 1 ||
            (rules.announce && SSL_CTX_add_client_CA(context, certificate) != 1)) {
            return fail("cannot use CA file " + rules.ca + ": " + openssl_reason());
        }
        extra->trusted.push_back(std::move(one));
    }
    for (const CrlPtr& crl : extra->crls) {
        if (X509_STORE_add_crl(store, crl.get()) != 1) {
            return fail("cannot use the revocation lists: " + openssl_reason());
        }
    }
    if (share_a_name(extra->trusted)) {  // else it would cost every handshake a signature
        X509_STORE_set_get_issuer(store, find_signer);
    }
    const bool looks = !rules.crls.empty() || rules.crl_required;
    X509_STORE_set_flags(store,
                         X509_V_FLAG_PARTIAL_CHAIN |
                             (looks ? X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL : 0));
    return {};
}

void verify_peers(SSL_CTX* context, int mode) {
    SSL_CTX_set_verify(context, mode, verify_and_keep_refused);
}

const x509_st* shown_certificate(const ssl_st* session) {
    const X509* taken = SSL_get0_peer_certificate(session);
    return taken != nullptr ? taken
                            : static_cast<const X509*>(SSL_get_ex_data(session, refused_index()));
}

bool revoked(const std::vector<CrlPtr>& crls, X509* certificate, const ASN1_INTEGER* serial) {
    const ASN1_INTEGER* number = serial != nullptr ? serial : X509_get0_serialNumber(certificate);
    return std::any_of(crls.begin(), crls.end(), [&](const CrlPtr& crl) {
        X509_REVOKED* entry = nullptr;
        return X509_NAME_cmp(X509_CRL_get_issuer(crl.get()), X509_get_issuer_name(certificate)) ==
                   0 &&
               X509_CRL_get0_by_serial(crl.get(), &entry, number) == 1 &&
               !names_another_key(crl.get(), certificate);
    });
}

const X509* trusted_issuer_of(const ContextExtra& extra, X509* certificate) {
    // Without a key id the name may be that of a CA before it.
    const bool has_key_id = X509_get0_authority_key_id(certificate) != nullptr;
    for (const Trusted& one : extra.trusted) {
        X509* authority = one.certificate.get();
        if (has_key_id ? X509_check_issued(authority, certificate) == X509_V_OK
                       : has_signed(authority, certificate)) {
            return authority;
        }
    }
    return nullptr;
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
        if (authority.listed_until_s == 0) {
            lines.push_back("CA " + name + " has no revocation list");
        } else if (authority.listed_until_s < now_s) {
            lines.push_back("the revocation list of CA " + name + " should have been made anew");
        }
    }
}

}  // namespace causeway::certs
