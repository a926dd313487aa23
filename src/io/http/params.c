// SPDX-License-Identifier: MIT
// Implements io/http/params.h.
#include "io/http/params.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include <weft/labels.h>

#include "base/percent.h"
#include "base/spans.h"
#include "base/utf8.h"
#include "codec/wire.h"
#include "io/http/credential.h"
#include "io/http/patch_to_msgpack.h"
#include "io/http/pending_requests.h"
#include "io/http/route.h"

#define NUMBER_MAX 10000000U // the node has its own limits
#define WAIT_LEVEL_MAX 64U
#define AGENT_DIGITS 16U
#define SEQ_DIGITS_MAX 10U

static void fail(struct http_params_reader *reader, uint16_t status, uint32_t code, const char *why)
{
    if (reader->status == 0) {
        reader->status = status;
        reader->code = code;
        reader->problem = why;
    }
}

/// Decodes into the buffer for names, which has space for everything in a head.
static struct span decode(struct http_params_reader *reader, struct span encoded)
{
    struct weft_buffer *names = &reader->buffers->names;
    uint8_t *out = names->data + names->size;
    size_t size;
    if (encoded.size == 0)
        return (struct span){NULL, 0};
    if (!percent_decode(out, &size, encoded) || !utf8_is_valid((struct span){out, size})) {
        fail(reader, 400, WIRE_BAD_REQUEST, "names must be percent-encoded UTF-8");
        return (struct span){NULL, 0};
    }
    names->size += size;
    return (struct span){out, size};
}

// -------------------------------------------------------------------------------------------- head

static void read_document(struct http_params_reader *reader, struct span id)
{
    reader->params.document = decode(reader, id);
    if (reader->params.document.size > reader->name_bytes_max)
        fail(reader, 413, WIRE_TOO_LARGE, "the document's name is too long");
}

static bool is_digest(struct span text)
{
    if (text.size != HTTP_REQUESTS_DIGEST_DIGITS)
        return false;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if ((c < '0' || c > '9') && (c < 'a' || c > 'f'))
            return false;
    }
    return true;
}

/// Reads an entity tag, which may be weak: "DIGEST", or "DIGEST-FORMAT". Proxies that compress
/// append a suffix of their own, such as "-gzip".
static bool read_tag(struct span *digest_out, enum doc_format *format_out, struct span tag)
{
    if (tag.size > 2 && memcmp(tag.data, "W/", 2) == 0) {
        tag.data += 2;
        tag.size -= 2;
    }
    if (tag.size < 2 || tag.data[0] != '"' || tag.data[tag.size - 1] != '"')
        return false;
    struct span rest = {tag.data + 1, tag.size - 2};
    *digest_out = span_split(&rest, '-');
    struct span suffix = span_split(&rest, '-');
    *format_out = DOC_FORMAT_TEXT;
    for (enum doc_format format = 0; format < DOC_FORMAT_COUNT; format++)
        if (span_is(suffix, format_names[format].name))
            *format_out = format;
    return is_digest(*digest_out);
}

static void read_if_match(struct http_params_reader *reader)
{
    struct span field = reader->head->fields[HTTP_IF_MATCH];
    enum doc_format format; // the digest is the same for all
    if (field.data && !read_tag(&reader->params.if_match, &format, field))
        fail(reader, 400, WIRE_BAD_REQUEST, "If-Match must be one digest, exactly as ETag gave it");
}

/// Reads the 16 hex digits of an agent. 0 is nobody.
static bool read_agent(uint64_t *agent_out, struct span digits)
{
    *agent_out = 0;
    for (size_t i = 0; i < digits.size; i++) {
        uint8_t c = digits.data[i];
        bool letter = c >= 'a' && c <= 'f';
        if (!letter && (c < '0' || c > '9'))
            return false;
        *agent_out = *agent_out << 4 | (uint64_t)(letter ? c - 'a' + 10 : c - '0');
    }
    return digits.size == AGENT_DIGITS && *agent_out != 0;
}

