/* An MQTT 3.1.1 device with a persistent session, for a hub on loopback. Its arguments are
 * NAME=VALUE:
 *
 *   port=N id=ID           the hub's port, and the client id; it subscribes to devices/ID at QoS 1
 *   ca=FILE name=NAME      whom it trusts, and the name that it asks for (SNI) and checks
 *   cert=FILE key=FILE     its own certificate
 *   identity=ID psk=TEXT   its pre-shared key
 *   keyless=1              Mbed TLS only: it leaves when its key is due, as if it had none
 *   early_key=1            wolfSSL only: its context gets the key, so its hello does not show it
 *   suites=C02B,00A8       the only suites that it offers; else those of its library
 *   rsa_only=1             it can verify nothing but RSA
 *   tls13=1                TLS 1.3 in the place of 1.2
 *   small=1                it takes records of at most 4 KiB, and says so (max_fragment_length)
 *   publish=N              it publishes N bytes to its own topic
 *   expect=N               it waits for N messages
 *   user=U password=P      its login
 *   request=PEM            it only asks for a certificate, and prints the topic and the answer
 *
 * It prints the suite, whether its session was there, and each message. */
#include "device.h"

#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    CONNECT = 0x10,
    CONNACK = 0x20,
    PUBLISH_AT_MOST_ONCE = 0x30,
    PUBLISH = 0x32,
    PUBACK = 0x40,
    SUBSCRIBE = 0x82,
    SUBACK = 0x90
};
enum { PINGREQ = 0xC0, PINGRESP = 0xD0, DISCONNECT = 0xE0, DUP = 0x08 };

static char** arguments;
static unsigned char body[65536];
static size_t body_size;
static int received;

const char* option(const char* name) {
    const size_t size = strlen(name);
    for (char** at = arguments; *at != NULL; ++at) {
        if (strncmp(*at, name, size) == 0 && (*at)[size] == '=') return *at + size + 1;
    }
    return NULL;
}

size_t chosen_suites(int to[16]) {
    size_t count = 0;
    for (char* at = (char*)option("suites"); at != NULL && *at != '\0' && count < 15;
         at += *at == ',') {
        to[count++] = (int)strtol(at, &at, 16);
    }
    to[count] = 0;
    return count;
}

void give_up(const char* what, int code) {
    printf("failed %s %d\n", what, code);
    exit(1);
}

static int number(const char* name) { return option(name) == NULL ? 0 : atoi(option(name)); }

static void add(const void* bytes, size_t size) {
    memcpy(body + body_size, bytes, size);
    body_size += size;
}

static void add_text(const char* text) {
    add((unsigned char[]){0, (unsigned char)strlen(text)}, 2);
    add(text, strlen(text));
}

static void send_packet(unsigned char type) {
    static unsigned char packet[sizeof(body) + 4];
    size_t size = 0;
    packet[size++] = type;
    for (size_t rest = body_size; size == 1 || rest != 0; rest >>= 7) {
        packet[size++] = (unsigned char)((rest & 127) | (rest > 127 ? 128 : 0));
    }
    memcpy(packet + size, body, body_size);
    size += body_size;
    for (size_t at = 0; at < size;) at += tls_write(packet + at, size - at);
    body_size = 0;
}

/* Reads one packet into `body` and returns its type. A message is printed and acknowledged. */
static int take_packet(void) {
    unsigned char type = 0;
    unsigned char digit = 128;
    size_t size = 0;
    tls_read(&type, 1);
    for (int shift = 0; (digit & 128) != 0; shift += 7) {
        tls_read(&digit, 1);
        size |= (size_t)(digit & 127) << shift;
    }
    if (size > sizeof(body)) give_up("packet size", (int)size);
    for (size_t at = 0; at < size;) at += tls_read(body + at, size - at);
    if ((type & ~DUP) == PUBLISH) {
        const size_t id_at = 2 + (size_t)body[1];
        printf("message %.*s\n", (int)(size - id_at - 2), body + id_at + 2);
        ++received;
        add((unsigned char[]){body[id_at], body[id_at + 1]}, 2);
        send_packet(PUBACK);
    }
    return type;
}

static void await(int type) {
    while (take_packet() != type) continue;
}

static void ask_for_certificate(const char* request) {
    add_text("$certificate/request");
    add(request, strlen(request));
    send_packet(PUBLISH_AT_MOST_ONCE);
    memset(body, 0, sizeof(body));
    await(PUBLISH_AT_MOST_ONCE);
    printf("%.*s %s\n", body[1], body + 2, body + 2 + body[1]);
}

int main(int count, char** words) {
    arguments = words;
    if (count < 3 || option("id") == NULL) give_up("usage", 0);
    signal(SIGPIPE, SIG_IGN);
    const struct sockaddr_in hub = {.sin_family = AF_INET,
                                    .sin_port = htons((uint16_t)number("port")),
                                    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int connection = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(connection, (const struct sockaddr*)&hub, sizeof(hub)) != 0) give_up("connect", 0);
    printf("suite %04X\n", (unsigned)tls_open(connection));

    add("\0\4MQTT\4\0\0\0", 10); /* no clean session, no keep alive */
    add_text(option("id"));
    if (option("user")) {
        body[7] = 0xC0;
        add_text(option("user"));
        add_text(option("password"));
    }
    send_packet(CONNECT);
    await(CONNACK);
    if (body[1] != 0) give_up("CONNACK", body[1]);
    const int present = body[0];
    printf("session %d\n", present);
    if (option("request")) {
        ask_for_certificate(option("request"));
        return close(connection);
    }

    char topic[128];
    snprintf(topic, sizeof(topic), "devices/%s", option("id"));
    if (!present) {
        add("\0\1", 2);
        add_text(topic);
        add("\1", 1);
        send_packet(SUBSCRIBE);
        await(SUBACK);
    }
    if (number("publish") > 0) {
        add_text(topic);
        add("\0\2", 2);
        for (int i = 0; i < number("publish") && body_size < sizeof(body); ++i)
            add(&"0123456789"[i % 10], 1);
        send_packet(PUBLISH);
        await(PUBACK);
    }
    while (received < number("expect")) take_packet();
    send_packet(PINGREQ); /* Its answer shows that the hub has read the acknowledgements. */
    await(PINGRESP);
    send_packet(DISCONNECT);
    return close(connection);
}
