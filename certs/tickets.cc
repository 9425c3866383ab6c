#include "certs/tickets.h"

#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/params.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <cstring>
#include <ctime>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "certs/files.h"
#include "certs/key_exchange.h"
#include "certs/lean_library.h"
#include "certs/openssl.h"
#include "certs/trust.h"
#include "core/base/check.h"
#include "core/base/text.h"

namespace causeway::certs {
namespace {

constexpr std::size_t kSecretBytesMin = 32;
constexpr std::int64_t kResumedForS = 12L * 3600;
// TicketKeys in OpenSSL's order: a name, the key of the digest, the key of the cipher.
constexpr std::size_t kNameBytes = 16;
constexpr std::size_t kKeyBytes = 32;
static_assert(sizeof(TicketKeys::bytes) == kNameBytes + 2 * kKeyBytes);

enum Answer : int { kError = -1, kUnknown = 0, kGood = 1, kReplace = 2 };  // OpenSSL's

int on_ticket_key(SSL* ssl, unsigned char* name, unsigned char* iv, EVP_CIPHER_CTX* cipher,
                  EVP_MAC_CTX* mac, int encrypt) {
    decode_keys_again();
    ContextExtra* extra = extra_of(SSL_get_SSL_CTX(ssl));
    if (extra == nullptr || extra->ticket_keys.empty()) {
        return kError;
    }
    auto& all = extra->ticket_keys;
    auto keys = all.begin();
    if (encrypt != 0) {
        std::copy_n(keys->bytes, kNameBytes, name);
        if (RAND_bytes(iv, EVP_CIPHER_get_iv_length(EVP_aes_256_cbc())) != 1) {
            return kError;
        }
    } else {
        keys = std::find_if(all.begin(), all.end(), [name](const TicketKeys& one) {
            return std::equal(name, name + kNameBytes, one.bytes);
        });
        if (keys == all.end()) {
            return kUnknown;
        }
    }
    unsigned char* digest_key = keys->bytes + kNameBytes;
    char digest[] = "SHA256";
    const OSSL_PARAM params[] = {
        OSSL_PARAM_construct_octet_string(OSSL_MAC_PARAM_KEY, digest_key, kKeyBytes),
        OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, digest, 0),
        OSSL_PARAM_construct_end()};
    if (EVP_CipherInit_ex(cipher, EVP_aes_256_cbc(), nullptr, digest_key + kKeyBytes, iv,
                          encrypt) != 1 ||
        EVP_MAC_CTX_set_params(mac, params) != 1) {
        return kError;
    }
    if (encrypt == 0) {
        skip_decoding_keys();  // until on_ticket()
    }
    // In TLS 1.3 a ticket is for one use.
    const bool once = SSL_version(ssl) == TLS1_3_VERSION;
    return encrypt != 0 || (keys == all.begin() && !once) ? kGood : kReplace;
}

std::int64_t now_s(const ContextExtra& extra) { return std::time(nullptr) + extra.ahead_s; }

std::atomic<std::uint64_t>& place_of(ContextExtra& extra, std::uint64_t hash) {
    return extra.not_resumed[(hash >> 1) % extra.not_resumed.size()];
}

// What a ticket says of its session's full handshake.
struct TicketOrigin {
    std::int64_t at_s = 0;
    // The SHA-256 of the key that signed the client's certificate. A ticket leaves it out if there
    // is none. Resumption finds the issuer by name and key identifier, which another CA may copy.
    Fingerprint issuer{};
};

Fingerprint key_hash_of(const X509* issuer) {
    Fingerprint hash{};
    CW_CHECK(issuer == nullptr ||
             X509_pubkey_digest(issuer, EVP_sha256(), hash.data(), nullptr) == 1);
    return hash;
}

// A session keeps its data when it is resumed, so each of its tickets has the same origin.
int on_new_ticket(SSL* ssl, void* argument) {
    SSL_SESSION* session = SSL_get0_session(ssl);
    void* data = nullptr;
    std::size_t size = 0;
    if (SSL_SESSION_get0_ticket_appdata(session, &data, &size) != 1 || size == 0) {
        const STACK_OF(X509)* chain = SSL_get0_verified_chain(ssl);
        const X509* issuer = sk_X509_num(chain) > 1 ? sk_X509_value(chain, 1) : nullptr;
        const TicketOrigin origin{now_s(*static_cast<const ContextExtra*>(argument)),
                                  key_hash_of(issuer)};
        size = issuer != nullptr ? sizeof(origin) : sizeof(origin.at_s);
        if (SSL_SESSION_set1_ticket_appdata(session, &origin, size) != 1) {
            return 0;
        }
    }
    skip_decoding_keys();  // until on_ticket_key()
    return 1;
}

bool may_resume(SSL_SESSION* session, ContextExtra& extra) {
    void* data = nullptr;
    std::size_t size = 0;
    TicketOrigin origin;
    if (SSL_SESSION_get0_ticket_appdata(session, &data, &size) != 1 ||
        (size != sizeof(origin) && size != sizeof(origin.at_s))) {
        return size == SHA256_DIGEST_LENGTH;
    }
    std::memcpy(&origin, data, size);
    const std::int64_t now = now_s(extra);
    if (now - origin.at_s > kResumedForS) {
        return false;
    }
    X509* certificate = SSL_SESSION_get0_peer(session);
    if (certificate == nullptr) {
        return true;
    }
    const std::uint64_t hash = short_hash_of(fingerprint_of(certificate));
    if (seconds_of(X509_get0_notAfter(certificate)) <= now ||
        place_of(extra, hash).load(std::memory_order_relaxed) == hash) {
        return false;
    }
    // The node that made the ticket may know fewer lists, and a required one may be overdue by now.
    const auto issuers = issuers_of(extra, certificate);
    const bool good =
        issuers &&
        key_hash_of(issuers->empty() ? nullptr : issuers->front().get()) == origin.issuer &&
        judge_peer(extra, certificate, *issuers).error == X509_V_OK;
    ERR_clear_error();
    return good;
}

SSL_TICKET_RETURN on_ticket(SSL*, SSL_SESSION* session, const unsigned char*, std::size_t,
                            SSL_TICKET_STATUS status, void* argument) {
    decode_keys_again();
    switch (status) {
        case SSL_TICKET_SUCCESS:
        case SSL_TICKET_SUCCESS_RENEW:
            if (!may_resume(session, *static_cast<ContextExtra*>(argument))) {
                return SSL_TICKET_RETURN_IGNORE_RENEW;
            }
            return status == SSL_TICKET_SUCCESS ? SSL_TICKET_RETURN_USE
                                                : SSL_TICKET_RETURN_USE_RENEW;
        case SSL_TICKET_EMPTY:
        case SSL_TICKET_NO_DECRYPT:
            return SSL_TICKET_RETURN_IGNORE_RENEW;
        default:
            return SSL_TICKET_RETURN_ABORT;
    }
}

// A handshake that fails over a ticket may not come to the callback that ends the skipping.
void on_handshake_step(const SSL*, int where, int) {
    if (where == SSL_CB_ACCEPT_EXIT) {
        decode_keys_again();
    }
}

// In TLS 1.3 OpenSSL would send a ticket also to a client that has not named a way to resume with
// one, «RFC 8446» §4.2.9. In TLS 1.2 it waits to be asked.
void spare_unusable_ticket(SSL* ssl) {
    constexpr unsigned char kPskWithDhe = 1;
    const unsigned char* modes = nullptr;  // behind a byte with their count
    std::size_t size = 0;
    if (SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_psk_kex_modes, &modes, &size) != 1 ||
        size == 0 || std::ranges::count(std::span(modes, size).subspan(1), kPskWithDhe) == 0) {
        SSL_set_num_tickets(ssl, 0);
    }
}

