// SPDX-License-Identifier: MIT
// Addresses of ports for clients: HOST:PORT, as in options and headers. May include: base/, POSIX.
#ifndef WEFT_IO_ADDRESS_H
#define WEFT_IO_ADDRESS_H

#include <stddef.h>
#include <stdint.h>

#include <sys/socket.h>

#include "base/bytes.h"

#define ADDRESS_HOST_BYTES 254 // a DNS name and its NUL
#define ADDRESS_TEXT_BYTES (ADDRESS_HOST_BYTES + 8)

/// HOST:PORT or [IPV6]:PORT. `host` has no brackets.
struct address {
    char host[ADDRESS_HOST_BYTES];
    uint16_t port;
};

/// Reads an address.
/// @param port_default Used if the text has no port; negative: a port is required.
/// @return false if it is not an address.
bool address_parse(struct address *address_out, struct span text, int port_default);
/// Returns whether the host is this machine's loopback, by name or number. Does not ask a resolver.
bool address_is_loopback(const struct address *address);
/// Where a host is.
enum address_scope { ADDRESS_UNKNOWN, ADDRESS_LOOPBACK, ADDRESS_THIS_MACHINE, ADDRESS_REMOTE };
/// Finds out where the first address of a host is, which is the one that a listener would use. May
/// wait for a name server.
enum address_scope address_find_scope(const struct address *address);
/// Returns whether the host stands for all addresses of a machine: 0.0.0.0 or ::.
bool address_is_any(const struct address *address);
/// Returns whether the host is a number, not a name.
bool address_is_numeric(const struct address *address);
/// Writes HOST:PORT, with brackets for IPv6.
/// @param text_out ADDRESS_TEXT_BYTES.
void address_format(char *text_out, const struct address *address);
/// Sets the host to the first address at which others may reach this machine.
/// @return false if it has no network.
bool address_of_machine(struct address *address);
/// Opens a non-blocking TCP socket, for listening on `address`. For [::], it accepts IPv4 as well.
/// If the system has no IPv6, this changes [::] to 0.0.0.0.
/// @return -1 with errno on failure.
int address_open_socket(struct sockaddr_storage *address, socklen_t *size);
/// Reads the address that a socket is bound to.
/// @return false if it is not an internet address.
bool address_of_socket(struct address *address_out, int fd);

#endif
