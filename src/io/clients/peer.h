// SPDX-License-Identifier: MIT
// The address of the client at the other end of a connection, even behind proxies that this node
// trusts.
//
//   client 203.0.113.7 --> proxy 10.0.0.2 --> this node
//                            |  sends "PROXY TCP4 203.0.113.7 ..." first (v1 or v2), or
//                            `- "X-Forwarded-For: 203.0.113.7" in each request
//
// Addresses are stored by descriptor, because libwebsockets, the HTTP server and the owners of
// limits have nothing else in common. So the process has one table, which only the loop's thread
// uses. It is empty until the first connection through a proxy. May include: base/, POSIX.
#ifndef WEFT_IO_CLIENTS_PEER_H
#define WEFT_IO_CLIENTS_PEER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <sys/socket.h>

#include "base/bytes.h"

#define PEER_TEXT_BYTES 46 // an IPv6 address and its NUL

/// An IPv6 address, or an IPv4 one as ::ffff:a.b.c.d. All zero: unknown.
struct peer_ip {
    uint8_t bytes[16];
};

struct peer_range {
    struct peer_ip ip;
    uint32_t bits; // significant bits of `ip`
};

/// Reads ADDRESS[/BITS].
bool peer_range_parse(struct peer_range *range_out, const char *text);
/// Sets the proxies that may name the client they connect for. Borrowed until the next call.
void peer_trust(const struct peer_range *ranges, size_t count);

bool peer_is_trusted(const struct peer_ip *ip);
struct peer_ip peer_ip_of(const struct sockaddr_storage *address);

/// Returns the address that a connection came from: a proxy, or the client itself.
struct peer_ip peer_hop(int fd);
/// Sets it, because another process accepted the connection.
void peer_set(int fd, const struct peer_ip *hop);
/// Forgets the address of an earlier connection, because its descriptor was just reused.
void peer_forget(int fd);

#define PEER_HEADER_PARTIAL (-1)
#define PEER_HEADER_BAD (-2)
/// Reads a PROXY header. Any thread.
/// @param ip_out The client's address, if the header names one.
/// @return The size of the header; 0 if there is none.
int peer_parse_header(struct peer_ip *ip_out, struct span bytes);
/// Looks for a PROXY header at the beginning of a connection. Connections from our own TLS thread
/// (Unix sockets) have one too.
/// @param bytes Received, but not consumed yet.
/// @return The size of the header; 0 if there is none, or if the sender is not trusted.
int peer_read_header(int fd, struct span bytes);
/// Reads the X-Forwarded-For field of a request, which may be empty.
/// @return whether the client differs from the one before.
bool peer_read_forwarded(int fd, struct span field);

/// Returns the address of the client at the other end.
struct peer_ip peer_of(int fd);
void peer_format(char text_out[PEER_TEXT_BYTES], const struct peer_ip *ip);

#endif
