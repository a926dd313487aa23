// SPDX-License-Identifier: MIT
// What weft adds to libcurl, which io/curl.c loads on first use. May include: libcurl.
#ifndef WEFT_IO_CURL_H
#define WEFT_IO_CURL_H

#include <curl/curl.h>

/// Makes a handle trust the certificate authorities in SSL_CERT_FILE and SSL_CERT_DIR, as other
/// programs do. libcurl itself ignores these variables. Call it again after curl_easy_reset().
void curl_trust_environment(CURL *handle);

#endif
