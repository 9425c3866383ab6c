#include "core/io/tls_record_limit.h"

#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "core/io/tls.h"

namespace causeway::io {

// The two callbacks of OpenSSL, whose parameters these are. Both come when the version is known.
struct RecordSizeLimit {
    static constexpr unsigned kExtension = 28;
    static constexpr std::size_t kLimitMin = 64;
    static constexpr std::size_t kOpenSslFragmentMin = 512;

    static TlsSession& session_of(const SSL* ssl) {
        return *static_cast<TlsSession*>(SSL_get_app_data(ssl));
    }

    // NOLINTNEXTLINE(readability-function-size): see above
    static int read(SSL* ssl, unsigned, unsigned, const unsigned char* bytes, std::size_t size,
                    X509*, std::size_t, int* alert, void*) {
        const std::size_t limit = size == 2 ? std::size_t{bytes[0]} << 8U | bytes[1] : 0;
        if (limit < kLimitMin) {
            *alert = size == 2 ? SSL_AD_ILLEGAL_PARAMETER : SSL_AD_DECODE_ERROR;
            return 0;
        }
        // TLS 1.3 counts the byte of the content type.
        const bool tls13 = SSL_version(ssl) == TLS1_3_VERSION;
        TlsSession& session = session_of(ssl);
        // A second ClientHello must not raise it: OpenSSL has made its buffer by then.
        const std::size_t content =
            std::min<std::size_t>(limit - (tls13 ? 1 : 0), session.peer_bytes_max_);
        session.peer_bytes_max_ = static_cast<std::uint16_t>(content);
        session.limit_records(session.record_bytes_max());
        // The limit is not for what goes in the clear, and some clients of TLS 1.2 cannot put a
        // message of the handshake together from several records.
        if (tls13) {
            const std::size_t fragment = std::max(content, kOpenSslFragmentMin);
            SSL_set_max_send_fragment(ssl, static_cast<long>(fragment));
        }
        return 1;
    }

    // Only for a client that has sent it. We take records of any size.
    // NOLINTNEXTLINE(readability-function-size): see above
    static int confirm(SSL* ssl, unsigned, unsigned, const unsigned char** bytes, std::size_t* size,
                       X509*, std::size_t, int*, void*) {
        static constexpr std::array<unsigned char, 2> kAnyOfTls12 = {0x40, 0x00};
        static constexpr std::array<unsigned char, 2> kAnyOfTls13 = {0x40, 0x01};
        const bool tls13 = SSL_version(ssl) == TLS1_3_VERSION;
        const std::uint8_t fragment = SSL_SESSION_get_max_fragment_length(SSL_get0_session(ssl));
        if ((fragment >= TLSEXT_max_fragment_length_512 &&
             fragment <= TLSEXT_max_fragment_length_4096) ||
            (tls13 && session_of(ssl).peer_bytes_max_ < kOpenSslFragmentMin)) {
            return 0;
        }
        *bytes = (tls13 ? kAnyOfTls13 : kAnyOfTls12).data();
        *size = kAnyOfTls12.size();
        return 1;
    }
};

void honour_record_size_limit(ssl_ctx_st* context) {
    // An OpenSSL that knows the extension refuses this, and honours it by itself.
    SSL_CTX_add_custom_ext(
        context, RecordSizeLimit::kExtension,
        SSL_EXT_CLIENT_HELLO | SSL_EXT_TLS1_2_SERVER_HELLO | SSL_EXT_TLS1_3_ENCRYPTED_EXTENSIONS,
        RecordSizeLimit::confirm, nullptr, nullptr, RecordSizeLimit::read, nullptr);
}

}  // namespace causeway::io
