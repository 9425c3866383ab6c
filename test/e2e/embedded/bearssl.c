/* The device's TLS by BearSSL, which has TLS 1.2 without DHE and without pre-shared keys. */
#include <bearssl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "device.h"

typedef struct {
    unsigned char bytes[4096];
    size_t size;
} Blob;

static br_ssl_client_context tls;
static br_sslio_context stream;

static void append(void* to, const void* bytes, size_t size) {
    Blob* blob = to;
    if (size > sizeof(blob->bytes) - blob->size) give_up("file size", 0);
    memcpy(blob->bytes + blob->size, bytes, size);
    blob->size += size;
}

/* Decodes the first object of a PEM file. */
static void read_pem(const char* path, Blob* to) {
    FILE* file = fopen(path, "r");
    if (file == NULL) give_up(path, 0);
    br_pem_decoder_context decoder;
    br_pem_decoder_init(&decoder);
    br_pem_decoder_setdest(&decoder, append, to);
    for (char one; fread(&one, 1, 1, file) == 1;) {
        br_pem_decoder_push(&decoder, &one, 1);
        if (br_pem_decoder_event(&decoder) == BR_PEM_END_OBJ) break;
    }
    fclose(file);
}

static const br_x509_trust_anchor* anchor_of(const char* path) {
    static Blob der, name;
    static br_x509_decoder_context decoder;
    static br_x509_trust_anchor anchor;
    read_pem(path, &der);
    br_x509_decoder_init(&decoder, append, &name);
    br_x509_decoder_push(&decoder, der.bytes, der.size);
    const br_x509_pkey* key = br_x509_decoder_get_pkey(&decoder);
    if (key == NULL) give_up("ca", br_x509_decoder_last_error(&decoder));
    anchor = (br_x509_trust_anchor){{name.bytes, name.size}, BR_X509_TA_CA, *key};
    return &anchor;
}

static void show_own_certificate(void) {
    static Blob der, key;
    static br_skey_decoder_context decoder;
    static br_x509_certificate chain;
    read_pem(option("cert"), &der);
    read_pem(option("key"), &key);
    chain = (br_x509_certificate){der.bytes, der.size};
    br_skey_decoder_init(&decoder);
    br_skey_decoder_push(&decoder, key.bytes, key.size);
    if (br_skey_decoder_key_type(&decoder) == BR_KEYTYPE_RSA) {
        br_ssl_client_set_single_rsa(&tls, &chain, 1, br_skey_decoder_get_rsa(&decoder),
                                     br_rsa_pkcs1_sign_get_default());
    } else if (br_skey_decoder_key_type(&decoder) == BR_KEYTYPE_EC) {
        br_ssl_client_set_single_ec(&tls, &chain, 1, br_skey_decoder_get_ec(&decoder),
                                    BR_KEYTYPE_SIGN, 0, br_ec_get_default(),
                                    br_ecdsa_sign_asn1_get_default());
    } else {
        give_up("key", br_skey_decoder_last_error(&decoder));
    }
}

static int from_socket(void* socket, unsigned char* to, size_t size) {
    const ssize_t done = read(*(int*)socket, to, size);
    return done > 0 ? (int)done : -1;
}

static int to_socket(void* socket, const unsigned char* from, size_t size) {
    const ssize_t done = write(*(int*)socket, from, size);
    return done > 0 ? (int)done : -1;
}

int tls_open(int socket) {
    static int connection;
    static br_x509_minimal_context verifier;
    static unsigned char in[BR_SSL_BUFSIZE_INPUT], out[BR_SSL_BUFSIZE_OUTPUT];
    connection = socket;
    br_ssl_client_init_full(&tls, &verifier, anchor_of(option("ca")), 1);
    if (option("cert")) show_own_certificate();
    if (option("rsa_only")) { /* It still offers all suites, but no ECDSA among its signatures. */
        br_ssl_engine_set_ecdsa(&tls.eng, NULL);
        br_x509_minimal_set_ecdsa(&verifier, NULL, NULL);
    }
    int chosen[16];
    uint16_t suites[16];
    const size_t count = chosen_suites(chosen);
    for (size_t i = 0; i < count; ++i) suites[i] = (uint16_t)chosen[i];
    if (count != 0) br_ssl_engine_set_suites(&tls.eng, suites, count);
    const size_t spared = option("small") ? 16384 - 4096 : 0;
    br_ssl_engine_set_buffers_bidi(&tls.eng, in, sizeof(in) - spared, out, sizeof(out) - spared);
    br_ssl_client_reset(&tls, option("name"), 0);
    br_sslio_init(&stream, &tls.eng, from_socket, &connection, to_socket, &connection);
    if (br_sslio_flush(&stream) != 0) give_up("handshake", br_ssl_engine_last_error(&tls.eng));
    br_ssl_session_parameters session;
    br_ssl_engine_get_session_parameters(&tls.eng, &session);
    return session.cipher_suite;
}

size_t tls_read(unsigned char* to, size_t size) {
    const int result = br_sslio_read(&stream, to, size);
    if (result <= 0) give_up("read", br_ssl_engine_last_error(&tls.eng));
    return (size_t)result;
}

size_t tls_write(const unsigned char* from, size_t size) {
    const int result = br_sslio_write(&stream, from, size);
    if (result <= 0 || br_sslio_flush(&stream) != 0)
        give_up("write", br_ssl_engine_last_error(&tls.eng));
    return (size_t)result;
}
