// SPDX-License-Identifier: MIT
// Implements io/edge/link.h.
#include "io/edge/link.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/endian.h"

#define KEPT_BYTES (1U << 20) // a larger buffer is freed once it is empty

/// A descriptor on its way, and where its message begins in `out`.
struct passed {
    int fd;
    size_t at;
};

struct edge_link {
    struct edge_link_config config;
    uv_poll_t poll;
    uv_idle_t again; // active while there are more messages to handle, or after a failure
    int handles;     // still to be closed
    int fd;
    int events; // that `poll` waits for
    bool failed;
    bool closed;
    struct weft_buffer out;
    size_t sent;         // bytes of `out`
    uint64_t sent_ms;    // when some were last sent, or when there were none
    struct frame *frame; // the last message in `out` still lacks it; NULL: none
    size_t frame_at;     // where this message begins
    struct passed passed[EDGE_DESCRIPTORS_MAX];
    uint32_t passed_count;
    int received[EDGE_DESCRIPTORS_MAX]; // descriptors whose messages have not been handled yet
    uint32_t received_count;
    size_t in_size;
    uint8_t in[EDGE_MESSAGE_BYTES_MAX];
};

size_t edge_link_waiting(const struct edge_link *link)
{
    return link->out.size - link->sent;
}

static void become_ready(uv_poll_t *poll, int status, int events);
static void go_on(uv_idle_t *again);

static void fail(struct edge_link *link)
{
    link->failed = true; // reported later, because the owner may be inside a step of the node
    uv_idle_start(&link->again, go_on);
}

/// Waits for what is possible now.
static void watch(struct edge_link *link)
{
    size_t waiting = edge_link_waiting(link);
    bool reads = !uv_is_active((uv_handle_t *)&link->again) &&
                 !(link->config.patient && waiting >= EDGE_BUSY_BYTES);
    int events = (reads ? UV_READABLE : 0) | (waiting > 0 ? UV_WRITABLE : 0);
    if (link->closed || events == link->events)
        return;
    link->events = events;
    if (events == 0)
        uv_poll_stop(&link->poll);
    else
        uv_poll_start(&link->poll, events, become_ready);
}

// ----------------------------------------------------------------------------------------- sending

/// Completes the message to which clients were added.
static void end_list(struct edge_link *link)
{
    struct frame *frame = link->frame;
    if (!frame)
        return;
    link->frame = NULL;
    if (weft_buffer_append(&link->out, frame_payload(frame), frame->size) == WEFT_OK) {
        uint8_t *head = link->out.data + link->frame_at;
        size_t size = link->out.size - link->frame_at;
        endian_put_u32(head, (uint32_t)size - 4);
        endian_put_u32(head + 5, (uint32_t)((size - EDGE_HEADER_BYTES - frame->size) / 8));
    } else {
        fail(link);
    }
    frame_release(frame);
}

void edge_link_put(struct edge_link *link, const struct edge_message *message)
{
    end_list(link);
    if (!link->failed && edge_message_encode(&link->out, message) != WEFT_OK)
        fail(link);
}

void edge_link_send(struct edge_link *link, enum edge_kind kind, struct client_id client,
                    struct frame *frame)
{
    uint8_t bytes[EDGE_CLIENT_BYTES];
    bool more = link->frame == frame && link->out.data[link->frame_at + 4] == kind &&
                link->out.size - link->frame_at < EDGE_CLIENTS_MAX * EDGE_CLIENT_BYTES;
    if (!more) {
        edge_link_put(link, &(struct edge_message){.kind = kind});
        link->frame_at = link->out.size - EDGE_HEADER_BYTES;
    }
    if (link->failed)
        return;
    if (!more)
        link->frame = frame_retain(frame);
    edge_client_encode(bytes, client);
    if (weft_buffer_append(&link->out, bytes, sizeof(bytes)) != WEFT_OK)
        fail(link);
}

bool edge_link_pass(struct edge_link *link, const struct peer_ip *ip, int fd)
{
    end_list(link);
    if (link->passed_count == EDGE_DESCRIPTORS_MAX)
        edge_link_flush(link);
    if (link->passed_count == EDGE_DESCRIPTORS_MAX || link->failed)
        return false;
    link->passed[link->passed_count++] = (struct passed){fd, link->out.size};
    edge_link_put(link, &(struct edge_message){.kind = EDGE_HTTP, .ip = *ip});
    return true;
}

