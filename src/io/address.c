// SPDX-License-Identifier: MIT
// Implements io/address.h.
#include "io/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

static bool parse_port(uint16_t *port_out, const char *at, const char *end)
{
    uint32_t port = 0;
    if (at == end || end - at > 5)
        return false;
    for (; at < end; at++) {
        if (*at < '0' || *at > '9')
            return false;
        port = port * 10 + (uint32_t)(*at - '0');
    }
    *port_out = (uint16_t)port;
    return port <= UINT16_MAX;
}

static bool is_host_char(char c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '.' ||
           c == '-' || c == '_' || c == ':' || c == '%';
}

bool address_parse(struct address *address_out, struct span text, int port_default)
{
    const char *at = (const char *)text.data;
    const char *end = at + text.size;
    const char *host_end;
    const char *port;
    if (text.size == 0)
        return false;
    if (*at == '[') {
        at++;
        host_end = memchr(at, ']', (size_t)(end - at));
        if (!host_end)
            return false;
        port = host_end + 1;
    } else {
        const char *colon = memchr(at, ':', text.size);
        host_end = !colon ? end : colon;
        port = host_end;
    }
    size_t size = (size_t)(host_end - at);
    if (size == 0 || size >= ADDRESS_HOST_BYTES)
        return false;
    for (const char *c = at; c < host_end; c++)
        if (!is_host_char(*c))
            return false;
    struct address address = {.port = (uint16_t)(port_default < 0 ? 0 : port_default)};
    if (port == end ? port_default < 0
                    : (*port != ':' || !parse_port(&address.port, port + 1, end)))
        return false;
    memcpy(address.host, at, size);
    *address_out = address;
    return true;
}

bool address_is_loopback(const struct address *address)
{
    struct in_addr four;
    struct in6_addr six;
    size_t size = strlen(address->host);
    if (strcasecmp(address->host, "localhost") == 0)
        return true;
    if (size > 10 && strcasecmp(address->host + size - 10, ".localhost") == 0)
        return true; // RFC 6761
    if (inet_pton(AF_INET, address->host, &four) == 1)
        return (ntohl(four.s_addr) >> 24) == 127;
    return inet_pton(AF_INET6, address->host, &six) == 1 && IN6_IS_ADDR_LOOPBACK(&six);
}

static bool read_host(struct address *address_out, const struct sockaddr *from)
{
    socklen_t size =
        from->sa_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);
    return getnameinfo(from, size, address_out->host, sizeof(address_out->host), NULL, 0,
                       NI_NUMERICHOST) == 0;
}

enum address_scope address_find_scope(const struct address *address)
{
    struct addrinfo *found;
    struct ifaddrs *all;
    struct address number, own;
    if (getaddrinfo(address->host, NULL, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &found))
        return ADDRESS_UNKNOWN;
    bool is_known = read_host(&number, found->ai_addr);
    freeaddrinfo(found);
    if (is_known && address_is_loopback(&number))
        return ADDRESS_LOOPBACK;
    if (!is_known || getifaddrs(&all) != 0)
        return ADDRESS_UNKNOWN;
    bool is_own = address_is_any(&number);
    for (const struct ifaddrs *each = all; each && !is_own; each = each->ifa_next)
        is_own =
            each->ifa_addr && read_host(&own, each->ifa_addr) && strcmp(own.host, number.host) == 0;
    freeifaddrs(all);
    return is_own ? ADDRESS_THIS_MACHINE : ADDRESS_REMOTE;
}

bool address_is_any(const struct address *address)
{
    struct in_addr four;
    struct in6_addr six;
    return (inet_pton(AF_INET, address->host, &four) == 1 && four.s_addr == INADDR_ANY) ||
           (inet_pton(AF_INET6, address->host, &six) == 1 && IN6_IS_ADDR_UNSPECIFIED(&six));
}

bool address_is_numeric(const struct address *address)
{
    struct in6_addr any;
    return inet_pton(AF_INET, address->host, &any) == 1 ||
           inet_pton(AF_INET6, address->host, &any) == 1;
}

void address_format(char *text_out, const struct address *address)
{
    bool six = strchr(address->host, ':') != NULL;
    snprintf(text_out, ADDRESS_TEXT_BYTES, "%s%s%s:%u", six ? "[" : "", address->host,
             six ? "]" : "", address->port);
}

bool address_of_machine(struct address *address)
{
    struct ifaddrs *all;
    bool found = false;
    if (getifaddrs(&all) != 0)
        return false;
    for (const struct ifaddrs *each = all; each && !found; each = each->ifa_next)
        if (each->ifa_addr && each->ifa_addr->sa_family == AF_INET &&
            (each->ifa_flags & (IFF_UP | IFF_LOOPBACK)) == IFF_UP)
            found = read_host(address, each->ifa_addr);
    freeifaddrs(all);
    return found;
}

int address_open_socket(struct sockaddr_storage *address, socklen_t *size)
{
    const int type = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;
    struct sockaddr_in6 six;
    memcpy(&six, address, sizeof(six));
    int fd = socket(address->ss_family, type, 0);
    if (address->ss_family != AF_INET6 || !IN6_IS_ADDR_UNSPECIFIED(&six.sin6_addr))
        return fd;
    if (fd >= 0) {
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
        return fd;
    }
    if (errno != EAFNOSUPPORT)
        return -1;
    struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = six.sin6_port};
    memcpy(address, &four, sizeof(four));
    *size = sizeof(four);
    return socket(AF_INET, type, 0);
}

bool address_of_socket(struct address *address_out, int fd)
{
    struct sockaddr_storage storage = {0};
    socklen_t size = sizeof(storage);
    struct address address;
    if (getsockname(fd, (struct sockaddr *)&storage, &size) != 0)
        return false;
    if (storage.ss_family == AF_INET) {
        const struct sockaddr_in *four = (const void *)&storage;
        inet_ntop(AF_INET, &four->sin_addr, address.host, sizeof(address.host));
        address.port = ntohs(four->sin_port);
    } else if (storage.ss_family == AF_INET6) {
        const struct sockaddr_in6 *six = (const void *)&storage;
        inet_ntop(AF_INET6, &six->sin6_addr, address.host, sizeof(address.host));
        address.port = ntohs(six->sin6_port);
    } else {
        return false;
    }
    *address_out = address;
    return true;
}
