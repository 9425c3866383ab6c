#include "core/io/tls_hand_over.h"

#include <openssl/crypto.h>
#include <openssl/ssl.h>

#include <optional>

#include "core/base/check.h"

namespace causeway::io {
namespace {

std::optional<tlsrecord::Suite> suite_of(const SSL* ssl) {
    const SSL_CIPHER* cipher = SSL_get_current_cipher(ssl);
    const EVP_MD* digest = cipher == nullptr ? nullptr : SSL_CIPHER_get_handshake_digest(cipher);
    const int hash = digest == nullptr ? NID_undef : EVP_MD_get_type(digest);
    const int version = SSL_version(ssl);
    if ((hash != NID_sha256 && hash != NID_sha384) ||
        (version != TLS1_2_VERSION && version != TLS1_3_VERSION)) {
        return std::nullopt;
    }
    const auto with = [&](tlsrecord::Aead aead) {
        return tlsrecord::Suite{
            version == TLS1_3_VERSION ? tlsrecord::Version::kTls13 : tlsrecord::Version::kTls12,
            aead, hash == NID_sha256 ? tlsrecord::Hash::kSha256 : tlsrecord::Hash::kSha384};
    };
    switch (SSL_CIPHER_get_cipher_nid(cipher)) {
        case NID_aes_128_gcm:
            return with(tlsrecord::Aead::kAes128Gcm);
        case NID_aes_256_gcm:
            return with(tlsrecord::Aead::kAes256Gcm);
        case NID_chacha20_poly1305:
            return with(tlsrecord::Aead::kChaCha20Poly1305);
        default:
            return std::nullopt;
    }
}

// «RFC 6066» §4.
std::size_t content_bytes_max(const SSL_SESSION* session) {
    const std::uint8_t code = SSL_SESSION_get_max_fragment_length(session);
    return code >= TLSEXT_max_fragment_length_512 && code <= TLSEXT_max_fragment_length_4096
               ? std::size_t{256} << code
               : tlsrecord::kContentBytesMax;
}

// The sessions keep it beyond the thread's end.
const std::shared_ptr<tlsrecord::Crypto>& crypto_of_this_thread() {
    thread_local const auto shared = std::make_shared<tlsrecord::Crypto>();
    return shared;
}

// `get`: one of OpenSSL's functions that copy something of `from`.
template <typename From, std::size_t Size>
std::string_view copied(std::size_t (*get)(const From*, unsigned char*, std::size_t),
                        const From* from, tlsrecord::Secret<Size>& to) {
    return to.view(get(from, reinterpret_cast<unsigned char*>(to.room(Size).data()), Size));
}

}  // namespace

void allow_hand_over(ssl_ctx_st* context) {
    CW_CHECK(SSL_CTX_get_session_cache_mode(context) == SSL_SESS_CACHE_OFF);
    CW_CHECK((SSL_CTX_get_options(context) & SSL_OP_NO_RENEGOTIATION) != 0);
    SSL_CTX_set_keylog_callback(context, HandOver::on_key);
}

int HandOver::index() {
    static const int made = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
    return made;
}

std::unique_ptr<HandOver> HandOver::watch(ssl_st* ssl) {
    if (SSL_CTX_get_keylog_callback(SSL_get_SSL_CTX(ssl)) != on_key) {
        return nullptr;
    }
    auto made = std::make_unique<HandOver>();
    if (SSL_set_ex_data(ssl, index(), made.get()) != 1) {
        return nullptr;
    }
    SSL_set_msg_callback(ssl, on_message);
    SSL_set_msg_callback_arg(ssl, made.get());
    return made;
}

// A line is a label, the client's random and the secret, the last two in hexadecimal digits.
void HandOver::on_key(const ssl_st* ssl, const char* line) {
    auto* self = static_cast<HandOver*>(SSL_get_ex_data(ssl, index()));
    const std::string_view text = line;
    const bool client = text.starts_with("CLIENT_TRAFFIC_SECRET_0 ");
    if (self == nullptr || (!client && !text.starts_with("SERVER_TRAFFIC_SECRET_0 "))) {
        return;
    }
    Side& side = client ? self->client_ : self->server_;
    const std::span<char> room = side.secret.room(tlsrecord::kHashBytesMax);
    if (OPENSSL_hexstr2buf_ex(reinterpret_cast<unsigned char*>(room.data()), room.size(),
                              &side.secret_size, line + text.rfind(' ') + 1, '\0') != 1) {
        side.secret_size = 0;
    }
}

// A side's last keys begin behind its ChangeCipherSpec in TLS 1.2, and behind its Finished in TLS
// 1.3. OpenSSL tells of a message after the headers of the records that carry it.
// NOLINTNEXTLINE(readability-function-size): the parameters are those of OpenSSL
void HandOver::on_message(int sent, int, int type, const void* bytes, std::size_t size, ssl_st* ssl,
                          void* self) {
    if (size == 0) {
        return;
    }
    auto& watching = *static_cast<HandOver*>(self);
    Side& side = sent != 0 ? watching.server_ : watching.client_;
    const int first = *static_cast<const unsigned char*>(bytes);
    const bool new_keys = SSL_version(ssl) == TLS1_3_VERSION
                              ? type == SSL3_RT_HANDSHAKE && first == SSL3_MT_FINISHED
                              : type == SSL3_RT_HEADER && first == SSL3_RT_CHANGE_CIPHER_SPEC;
    if (new_keys) {
        side.record_count = 0;
    } else if (type == SSL3_RT_HEADER) {
        ++side.record_count;
    }
}

void HandOver::note_sent(std::string_view records) {
    std::string_view last;
    while (records.size() >= tlsrecord::kHeaderBytes) {
        const std::size_t body = std::size_t{static_cast<unsigned char>(records[3])} << 8U |
                                 static_cast<unsigned char>(records[4]);
        last = records.substr(0, tlsrecord::kHeaderBytes + body);
        records.remove_prefix(last.size());
    }
    if (!last.empty()) {
        last_sent_ = last;
    }
}

std::unique_ptr<tlsrecord::RecordLayer> HandOver::finish(ssl_st* ssl) {
    SSL_set_msg_callback(ssl, nullptr);
    SSL_set_ex_data(ssl, index(), nullptr);
    const auto suite = suite_of(ssl);
    // What OpenSSL has read beyond the handshake cannot be taken back from it.
    if (!suite || SSL_has_pending(ssl) != 0) {
        return nullptr;
    }
    const SSL_SESSION* session = SSL_get0_session(ssl);
    tlsrecord::Secret<SSL3_MASTER_SECRET_SIZE> master;
    tlsrecord::Secret<SSL3_RANDOM_SIZE> client_random;
    tlsrecord::Secret<SSL3_RANDOM_SIZE> server_random;
    tlsrecord::Handshake handshake;
    handshake.suite = *suite;
    if (suite->version == tlsrecord::Version::kTls13) {
        handshake.client_secret = client_.secret.view(client_.secret_size);
        handshake.server_secret = server_.secret.view(server_.secret_size);
    } else {
        handshake.master_secret = copied(SSL_SESSION_get_master_key, session, master);
        handshake.client_random = copied(SSL_get_client_random, ssl, client_random);
        handshake.server_random = copied(SSL_get_server_random, ssl, server_random);
    }
    handshake.received_count = client_.record_count;
    handshake.sent_count = server_.record_count;
    handshake.last_sent = last_sent_;
    handshake.content_bytes_max = content_bytes_max(session);
    return tlsrecord::RecordLayer::make(crypto_of_this_thread(), handshake);
}

}  // namespace causeway::io
