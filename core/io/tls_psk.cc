#include "core/io/tls_psk.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <openssl/ssl.h>

#include <algorithm>

#include "core/io/tls.h"

namespace causeway::io {
namespace {

constexpr char kMark[] = "psk";  // In sessions and tickets that come of a pre-shared key.
constexpr unsigned char kAes128GcmSha256[] = {0x13, 0x01};
constexpr long kRememberedSessionsMax = 65'536;
constexpr std::size_t kKeyExchangeBytesMax = 1024;

std::size_t u16(std::string_view bytes) {
    return std::size_t{static_cast<unsigned char>(bytes[0])} << 8 |
           static_cast<unsigned char>(bytes[1]);
}

// The first identity of a ClientHello's extension that may be a device's; tickets are binary.
std::string_view offered_identity(std::string_view extension) {
    if (extension.size() < 2) {
        return {};
    }
    std::string_view list = extension.substr(2, u16(extension));
    while (list.size() >= 2) {
        const std::size_t size = u16(list);
        const std::string_view identity = list.substr(2, size);
        if (identity.size() == size && is_psk_identity(identity)) {
            return identity;
        }
        list.remove_prefix(std::min(list.size(), 2 + size + 4));  // and the ticket's age
    }
    return {};
}

bool is_psk(const SSL_CIPHER* cipher) {
    if (cipher == nullptr) {
        return false;
    }
    const int exchange = SSL_CIPHER_get_kx_nid(cipher);
    return exchange == NID_kx_psk || exchange == NID_kx_ecdhe_psk || exchange == NID_kx_dhe_psk ||
           exchange == NID_kx_rsa_psk;
}

bool offers_psk_suite(SSL* ssl) {
    const unsigned char* suites = nullptr;
    const std::size_t size = SSL_client_hello_get0_ciphers(ssl, &suites);
    for (std::size_t at = 0; at + 2 <= size; at += 2) {
        if (is_psk(SSL_CIPHER_find(ssl, suites + at))) {
            return true;
        }
    }
    return false;
}

// Under TLS 1.3 OpenSSL chooses the suite first, and then passes over a key of another hash.
void prefer_sha256(SSL* ssl) {
    std::string first;
    std::string others;
    const STACK_OF(SSL_CIPHER)* all = SSL_get_ciphers(ssl);
    for (int i = 0; i < sk_SSL_CIPHER_num(all); ++i) {
        const SSL_CIPHER* cipher = sk_SSL_CIPHER_value(all, i);
        const std::string_view name = SSL_CIPHER_get_name(cipher);
        if (SSL_CIPHER_get_kx_nid(cipher) == NID_kx_any) {
            (name.ends_with("SHA256") ? first : others).append(":").append(name);
        }
    }
    if (!first.empty() && !others.empty()) {
        SSL_set_ciphersuites(ssl, (first + others).substr(1).c_str());
    }
}

int on_client_hello(SSL* ssl, int*, void*) {
    if (psk_handshake_of(ssl) != nullptr) {
        return SSL_CLIENT_HELLO_SUCCESS;
    }
    if (offers_psk_suite(ssl)) {  // else ChaCha20 with a certificate would pass AES with its key
        SSL_clear_options(ssl, SSL_OP_PRIORITIZE_CHACHA);
    }
    const unsigned char* data = nullptr;
    std::size_t size = 0;
    // DTLS 1.2 ignores this extension, so nothing would prove an identity in it.
    if (SSL_is_dtls(ssl) != 0 ||
        SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_psk, &data, &size) != 1) {
        return SSL_CLIENT_HELLO_SUCCESS;
    }
    const std::string_view identity = offered_identity({reinterpret_cast<const char*>(data), size});
    if (identity.empty()) {
        return SSL_CLIENT_HELLO_SUCCESS;
    }
    prefer_sha256(ssl);
    PskHandshake& psk = begin_psk_handshake(ssl);
    psk.identity = identity;
    psk.waiting = true;
    return SSL_CLIENT_HELLO_RETRY;
}

bool key_is_for(const PskHandshake* psk, std::string_view identity) {
    return psk != nullptr && psk->decided && !psk->key.empty() && psk->identity == identity;
}

// TLS 1.3.
int find_session(SSL* ssl, const unsigned char* identity, std::size_t size, SSL_SESSION** found) {
    *found = nullptr;
    const PskHandshake* psk = psk_handshake_of(ssl);
    if (!key_is_for(psk, {reinterpret_cast<const char*>(identity), size})) {
        return 1;  // Not an error: it may be a ticket.
    }
    SSL_SESSION* session = SSL_SESSION_new();
    const SSL_CIPHER* cipher = SSL_CIPHER_find(ssl, kAes128GcmSha256);
    const bool made = session != nullptr && cipher != nullptr &&
                      SSL_SESSION_set1_master_key(
                          session, reinterpret_cast<const unsigned char*>(psk->key.data()),
                          psk->key.size()) == 1 &&
                      SSL_SESSION_set_cipher(session, cipher) == 1 &&
                      SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1 &&
                      SSL_SESSION_set1_ticket_appdata(session, kMark, sizeof(kMark)) == 1;
    if (!made) {
        SSL_SESSION_free(session);
        return 0;
    }
    SSL_set_num_tickets(ssl, 0);
    *found = session;
    return 1;
}

std::string digest_of(std::string_view key) {
    std::string digest(SHA256_DIGEST_LENGTH, '\0');
    SHA256(reinterpret_cast<const unsigned char*>(key.data()), key.size(),
           reinterpret_cast<unsigned char*>(digest.data()));
    return digest;
}

// TLS 1.2; OpenSSL asks under 1.3, too, when find_session() has found nothing.
unsigned find_key(SSL* ssl, const char* identity, unsigned char* key, unsigned key_bytes_max) {
    const PskHandshake* psk = psk_handshake_of(ssl);
    if (SSL_version(ssl) == TLS1_3_VERSION || identity == nullptr || !key_is_for(psk, identity) ||
        psk->key.size() > key_bytes_max) {
        return 0;
    }
    const std::string mark =
        SSL_is_dtls(ssl) != 0 ? digest_of(psk->key) : std::string(kMark, sizeof(kMark));
    if (SSL_SESSION_set1_ticket_appdata(SSL_get0_session(ssl), mark.data(), mark.size()) != 1) {
        return 0;
    }
    std::copy(psk->key.begin(), psk->key.end(), key);
    return static_cast<unsigned>(psk->key.size());
}

bool bears(const SSL* ssl, std::string_view mark) {
    SSL_SESSION* session = SSL_get0_session(ssl);
    void* data = nullptr;
    std::size_t size = 0;
    return session != nullptr && SSL_SESSION_get0_ticket_appdata(session, &data, &size) == 1 &&
           size == mark.size() && CRYPTO_memcmp(data, mark.data(), size) == 0;
}

}  // namespace

