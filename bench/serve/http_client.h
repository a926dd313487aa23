// SPDX-License-Identifier: MIT
// A blocking HTTP connection to a node, with or without TLS. Requests may be pipelined. It
// understands only what nodes send.
#ifndef WEFT_BENCH_SERVE_HTTP_CLIENT_H
#define WEFT_BENCH_SERVE_HTTP_CLIENT_H

#include <netinet/in.h>

#include <openssl/ssl.h>

/// Creates the TLS settings of clients, which the caller owns. They offer X25519 first, as browsers
/// do; a machine's default may be three times as slow.
/// @return NULL if memory runs out.
SSL_CTX *http_client_create_tls(void);

struct http_client {
    BIO *bio; // owned; NULL: closed
};

/// Connects. Reads time out after a minute.
/// @param tls NULL: no TLS. Otherwise the handshake happens with the first request.
/// @return false if that fails; call http_client_close() in both cases.
bool http_client_open(struct http_client *client, struct sockaddr_in address, SSL_CTX *tls);
void http_client_close(struct http_client *client);

bool http_client_send(struct http_client *client, const char *method, const char *target,
                      const char *body);
/// Reads the next response, and discards its body unless it is a stream.
/// @return Its status; 0 if the connection has ended.
int http_client_receive(struct http_client *client);
/// Sends a GET and waits for the response.
/// @return Like http_client_receive().
int http_client_get(struct http_client *client, const char *target);

#endif
