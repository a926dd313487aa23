// SPDX-License-Identifier: MIT
// io/clients/client_ip.h: finding the real client address behind proxies.
#include "io/clients/client_ip.h"

#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <criterion/criterion.h>

#define V2 "\r\n\r\n\0\r\nQUIT\n"
#define THIRTY "123456789012345678901234567890"
#define BYTES(text) {(const uint8_t *)(text), sizeof(text) - 1}

/// One end of a socket of this process, whose PROXY headers are always believed.
static int open_socket(void)
{
    int ends[2];
    cr_assert_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    return ends[0];
}

static void expect(int fd, const char *text)
{
    char found[CLIENT_IP_TEXT_BYTES];
    struct client_ip ip = client_ip_of(fd);
    client_ip_format(found, &ip);
    cr_assert_str_eq(found, text);
}

Test(peer, ranges_contain_their_addresses)
{
    static const struct {
        const char *range, *inside, *outside;
    } cases[] = {
        {"10.1.2.3", "10.1.2.3", "10.1.2.2"},
        {"10.0.0.0/8", "10.255.0.1", "11.0.0.1"},
        {"192.168.16.0/20", "192.168.31.9", "192.168.32.1"},
        {"0.0.0.0/0", "203.0.113.9", "2001:db8::1"},
        {"2001:db8::/33", "2001:db8:7fff::1", "2001:db8:8000::1"},
    };
    static const char *const wrong[] = {"",           "proxy",       "10.0.0.0/33", "10.0.0.0/",
                                        "10.0.0.0/x", "10.0.0.0/+8", "10.0.0.0/8 ", "::/129"};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct ip_range range;
        char header[128];
        cr_assert(ip_range_parse(&range, cases[i].range), "%s", cases[i].range);
        client_ip_trust(&range, 1);
        for (int inside = 0; inside < 2; inside++) {
            int fd = open_socket();
            const char *hop = inside ? cases[i].inside : cases[i].outside;
            snprintf(header, sizeof(header), "PROXY TCP4 %s 10.0.0.1 1 2\r\n", hop);
            cr_assert_eq(client_ip_read_header(fd, span_of_text(header)), (int)strlen(header));
            cr_assert_eq(client_ip_read_forwarded(fd, span_of_text("198.51.100.1")), inside,
                         "%s in %s", hop, cases[i].range);
            expect(fd, inside ? "198.51.100.1" : hop);
        }
    }
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        struct ip_range range;
        cr_assert_not(ip_range_parse(&range, wrong[i]), "%s", wrong[i]);
    }
}

Test(peer, headers_are_read_whole_or_not_at_all)
{
    static const struct {
        struct span bytes;
        const char *client; // NULL: refused
    } cases[] = {
        {BYTES("PROXY TCP4 203.0.113.7 10.0.0.1 56324 443\r\n"), "203.0.113.7"},
        {BYTES("PROXY TCP6 2001:db8::7 2001:db8::1 56324 443\r\n"), "2001:db8::7"},
        {BYTES("PROXY UNKNOWN\r\n"), "::"},
        {BYTES(V2 "\x21\x11\0\x0c\xcb\0\x71\x07\x0a\0\0\1\1\2\3\4"), "203.0.113.7"},
        {BYTES(V2 "\x21\x11\0\x0f\xcb\0\x71\x07\x0a\0\0\1\1\2\3\4abc"), "203.0.113.7"},
        {BYTES(V2 "\x20\0\0\0"), "::"},                                   // a health check
        {BYTES(V2 "\x21\x11\0\x0b\xcb\0\x71\x07\x0a\0\0\1\1\2\3"), "::"}, // a byte is missing
        {BYTES(V2 "\x21\x21\0\x23" THIRTY "12345"), "::"},
        {BYTES(V2 "\x21\x11\x10\x01"), NULL},
        {BYTES("PROXY UNKNOWN " THIRTY THIRTY THIRTY "1\r\n"), "::"}, // 107 bytes
        {BYTES("PROXY UNKNOWN " THIRTY THIRTY THIRTY "12\r\n"), NULL},
        {BYTES("PROXY TCP4 " THIRTY THIRTY THIRTY " \r\n"), NULL},
        {BYTES("PROXY TCP4 somewhere 10.0.0.1 56324 443\r\n"), NULL},
        {BYTES(V2 "\x31\x11\0\x0c\xcb\0\x71\x07\x0a\0\0\1\1\2\3\4"), NULL},
        {BYTES(V2 "\x21\x11\xff\xff\xcb\0\x71\x07\x0a\0\0\1\1\2\3\4"), NULL},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        int fd = open_socket();
        struct span bytes = cases[i].bytes;
        if (cases[i].client == NULL) {
            cr_assert_eq(client_ip_read_header(fd, bytes), PROXY_HEADER_BAD, "case %zu", i);
            continue;
        }
        for (size_t size = 1; size < bytes.size; size++) {
            cr_assert_eq(client_ip_read_header(fd, (struct span){bytes.data, size}),
                         PROXY_HEADER_PARTIAL, "%zu bytes of case %zu", size, i);
        }
        cr_assert_eq(client_ip_read_header(fd, bytes), (int)bytes.size, "case %zu", i);
        expect(fd, cases[i].client);
    }
    cr_assert_eq(client_ip_read_header(open_socket(), span_of_text("PROXY /v1/docs HTTP/1.1\r\n")),
                 0);
    cr_assert_eq(client_ip_read_header(open_socket(), span_of_text("GET / HTTP/1.1\r\n")), 0);
}

Test(peer, only_trusted_proxies_are_believed)
{
    static const struct {
        const char *field, *client;
    } cases[] = {
        {"203.0.113.7", "203.0.113.7"},
        {"1.2.3.4, 203.0.113.7", "203.0.113.7"}, // the client made up the first one
        {"1.2.3.4, 203.0.113.7 , 10.0.0.3", "203.0.113.7"},
        {"2001:db8::7,10.0.0.3", "2001:db8::7"},
        {"10.0.0.4, 10.0.0.3", "10.0.0.4"},
        {"unknown, 10.0.0.3", "10.0.0.3"},
        {"", "10.0.0.2"},
    };
    struct ip_range range;
    int fd = open_socket();
    cr_assert(ip_range_parse(&range, "10.0.0.0/8"));
    client_ip_trust(&range, 1);
    cr_assert_gt(client_ip_read_header(fd, span_of_text("PROXY TCP4 10.0.0.2 10.0.0.1 1 2\r\n")),
                 0);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        client_ip_read_forwarded(fd, span_of_text(cases[i].field));
        expect(fd, cases[i].client); // one connection may carry many clients
    }
    client_ip_forget(fd);
    expect(fd, "::");
}
