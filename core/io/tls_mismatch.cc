// Why a server found no cipher suite; see the header.
#include "core/io/tls_mismatch.h"

#include <openssl/ssl.h>

namespace causeway::io {
namespace {

bool shows_key_of_kind(SSL* ssl, int kind) {
    for (long more = SSL_set_current_cert(ssl, SSL_CERT_SET_FIRST); more == 1;
         more = SSL_set_current_cert(ssl, SSL_CERT_SET_NEXT)) {
        if (EVP_PKEY_get_base_id(SSL_get_privatekey(ssl)) == kind) {
            return true;
        }
    }
    return false;
}

// The list is shared by threads, and OpenSSL's own search may sort it.
bool lists_suite(const STACK_OF(SSL_CIPHER) * list, const SSL_CIPHER* suite) {
    for (int i = 0; i < sk_SSL_CIPHER_num(list); ++i) {
        if (sk_SSL_CIPHER_value(list, i) == suite) {
            return true;
        }
    }
    return false;
}

}  // namespace

std::string_view suite_mismatch(ssl_st* ssl) {
    if (SSL_version(ssl) == TLS1_3_VERSION) {
        return " (of TLS 1.3)";
    }
    const STACK_OF(SSL_CIPHER)* offered = SSL_get_client_ciphers(ssl);
    bool only_psk = sk_SSL_CIPHER_num(offered) > 0;
    const bool shares_curve = SSL_get_shared_group(ssl, -1) > 0;
    bool shares_any = false;
    bool shares_rsa = false;
    bool shares_ec = false;
    for (int i = 0; i < sk_SSL_CIPHER_num(offered); ++i) {
        const SSL_CIPHER* suite = sk_SSL_CIPHER_value(offered, i);
        const int proof = SSL_CIPHER_get_auth_nid(suite);
        const bool shared = lists_suite(SSL_get_ciphers(ssl), suite);
        only_psk = only_psk && proof == NID_auth_psk;
        shares_any = shares_any || (shared && (proof == NID_auth_rsa || proof == NID_auth_ecdsa));
        if (shared && (shares_curve || SSL_CIPHER_get_kx_nid(suite) != NID_kx_ecdhe)) {
            shares_rsa = shares_rsa || proof == NID_auth_rsa;
            shares_ec = shares_ec || proof == NID_auth_ecdsa;
        }
    }
    const bool lacks_rsa = shares_rsa && !shows_key_of_kind(ssl, EVP_PKEY_RSA);
    const bool lacks_ec = shares_ec && !shows_key_of_kind(ssl, EVP_PKEY_EC);
    if (lacks_rsa) {
        return lacks_ec ? " (it needs an EC or RSA certificate)" : " (it needs an RSA certificate)";
    }
    if (lacks_ec) {
        return " (it needs an EC certificate)";
    }
    if (shares_any) {
        return " (no shared curve or signature)";
    }
    return only_psk ? " (it offers only pre-shared keys)" : "";
}

}  // namespace causeway::io
