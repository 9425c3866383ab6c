// The least that a durable broker has to do: read, write what came to a file, fdatasync, and answer
// PUBACK. It has one thread, keeps no state and delivers nothing. It trusts its input, so it is only
// for a load generator on this machine.
//
// Usage: floor PORT FILE
#define _GNU_SOURCE
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { kPage = 4096, kBuffer = 64 << 10, kEvents = 256, kSockets = 20000 };
enum { kBatchBytes = kEvents * kBuffer, kFileBytes = 4 * kBatchBytes };

struct Client {
    size_t kept, owed;
    unsigned char in[kBuffer], out[kBuffer];
};

static struct Client* clients[kSockets];
static unsigned char* batch;
static size_t batched;

static void require(int holds, const char* what) {
    if (!holds) {
        perror(what);
        exit(1);
    }
}

static void owe(struct Client* client, const void* bytes, size_t size) {
    memcpy(client->out + client->owed, bytes, size);
    client->owed += size;
}

static void take(struct Client* client, unsigned first, const unsigned char* body, size_t size) {
    if (first >> 4 == 1) {
        const int five = body[6] == 5;
        owe(client, five ? "\x20\3\0\0\0" : "\x20\2\0\0", five ? 5 : 4);
    } else if (first >> 4 == 12) {
        owe(client, "\xD0\0", 2);
    } else if (first >> 4 == 3 && (first & 6) != 0) {
        owe(client, "\x40\2", 2);
        owe(client, body + 2 + (body[0] << 8 | body[1]), 2);
        memcpy(batch + batched, body, size);
        batched += size;
    }
}

// Takes the whole packets, and keeps the rest. They have less than 16 KiB.
static void take_packets(struct Client* client) {
    const unsigned char* at = client->in;
    const unsigned char* end = at + client->kept;
    while (end - at >= 2 && (at[1] < 128 || end - at >= 3)) {
        const size_t head = at[1] < 128 ? 2 : 3;
        const size_t size = at[1] < 128 ? at[1] : (at[1] & 127U) | (size_t)at[2] << 7;
        if ((size_t)(end - at) < head + size) {
            break;
        }
        take(client, at[0], at + head, size);
        at += head + size;
    }
    client->kept = (size_t)(end - at);
    memmove(client->in, at, client->kept);
}

static void watch(int poll, int socket) {
    struct epoll_event event = {.events = EPOLLIN, .data.fd = socket};
    require(epoll_ctl(poll, EPOLL_CTL_ADD, socket, &event) == 0, "epoll_ctl");
}

static void admit(int poll, int listener) {
    const int one = 1;
    const int socket = accept(listener, NULL, NULL);
    require(socket >= 0 && socket < kSockets, "accept");
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
    require((clients[socket] = calloc(1, sizeof(struct Client))) != NULL, "calloc");
    watch(poll, socket);
}

static void read_from(int socket) {
    struct Client* client = clients[socket];
    const ssize_t size = recv(socket, client->in + client->kept, kBuffer - client->kept, 0);
    if (size <= 0) {
        close(socket);
        free(client);
        clients[socket] = NULL;
        return;
    }
    client->kept += (size_t)size;
    take_packets(client);
}

// Filled with zeros and written directly, like the log of a single node.
static int open_log(const char* path) {
    int file = open(path, O_WRONLY | O_CREAT | O_DIRECT, 0600);
    file = file >= 0 ? file : open(path, O_WRONLY | O_CREAT, 0600);
    require(file >= 0, path);
    memset(batch, 0, kBatchBytes);
    for (int filled = 0; filled < kFileBytes; filled += kBatchBytes) {
        require(write(file, batch, kBatchBytes) == kBatchBytes && fsync(file) == 0, path);
    }
    return file;
}

static void make_durable(int file) {
    static off_t offset;
    const ssize_t size = (ssize_t)((batched + kPage - 1) / kPage * kPage);
    offset = offset + size > kFileBytes ? 0 : offset;
    require(pwrite(file, batch, (size_t)size, offset) == size && fdatasync(file) == 0, "write");
    offset += size;
    batched = 0;
}

int main(int count, char** words) {
    if (count != 3) {
        puts("floor: a server that only reads, syncs and acknowledges. Usage: floor PORT FILE");
        return 2;
    }
    require((batch = aligned_alloc(kPage, kBatchBytes)) != NULL, "aligned_alloc");
    const int file = open_log(words[2]);
    const int listener = socket(AF_INET, SOCK_STREAM, 0);
    const struct sockaddr_in address = {.sin_family = AF_INET,
                                        .sin_port = htons((in_port_t)atoi(words[1])),
                                        .sin_addr = {htonl(INADDR_LOOPBACK)}};
    require(bind(listener, (const struct sockaddr*)&address, sizeof(address)) == 0, "bind");
    require(listen(listener, SOMAXCONN) == 0, "listen");
    const int poll = epoll_create1(0);
    watch(poll, listener);
    for (struct epoll_event events[kEvents];;) {
        const int ready = epoll_wait(poll, events, kEvents, -1);
        for (int i = 0; i < ready; ++i) {
            if (events[i].data.fd == listener) {
                admit(poll, listener);
            } else {
                read_from(events[i].data.fd);
            }
        }
        if (batched != 0) {
            make_durable(file);
        }
        for (int i = 0; i < ready; ++i) {
            struct Client* client = clients[events[i].data.fd];
            if (client != NULL && client->owed != 0) {
                send(events[i].data.fd, client->out, client->owed, MSG_NOSIGNAL);
                client->owed = 0;
            }
        }
    }
}
