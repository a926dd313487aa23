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
#ifndef WEFT_IO_CLIENTS_CLIENT_IP_H
#define WEFT_IO_CLIENTS_CLIENT_IP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <sys/socket.h>

#include "base/bytes.h"

#define CLIENT_IP_TEXT_BYTES 46 // an IPv6 address and its NUL

/// An IPv6 address, or an IPv4 one as ::ffff:a.b.c.d. All zero: unknown.
struct client_ip {
    uint8_t bytes[16];
};

struct ip_range {
    struct client_ip ip;
    uint32_t bits; // significant bits of `ip`
};

/// Reads ADDRESS[/BITS].
bool ip_range_parse(struct ip_range *range_out, const char *text);
/// Sets the proxies that may name the client they connect for. Borrowed until the next call.
void client_ip_trust(const struct ip_range *ranges, size_t count);

bool client_ip_is_trusted(const struct client_ip *ip);
struct client_ip client_ip_from_sockaddr(const struct sockaddr_storage *address);

/// Returns the address that a connection came from: a proxy, or the client itself.
struct client_ip client_ip_hop(int fd);
/// Sets it, because another process accepted the connection.
void client_ip_set(int fd, const struct client_ip *hop);
/// Forgets the address of an earlier connection, because its descriptor was just reused.
void client_ip_forget(int fd);

#define PROXY_HEADER_PARTIAL (-1)
#define PROXY_HEADER_BAD (-2)
/// Reads a PROXY header. Any thread.
/// @param ip_out The client's address, if the header names one.
/// @return The size of the header; 0 if there is none.
int client_ip_parse_header(struct client_ip *ip_out, struct span bytes);
/// Looks for a PROXY header at the beginning of a connection. Connections from our own TLS thread
/// (Unix sockets) have one too.
/// @param bytes Received, but not consumed yet.
/// @return The size of the header; 0 if there is none, or if the sender is not trusted.
int client_ip_read_header(int fd, struct span bytes);
/// Reads the X-Forwarded-For field of a request, which may be empty.
/// @return whether the client differs from the one before.
bool client_ip_read_forwarded(int fd, struct span field);

/// Returns the address of the client at the other end.
struct client_ip client_ip_of(int fd);
void client_ip_format(char text_out[CLIENT_IP_TEXT_BYTES], const struct client_ip *ip);

#endif
