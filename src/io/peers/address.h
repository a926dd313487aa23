// SPDX-License-Identifier: MIT
// Addresses between nodes: tcp://HOST:PORT. HOST is a name, an IPv4 address, or an IPv6 address in
// brackets.
#ifndef WEFT_IO_PEERS_ADDRESS_H
#define WEFT_IO_PEERS_ADDRESS_H

#include <stdint.h>

#include <nng/nng.h>

#include "base/bytes.h"

#define PEERS_ADDRESS_BYTES_MAX 272 // including "tcp://", the port and the NUL

struct peers_address {
    char text[PEERS_ADDRESS_BYTES_MAX]; // tcp://HOST:PORT
    uint8_t host_size;
    uint16_t port;
};

/// Parses an address.
/// @return false unless it is tcp://HOST:PORT.
bool peers_address_parse(struct peers_address *address_out, struct span text);
/// Returns the same host with another port.
struct peers_address peers_address_with_port(const struct peers_address *address, uint16_t port);
/// Returns whether only this machine can reach the address: 127.0.0.0/8, [::1] or localhost.
bool peers_address_is_loopback(const struct peers_address *address);
/// Returns whether the address stands for all addresses of a machine, so that nobody can dial it.
bool peers_address_is_wildcard(const struct peers_address *address);
/// Returns the port of a socket's address; 0 if it has none.
uint16_t peers_address_port(const nng_sockaddr *address);

#endif
