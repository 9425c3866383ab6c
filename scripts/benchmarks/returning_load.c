// The devices of `scripts/bench returning`, on loopback.
// Usage: returning_load COUNT FOLDER
// Each line of the standard input is one wave: PORT VERSION FILES RESUME. VERSION is 0 for plain TCP, 12 or 13. Device N
// shows FOLDER/FILES-N.pem, or nothing if FILES is "none". With RESUME 1 it resumes its last session of TLS 1.3 with a
// certificate. If FILES is "registered", it logs in as bench/dN with the password "returning" instead.
// The answer is the line "done", or the end of the program with status 1.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { AT_ONCE = 64, PATIENCE_S = 60 };

struct Device {
    X509* certificate;
    EVP_PKEY* key;
    STACK_OF(X509) * chain;
    SSL_SESSION* session;
};

struct Fleet {
    char files[32];
    struct Device* devices;
};

static SSL_CTX* context;
static struct Device* devices;  // of this wave; null: they show no certificate
static int count, port, version, resume, registered;
static atomic_int next;

static void require(int holds, int number, const char* otherwise) {
    if (!holds) {
        fprintf(stderr, "device %d %s\n", number, otherwise);
        ERR_print_errors_fp(stderr);
        _exit(1);
    }
}

// A file has the key, the certificate and then its chain.
static struct Device* read_fleet(const char* folder, const char* files) {
    struct Device* all = calloc(count, sizeof(*all));
    for (int number = 0; number < count; ++number) {
        char path[4096];
        snprintf(path, sizeof(path), "%s/%s-%d.pem", folder, files, number);
        FILE* file = fopen(path, "r");
        require(file != NULL, number, "has no file");
        all[number].key = PEM_read_PrivateKey(file, NULL, NULL, NULL);
        all[number].certificate = PEM_read_X509(file, NULL, NULL, NULL);
        all[number].chain = sk_X509_new_null();
        for (X509* above; (above = PEM_read_X509(file, NULL, NULL, NULL)) != NULL;) {
            sk_X509_push(all[number].chain, above);
        }
        fclose(file);
    }
    ERR_clear_error();
    return all;
}

// Sends `head`, `text` with its length, and `tail`. Returns the last byte of an answer of `answer_size` bytes, or -1.
static int ask(int link, SSL* tls, const char* head, int head_size, const char* text, const char* tail, int tail_size,
               int answer_size) {
    unsigned char bytes[128];
    memcpy(bytes, head, head_size);
    int size = head_size + sprintf((char*)bytes + head_size, "%c%c%s", 0, (int)strlen(text), text);
    memcpy(bytes + size, tail, tail_size);
    size += tail_size;
    bytes[1] = size - 2;
    if ((tls ? SSL_write(tls, bytes, size) : write(link, bytes, size)) != size) {
        return -1;
    }
    for (int got = 0; got < answer_size; got += size) {
        size = tls ? SSL_read(tls, bytes + got, answer_size - got) : read(link, bytes + got, answer_size - got);
        if (size <= 0) {
            return -1;
        }
    }
    return bytes[answer_size - 1];
}

static SSL* shake_hands(int link, int number) {
    SSL* tls = SSL_new(context);
    SSL_set_fd(tls, link);
    SSL_set_max_proto_version(tls, version == 12 ? TLS1_2_VERSION : TLS1_3_VERSION);
    if (devices) {
        const struct Device* own = &devices[number];
        require(SSL_use_cert_and_key(tls, own->certificate, own->key, own->chain, 1), number, "has a bad file");
        SSL_set_session(tls, resume ? own->session : NULL);
    }
    require(SSL_connect(tls) == 1, number, "has failed in its handshake");
    require(SSL_session_reused(tls) == resume, number, "could not resume its session");
    return tls;
}

static void visit(int number) {
    const struct sockaddr_in hub = {AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}};
    const int link = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(link, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    setsockopt(link, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){PATIENCE_S}, sizeof(struct timeval));
    require(connect(link, (const struct sockaddr*)&hub, sizeof(hub)) == 0, number, "cannot connect");
    SSL* tls = version ? shake_hands(link, number) : NULL;
    // The session of a client with a certificate is closed to an anonymous one, so each has its own client id.
    char filter[32];
    snprintf(filter, sizeof(filter), "down/%s%d", registered ? "bench/d" : devices ? "d" : "anonymous", number);
    const char* id = filter + 5;
    char login[64];
    const int login_size = registered ? sprintf(login, "%c%c%s%c\11returning", 0, (int)strlen(id), id, 0) : 0;
    const char* head = registered ? "\x10?\0\4MQTT\4\xc0\0\x3c" : "\x10?\0\4MQTT\4\0\0\x3c";
    require(ask(link, tls, head, 12, id, login, login_size, 4) == 0, number, "was not accepted");
    require(ask(link, tls, "\x82?\0\1", 4, filter, "\1", 1, 5) == 1, number, "could not subscribe");
    require((tls ? SSL_write(tls, "\xe0", 2) : write(link, "\xe0", 2)) == 2, number, "could not disconnect");
    if (devices && version == 13) {
        SSL_SESSION_free(devices[number].session);
        devices[number].session = SSL_get1_session(tls);
        SSL_set_shutdown(tls, SSL_SENT_SHUTDOWN);  // Else OpenSSL would give up the session.
    }
    SSL_free(tls);
    close(link);
}

static void* work(void* unused) {
    for (int number; (number = next++) < count;) {
        visit(number);
    }
    return unused;
}

int main(int argc, char** argv) {
    struct Fleet fleets[] = {{"root"}, {"intermediate"}};
    count = argc == 3 ? atoi(argv[1]) : 0;
    context = SSL_CTX_new(TLS_client_method());  // It does not verify the hub, which would only take the hub's cores.
    SSL_CTX_set1_groups_list(context, "X25519:P-256");
    for (char files[32]; scanf("%d %d %31s %d", &port, &version, files, &resume) == 4;) {
        devices = NULL;
        registered = strcmp(files, "registered") == 0;
        for (struct Fleet* fleet = fleets; fleet != fleets + 2; ++fleet) {
            if (strcmp(fleet->files, files) == 0) {
                devices = fleet->devices = fleet->devices ? fleet->devices : read_fleet(argv[2], files);
            }
        }
        next = 0;
        pthread_t threads[AT_ONCE];
        for (int i = 0; i < AT_ONCE; ++i) {
            require(pthread_create(&threads[i], NULL, work, NULL) == 0, i, "has no thread");
        }
        for (int i = 0; i < AT_ONCE; ++i) {
            pthread_join(threads[i], NULL);
        }
        puts("done");
        fflush(stdout);
    }
}