/// Reads `X-Weft-Id: AGENT.SEQ`, the id of the edit's first operation. The operations depend on the
/// text that the edit was made on, so If-Match or ?base= is required too. A base implies the SEQ.
static void read_id(struct http_params_reader *reader)
{
    struct span field = reader->head->fields[HTTP_WEFT_ID];
    struct request_params *params = &reader->params;
    if (!field.data)
        return;
    bool is_implied = params->base.size > 0 && field.size == AGENT_DIGITS;
    struct span agent = span_split(&field, '.');
    params->seq = REQUEST_SEQ_OF_BASE;
    if (!read_agent(&params->agent, agent) || field.size > SEQ_DIGITS_MAX ||
        (!is_implied && !http_parse_number(&params->seq, field)))
        fail(reader, 400, WIRE_BAD_REQUEST, "X-Weft-Id must be 16 hex digits, a dot and a number");
    else if (params->agent & WEFT_AGENT_RESERVED_BIT)
        fail(reader, 400, WIRE_BAD_REQUEST, "the first digit of X-Weft-Id must be below 8");
    else if (params->if_match.size == 0 && params->base.size == 0)
        fail(reader, 400, WIRE_BAD_REQUEST, "X-Weft-Id needs If-Match or ?base=");
    else if (!(params->endpoint->flags & ENDPOINT_REPEATABLE))
        fail(reader, 400, WIRE_BAD_REQUEST, "X-Weft-Id can only be used with PUT and PATCH");
}

/// Reads `wait=replicated:N`, which may be followed by other preferences.
/// @return N; 0 if it is not a valid number.
static uint32_t level_of(struct span rest)
{
    uint32_t level = 0;
    size_t i = 0;
    for (; i < rest.size && rest.data[i] >= '0' && rest.data[i] <= '9'; i++) {
        level = 10 * level + (uint32_t)(rest.data[i] - '0');
        if (level > WAIT_LEVEL_MAX)
            return 0;
    }
    return i == rest.size || memchr(" \t,;", rest.data[i], 4) ? level : 0;
}

/// Reads `Prefer: wait=durable` or `wait=replicated:N`. Ignores other preferences.
static void read_prefer(struct http_params_reader *reader)
{
    static const char wait[] = "wait=replicated:";
    const size_t size = sizeof(wait) - 1;
    struct span field = reader->head->fields[HTTP_PREFER];
    reader->params.wait_level = 1;
    for (size_t i = 0; i + size <= field.size; i++) {
        if (memcmp(field.data + i, wait, size) != 0)
            continue;
        reader->params.wait_level =
            level_of((struct span){field.data + i + size, field.size - i - size});
        if (reader->params.wait_level == 0)
            fail(reader, 400, WIRE_BAD_REQUEST, "N in replicated:N must be between 1 and 64");
        return;
    }
}

static bool prefers(const struct http_params_reader *reader, const char *preference)
{
    struct span field = reader->head->fields[HTTP_PREFER];
    return field.size > 0 && memmem(field.data, field.size, preference, strlen(preference));
}

/// Reads `X-Weft-Author: NAME`, the name of the person who edits. Characters that are not ASCII are
/// percent-encoded.
static void read_author(struct http_params_reader *reader)
{
    struct span field = reader->head->fields[HTTP_WEFT_AUTHOR];
    if (!field.data)
        return;
    struct span name = decode(reader, field);
    if (reader->status == 0 && !weft_name_is_valid(name.data, name.size)) {
        fail(reader, 400, WIRE_BAD_REQUEST,
             "X-Weft-Author must be 1 to 256 bytes of UTF-8, percent-encoded, without control "
             "characters");
    }
    reader->params.display_name = name;
}

/// Returns the format that a media type names; DOC_FORMAT_COUNT if there is none.
static enum doc_format format_of(struct span type)
{
    enum doc_format format = 0;
    while (format < DOC_FORMAT_COUNT && !http_field_has(type, format_names[format].media_type))
        format++;
    return format;
}

/// Returns the weight of an item of Accept in thousandths: 500 for ";q=0.5".
static uint32_t weight_of(struct span item)
{
    while (item.size > 0) {
        struct span value = http_trim(span_split(&item, ';'));
        if (!span_is(span_split(&value, '='), "q") || !span_is(span_split(&value, '.'), "0"))
            continue;
        uint32_t weight = 0;
        for (size_t i = 0; i < 3; i++)
            weight = 10 * weight + (i < value.size ? (uint32_t)(value.data[i] - '0') % 10 : 0);
        return weight;
    }
    return 1000;
}

