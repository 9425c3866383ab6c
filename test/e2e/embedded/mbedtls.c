/* The device's TLS by Mbed TLS 2.28, which has TLS 1.2 only. */
#include <mbedtls/net_sockets.h>
#include <mbedtls/ssl.h>
#include <string.h>
#include <sys/random.h>

#include "device.h"

static mbedtls_ssl_context tls;

static int checked(const char* what, int result) {
    if (result < 0) give_up(what, result);
    return result;
}

static int fill_randomly(void* unused, unsigned char* to, size_t size) {
    (void)unused;
    return getrandom(to, size, 0) == (ssize_t)size ? 0 : -1;
}

/* Leaves what a build without ECDSA offers. */
static void keep_rsa_suites(int* to) {
    for (const int* at = mbedtls_ssl_list_ciphersuites(); *at != 0; ++at) {
        const char* name = mbedtls_ssl_get_ciphersuite_name(*at);
        if (strstr(name, "RSA") != NULL && strstr(name, "-ECDH-") == NULL) *to++ = *at;
    }
}

int tls_open(int socket) {
    static mbedtls_net_context net;
    static mbedtls_ssl_config config;
    static mbedtls_x509_crt ca, own;
    static mbedtls_pk_context key;
    static int suites[512];
    net.fd = socket;
    checked("defaults",
            mbedtls_ssl_config_defaults(&config, MBEDTLS_SSL_IS_CLIENT,
                                        MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT));
    mbedtls_ssl_conf_rng(&config, fill_randomly, NULL);
    if (option("ca")) {
        checked("ca", mbedtls_x509_crt_parse_file(&ca, option("ca")));
        mbedtls_ssl_conf_ca_chain(&config, &ca, NULL);
    }
    if (option("cert")) {
        checked("cert", mbedtls_x509_crt_parse_file(&own, option("cert")));
        checked("key", mbedtls_pk_parse_keyfile(&key, option("key"), NULL));
        checked("cert", mbedtls_ssl_conf_own_cert(&config, &own, &key));
    }
    if (option("psk")) {
        checked("psk", mbedtls_ssl_conf_psk(
                           &config, (const unsigned char*)option("psk"), strlen(option("psk")),
                           (const unsigned char*)option("identity"), strlen(option("identity"))));
    }
    if (chosen_suites(suites) == 0 && option("rsa_only")) keep_rsa_suites(suites);
    if (suites[0] != 0) mbedtls_ssl_conf_ciphersuites(&config, suites);
    if (option("small"))
        checked("small", mbedtls_ssl_conf_max_frag_len(&config, MBEDTLS_SSL_MAX_FRAG_LEN_4096));
    checked("setup", mbedtls_ssl_setup(&tls, &config));
    checked("name", mbedtls_ssl_set_hostname(&tls, option("name")));
    mbedtls_ssl_set_bio(&tls, &net, mbedtls_net_send, mbedtls_net_recv, NULL);
    if (option("keyless")) {
        while (tls.state != MBEDTLS_SSL_CLIENT_KEY_EXCHANGE)
            checked("handshake", mbedtls_ssl_handshake_step(&tls));
        give_up("key", 0);
    }
    checked("handshake", mbedtls_ssl_handshake(&tls));
    return mbedtls_ssl_get_ciphersuite_id(mbedtls_ssl_get_ciphersuite(&tls));
}

size_t tls_read(unsigned char* to, size_t size) {
    const int result = mbedtls_ssl_read(&tls, to, size);
    if (result <= 0) give_up("read", result);
    /* The size of its buffer is fixed when the library is built, and Debian's is 16 KiB. */
    if (option("small") && (size_t)result + mbedtls_ssl_get_bytes_avail(&tls) > 4096)
        give_up("record size", 0);
    return (size_t)result;
}

size_t tls_write(const unsigned char* from, size_t size) {
    return (size_t)checked("write", mbedtls_ssl_write(&tls, from, size));
}
