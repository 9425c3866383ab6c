/* Makes a key and a certificate signing request with Mbed TLS 2.28, both in PEM.
 *
 * Usage: mbedtls_request NAME KEY_FILE REQUEST_FILE */
#include <mbedtls/x509_csr.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

static unsigned char text[4096];

static void check(const char* what, int result) {
    if (result != 0) {
        printf("failed %s %d\n", what, result);
        exit(1);
    }
}

static int fill_randomly(void* unused, unsigned char* to, size_t size) {
    (void)unused;
    return getrandom(to, size, 0) == (ssize_t)size ? 0 : -1;
}

static void store_text(const char* path) {
    FILE* file = fopen(path, "w");
    check(path, file == NULL || fputs((const char*)text, file) < 0 || fclose(file) != 0);
}

int main(int count, char** words) {
    static mbedtls_pk_context key;
    static mbedtls_x509write_csr request;
    char subject[80];
    check("usage", count != 4);
    check("setup", mbedtls_pk_setup(&key, mbedtls_pk_info_from_type(MBEDTLS_PK_ECKEY)));
    check("key",
          mbedtls_ecp_gen_key(MBEDTLS_ECP_DP_SECP256R1, mbedtls_pk_ec(key), fill_randomly, NULL));
    check("key's PEM", mbedtls_pk_write_key_pem(&key, text, sizeof(text)));
    store_text(words[2]);

    snprintf(subject, sizeof(subject), "CN=%s", words[1]);
    mbedtls_x509write_csr_set_md_alg(&request, MBEDTLS_MD_SHA256);
    mbedtls_x509write_csr_set_key(&request, &key);
    check("subject", mbedtls_x509write_csr_set_subject_name(&request, subject));
    check("request", mbedtls_x509write_csr_pem(&request, text, sizeof(text), fill_randomly, NULL));
    store_text(words[3]);
    return 0;
}
