// SPDX-License-Identifier: MIT
// Implements io/http/assets.h.
#include "io/http/assets.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/hash.h"
#include "base/spans.h"

#define SOURCES_HASH_BYTES 16
#define TAG_BYTES (HTTP_ASSET_HASH_DIGITS + 24) // with "-SOURCES-gzip"

/// Returns whether the parameters of a coding are a weight of zero: q=0, q=0.0 ...
static bool is_refused(struct span parameters)
{
    struct span weight = http_trim(parameters);
    if (weight.size < 3 || (weight.data[0] | 0x20) != 'q' || weight.data[1] != '=')
        return false;
    for (size_t i = 2; i < weight.size; i++)
        if (weight.data[i] != '0' && weight.data[i] != '.')
            return false;
    return true;
}

/// Returns whether an Accept-Encoding field allows a coding.
/// @param by_wildcard Whether "*" is enough.
static bool takes_coding(struct span accept_encoding, const char *name, bool by_wildcard)
{
    struct span rest = accept_encoding;
    bool any = false;
    while (rest.size > 0) {
        struct span item = http_trim(span_split(&rest, ','));
        struct span coding = http_trim(span_split(&item, ';'));
        if (coding.size == strlen(name) &&
            strncasecmp((const char *)coding.data, name, coding.size) == 0)
            return !is_refused(item);
        any = any || (span_is(coding, "*") && !is_refused(item));
    }
    return any && by_wildcard;
}

bool http_takes_gzip(struct span accept_encoding)
{
    return takes_coding(accept_encoding, "gzip", true);
}

/// One form of a file, with what it adds to the tag and to the fields of a response.
struct form {
    struct span body;
    const char *tag_suffix;
    const char *field;
};

static struct form smallest_form(const struct http_asset *asset, struct span accept_encoding)
{
    if (asset->brotli.size > 0 && takes_coding(accept_encoding, "br", false))
        return (struct form){asset->brotli, "-br", "Content-Encoding: br\r\n"};
    if (asset->gzip.size > 0 && http_takes_gzip(accept_encoding))
        return (struct form){asset->gzip, "-gzip", "Content-Encoding: gzip\r\n"};
    return (struct form){asset->plain, "", ""};
}

/// Returns whether an If-None-Match field contains this tag, given without its quotes.
static bool http_names_tag(struct span if_none_match, const char *tag)
{
    struct span rest = if_none_match;
    while (rest.size > 0) {
        struct span item = http_trim(span_split(&rest, ','));
        if (span_is(item, "*"))
            return true;
        if (item.size > 2 && memcmp(item.data, "W/", 2) == 0) {
            item.data += 2; // weak ones are good enough here
            item.size -= 2;
        }
        if (item.size >= 2 && item.data[0] == '"' && item.data[item.size - 1] == '"' &&
            span_equal((struct span){item.data + 1, item.size - 2}, span_of_text(tag)))
            return true;
    }
    return false;
}

const struct http_asset *http_asset_find(const struct http_assets *assets, struct span path)
{
    for (size_t i = 0; i < assets->count; i++)
        if (span_is(path, assets->items[i].path))
            return &assets->items[i];
    return NULL;
}

/// Writes the page's tag. If a browser is told that a page is unchanged, it keeps the old policy.
/// So a page with other sources needs another tag.
static void write_tag(char tag[TAG_BYTES], const struct http_asset *asset, const char *sources,
                      const char *form_suffix)
{
    char suffix[10] = "";
    if (asset->policy && sources[0] != '\0') {
        uint8_t digest[SOURCES_HASH_BYTES];
        struct hash hash;
        hash_init(&hash, sizeof(digest));
        hash_update(&hash, sources, strlen(sources));
        hash_finish(&hash, digest, sizeof(digest));
        snprintf(suffix, sizeof(suffix), "-%02x%02x%02x%02x", digest[0], digest[1], digest[2],
                 digest[3]);
    }
    snprintf(tag, TAG_BYTES, "%s%s%s", asset->hash, suffix, form_suffix);
}

/// Writes who may embed a page and what it may load. Modules may be used by pages of others.
static void write_policy(char *out, size_t size, const struct http_asset *asset,
                         const char *sources)
{
    if (!asset->policy) {
        snprintf(out, size, "Access-Control-Allow-Origin: *\r\n");
    } else {
        snprintf(out, size, "Content-Security-Policy: %s%s\r\nReferrer-Policy: no-referrer\r\n",
                 asset->policy, sources);
    }
}

/// Returns whether the query names exactly this content, as `v=HASH`. During an upgrade, a page may
/// ask a node of another version; that answer must not be cached for good. The editor's modules
/// have a hash in their names instead.
static bool is_pinned(const struct http_asset *asset, struct span query)
{
    if (span_begins(span_of_text(asset->path), span_of_text("/editor/")))
        return true;
    return !asset->policy && span_is(span_split(&query, '='), "v") && span_is(query, asset->hash);
}

void http_asset_serve(const struct http_asset *asset, struct http_connection *connection,
                      const struct http_head *head, const char *sources)
{
    char fields[HTTP_FIELDS_BYTES_MAX];
    char tag[TAG_BYTES];
    struct form form = smallest_form(asset, head->fields[HTTP_ACCEPT_ENCODING]);
    write_tag(tag, asset, sources, form.tag_suffix);
    bool same = http_names_tag(head->fields[HTTP_IF_NONE_MATCH], tag);
    int size = snprintf(fields, sizeof(fields),
                        "ETag: \"%s\"\r\nCache-Control: %s\r\nVary: Accept-Encoding\r\n%s", tag,
                        is_pinned(asset, head->query) ? "max-age=31536000, immutable" : "no-cache",
                        same ? "" : form.field);
    write_policy(fields + size, sizeof(fields) - (size_t)size, asset, sources);
    http_respond(connection,
                 &(struct http_response){.status = same ? 304 : 200,
                                         .content_type = same ? NULL : asset->content_type,
                                         .body = form.body,
                                         .fields = fields});
}

void http_asset_serve_once(const struct http_asset *asset, struct http_connection *connection,
                           const char *sources, struct span body, bool gzip, bool secret)
{
    char fields[HTTP_FIELDS_BYTES_MAX];
    int size = snprintf(fields, sizeof(fields), "Cache-Control: %s\r\n%s",
                        secret ? "no-store" : "private, no-cache",
                        gzip ? "Content-Encoding: gzip\r\n" : "");
    write_policy(fields + size, sizeof(fields) - (size_t)size, asset, sources);
    http_respond(connection, &(struct http_response){.status = 200,
                                                     .content_type = asset->content_type,
                                                     .body = body,
                                                     .fields = fields});
}