/// Chooses the format with the greatest weight, or the first of several. Browsers and Java name
/// HTML beside */* whatever they load, so that does not count as a wish for HTML.
static enum doc_format accepted_format(struct span accept)
{
    enum doc_format best = DOC_FORMAT_TEXT;
    uint32_t best_weight = 0;
    bool takes_anything = http_field_has(accept, "*/*");
    while (accept.size > 0) {
        struct span item = span_split(&accept, ',');
        enum doc_format format = format_of(item);
        if (format == DOC_FORMAT_COUNT || (format == DOC_FORMAT_HTML && takes_anything) ||
            weight_of(item) <= best_weight)
            continue;
        best = format;
        best_weight = weight_of(item);
    }
    return best;
}

static void read_fields(struct http_params_reader *reader)
{
    const struct endpoint *endpoint = reader->params.endpoint;
    struct span none_match = reader->head->fields[HTTP_IF_NONE_MATCH];
    struct span digest;
    enum doc_format format;
    reader->params.hides_suggestions = prefers(reader, "suggestions=hide");
    if (endpoint->kind == ENDPOINT_WRITE)
        read_prefer(reader);
    if (endpoint->kind == ENDPOINT_READ ||
        (endpoint->kind == ENDPOINT_NODE && (endpoint->flags & ENDPOINT_FILE))) {
        reader->params.is_head = reader->head->method == HTTP_HEAD;
        if (endpoint->flags & ENDPOINT_FORMATS)
            reader->params.format = accepted_format(reader->head->fields[HTTP_ACCEPT]);
        if (none_match.data && read_tag(&digest, &format, none_match) &&
            format == reader->params.format)
            reader->params.has = digest;
    }
    if (endpoint == &endpoint_list_documents && none_match.data &&
        read_tag(&digest, &format, none_match))
        reader->params.has = digest;
    if (endpoint->kind != ENDPOINT_EDIT || (endpoint->flags & ENDPOINT_ACCESS_LIST))
        return;
    if (endpoint->when == WHEN_IF_NONE_MATCH && !(none_match.data && span_is(none_match, "*")))
        fail(reader, 400, WIRE_BAD_REQUEST, "If-None-Match must be *");
    read_if_match(reader);
    read_prefer(reader);
    read_author(reader);
    read_id(reader);
}

// -------------------------------------------------------------------------------------- parameters

static bool read_right(enum right *right_out, struct span value)
{
    char name[16];
    if (value.size >= sizeof(name) || memchr(value.data, 0, value.size))
        return false;
    snprintf(name, sizeof(name), "%.*s", (int)value.size, (const char *)value.data);
    return claims_right_of(right_out, name);
}

/// Converts a value that is not empty.
/// @return NULL, or what the value must be.
static const char *convert(void *field, enum parameter_type type, struct span value)
{
    uint64_t number;
    switch (type) {
    case PARAMETER_NUMBER:
        if (!http_parse_number(&number, value) || number > NUMBER_MAX)
            return "a number";
        *(uint32_t *)field = (uint32_t)number;
        return NULL;
    case PARAMETER_AGENT:
        return read_agent(field, value) ? NULL : "16 hex digits";
    case PARAMETER_SORT:
        *(enum request_sort *)field = SORT_BY_CHANGE;
        return span_is(value, "changed") ? NULL : "changed, or left out";
    case PARAMETER_FLAG:
        *(bool *)field = span_is(value, "1");
        return span_is(value, "1") || span_is(value, "0") ? NULL : "1 or 0";
    case PARAMETER_FILTER:
        *(enum request_filter *)field = span_is(value, "1") ? FILTER_WITH : FILTER_WITHOUT;
        return span_is(value, "1") || span_is(value, "0") ? NULL : "1 or 0";
    case PARAMETER_RIGHT:
        return read_right(field, value) ? NULL : "the name of a right, such as view or write";
    case PARAMETER_LABEL:
        if (!weft_name_is_valid(value.data, value.size))
            return "1 to 64 bytes of UTF-8 without control characters";
        break;
    case PARAMETER_EPOCH:
        if (value.size != HTTP_REQUESTS_EPOCH_DIGITS)
            return "the 48 hex digits of an epoch";
        break;
    case PARAMETER_PATH:
        if (value.data[0] != '/' || memchr(value.data, 0, value.size))
            return "an absolute path";
        break;
    case PARAMETER_TEXT:
    case PARAMETER_EVENT_ID:
        break;
    }
    *(struct span *)field = value;
    return NULL;
}

