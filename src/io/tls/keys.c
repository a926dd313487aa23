// SPDX-License-Identifier: MIT
// Implements io/tls/keys.h.
#include "io/tls/keys.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <openssl/err.h>
#include <openssl/x509.h>

/// Without this, OpenSSL would ask on the terminal.
static int refuse_passphrase(char *out, int size, int writes, void *context)
{
    (void)out;
    (void)size;
    (void)writes;
    (void)context;
    return -1;
}

// OpenSSL's default groups, without those over finite fields. The client chooses the group, and
// handshakes with ffdhe8192 stall all connections for hundreds of milliseconds (CVE-2002-20001).
#define CURVES "X25519:P-256:X448:P-384:P-521"

static void set_rules(SSL_CTX *keys)
{
    SSL_CTX_set_min_proto_version(keys, TLS1_2_VERSION);
    SSL_CTX_set_cipher_list(keys, "ECDHE+AESGCM:ECDHE+CHACHA20"); // for 1.2; those of 1.3 are good
    if (!SSL_CTX_set1_groups_list(keys, (char[]){"X25519MLKEM768:" CURVES})) // needs OpenSSL 3.5
        SSL_CTX_set1_groups_list(keys, (char[]){CURVES});
    SSL_CTX_set_options(keys, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                                  SSL_OP_PRIORITIZE_CHACHA | SSL_OP_IGNORE_UNEXPECTED_EOF);
    SSL_CTX_set_mode(keys, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                               SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_session_cache_mode(keys, SSL_SESS_CACHE_OFF); // clients use tickets instead
}

static bool has_file(const char *path, char *error, size_t error_size)
{
    bool readable = access(path, R_OK) == 0;
    if (!readable)
        snprintf(error, error_size, "cannot read %s: %s", path, strerror(errno));
    return readable;
}

static bool load_files(SSL_CTX *keys, const struct tls_files *files, char *error, size_t error_size)
{
    if (!has_file(files->certificate, error, error_size) ||
        !has_file(files->key, error, error_size))
        return false;
    if (SSL_CTX_use_certificate_chain_file(keys, files->certificate) != 1) {
        const char *why = ERR_reason_error_string(ERR_peek_last_error());
        snprintf(error, error_size, "%s has no certificate in PEM format that can be used (%s)",
                 files->certificate, why ? why : "unknown error");
        return false;
    }
    if (SSL_CTX_use_PrivateKey_file(keys, files->key, SSL_FILETYPE_PEM) == 1 &&
        SSL_CTX_check_private_key(keys) == 1)
        return true;
    int reason = ERR_GET_REASON(ERR_peek_last_error());
    if (reason == X509_R_KEY_VALUES_MISMATCH || reason == X509_R_KEY_TYPE_MISMATCH) {
        snprintf(error, error_size, "the key in %s does not belong to the certificate in %s",
                 files->key, files->certificate);
    } else {
        snprintf(error, error_size, "%s has no private key in PEM format without a passphrase",
                 files->key);
    }
    return false;
}

SSL_CTX *tls_keys_load(const struct tls_files *files, char *error, size_t error_size)
{
    SSL_CTX *keys = SSL_CTX_new(TLS_server_method());
    if (!keys) {
        snprintf(error, error_size, "out of memory");
        return NULL;
    }
    SSL_CTX_set_default_passwd_cb(keys, refuse_passphrase);
    set_rules(keys);
    ERR_clear_error();
    if (!load_files(keys, files, error, error_size)) {
        SSL_CTX_free(keys);
        keys = NULL;
    }
    ERR_clear_error();
    return keys;
}

time_t tls_keys_end(SSL_CTX *keys)
{
    struct tm end = {.tm_year = 0};
    ASN1_TIME_to_tm(X509_get0_notAfter(SSL_CTX_get0_certificate(keys)), &end);
    return timegm(&end);
}

struct tls_stamp tls_keys_stamp(const struct tls_files *files)
{
    struct tls_stamp stamp;
    const char *paths[] = {files->certificate, files->key};
    memset(&stamp, 0, sizeof(stamp));
    for (size_t i = 0; i < 2; i++) {
        struct stat file;
        if (stat(paths[i], &file) == 0) {
            stamp.changed[i] = file.st_mtim;
            stamp.inodes[i] = file.st_ino;
        }
    }
    return stamp;
}
