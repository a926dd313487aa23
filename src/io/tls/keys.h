// SPDX-License-Identifier: MIT
// A certificate and its key: as files, and in the form that OpenSSL needs. May include: OpenSSL,
// POSIX.
#ifndef WEFT_IO_TLS_KEYS_H
#define WEFT_IO_TLS_KEYS_H

#include <stddef.h>

#include <openssl/ssl.h>
#include <sys/stat.h>

/// Paths are borrowed.
struct tls_files {
    // PEM: the node's certificate, followed by those that lead to a known issuer.
    const char *certificate;
    const char *key; // PEM, without a passphrase
};

/// When files were last changed.
struct tls_stamp {
    struct timespec changed[2];
    ino_t inodes[2];
};

/// Loads both files. The caller frees the result with SSL_CTX_free().
/// @param error Receives one line about a failure.
/// @return NULL on failure.
SSL_CTX *tls_keys_load(const struct tls_files *files, char *error, size_t error_size);
/// Returns when the certificate expires.
time_t tls_keys_end(SSL_CTX *keys);
struct tls_stamp tls_keys_stamp(const struct tls_files *files);

#endif
