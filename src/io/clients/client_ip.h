// SPDX-License-Identifier: MIT
// The client's IP address, also behind trusted reverse proxies: HAProxy's PROXY protocol, and
// X-Forwarded-For. The *hop* is the address before X-Forwarded-For is taken into account.
//
//   client 203.0.113.7 --> proxy 10.0.0.2 --> this node
//                            |  sends "PROXY TCP4 203.0.113.7 ..." first (v1 or v2), or
//                            `- "X-Forwarded-For: 203.0.113.7" in each request
//
// Addresses are stored by descriptor, because libwebsockets, the HTTP server and the quotas have
// nothing else in common. So the process has one table, which only the loop's thread uses. It is
// empty until the first address is stored. May include: base/, POSIX.
#ifndef WEFT_IO_CLIENTS_CLIENT_IP_H
#define WEFT_IO_CLIENTS_CLIENT_IP_H

#include <stddef.h>
#include <stdint.h>

#include <sys/socket.h>

#include "base/bytes.h"

#define CLIENT_IP_TEXT_BYTES 46 // an IPv6 address and its NUL

/// An IPv6 address, or an IPv4 one as ::ffff:a.b.c.d. All zero: unknown.
struct client_ip {
    uint8_t bytes[16];
};

/// A CIDR block.
struct ip_range {
    struct client_ip ip;
    uint32_t bits; // length of the prefix, of 128; an IPv4 /8 has 104
};

/// Parses ADDRESS[/BITS], in IPv4 or IPv6. Without BITS, it is that one address.
/// @return false if it is malformed; `range_out` may have changed then.
bool ip_range_parse(struct ip_range *range_out, const char *text);
/// Sets the process's trusted proxies, which may name the client that they connect for.
/// @param ranges Borrowed until the next call.
void client_ip_trust(const struct ip_range *ranges, size_t count);

/// Returns whether an address is that of a trusted proxy; see client_ip_trust().
bool client_ip_is_trusted(const struct client_ip *ip);
/// Returns the IP address of a socket address; all zero unless it is IPv4 or IPv6.
struct client_ip client_ip_from_sockaddr(const struct sockaddr_storage *address);

/// Returns where a connection came from, ignoring X-Forwarded-For: the address from its PROXY
/// header or from client_ip_set(), or else the socket's peer. All zero if it is unknown.
struct client_ip client_ip_hop(int fd);
/// Stores `hop` as both the hop and the client of `fd`, for a socket that was duplicated or
/// received from another process. Does nothing if memory runs out.
void client_ip_set(int fd, const struct client_ip *hop);
/// Discards the addresses stored for `fd`. Call it for each new socket, since descriptors are
/// reused.
void client_ip_forget(int fd);

#define PROXY_HEADER_PARTIAL (-1) // more bytes are needed
#define PROXY_HEADER_BAD (-2)     // malformed, or too long
/// Parses a PROXY header (v1 or v2) at the start of `bytes`, whoever sent it. Any thread.
/// @param ip_out The client's address; unchanged if the header names none.
/// @return its size in bytes, 0 if there is none, PROXY_HEADER_PARTIAL or PROXY_HEADER_BAD.
int client_ip_parse_header(struct client_ip *ip_out, struct span bytes);
/// Parses a PROXY header at the start of a connection, and stores its address for `fd`. Only
/// trusted proxies and Unix sockets, such as those of our TLS thread, may send one.
/// @param bytes Peeked from `fd`. The caller consumes the header.
/// @return its size in bytes; 0 if there is none, or if the sender is not trusted;
/// PROXY_HEADER_PARTIAL or PROXY_HEADER_BAD.
int client_ip_read_header(int fd, struct span bytes);
/// Updates the client of `fd` from a request's X-Forwarded-For: it is the rightmost address that is
/// not a trusted proxy. If the field is empty or the hop is not trusted, it is the hop.
/// @return whether client_ip_of() has changed.
bool client_ip_read_forwarded(int fd, struct span field);

/// Returns the address of a connection's client: the one that a trusted proxy named last, or else
/// the socket's peer. All zero if it is unknown.
struct client_ip client_ip_of(int fd);
/// Writes an address as text with a NUL; an IPv4 address in dotted form.
void client_ip_format(char text_out[CLIENT_IP_TEXT_BYTES], const struct client_ip *ip);

#endif