/// Stores the decoded value of a parameter. An empty value counts as missing.
static void set_parameter(struct http_params_reader *reader,
                          const struct endpoint_parameter *parameter, struct span value)
{
    if (reader->status != 0 || (value.size == 0 && !parameter->required))
        return;
    if (value.size == 0) {
        snprintf(reader->text, sizeof(reader->text), "the parameter %s is missing",
                 parameter->name);
        fail(reader, 400, WIRE_BAD_REQUEST, reader->text);
        return;
    }
    const char *expected =
        convert((char *)&reader->params + parameter->offset, parameter->type, value);
    if (expected) {
        snprintf(reader->text, sizeof(reader->text), "%s must be %s", parameter->name, expected);
        fail(reader, 400, WIRE_BAD_REQUEST, reader->text);
    }
}

static bool has_parameter(const struct endpoint *endpoint, struct span name)
{
    for (const struct endpoint_parameter *each = endpoint->query; each->name; each++)
        if (span_is(name, each->name))
            return true;
    return (endpoint->flags & ENDPOINT_STREAM) && span_is(name, "pass");
}

/// Refuses unknown parameters. Ignoring them would give a wrong response, such as today's text for
/// ?when=YESTERDAY.
static void check_query(struct http_params_reader *reader)
{
    for (struct span query = reader->head->query; query.size > 0 && reader->status == 0;) {
        struct span value = span_split(&query, '&');
        struct span name = span_split(&value, '=');
        if (name.size == 0 || has_parameter(reader->params.endpoint, name))
            continue;
        int size = name.size < 40 ? (int)name.size : 40;
        snprintf(reader->text, sizeof(reader->text), "unknown parameter \"%.*s\"", size,
                 (const char *)name.data);
        for (char *c = reader->text; *c != '\0'; c++)
            *c = (unsigned char)*c < 0x80 ? *c : '?'; // the response is JSON, so it must be UTF-8
        fail(reader, 400, WIRE_BAD_REQUEST, reader->text);
    }
}

static void read_query(struct http_params_reader *reader)
{
    struct span last_event = reader->head->fields[HTTP_LAST_EVENT_ID];
    check_query(reader);
    for (const struct endpoint_parameter *each = reader->params.endpoint->query; each->name; each++)
        if (each->type == PARAMETER_EVENT_ID && last_event.size > 0)
            set_parameter(reader, each, last_event);
        else
            set_parameter(reader, each,
                          decode(reader, http_query_get(reader->head->query, each->name)));
}

// -------------------------------------------------------------------------------------------- body

/// Copies a string of a JSON object into the buffer for names.
/// @return An empty span if it is missing.
static struct span copy_member(struct http_params_reader *reader, const json_t *json,
                               const char *name)
{
    struct weft_buffer *names = &reader->buffers->names;
    const json_t *text = json_object_get(json, name);
    struct span copy = {names->data + names->size, json_string_length(text)};
    if (copy.size == 0)
        return (struct span){NULL, 0};
    assert(copy.size <= names->capacity - names->size); // it is shorter than the body
    memcpy(names->data + names->size, json_string_value(text), copy.size);
    names->size += copy.size;
    return copy;
}

static void read_members(struct http_params_reader *reader, struct span body)
{
    json_t *json = json_loadb((const char *)body.data, body.size, JSON_REJECT_DUPLICATES, NULL);
    if (!json_is_object(json))
        fail(reader, 400, WIRE_BAD_REQUEST, "the body must be a JSON object");
    for (const struct endpoint_parameter *each = reader->params.endpoint->members; each->name;
         each++)
        set_parameter(reader, each, copy_member(reader, json, each->name));
    json_decref(json);
}

