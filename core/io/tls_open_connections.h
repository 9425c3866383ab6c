// Internal to core/io.
#pragma once

#include <openssl/crypto.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include <memory>
#include <utility>
#include <vector>

namespace causeway::io {

// TLS sessions that the open connections of a thread share. OpenSSL would keep one of 1 KiB for
// each connection, for resumption, but the ticket holds all that resumption needs.
class OpenConnections {
public:
    static OpenConnections& of_this_thread() {
        thread_local OpenConnections shared;
        return shared;
    }

    // Effect: the connection frees its own TLS session, and with it a client's certificate. Does
    // nothing under TLS 1.2, or with a maximum fragment length, which the session holds. It acts
    // only with OpenSSL 3.0: the SSL_set_session() of later versions resets the connection.
    void take_in(SSL* ssl) {
        if (OPENSSL_version_major() != 3 || OPENSSL_version_minor() != 0) {
            return;
        }
        const SSL_SESSION* own = SSL_get0_session(ssl);
        if (SSL_is_server(ssl) == 0 || SSL_version(ssl) != TLS1_3_VERSION ||
            SSL_SESSION_get_max_fragment_length(own) != TLSEXT_max_fragment_length_DISABLED) {
            return;
        }
        // SSL_set_session() resets the connection if the context's method differs from its own.
        const SSL_METHOD* method = SSL_get_ssl_method(ssl);
        if (context_ == nullptr) {
            context_.reset(SSL_CTX_new(method));
        }
        SSL_SESSION* session = session_of(SSL_SESSION_get0_cipher(own));
        if (context_ != nullptr && session != nullptr &&
            SSL_CTX_get_ssl_method(context_.get()) == method &&
            SSL_set_SSL_CTX(ssl, context_.get()) != nullptr) {
            SSL_set_session(ssl, session);
            while (X509* one = sk_X509_pop(SSL_get0_verified_chain(ssl))) {
                X509_free(one);
            }
        }
    }

private:
    struct Free {
        void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
        void operator()(SSL_SESSION* session) const { SSL_SESSION_free(session); }
    };

    // Returns the shared session for `cipher`; null if memory is short.
    SSL_SESSION* session_of(const SSL_CIPHER* cipher) {
        for (const auto& session : sessions_) {
            if (SSL_SESSION_get0_cipher(session.get()) == cipher) {
                return session.get();
            }
        }
        std::unique_ptr<SSL_SESSION, Free> made(SSL_SESSION_new());
        if (made == nullptr || SSL_SESSION_set_cipher(made.get(), cipher) != 1 ||
            SSL_SESSION_set_protocol_version(made.get(), TLS1_3_VERSION) != 1) {
            return nullptr;
        }
        return sessions_.emplace_back(std::move(made)).get();
    }

    std::unique_ptr<SSL_CTX, Free> context_;
    std::vector<std::unique_ptr<SSL_SESSION, Free>> sessions_;  // one for each cipher in use
};

}  // namespace causeway::io
