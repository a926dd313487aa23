// SPDX-License-Identifier: MIT
// Keeps Criterion from reading the system's certificates before each test.
//
// Criterion starts a process for each test, and initialises libgit2 in it to show differences
// between texts. Debian's libgit2 then parses all certificates with Mbed TLS, which takes longer
// than most tests. This definition replaces the library's. weft itself uses OpenSSL.

int mbedtls_x509_crt_parse_file(void *chain, const char *path);
int mbedtls_x509_crt_parse_file(void *chain, const char *path)
{
    (void)chain;
    (void)path;
    return 0;
}