/// Room for one descriptor in a message of the kernel.
union control {
    struct cmsghdr align;
    char bytes[CMSG_SPACE(sizeof(int))];
};

/// Sends bytes up to the next message with a descriptor, or such a message, whose descriptor
/// arrives with the first byte.
static ssize_t send_some(struct edge_link *link)
{
    union control control = {.bytes = {0}};
    uint32_t with = link->passed_count > 0 && link->passed[0].at == link->sent;
    size_t end = link->passed_count > with ? link->passed[with].at : link->out.size;
    struct iovec bytes = {link->out.data + link->sent, end - link->sent};
    struct msghdr message = {.msg_iov = &bytes, .msg_iovlen = 1};
    if (with) {
        message.msg_control = control.bytes;
        message.msg_controllen = sizeof(control.bytes);
        struct cmsghdr *head = CMSG_FIRSTHDR(&message);
        head->cmsg_level = SOL_SOCKET;
        head->cmsg_type = SCM_RIGHTS;
        head->cmsg_len = CMSG_LEN(sizeof(int));
        memcpy(CMSG_DATA(head), &link->passed[0].fd, sizeof(int));
    }
    ssize_t sent = sendmsg(link->fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent > 0 && with) {
        close(link->passed[0].fd);
        memmove(link->passed, link->passed + 1, --link->passed_count * sizeof(link->passed[0]));
    }
    return sent;
}

void edge_link_flush(struct edge_link *link)
{
    struct weft_buffer *out = &link->out;
    uint64_t now_ms = loop_now_ms(link->config.loop);
    ssize_t sent = 1;
    end_list(link);
    if (link->failed || link->closed)
        return;
    while (link->sent < out->size && sent > 0) {
        sent = send_some(link);
        link->sent += sent > 0 ? (size_t)sent : 0;
        link->sent_ms = sent > 0 ? now_ms : link->sent_ms;
    }
    if (link->sent == out->size) {
        link->sent_ms = now_ms;
        link->sent = out->size = 0;
        if (out->capacity > KEPT_BYTES)
            weft_buffer_finish(out);
    } else if (link->sent >= out->size / 2) {
        out->size -= link->sent;
        memmove(out->data, out->data + link->sent, out->size);
        for (uint32_t i = 0; i < link->passed_count; i++)
            link->passed[i].at -= link->sent;
        link->sent = 0;
    }
    bool hangs = now_ms >= link->sent_ms + EDGE_STALL_MS || out->size > EDGE_BYTES_MAX;
    if (hangs || (sent < 0 && errno != EAGAIN && errno != EINTR))
        fail(link);
    watch(link);
}

// --------------------------------------------------------------------------------------- receiving

/// Keeps the descriptor that came with some bytes.
/// @return false if there are too many.
static bool keep_descriptor(struct edge_link *link, struct msghdr *message)
{
    const struct cmsghdr *head = CMSG_FIRSTHDR(message);
    int fd = -1; // the kernel closes it if this process has no descriptors left
    if (!head && !(message->msg_flags & MSG_CTRUNC))
        return true;
    if (head)
        memcpy(&fd, CMSG_DATA(head), sizeof(fd));
    if (link->received_count == EDGE_DESCRIPTORS_MAX) {
        close(fd);
        return false;
    }
    link->received[link->received_count++] = fd;
    return true;
}

enum got { GOT_ALL, GOT_SOME, GOT_END };

