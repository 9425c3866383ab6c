// The load of `scripts/bench devices`. One thread keeps one message under way for each client, by
// MQTT 5.0 at QoS 1, by HTTP/1.1 or as a confirmable CoAP request. A request is made once, so that
// a message costs one send and one receive in each protocol. It trusts the hub's answers to be well
// formed, and ends with status 1 at the first refusal.
//
//   device_load mqtt|http|coap PORT WARMUP_S DURATION_S PAYLOAD < CLIENTS
//
// A line of CLIENTS has a user name, a password, the base64 of both for HTTP, and a topic. The
// warm-up begins when each client has had an answer. The output is a JSON object.
#define _GNU_SOURCE
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

enum { kClientsMax = 10000, kBytes = 2048, kWord = 128, kPayloadMax = 1024, kEvents = 256 };
enum { kRepeatMs = 2000, kRepeatsMax = 30 };

struct Bytes {
    size_t size;
    unsigned char at[kBytes];
};

struct Client {
    int socket, waits;
    uint32_t answered;
    size_t id_at;  // of MQTT's packet id in the request
    char user[kWord], password[kWord], basic[kWord], topic[kWord];
    struct Bytes request, in;
};

struct Protocol {
    const char* name;
    int socket_type;
    void (*begin)(struct Client*);   // logs in if that is a step of its own, and makes the request
    void (*number)(struct Client*);  // makes the request that of the next message
    int (*take)(struct Client*);     // of what has come; true: the message is acknowledged
};

static struct Client clients[kClientsMax];
static const char* payload;

static void require(int holds, const char* what) {
    if (!holds) {
        fprintf(stderr, "device_load: %s%s%s\n", what, errno ? ": " : "",
                errno ? strerror(errno) : "");
        exit(1);
    }
}

static void refused(const struct Client* client) {
    fprintf(stderr, "device_load: %s was refused after %u messages: ", client->user,
            client->answered);
    for (size_t i = 0; i < client->in.size; ++i) {
        const unsigned char byte = client->in.at[i];
        fprintf(stderr, byte >= ' ' && byte <= '~' ? "%c" : "\\x%02x", byte);
    }
    fputc('\n', stderr);
    exit(1);
}

