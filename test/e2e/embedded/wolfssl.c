/* The device's TLS by wolfSSL. Debian builds it without RSA key exchange. */
#include <wolfssl/options.h>

#include <stdio.h>
#include <string.h>
#include <wolfssl/ssl.h>

#include "device.h"

static WOLFSSL* tls;

static void check(const char* what, int result) {
    if (result != WOLFSSL_SUCCESS)
        give_up(what, tls == NULL ? result : wolfSSL_get_error(tls, result));
}

static unsigned give_key(WOLFSSL* session, const char* hint, char* identity, unsigned identity_size,
                         unsigned char* key, unsigned key_size) {
    (void)session;
    (void)hint;
    const size_t size = strlen(option("psk"));
    if (size > key_size) return 0;
    snprintf(identity, identity_size, "%s", option("identity"));
    memcpy(key, option("psk"), size);
    return (unsigned)size;
}

static void choose_suites(WOLFSSL_CTX* context) {
    int suites[16];
    char names[1024] = "";
    const size_t count = chosen_suites(suites);
    for (size_t i = 0; i < count; ++i) {
        strcat(names, i == 0 ? "" : ":");
        strcat(names, wolfSSL_get_cipher_name_from_suite((unsigned char)(suites[i] >> 8),
                                                         (unsigned char)suites[i]));
    }
    if (count != 0) check("suites", wolfSSL_CTX_set_cipher_list(context, names));
}

int tls_open(int socket) {
    check("init", wolfSSL_Init());
    WOLFSSL_CTX* context = wolfSSL_CTX_new(option("tls13") ? wolfTLSv1_3_client_method()
                                                           : wolfTLSv1_2_client_method());
    wolfSSL_CTX_set_verify(context, WOLFSSL_VERIFY_PEER, NULL);
    if (option("ca")) check("ca", wolfSSL_CTX_load_verify_locations(context, option("ca"), NULL));
    if (option("cert")) {
        check("cert", wolfSSL_CTX_use_certificate_chain_file(context, option("cert")));
        check("key", wolfSSL_CTX_use_PrivateKey_file(context, option("key"), WOLFSSL_FILETYPE_PEM));
    }
    if (option("early_key")) wolfSSL_CTX_set_psk_client_callback(context, give_key);
    if (option("small")) check("small", wolfSSL_CTX_UseMaxFragment(context, WOLFSSL_MFL_2_12));
    choose_suites(context);
    tls = wolfSSL_new(context);
    if (option("psk") && !option("early_key")) wolfSSL_set_psk_client_callback(tls, give_key);
    if (option("rsa_only"))
        check("rsa_only", wolfSSL_set1_sigalgs_list(tls, "RSA-PSS+SHA256:RSA+SHA256"));
    const char* name = option("name");
    if (name != NULL) {
        check("name",
              wolfSSL_UseSNI(tls, WOLFSSL_SNI_HOST_NAME, name, (unsigned short)strlen(name)));
        check("name", wolfSSL_check_domain_name(tls, name));
    }
    check("socket", wolfSSL_set_fd(tls, socket));
    check("handshake", wolfSSL_connect(tls));
    return wolfSSL_get_current_cipher_suite(tls);
}

size_t tls_read(unsigned char* to, size_t size) {
    const int result = wolfSSL_read(tls, to, (int)size);
    if (result <= 0) give_up("read", wolfSSL_get_error(tls, result));
    return (size_t)result;
}

size_t tls_write(const unsigned char* from, size_t size) {
    const int result = wolfSSL_write(tls, from, (int)size);
    if (result <= 0) give_up("write", wolfSSL_get_error(tls, result));
    return (size_t)result;
}