/// Reads the body of a PATCH according to its type. Guessing the type could replace a whole text by
/// a patch.
static void read_patch(struct http_params_reader *reader)
{
    struct span type = reader->head->fields[HTTP_CONTENT_TYPE];
    struct weft_buffer *patch = &reader->buffers->patch;

    if (http_field_has(type, "text/plain")) {
        if (!utf8_is_valid(reader->params.body))
            fail(reader, 400, WIRE_BAD_REQUEST, "the text must be UTF-8");
        return;
    }
    if (!http_field_has(type, "application/json")) {
        fail(reader, 415, WIRE_BAD_REQUEST,
             "Content-Type must be application/json (changes) or text/plain (the new text)");
        return;
    }
    const char *why = "this node is out of memory";
    patch->size = 0;
    reader->params.json = true;
    switch (http_patch_encode(patch, reader->params.body, &why)) {
    case WEFT_OK:
        reader->params.body = (struct span){patch->data, patch->size};
        break;
    case WEFT_LIMIT:
        fail(reader, 413, WIRE_TOO_LARGE, why);
        break;
    case WEFT_MALFORMED:
        fail(reader, 400, WIRE_BAD_REQUEST, why);
        break;
    default:
        fail(reader, 503, WIRE_INTERNAL, why);
        break;
    }
}

/// Returns whether a media type is application/json, or a relative such as application/ld+json.
static bool is_json(struct span type)
{
    struct span name = http_trim(span_split(&type, ';'));
    size_t size = strlen("json");
    return name.size > size &&
           http_field_has((struct span){name.data + name.size - size, size}, "json");
}

/// Checks the body of a PUT. With a type that is no format, it is plain text.
static void read_text(struct http_params_reader *reader)
{
    struct request_params *params = &reader->params;
    struct span type = reader->head->fields[HTTP_CONTENT_TYPE];
    enum doc_format format = format_of(type);
    params->plain_only = format == DOC_FORMAT_COUNT && is_json(type);
    params->format = format == DOC_FORMAT_COUNT ? DOC_FORMAT_TEXT : format;
    if (!utf8_is_valid(params->body))
        fail(reader, 400, WIRE_BAD_REQUEST, "the text must be UTF-8");
    else if (params->rich && params->format == DOC_FORMAT_TEXT)
        fail(reader, 415, WIRE_BAD_REQUEST,
             "with rich=1, Content-Type must be text/markdown or application/vnd.weft.rich+json");
}

static void read_body(struct http_params_reader *reader, struct span body)
{
    enum endpoint_body kind = reader->params.endpoint->body;
    if (kind != BODY_NONE && kind != BODY_JSON)
        reader->params.body = body;
    if (kind == BODY_TEXT)
        read_text(reader);
    else if (kind == BODY_PATCH)
        read_patch(reader);
    else if (kind == BODY_JSON)
        read_members(reader, body);
}

// ------------------------------------------------------------------------------------- the request

/// Reserves memory for all names that a head and a JSON body can contain, so that none moves.
static bool begin(struct http_params_reader *reader, size_t json_size)
{
    reader->buffers->names.size = 0;
    if (weft_buffer_reserve(&reader->buffers->names, HTTP_HEAD_BYTES_MAX + json_size))
        fail(reader, 503, WIRE_INTERNAL, "this node is out of memory");
    return reader->status == 0;
}

void http_params_read_document(struct http_params_reader *reader, struct span name)
{
    if (begin(reader, 0))
        read_document(reader, name);
}

static void read_head(struct http_params_reader *reader, size_t body_size)
{
    struct http_route route = http_route_find(reader->head);
    const struct endpoint *endpoint = route.endpoint;
    assert(endpoint);
    reader->params.endpoint = endpoint;
    http_credential_read(&reader->params, reader->head);
    if (endpoint->body_bytes_max > 0 && body_size > endpoint->body_bytes_max)
        fail(reader, 413, WIRE_TOO_LARGE, "the body is too large for this endpoint");
    if (reader->status != 0 || !begin(reader, endpoint->body == BODY_JSON ? body_size : 0))
        return;
    read_query(reader);
    read_document(reader, route.name);
    reader->params.file = route.file;
    reader->params.path_shard = reader->head->shard;
    read_fields(reader);
}

void http_params_read_head(struct http_params_reader *reader)
{
    read_head(reader, 0);
}

void http_params_read(struct http_params_reader *reader, struct span body)
{
    read_head(reader, body.size);
    if (reader->status == 0)
        read_body(reader, body);
}