static double seconds_of(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void add(struct Bytes* to, const void* bytes, size_t size) {
    require(to->size + size <= kBytes, "a request is too long");
    memcpy(to->at + to->size, bytes, size);
    to->size += size;
}

static void add_byte(struct Bytes* to, size_t byte) { add(to, &(unsigned char){byte}, 1); }

static void transmit(const struct Client* client, const void* bytes, size_t size) {
    require(send(client->socket, bytes, size, MSG_NOSIGNAL) == (ssize_t)size, "send");
}

static void receive(struct Client* client) {
    struct Bytes* in = &client->in;
    const ssize_t size = recv(client->socket, in->at + in->size, kBytes - 1 - in->size, 0);
    require(size > 0, "the hub has ended a connection");
    in->size += (size_t)size;
    in->at[in->size] = 0;
}

static void add_mqtt_text(struct Bytes* to, const char* text) {
    add_byte(to, 0);
    add_byte(to, strlen(text));
    add(to, text, strlen(text));
}

static struct Bytes mqtt_packet(unsigned first, const struct Bytes* body) {
    struct Bytes packet = {0};
    add_byte(&packet, first);
    if (body->size >= 128) {
        add_byte(&packet, body->size % 128 + 128);
    }
    add_byte(&packet, body->size >= 128 ? body->size / 128 : body->size);
    add(&packet, body->at, body->size);
    return packet;
}

// CONNACK and PUBACK have less than 128 bytes here. receive() puts a 0 where a reason is left out.
static int take_mqtt_answer(struct Client* client, unsigned first, size_t reason_at) {
    struct Bytes* in = &client->in;
    if (in->size < 2 || in->size < 2U + in->at[1]) {
        return 0;
    }
    if (in->at[0] != first || in->size != 2U + in->at[1] || in->at[reason_at] >= 0x80) {
        refused(client);
    }
    return 1;
}

static void begin_mqtt(struct Client* client) {
    struct Bytes body = {0};
    add(&body, "\0\4MQTT\5\xC2\0\0\0", 11);
    add_mqtt_text(&body, client->user);
    add_mqtt_text(&body, client->user);
    add_mqtt_text(&body, client->password);
    const struct Bytes login = mqtt_packet(0x10, &body);
    transmit(client, login.at, login.size);
    do {
        receive(client);
    } while (!take_mqtt_answer(client, 0x20, 3));
    client->in.size = body.size = 0;
    add_mqtt_text(&body, client->topic);
    add(&body, "\0\0\0", 3);
    add(&body, payload, strlen(payload));
    client->request = mqtt_packet(0x32, &body);
    client->id_at = client->request.size - strlen(payload) - 3;
}

static void number_mqtt(struct Client* client) {
    const uint16_t id = htons((uint16_t)(1 + client->answered % 65535));
    memcpy(client->request.at + client->id_at, &id, 2);
}

static int take_mqtt(struct Client* client) { return take_mqtt_answer(client, 0x40, 4); }

static void begin_http(struct Client* client) {
    client->request.size = (size_t)snprintf(
        (char*)client->request.at, kBytes,
        "POST /topics/%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Basic %s\r\n"
        "Content-Length: %zu\r\n\r\n%s",
        client->topic, client->basic, strlen(payload), payload);
}

static void number_http(struct Client* client) { (void)client; }

static int take_http(struct Client* client) {
    static const char kLength[] = "Content-Length:";
    const char* text = (const char*)client->in.at;
    const char* end = strstr(text, "\r\n\r\n");
    if (end == NULL) {
        return 0;
    }
    const char* length = strstr(text, kLength);
    if (length == NULL || strncmp(text, "HTTP/1.1 200", 12) != 0) {
        refused(client);
    }
    return client->in.size >= (size_t)(end + 4 - text) + (size_t)atoi(length + strlen(kLength));
}

enum { kConfirmable = 0x44, kAck = 0x60, kPost = 2, kChanged = 0x44, kUnauthorized = 0x81 };
enum { kUriPath = 11, kUriQuery = 15, kEcho = 252, kTokenAt = 4, kOptionsAt = 8 };

// «RFC 7252» §3.1, for a delta and a size below 269.
static void add_option(struct Bytes* to, size_t delta, const void* value, size_t size) {
    add_byte(to, (delta < 13 ? delta : 13) << 4 | (size < 13 ? size : 13));
    if (delta >= 13) {
        add_byte(to, delta - 13);
    }
    if (size >= 13) {
        add_byte(to, size - 13);
    }
    add(to, value, size);
}

// It keeps the id and the token. In the clear, each request has the login.
static void make_coap(struct Client* client, const unsigned char* echo, size_t echo_size) {
    struct Bytes* request = &client->request;
    request->at[0] = kConfirmable;
    request->at[1] = kPost;
    request->size = kOptionsAt;
    add_option(request, kUriPath, "ps", 2);
    for (const char* level = client->topic; *level != 0; level += *level == '/') {
        add_option(request, 0, level, strcspn(level, "/"));
        level += strcspn(level, "/");
    }
    char query[2 + kWord];
    add_option(request, kUriQuery - kUriPath, query, (size_t)sprintf(query, "u=%s", client->user));
    add_option(request, 0, query, (size_t)sprintf(query, "p=%s", client->password));
    if (echo != NULL) {
        add_option(request, kEcho - kUriQuery, echo, echo_size);
    }
    add_byte(request, 0xFF);
    add(request, payload, strlen(payload));
}

static void begin_coap(struct Client* client) { make_coap(client, NULL, 0); }

static void number_coap(struct Client* client) {
    if (client->answered == 1) {
        make_coap(client, NULL, 0);  // Its address is proven.
    }
    const uint16_t id = htons((uint16_t)(client->answered + 1));
    memcpy(client->request.at + 2, &id, 2);
    memcpy(client->request.at + kTokenAt, &client->answered, 4);
}

static int take_coap(struct Client* client) {
    const unsigned char* in = client->in.at;
    const unsigned char* option = in + kOptionsAt;
    if (in[0] == kConfirmable) {  // A response behind an empty ACK.
        transmit(client, (unsigned char[]){kAck, 0, in[2], in[3]}, 4);
    }
    if (client->in.size < kOptionsAt || memcmp(in + kTokenAt, &client->answered, 4) != 0) {
        // An empty ACK, or an answer to a repeat.
    } else if (in[1] == kChanged) {
        return 1;
    } else if (in[1] == kUnauthorized && option[0] >> 4 == 13 && option[1] == kEcho - 13) {
        const int is_long = (option[0] & 15) == 13;
        make_coap(client, option + 2 + is_long, is_long ? 13U + option[2] : option[0] & 15U);
        client->request.at[3] = 0;  // It is a new message.
        transmit(client, client->request.at, client->request.size);
    } else {
        refused(client);
    }
    client->in.size = 0;
    return 0;
}

static const struct Protocol kProtocols[] = {
    {"mqtt", SOCK_STREAM, begin_mqtt, number_mqtt, take_mqtt},
    {"http", SOCK_STREAM, begin_http, number_http, take_http},
    {"coap", SOCK_DGRAM, begin_coap, number_coap, take_coap},
};
static const struct Protocol* protocol;
static int client_count, waiting, poller;

static void send_next(struct Client* client) {
    protocol->number(client);
    transmit(client, client->request.at, client->request.size);
    client->waits = 1;
    ++waiting;
}

// Each client sends, and again after each answer until `until`. Returns the answers that came by
// then, when no message is under way any more.
static long run(double until) {
    long in_time = 0;
    for (int i = 0; i < client_count; ++i) {
        send_next(&clients[i]);
    }
    for (int silences = 0; waiting != 0;) {
        struct epoll_event events[kEvents];
        const int ready = epoll_wait(poller, events, kEvents, kRepeatMs);
        const int goes_on = seconds_of(CLOCK_MONOTONIC) < until;
        require(ready > 0 || ++silences < kRepeatsMax, "the hub does not answer");
        for (int i = 0; ready == 0 && protocol->socket_type == SOCK_DGRAM && i < client_count;
             ++i) {
            if (clients[i].waits) {
                transmit(&clients[i], clients[i].request.at, clients[i].request.size);
            }
        }
        for (int i = 0; i < ready; ++i) {
            struct Client* client = events[i].data.ptr;
            receive(client);
            if (protocol->take(client)) {
                client->in.size = client->waits = 0;
                ++client->answered;
                --waiting;
                in_time += goes_on;
                if (goes_on) {
                    send_next(client);
                }
            }
        }
    }
    return in_time;
}

static void open_socket(struct Client* client, int port) {
    const struct sockaddr_in hub = {.sin_family = AF_INET,
                                    .sin_port = htons((in_port_t)port),
                                    .sin_addr = {htonl(INADDR_LOOPBACK)}};
    client->socket = socket(AF_INET, protocol->socket_type, 0);
    require(connect(client->socket, (const struct sockaddr*)&hub, sizeof(hub)) == 0, "connect");
    if (protocol->socket_type == SOCK_STREAM) {
        setsockopt(client->socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    }
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = client};
    require(epoll_ctl(poller, EPOLL_CTL_ADD, client->socket, &event) == 0, "epoll_ctl");
}

int main(int count, char** words) {
    for (size_t i = 0; count == 6 && i < sizeof(kProtocols) / sizeof(kProtocols[0]); ++i) {
        protocol = strcmp(words[1], kProtocols[i].name) == 0 ? &kProtocols[i] : protocol;
    }
    if (protocol == NULL || strlen(payload = words[5]) > kPayloadMax) {
        puts("Usage: device_load mqtt|http|coap PORT WARMUP_S DURATION_S PAYLOAD < CLIENTS");
        return 2;
    }
    poller = epoll_create1(0);
    for (struct Client* next = clients; scanf("%127s %127s %127s %127s", next->user, next->password,
                                              next->basic, next->topic) == 4;
         ++next) {
        require(++client_count < kClientsMax, "there are too many clients");
        open_socket(next, atoi(words[2]));
        protocol->begin(next);
    }
    run(0);
    run(seconds_of(CLOCK_MONOTONIC) + atof(words[3]));
    const long in_time = run(seconds_of(CLOCK_MONOTONIC) + atof(words[4]));
    printf("{\"per_s\": %.1f, \"cpu_s\": %.6f, \"answered\": [", (double)in_time / atof(words[4]),
           seconds_of(CLOCK_PROCESS_CPUTIME_ID));
    for (int i = 0; i < client_count; ++i) {
        printf("%s%u", i == 0 ? "" : ", ", clients[i].answered);
    }
    puts("]}");
    return 0;
}