bool is_psk_identity(std::string_view identity) {
    return !identity.empty() && identity.size() <= kPskIdentityBytesMax &&
           std::all_of(identity.begin(), identity.end(),
                       [](unsigned char c) { return c > 0x20 && c < 0x7F; });
}

void accept_psk(ssl_ctx_st* context) {
    SSL_CTX_set_client_hello_cb(context, on_client_hello, nullptr);
    SSL_CTX_set_psk_find_session_callback(context, find_session);
    SSL_CTX_set_psk_server_callback(context, find_key);
    if (SSL_CTX_get_min_proto_version(context) == DTLS1_2_VERSION) {
        SSL_CTX_set_session_cache_mode(context,
                                       SSL_SESS_CACHE_SERVER | SSL_SESS_CACHE_NO_INTERNAL_STORE);
        SSL_CTX_sess_set_cache_size(context, kRememberedSessionsMax);
    }
}

bool hold_resumption(ssl_st* ssl, std::string_view hello, std::string& out, std::size_t sent) {
    if (psk_handshake_of(ssl) != nullptr || SSL_session_reused(ssl) == 0 ||
        !is_psk(SSL_get_current_cipher(ssl))) {
        return false;
    }
    PskHandshake& psk = begin_psk_handshake(ssl);
    const char* identity = SSL_get_psk_identity(ssl);
    psk.identity = identity != nullptr && is_psk_identity(identity) ? identity : "-";
    psk.waiting = true;
    psk.held = hello;
    psk.flight = out.substr(sent);
    out.resize(sent);
    return true;
}

