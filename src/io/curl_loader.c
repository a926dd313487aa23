// SPDX-License-Identifier: MIT
// Loads libcurl when it is first used. It needs about thirty other libraries, and a node uses none
// of them unless the keys of a login are at a URL.
//
// These functions have the names and types of libcurl's own, so callers include <curl/curl.h> as
// usual. Without the library curl_easy_init() returns NULL, and curl_global_init() fails.
#define CURL_DISABLE_TYPECHECK
#include "io/curl_loader.h"

#include <assert.h>
#include <dlfcn.h>
#include <pthread.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <unistd.h>

static struct {
    CURLcode (*global_init)(long);
    CURL *(*easy_init)(void);
    void (*easy_reset)(CURL *);
    void (*easy_cleanup)(CURL *);
    CURLcode (*easy_setopt)(CURL *, CURLoption, ...);
    CURLcode (*easy_getinfo)(CURL *, CURLINFO, ...);
    CURLcode (*easy_perform)(CURL *);
    const char *(*easy_strerror)(CURLcode);
    char *(*easy_escape)(CURL *, const char *, int);
    void (*free)(void *);
    struct curl_slist *(*slist_append)(struct curl_slist *, const char *);
    void (*slist_free_all)(struct curl_slist *);
} libcurl;

static void load(void)
{
    static const char *const names[] = {
        "curl_global_init", "curl_easy_init",    "curl_easy_reset",   "curl_easy_cleanup",
        "curl_easy_setopt", "curl_easy_getinfo", "curl_easy_perform", "curl_easy_strerror",
        "curl_easy_escape", "curl_free",         "curl_slist_append", "curl_slist_free_all",
    };
    static_assert(sizeof(names) / sizeof(names[0]) == sizeof(libcurl) / sizeof(void *), "all");
    // Finding symbols takes most of a short command's time, and those for Kerberos are never used.
    void *library = dlopen("libcurl.so.4", RTLD_LAZY | RTLD_LOCAL);
    for (size_t i = 0; library && i < sizeof(names) / sizeof(names[0]); i++)
        ((void **)&libcurl)[i] = dlsym(library, names[i]); // POSIX allows this cast
}

static bool is_loaded(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load);
    return libcurl.easy_init != NULL;
}

CURLcode curl_global_init(long flags)
{
    return is_loaded() ? libcurl.global_init(flags) : CURLE_FAILED_INIT;
}

CURL *curl_easy_init(void)
{
    return is_loaded() ? libcurl.easy_init() : NULL;
}

void curl_easy_reset(CURL *curl)
{
    libcurl.easy_reset(curl);
}

void curl_easy_cleanup(CURL *curl)
{
    libcurl.easy_cleanup(curl);
}

/// Passes the value on with its type, which follows from the number of the option.
CURLcode(curl_easy_setopt)(CURL *curl, CURLoption option, ...)
{
    CURLcode code;
    va_list values;
    va_start(values, option);
    if ((int)option < CURLOPTTYPE_OBJECTPOINT)
        code = libcurl.easy_setopt(curl, option, va_arg(values, long));
    else if ((int)option >= CURLOPTTYPE_OFF_T && (int)option < CURLOPTTYPE_BLOB)
        code = libcurl.easy_setopt(curl, option, va_arg(values, curl_off_t));
    else
        code = libcurl.easy_setopt(curl, option, va_arg(values, void *));
    va_end(values);
    return code;
}

CURLcode(curl_easy_getinfo)(CURL *curl, CURLINFO info, ...)
{
    va_list values;
    va_start(values, info);
    CURLcode code = libcurl.easy_getinfo(curl, info, va_arg(values, void *));
    va_end(values);
    return code;
}

CURLcode curl_easy_perform(CURL *curl)
{
    return libcurl.easy_perform(curl);
}

const char *curl_easy_strerror(CURLcode code)
{
    return libcurl.easy_strerror(code);
}

char *curl_easy_escape(CURL *handle, const char *string, int length)
{
    return is_loaded() ? libcurl.easy_escape(handle, string, length) : NULL;
}

void curl_free(void *p)
{
    if (p)
        libcurl.free(p);
}

struct curl_slist *curl_slist_append(struct curl_slist *list, const char *data)
{
    return libcurl.slist_append(list, data);
}

void curl_slist_free_all(struct curl_slist *list)
{
    libcurl.slist_free_all(list);
}

const char *curl_find_bundle(const char *built_in)
{
    static const char *const bundles[] = {
        "/etc/ssl/certs/ca-certificates.crt",                // Debian, Arch, Alpine
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // Red Hat, Fedora
        "/etc/pki/tls/certs/ca-bundle.crt",                  // their older name
        "/etc/ssl/ca-bundle.pem",                            // SUSE
        "/etc/ssl/cert.pem",                                 // OpenSSL's own name
    };
    if (!built_in || access(built_in, F_OK) == 0)
        return built_in;
    for (size_t i = 0; i < sizeof(bundles) / sizeof(bundles[0]); i++)
        if (access(bundles[i], R_OK) == 0)
            return bundles[i];
    return NULL;
}

void curl_trust_environment(CURL *handle)
{
    const char *file = getenv("SSL_CERT_FILE");
    const char *folder = getenv("SSL_CERT_DIR");
    char *built_in = NULL;
    libcurl.easy_getinfo(handle, CURLINFO_CAINFO, &built_in);
    const char *bundle = curl_find_bundle(built_in);
    // A missing file is an error for libcurl, even if the folder would do.
    if (bundle != built_in && (bundle || (folder && *folder))) {
        libcurl.easy_setopt(handle, CURLOPT_CAINFO, bundle);
        libcurl.easy_setopt(handle, CURLOPT_PROXY_CAINFO, bundle);
    }
    if (file && *file)
        libcurl.easy_setopt(handle, CURLOPT_CAINFO, file);
    if (folder && *folder)
        libcurl.easy_setopt(handle, CURLOPT_CAPATH, folder);
}