/// Reads what has arrived.
/// @return GOT_SOME if there may be more, because the kernel stops at each descriptor.
static enum got read_some(struct edge_link *link)
{
    union control control;
    struct iovec bytes = {link->in + link->in_size, sizeof(link->in) - link->in_size};
    struct msghdr message = {.msg_iov = &bytes,
                             .msg_iovlen = 1,
                             .msg_control = control.bytes,
                             .msg_controllen = CMSG_LEN(sizeof(int))}; // exactly one
    ssize_t size = recvmsg(link->fd, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (size < 0)
        return errno == EAGAIN || errno == EINTR ? GOT_ALL : GOT_END;
    link->in_size += (size_t)size;
    if (size == 0 || !keep_descriptor(link, &message))
        return GOT_END;
    return message.msg_controllen > 0 ? GOT_SOME : GOT_ALL;
}

/// Takes the descriptor that belongs to a message.
/// @return false if it has none.
static bool take_descriptor(int *fd_out, struct edge_link *link, enum edge_kind kind)
{
    *fd_out = -1;
    if (kind != EDGE_HTTP)
        return true;
    if (link->received_count == 0)
        return false;
    *fd_out = link->received[0];
    memmove(link->received, link->received + 1, --link->received_count * sizeof(int));
    return true;
}

/// Handles the messages that are complete, as long as there is time.
/// @return whether there are more.
static bool handle(struct edge_link *link, uint64_t end_ns)
{
    struct edge_message message;
    size_t at = 0;
    int size = 0;
    int fd;
    do {
        size = edge_message_decode(&message, (struct span){link->in + at, link->in_size - at});
        if (size <= 0)
            break;
        at += (size_t)size;
        if (!take_descriptor(&fd, link, message.kind)) {
            size = -1;
            break;
        }
        link->config.message(link->config.context, &message, fd);
    } while (!link->closed && uv_hrtime() < end_ns);
    link->in_size -= at;
    memmove(link->in, link->in + at, link->in_size);
    if (size < 0)
        fail(link);
    return size > 0;
}

/// Reads and handles messages for up to EDGE_TURN_NS.
/// @param got GOT_ALL: what was read before.
static void work(struct edge_link *link, enum got got)
{
    uint64_t end_ns = uv_hrtime() + EDGE_TURN_NS;
    bool more;
    do {
        got = got == GOT_SOME ? read_some(link) : got;
        more = handle(link, end_ns); // what it said last counts, too
    } while (got == GOT_SOME && !more && !link->closed && !link->failed);
    if (link->closed)
        return;
    if (more)
        uv_idle_start(&link->again, go_on);
    else if (!link->failed)
        uv_idle_stop(&link->again);
    if (got == GOT_END)
        fail(link);
    if (link->config.ready)
        link->config.ready(link->config.context);
    watch(link);
}

static void go_on(uv_idle_t *again)
{
    struct edge_link *link = again->data;
    if (link->failed) {
        uv_idle_stop(again);
        link->config.ended(link->config.context);
    } else {
        work(link, GOT_ALL);
    }
}

static void become_ready(uv_poll_t *poll, int status, int events)
{
    struct edge_link *link = poll->data;
    if (status < 0) {
        fail(link);
        return;
    }
    if (events & UV_WRITABLE)
        edge_link_flush(link);
    work(link, events & UV_READABLE ? GOT_SOME : GOT_ALL);
}

// -------------------------------------------------------------------------------------------- life

static void handle_closed(uv_handle_t *handle)
{
    struct edge_link *link = handle->data;
    if (--link->handles > 0)
        return;
    close(link->fd);
    free(link);
}

struct edge_link *edge_link_open(const struct edge_link_config *config)
{
    struct edge_link *link = calloc(1, sizeof(*link));
    if (!link || uv_poll_init(&config->loop->uv, &link->poll, config->fd) != 0) {
        close(config->fd);
        free(link);
        return NULL;
    }
    uv_idle_init(&config->loop->uv, &link->again);
    link->config = *config;
    link->fd = config->fd;
    link->handles = 2;
    link->poll.data = link;
    link->again.data = link;
    link->sent_ms = loop_now_ms(config->loop);
    weft_buffer_init(&link->out, NULL);
    watch(link);
    return link;
}

void edge_link_close(struct edge_link *link)
{
    if (!link)
        return;
    link->closed = true;
    frame_release(link->frame);
    link->frame = NULL;
    while (link->passed_count > 0)
        close(link->passed[--link->passed_count].fd);
    while (link->received_count > 0)
        close(link->received[--link->received_count]);
    weft_buffer_finish(&link->out);
    link->sent = 0;
    uv_close((uv_handle_t *)&link->poll, handle_closed);
    uv_close((uv_handle_t *)&link->again, handle_closed);
}
