#include "certs/trust.h"

#include <openssl/err.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cctype>
#include <utility>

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

std::string lower(std::string_view text) {
    std::string out(text);
    std::transform(out.begin(), out.end(), out.begin(),
                   [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    return out;
}

std::vector<std::string> dns_names_of(const X509* certificate) {
    std::vector<std::string> found;
    GENERAL_NAMES* names = static_cast<GENERAL_NAMES*>(
        X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
    for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
        const GENERAL_NAME* name = sk_GENERAL_NAME_value(names, i);
        if (name->type == GEN_DNS) {
            const auto* bytes =
                reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName));
            const int size = ASN1_STRING_length(name->d.dNSName);
            found.push_back(lower({bytes, static_cast<std::size_t>(size)}));
        }
    }
    GENERAL_NAMES_free(names);
    return found;
}

const std::vector<std::size_t>* find_name(const ContextExtra& extra, std::string_view asked) {
    const std::string name = lower(asked);
    auto found = extra.names.find(name);
    if (found == extra.names.end()) {
        const std::size_t dot = name.find('.');
        found = dot == std::string::npos ? found : extra.names.find("*" + name.substr(dot));
    }
    return found == extra.names.end() ? nullptr : &found->second;
}

int on_server_name(SSL* ssl, int*, void* argument) {
    const char* name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
    const auto& extra = *static_cast<const ContextExtra*>(argument);
    const auto* found = name == nullptr ? nullptr : find_name(extra, name);
    if (found == nullptr) {
        return SSL_TLSEXT_ERR_NOACK;
    }
    SSL_certs_clear(ssl);
    // Of two with keys of one kind the first stays.
    for (auto at = found->rbegin(); at != found->rend(); ++at) {
        const Identity& identity = *extra.identities[*at];
        if (SSL_use_cert_and_key(ssl, identity.certificate.get(), identity.key.get(),
                                 identity.chain, 1) != 1) {
            return SSL_TLSEXT_ERR_ALERT_FATAL;
        }
    }
    return SSL_TLSEXT_ERR_OK;
}

}  // namespace

Identity::Identity(Identity&& other) noexcept
    : certificate(std::move(other.certificate)),
      key(std::move(other.key)),
      chain(std::exchange(other.chain, nullptr)) {}

Identity::~Identity() { sk_X509_pop_free(chain, X509_free); }

namespace {

Result<Identity> read_identity(const CertificateFiles& files, bool ended_too) {
    auto all = read_certificates(files.certificate, "certificate");
    if (!all) {
        return tl::unexpected(all.error());
    }
    auto key = read_key(files.private_key, "private key");
    if (!key) {
        return tl::unexpected(key.error());
    }
    for (const auto& certificate : *all) {
        if (auto valid = check_validity(certificate.get(), files.certificate);
            !valid && !ended_too) {
            return tl::unexpected(valid.error());
        }
    }
    Identity identity;
    identity.certificate = std::move(all->front());
    identity.key = std::move(*key);
    if (X509_check_private_key(identity.certificate.get(), identity.key.get()) != 1) {
        ERR_clear_error();
        return fail("private key " + files.private_key + " does not belong to certificate " +
                    files.certificate);
    }
    identity.chain = sk_X509_new_null();
    for (std::size_t i = 1; i < all->size(); ++i) {
        sk_X509_push(identity.chain, (*all)[i].release());
    }
    return identity;
}

}  // namespace

Result<Shown> read_shown(const std::vector<CertificateFiles>& files, bool ended_too,
                         const Shown& before) {
    Shown shown;
    for (std::size_t i = 0; i < files.size(); ++i) {
        const auto old = i < before.all.size() ? before.all[i] : nullptr;
        auto read = read_identity(files[i], ended_too);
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

ContextExtra* extra_of(SSL_CTX* context) {
    auto* extra = static_cast<ContextExtra*>(SSL_CTX_get_ex_data(context, extra_index()));
    if (extra == nullptr) {
        auto made = std::make_unique<ContextExtra>();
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
    for (std::size_t i = 0; i < extra->identities.size(); ++i) {
        for (const std::string& name : dns_names_of(extra->identities[i]->certificate.get())) {
            extra->names[name].push_back(i);
        }
    }
    SSL_CTX_set_tlsext_servername_callback(context, on_server_name);
    SSL_CTX_set_tlsext_servername_arg(context, extra);
    return {};
}

bool certificate_expired(const x509_st* leaf) {
    return leaf != nullptr && X509_cmp_current_time(X509_get0_notAfter(leaf)) < 0;
}

std::uint64_t certificate_end_s(const x509_st* leaf) {
    const std::int64_t end = leaf == nullptr ? 0 : seconds_of(X509_get0_notAfter(leaf));
    return static_cast<std::uint64_t>(std::max<std::int64_t>(end, 0));
}

TicketKeys random_ticket_keys() {
    TicketKeys keys;
    CW_CHECK(RAND_bytes(keys.bytes, sizeof(keys.bytes)) == 1);
    return keys;
}

void use_ticket_keys(SslContext* context, const TicketKeys& keys) {
    TicketKeys copy = keys;
    SSL_CTX_set_tlsext_ticket_keys(context, copy.bytes, sizeof(copy.bytes));
}

}  // namespace causeway::certs