int on_client_hello(SSL* ssl, int*, void*) {
    spare_unusable_ticket(ssl);
    prefer_cheap_key_exchange(ssl);
    return SSL_CLIENT_HELLO_SUCCESS;
}

}  // namespace

Result<std::string> read_ticket_secret(const std::string& path) {
    auto secret = read_file(path, "ticket secret", {.secret = true, .text = false});
    if (!secret) {
        return secret;
    }
    secret->resize(without_line_end(*secret).size());
    if (secret->size() < kSecretBytesMin) {
        return fail("the ticket secret " + path +
                    " is shorter than 32 bytes; make one with: openssl rand -hex 32");
    }
    return secret;
}

TicketKeys derive_ticket_keys(std::string_view secret, std::string_view purpose) {
    TicketKeys keys;
    const std::unique_ptr<EVP_KDF, Freer<EVP_KDF_free>> kdf(
        EVP_KDF_fetch(nullptr, "HKDF", nullptr));
    const std::unique_ptr<EVP_KDF_CTX, Freer<EVP_KDF_CTX_free>> context(EVP_KDF_CTX_new(kdf.get()));
    std::string key(secret);  // OpenSSL's parameters are not const
    std::string info(purpose);
    char digest[] = "SHA256";
    const OSSL_PARAM params[] = {
        OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, key.data(), key.size()),
        OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, info.data(), info.size()),
        OSSL_PARAM_construct_end()};
    CW_CHECK(context != nullptr &&
             EVP_KDF_derive(context.get(), keys.bytes, sizeof(keys.bytes), params) == 1);
    return keys;
}

void limit_resumption(SslContext* context) {
    ContextExtra* extra = extra_of(context);
    CW_CHECK(extra != nullptr);
    SSL_CTX_set_session_ticket_cb(context, on_new_ticket, on_ticket, extra);
    SSL_CTX_set_tlsext_ticket_key_evp_cb(context, on_ticket_key);
    SSL_CTX_set_info_callback(context, on_handshake_step);
    SSL_CTX_set_client_hello_cb(context, on_client_hello, nullptr);
    use_ticket_keys(context, {random_ticket_keys()});
}

void refuse_tickets_of(SslContext* context, const Fingerprint& certificate) {
    if (ContextExtra* extra = extra_of(context)) {
        const std::uint64_t hash = short_hash_of(certificate);
        place_of(*extra, hash).store(hash, std::memory_order_relaxed);
    }
}

void use_ticket_keys(SslContext* context, std::vector<TicketKeys> keys) {
    ContextExtra* extra = extra_of(context);
    CW_CHECK(extra != nullptr && !keys.empty());
    extra->ticket_keys = std::move(keys);
}

}  // namespace causeway::certs