bool was_made_with(const ssl_st* ssl, std::string_view key) { return bears(ssl, digest_of(key)); }

void resume_nothing(ssl_st* ssl) {
    constexpr unsigned char kOfNoSession[] = "none";
    SSL_set_session_id_context(ssl, kOfNoSession, sizeof(kOfNoSession));
}

void remember_session(ssl_st* ssl) {
    unsigned id_bytes = 0;
    SSL_SESSION_get_id(SSL_get0_session(ssl), &id_bytes);
    if (SSL_is_dtls(ssl) != 0 && SSL_session_reused(ssl) == 0 && id_bytes != 0) {
        SSL_CTX_add_session(SSL_get_SSL_CTX(ssl), SSL_get0_session(ssl));
    }
}

bool expects_psk_identity(const ssl_st* ssl) {
    return SSL_get_state(ssl) == TLS_ST_SW_SRVR_DONE && is_psk(SSL_get_pending_cipher(ssl));
}

bool used_psk(const ssl_st* ssl) {
    return SSL_version(ssl) != TLS1_3_VERSION
               ? is_psk(SSL_get_current_cipher(ssl)) &&
                     (SSL_session_reused(ssl) == 0 || psk_handshake_of(ssl)->resumes)
               : bears(ssl, {kMark, sizeof(kMark)});
}

// A record: type, version, length; handshake messages may be cut over several. A ClientKeyExchange:
// type 16, 24 bits of length, and first of all the identity behind 16 bits of length («RFC 4279»
// §2, «RFC 5489» §2).
KeyExchange read_key_exchange(std::string_view records) {
    constexpr char kHandshake = 22;
    constexpr char kClientKeyExchange = 16;
    constexpr std::size_t kRecordHead = 5;
    constexpr std::size_t kMessageHead = 4;
    std::string message;
    while (records.size() >= kRecordHead && records[0] == kHandshake &&
           message.size() <= kKeyExchangeBytesMax) {
        const std::size_t size = u16(records.substr(3));
        const std::string_view fragment = records.substr(kRecordHead, size);
        message.append(fragment);
        if (message.size() >= kMessageHead + 2) {
            const std::string_view whole = message;
            const std::size_t body =
                std::size_t{static_cast<unsigned char>(whole[1])} << 16 | u16(whole.substr(2));
            const std::size_t identity = u16(whole.substr(kMessageHead));
            if (whole[0] != kClientKeyExchange || body > kKeyExchangeBytesMax ||
                identity + 2 > body) {
                return {};
            }
            if (whole.size() >= kMessageHead + 2 + identity) {
                const std::string_view found = whole.substr(kMessageHead + 2, identity);
                return is_psk_identity(found)
                           ? KeyExchange{KeyExchangeStatus::kFound, std::string(found)}
                           : KeyExchange{};
            }
        }
        if (fragment.size() < size) {
            return {KeyExchangeStatus::kNeedMore, {}};
        }
        records.remove_prefix(kRecordHead + size);
    }
    const bool cut = records.size() < kRecordHead && (records.empty() || records[0] == kHandshake);
    return {cut && message.size() <= kKeyExchangeBytesMax ? KeyExchangeStatus::kNeedMore
                                                          : KeyExchangeStatus::kOther,
            {}};
}

}  // namespace causeway::io
