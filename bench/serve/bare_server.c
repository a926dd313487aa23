// SPDX-License-Identifier: MIT
// Speaks to the clients of load.h alone: it trusts their frames, answers their one handshake key,
// and takes the number at the end of a document's name for its name.
#include "bare_server.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

enum { DOCUMENTS = 1 << 17, EVENTS = 1024, ACCEPTS = 256, READ_BYTES = 64 << 10 };

struct bytes {
    uint8_t *data;
    size_t size;
    size_t capacity;
};

struct client {
    struct document *document; // NULL: not upgraded
    uint32_t place;            // in its document
    struct bytes in;           // an incomplete frame
    struct bytes out;          // what the socket did not take
};

struct document {
    int *clients;
    uint32_t count;
    uint32_t capacity;
    struct bytes turn; // one frame with all messages of this turn of the loop
};

static const uint8_t frame_head[10] = {0x82, 127}; // and the size in 8 bytes

static struct client *clients; // by descriptor
static struct document documents[DOCUMENTS];
static struct document *changed[DOCUMENTS];
static uint32_t changed_count;
static int epoll;

static void append(struct bytes *bytes, const void *data, size_t size)
{
    if (bytes->size + size > bytes->capacity) {
        bytes->capacity = (bytes->size + size) * 2;
        bytes->data = realloc(bytes->data, bytes->capacity);
        if (bytes->data == NULL)
            abort();
    }
    memcpy(bytes->data + bytes->size, data, size);
    bytes->size += size;
}

static void clear(struct bytes *bytes)
{
    free(bytes->data);
    *bytes = (struct bytes){0};
}

static void watch(int fd, uint32_t events, int operation)
{
    struct epoll_event event = {.events = events, .data.fd = fd};
    epoll_ctl(epoll, operation, fd, &event);
}

static void leave(int fd)
{
    struct client *client = &clients[fd];
    struct document *document = client->document;
    if (document != NULL) { // the last one takes its place
        int last = document->clients[--document->count];
        document->clients[client->place] = last;
        clients[last].place = client->place;
    }
    clear(&client->in);
    clear(&client->out);
    client->document = NULL;
    close(fd);
}

static void send_to(int fd, const uint8_t *data, size_t size)
{
    struct bytes *out = &clients[fd].out;
    ssize_t sent = out->size > 0 ? 0 : send(fd, data, size, MSG_NOSIGNAL);
    size_t taken = sent < 0 ? 0 : (size_t)sent; // an error ends the connection when it is read
    if (taken == size)
        return;
    if (out->size == 0)
        watch(fd, EPOLLIN | EPOLLOUT, EPOLL_CTL_MOD);
    append(out, data + taken, size - taken);
}

static void send_rest(int fd)
{
    struct bytes *out = &clients[fd].out;
    ssize_t sent = send(fd, out->data, out->size, MSG_NOSIGNAL);
    if (sent < 0) {
        if (errno != EAGAIN)
            leave(fd);
        return;
    }
    out->size -= (size_t)sent;
    memmove(out->data, out->data + sent, out->size);
    if (out->size == 0) {
        clear(out);
        watch(fd, EPOLLIN, EPOLL_CTL_MOD);
    }
}

/// @return the bytes of the request; 0 if it is not complete.
static size_t take_request(int fd, uint8_t *bytes, size_t size)
{
    static const char answer[] = "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
                                 "Connection: Upgrade\r\n"
                                 "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n";
    const uint8_t *end = memmem(bytes, size, "\r\n\r\n", 4);
    const uint8_t *name = memmem(bytes, size, " HTTP/", 6);
    if (end == NULL || name == NULL)
        return 0;
    while (name > bytes && name[-1] != '-')
        name--;
    struct document *document = &documents[strtoul((const char *)name, NULL, 10) % DOCUMENTS];
    if (document->count == document->capacity) {
        document->capacity = document->capacity * 2 + 2;
        document->clients = realloc(document->clients, document->capacity * sizeof(int));
        if (document->clients == NULL)
            abort();
    }
    clients[fd].document = document;
    clients[fd].place = document->count;
    document->clients[document->count++] = fd;
    send_to(fd, (const uint8_t *)answer, sizeof(answer) - 1);
    return (size_t)(end + 4 - bytes);
}

/// @return the bytes of a frame under the mask 0; 0 if it is not complete.
static size_t take_frame(struct document *document, const uint8_t *bytes, size_t size)
{
    size_t head = size > 1 && (bytes[1] & 127) == 126 ? 4 : 2;
    if (size < head + 4)
        return 0;
    size_t payload = head == 4 ? (size_t)bytes[2] << 8 | bytes[3] : bytes[1] & 127;
    if (size < head + 4 + payload)
        return 0;
    if (document->turn.size == 0) {
        changed[changed_count++] = document;
        append(&document->turn, frame_head, sizeof(frame_head));
    }
    append(&document->turn, bytes + head + 4, payload);
    return head + 4 + payload;
}

static void receive(int fd)
{
    static uint8_t bytes[2 * READ_BYTES];
    struct client *client = &clients[fd];
    size_t before = client->in.size;
    if (before > 0)
        memcpy(bytes, client->in.data, before);
    ssize_t got = recv(fd, bytes + before, READ_BYTES, 0);
    if (got <= 0) {
        if (got == 0 || errno != EAGAIN)
            leave(fd);
        return;
    }
    size_t size = before + (size_t)got;
    size_t at = 0;
    for (size_t taken = 1; taken > 0 && at < size; at += taken)
        taken = client->document == NULL ? take_request(fd, bytes, size)
                                         : take_frame(client->document, bytes + at, size - at);
    clear(&client->in);
    if (at < size)
        append(&client->in, bytes + at, size - at);
}

static void accept_clients(int listener)
{
    for (int i = 0; i < ACCEPTS; i++) {
        int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK);
        if (fd < 0)
            return;
        watch(fd, EPOLLIN, EPOLL_CTL_ADD);
    }
}

static void end_turn(void)
{
    for (uint32_t i = 0; i < changed_count; i++) {
        struct document *document = changed[i];
        uint64_t size = document->turn.size - sizeof(frame_head);
        for (size_t at = sizeof(frame_head) - 1; at > 1; at--, size >>= 8)
            document->turn.data[at] = (uint8_t)size;
        for (uint32_t c = 0; c < document->count; c++)
            send_to(document->clients[c], document->turn.data, document->turn.size);
        document->turn.size = 0;
    }
    changed_count = 0;
}

void bare_server_run(const struct sockaddr_in *address)
{
    struct rlimit limit;
    struct epoll_event events[EVENTS];
    int on = 1;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    getrlimit(RLIMIT_NOFILE, &limit);
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
    clients = calloc(limit.rlim_cur, sizeof(*clients));
    epoll = epoll_create1(0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (clients == NULL ||
        bind(listener, (const struct sockaddr *)address, sizeof(*address)) != 0 ||
        listen(listener, 65535) != 0)
        return;
    watch(listener, EPOLLIN, EPOLL_CTL_ADD);
    for (;;) {
        int count = epoll_wait(epoll, events, EVENTS, -1);
        for (int i = 0; i < count; i++) {
            int fd = events[i].data.fd;
            if (fd == listener)
                accept_clients(listener);
            else if ((events[i].events & EPOLLOUT) != 0)
                send_rest(fd);
            else
                receive(fd);
        }
        end_turn();
    }
}
