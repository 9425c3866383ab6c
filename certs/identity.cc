#include "certs/trust.h"

#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include <absl/strings/ascii.h>

#include "core/base/check.h"

namespace causeway::certs {
namespace {

void free_extra(void*, void* extra, CRYPTO_EX_DATA*, int, long, void*) {
    const std::unique_ptr<ContextExtra> freed(static_cast<ContextExtra*>(extra));
}

int extra_index() {
    static const int index =
        CRYPTO_get_ex_new_index(CRYPTO_EX_INDEX_SSL_CTX, 0, nullptr, nullptr, nullptr, free_extra);
    return index;
}

// The places of the certificates that bear the name which the client asks for.
struct Bearers {
    std::span<const std::size_t> exact;
    std::span<const std::size_t> by_wildcard;

    [[nodiscard]] std::span<const std::size_t> best() const {
        return exact.empty() ? by_wildcard : exact;
    }
};

Bearers bearers_for(const SSL* ssl, const ContextExtra& extra) {
    const char* asked = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
    if (asked == nullptr) {
        return {};
    }
    const auto of = [&](const std::string& name) {
        const auto found = extra.names.find(name);
        return found == extra.names.end() ? std::span<const std::size_t>() : found->second;
    };
    const std::string name = absl::AsciiStrToLower(asked);
    const std::size_t dot = name.find('.');
    return {of(name),
            dot == std::string::npos ? std::span<const std::size_t>() : of("*" + name.substr(dot))};
}

int on_server_name(SSL* ssl, int*, void* extra) {
    return bearers_for(ssl, *static_cast<const ContextExtra*>(extra)).best().empty()
               ? SSL_TLSEXT_ERR_NOACK
               : SSL_TLSEXT_ERR_OK;
}

// Whether the signatures, curves and suites of the client's hello allow a handshake with this key.
bool client_can_use(SSL* ssl, const Identity& identity) {
    ERR_set_mark();
    const int good =
        SSL_check_chain(ssl, identity.certificate.get(), identity.key.get(), identity.chain);
    ERR_pop_to_mark();
    if (SSL_version(ssl) == TLS1_3_VERSION) {
        return (good & CERT_PKEY_EE_SIGNATURE) != 0;
    }
    const bool signs = (good & CERT_PKEY_SIGN) != 0 && (good & CERT_PKEY_EE_PARAM) != 0;
    const STACK_OF(SSL_CIPHER)* ours = SSL_get_ciphers(ssl);
    for (int i = 0; i < sk_SSL_CIPHER_num(ours); ++i) {
        const SSL_CIPHER* suite = sk_SSL_CIPHER_value(ours, i);
        if (identity.serves(suite) && (signs || encrypts_to_the_key(suite)) &&
            sk_SSL_CIPHER_find(SSL_get_client_ciphers(ssl), suite) >= 0) {
            return true;
        }
    }
    return false;
}

}  // namespace

// OpenSSL would choose by its own order among all that a session has. So a session gets a stand-in
// only where its client needs one: a device that trusts just the first one's CA must get the first.
int choose_certificates(SSL* ssl, void* argument) {
    const auto& extra = *static_cast<const ContextExtra*>(argument);
    const auto usable = [&](std::size_t at) { return client_can_use(ssl, *extra.identities[at]); };
    const Bearers bearers = bearers_for(ssl, extra);
    std::vector<std::size_t> chosen;
    const auto or_first_of = [&](std::span<const std::size_t> places) {
        const auto found =
            chosen.empty() ? std::find_if(places.begin(), places.end(), usable) : places.end();
        if (found != places.end()) {
            chosen.push_back(*found);
        }
    };
    const std::span<const std::size_t> best = bearers.best();
    if (best.empty()) {
        or_first_of(extra.for_anybody);
    } else {
        std::copy_if(best.begin(), best.end(), std::back_inserter(chosen), usable);
        or_first_of(bearers.by_wildcard);
        or_first_of(extra.nameless);
    }
    if (best.empty() && (chosen.empty() || chosen.front() == 0)) {
        return 1;  // It keeps the context's, which is the first.
    }
    if (chosen.empty()) {
        chosen.assign(best.begin(), best.end());
    }
    SSL_certs_clear(ssl);
    // Of two with keys of one kind the first stays. One that OpenSSL refuses has its warning.
    ERR_set_mark();
    for (auto at = chosen.rbegin(); at != chosen.rend(); ++at) {
        show(ssl, *extra.identities[*at]);
    }
    ERR_pop_to_mark();
    return 1;
}

std::vector<std::string> dns_names_of(const X509* certificate) {
    std::vector<std::string> found = alternative_names_in(certificate, GEN_DNS);
    for (std::string& name : found) {
        absl::AsciiStrToLower(&name);
    }
    return found;
}

bool encrypts_to_the_key(const SSL_CIPHER* suite) {
    const int exchange = SSL_CIPHER_get_kx_nid(suite);
    return exchange == NID_kx_rsa || exchange == NID_kx_rsa_psk;
}

bool Identity::serves(const SSL_CIPHER* suite) const {
    switch (SSL_CIPHER_get_auth_nid(suite)) {
        case NID_auth_rsa:
            return kind() == EVP_PKEY_RSA ||
                   (kind() == EVP_PKEY_RSA_PSS && !encrypts_to_the_key(suite));
        case NID_auth_ecdsa:
            return kind() == EVP_PKEY_EC || kind() == EVP_PKEY_ED25519 || kind() == EVP_PKEY_ED448;
        case NID_auth_dss:
            return kind() == EVP_PKEY_DSA;
        default:
            return false;
    }
}

Identity::Identity(Identity&& other) noexcept
    : certificate(std::move(other.certificate)),
      key(std::move(other.key)),
      chain(std::exchange(other.chain, nullptr)) {}

Identity::~Identity() { sk_X509_pop_free(chain, X509_free); }

namespace {

bool has_ended(const X509* certificate) {
    return X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0;
}

bool has_begun(const X509* certificate) {
    return X509_cmp_current_time(X509_get0_notBefore(certificate)) <= 0;
}

Result<> check_key(const std::vector<CertificatePtr>& all, const EVP_PKEY* key,
                   const CertificateFiles& files) {
    const auto own = std::ranges::find_if(all, [&](const CertificatePtr& one) {
        return X509_check_private_key(one.get(), key) == 1;
    });
    ERR_clear_error();
    if (own == all.end()) {
        return fail("private key " + files.private_key + " does not belong to certificate " +
                    files.certificate);
    }
    if (own != all.begin()) {
        return fail("the chain in " + files.certificate +
                    " is in the wrong order: the key belongs to " + "certificate " +
                    std::to_string(own - all.begin() + 1) + " (" +
                    name_text(X509_get_subject_name(own->get())) +
                    "), which must come first; convert it with: openssl pkcs12 -export -in " +
                    files.certificate + " -inkey " + files.private_key +
                    " -passout pass: | openssl pkcs12 -passin pass: -nokeys -out converted.pem");
    }
    return {};
}

// The first certificate and its issuer must be valid. Any other may be a cross-certificate, which
// only some clients need.
Result<> check_dates(const std::vector<CertificatePtr>& all, const std::string& path,
                     bool early_too) {
    const X509* own = all.front().get();
    if (has_ended(own) || !early_too) {
        if (auto valid = check_validity(own, path); !valid) {
            return valid;
        }
    }
    if (const X509* issuer = last_issuer_in(all); issuer != nullptr && has_ended(issuer)) {
        return fail("CA " + name_text(X509_get_subject_name(issuer)) + " in certificate " + path +
                    " expired on " + date_text(X509_get0_notAfter(issuer)) +
                    "; replace it with its current certificate");
    }
    return {};
}

// `in_use`: the certificate that the file had before; null: none.
Result<Identity> read_identity(const CertificateFiles& files, bool ended_too, const X509* in_use) {
    auto all = read_certificates(files.certificate, "certificate");
    if (!all) {
        return tl::unexpected(all.error());
    }
    auto key = read_key(files.private_key, "private key");
    if (!key) {
        return tl::unexpected(key.error());
    }
    const auto fits = check_key(*all, key->get(), files);
    const bool early_too = in_use == nullptr || X509_cmp(in_use, all->front().get()) == 0 ||
                           has_ended(in_use) || !has_begun(in_use);
    const auto valid = ended_too ? Result<>() : check_dates(*all, files.certificate, early_too);
    if (!fits || !valid) {
        return tl::unexpected(valid ? fits.error() : valid.error());
    }
    Identity identity;
    identity.certificate = std::move(all->front());
    identity.key = std::move(*key);
    identity.chain = sk_X509_new_null();
    for (std::size_t i = 1; i < all->size(); ++i) {
        // Many clients fail over one that has ended, though they have another way to a root.
        if (!has_ended((*all)[i].get())) {
            sk_X509_push(identity.chain, (*all)[i].release());
        }
    }
    return identity;
}

}  // namespace

bool Shown::is_early() const {
    return std::ranges::any_of(all,
                               [](const auto& one) { return !has_begun(one->certificate.get()); });
}

Result<Shown> read_shown(const std::vector<CertificateFiles>& files, bool ended_too,
                         const Shown& before) {
    Shown shown;
    for (std::size_t i = 0; i < files.size(); ++i) {
        const auto old = i < before.all.size() ? before.all[i] : nullptr;
        auto read = read_identity(files[i], ended_too, old ? old->certificate.get() : nullptr);
        if (!read && old == nullptr) {
            return tl::unexpected(read.error());
        }
        if (!read) {
            shown.fault = shown.fault.empty() ? read.error().message : shown.fault;
            shown.all.push_back(old);
            continue;
        }
        shown.fresh = shown.fresh || old == nullptr ||
                      X509_cmp(old->certificate.get(), read->certificate.get()) != 0;
        shown.all.push_back(std::make_shared<const Identity>(std::move(*read)));
    }
    return shown;
}

Result<> show(SSL_CTX* context, const Identity& identity, const std::string& path) {
    return SSL_CTX_use_cert_and_key(context, identity.certificate.get(), identity.key.get(),
                                    identity.chain, 1) == 1
               ? Result<>()
               : fail("cannot use certificate " + path + ": " + openssl_reason());
}

bool show(SSL* session, const Identity& identity) {
    return SSL_use_cert_and_key(session, identity.certificate.get(), identity.key.get(),
                                identity.chain, 1) == 1;
}

ContextExtra* extra_of(SSL_CTX* context) {
    auto* extra = static_cast<ContextExtra*>(SSL_CTX_get_ex_data(context, extra_index()));
    if (extra == nullptr) {
        static std::atomic<std::uint64_t> last_id{0};
        auto made = std::make_unique<ContextExtra>();
        made->id = ++last_id;
        if (SSL_CTX_set_ex_data(context, extra_index(), made.get()) == 1) {
            extra = made.release();
        }
    }
    return extra;
}

Result<> show_by_name(SSL_CTX* context, const Shown& shown, const std::string& path) {
    if (auto first = show(context, *shown.all.front(), path); !first) {
        return first;
    }
    if (shown.all.size() == 1) {
        return {};
    }
    ContextExtra* extra = extra_of(context);
    if (extra == nullptr) {
        return fail("cannot set up TLS: out of memory");
    }
    extra->identities = shown.all;
    std::vector<std::size_t> others;
    for (std::size_t i = 0; i < extra->identities.size(); ++i) {
        const auto names = dns_names_of(extra->identities[i]->certificate.get());
        bool like_the_first = i == 0;
        for (const std::string& name : names) {
            extra->names[name].push_back(i);
            like_the_first = like_the_first || extra->names[name].front() == 0;
        }
        if (names.empty()) {
            extra->nameless.push_back(i);
        }
        (like_the_first ? extra->for_anybody : others).push_back(i);
    }
    extra->for_anybody.insert(extra->for_anybody.end(), others.begin(), others.end());
    SSL_CTX_set_cert_cb(context, choose_certificates, extra);
    SSL_CTX_set_tlsext_servername_callback(context, on_server_name);
    SSL_CTX_set_tlsext_servername_arg(context, extra);
    return {};
}

TicketKeys random_ticket_keys() {
    TicketKeys keys;
    CW_CHECK(RAND_bytes(keys.bytes, sizeof(keys.bytes)) == 1);
    return keys;
}

}  // namespace causeway::certs
