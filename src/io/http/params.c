// SPDX-License-Identifier: MIT
// Implements io/http/params.h.
#include "io/http/params.h"

#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include <weft/labels.h>

#include "base/spans.h"
#include "base/utf8.h"
#include "codec/wire.h"
#include "io/http/credential.h"
#include "io/http/patch.h"
#include "io/http/requests.h"
#include "io/http/route.h"

#define LIST_LIMIT_MAX 1000000U // the node has its own limit
#define WAIT_LEVEL_MAX 64U
#define AGENT_DIGITS 16U
#define SEQ_DIGITS_MAX 10U
#define ACCESS_BYTES_MAX 4096U // for the access list

static void fail(struct http_params_reader *reader, uint16_t status, uint32_t code, const char *why)
{
    if (reader->status == 0) {
        reader->status = status;
        reader->code = code;
        reader->problem = why;
    }
}

/// Decodes into the buffer for names, which has room for everything in a head.
static struct span decode(struct http_params_reader *reader, struct span encoded)
{
    struct weft_buffer *names = &reader->buffers->names;
    uint8_t *out = names->data + names->size;
    size_t size;
    if (encoded.size == 0)
        return (struct span){NULL, 0};
    if (!http_percent_decode(out, &size, encoded) || !utf8_is_valid((struct span){out, size})) {
        fail(reader, 400, WIRE_BAD_REQUEST, "names must be percent-encoded UTF-8");
        return (struct span){NULL, 0};
    }
    names->size += size;
    return (struct span){out, size};
}

static struct span decode_parameter(struct http_params_reader *reader, const char *name)
{
    return decode(reader, http_query_get(reader->head->query, name));
}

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

/// Reads the digest in an entity tag: "hex", perhaps weak.
static bool read_tag(struct span *digest_out, struct span tag)
{
    if (tag.size > 2 && memcmp(tag.data, "W/", 2) == 0) {
        tag.data += 2;
        tag.size -= 2;
    }
    if (tag.size < 2 || tag.data[0] != '"' || tag.data[tag.size - 1] != '"')
        return false;
    *digest_out = (struct span){tag.data + 1, tag.size - 2};
    return is_digest(*digest_out);
}

static void read_if_match(struct http_params_reader *reader)
{
    struct span field = reader->head->fields[HTTP_IF_MATCH];
    if (field.data && !read_tag(&reader->params.if_match, field))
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
/// text that the edit was made on, so If-Match is required too.
static void read_id(struct http_params_reader *reader)
{
    struct span field = reader->head->fields[HTTP_WEFT_ID];
    struct request_params *params = &reader->params;
    if (!field.data)
        return;
    struct span agent = span_split(&field, '.');
    if (!read_agent(&params->agent, agent) || field.size > SEQ_DIGITS_MAX ||
        !http_parse_number(&params->seq, field))
        fail(reader, 400, WIRE_BAD_REQUEST, "X-Weft-Id must be 16 hex digits, a dot and a number");
    else if (params->if_match.size == 0)
        fail(reader, 400, WIRE_BAD_REQUEST, "X-Weft-Id can only be used together with If-Match");
    else if (params->verb != NODE_ASK_PUT && params->verb != NODE_ASK_PATCH)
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
             "X-Weft-Author must be 1 to 64 bytes of UTF-8, percent-encoded, without control "
             "characters");
    }
    reader->params.author = name;
}

static void read_list(struct http_params_reader *reader)
{
    struct span digits = http_query_get(reader->head->query, "limit");
    struct span sort = http_query_get(reader->head->query, "sort");
    reader->params.verb = NODE_ASK_LIST;
    reader->params.latest = span_is(sort, "changed");
    reader->params.label = decode_parameter(reader, "search");
    if (sort.size > 0 && !reader->params.latest)
        fail(reader, 400, WIRE_BAD_REQUEST, "sort must be changed, or left out");
    reader->params.prefix = decode_parameter(reader, "prefix");
    reader->params.after = decode_parameter(reader, "after");
    for (size_t i = 0; i < digits.size; i++) {
        if (digits.data[i] < '0' || digits.data[i] > '9' || reader->params.limit > LIST_LIMIT_MAX) {
            fail(reader, 400, WIRE_BAD_REQUEST, "limit must be a number");
            return;
        }
        reader->params.limit = reader->params.limit * 10 + (uint32_t)(digits.data[i] - '0');
    }
}

/// Handles `?at=`, which asks for an earlier version of the text.
static void read_past(struct http_params_reader *reader)
{
    reader->params.after = decode_parameter(reader, "at");
    if (!http_is_safe(reader->head->method))
        fail(reader, 400, WIRE_BAD_REQUEST, "at can only be used with GET");
    else if (reader->params.verb == NODE_ASK_DELTA)
        fail(reader, 400, WIRE_BAD_REQUEST, "at can only be used for text");
    else if (reader->params.after.size == 0)
        fail(reader, 400, WIRE_BAD_REQUEST, "at must be a version, a time or a label");
    reader->params.verb = NODE_ASK_PAST;
}

static void read_get(struct http_params_reader *reader)
{
    struct span field = reader->head->fields[HTTP_IF_NONE_MATCH];
    struct span digest;
    bool delta = http_field_has(reader->head->fields[HTTP_ACCEPT], "application/octet-stream");
    reader->params.verb = delta ? NODE_ASK_DELTA : NODE_ASK_TEXT;
    reader->params.head = reader->head->method == HTTP_HEAD;
    if (field.data && read_tag(&digest, field))
        reader->params.has = digest;
}

static void read_put(struct http_params_reader *reader)
{
    struct span field = reader->head->fields[HTTP_IF_NONE_MATCH];
    bool create = field.size == 1 && field.data[0] == '*';
    reader->params.verb = create ? NODE_ASK_CREATE : NODE_ASK_PUT;
    if (field.data && !create)
        fail(reader, 400, WIRE_BAD_REQUEST, "If-None-Match must be *");
    if (!utf8_is_valid(reader->params.body))
        fail(reader, 400, WIRE_BAD_REQUEST, "the text must be UTF-8");
}

/// Reads the body of a PATCH according to its type. Guessing the type could replace a whole text by
/// a patch.
static void read_patch(struct http_params_reader *reader)
{
    struct span type = reader->head->fields[HTTP_CONTENT_TYPE];
    struct weft_buffer *patch = &reader->buffers->patch;
    reader->params.verb = NODE_ASK_PATCH;
    if (http_field_has(type, "text/plain")) {
        if (!utf8_is_valid(reader->params.body))
            fail(reader, 400, WIRE_BAD_REQUEST, "the text must be UTF-8");
        return;
    }
    if (!http_field_has(type, "application/json")) {
        fail(reader, 415, WIRE_BAD_REQUEST,
             "Content-Type must be application/json (positions) or text/plain (the new text)");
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

/// Reads the headers that all edits have.
static void read_edit(struct http_params_reader *reader, enum node_verb verb)
{
    reader->params.verb = verb;
    read_if_match(reader);
    read_prefer(reader);
    read_author(reader);
    read_id(reader);
}

/// Handles `?label=NAME`: gives the name to the version in the body or to the current one, or
/// removes it.
static void read_versions(struct http_params_reader *reader)
{
    if (http_is_safe(reader->head->method)) {
        reader->params.verb = NODE_ASK_LABELS;
        if (http_query_get(reader->head->query, "label").data)
            fail(reader, 400, WIRE_BAD_REQUEST, "label can only be used with POST and DELETE");
        return;
    }
    reader->params.label = decode_parameter(reader, "label");
    if (reader->status == 0 &&
        !weft_name_is_valid(reader->params.label.data, reader->params.label.size)) {
        fail(reader, 400, WIRE_BAD_REQUEST,
             "label must be 1 to 64 bytes of UTF-8 without control characters");
    }
    read_edit(reader, reader->head->method == HTTP_POST ? NODE_ASK_LABEL : NODE_ASK_UNLABEL);
}

static void read_document_method(struct http_params_reader *reader)
{
    read_if_match(reader);
    read_prefer(reader);
    read_author(reader);
    switch (reader->head->method) {
    case HTTP_PUT:
        read_put(reader);
        break;
    case HTTP_PATCH:
        read_patch(reader);
        break;
    case HTTP_DELETE:
        reader->params.verb = NODE_ASK_DELETE;
        break;
    default:
        read_get(reader);
        break;
    }
    read_id(reader);
    if (http_query_get(reader->head->query, "at").data)
        read_past(reader);
}

static void read_changes(struct http_params_reader *reader)
{
    struct span last = reader->head->fields[HTTP_LAST_EVENT_ID];
    reader->params.verb = NODE_ASK_WATCH;
    struct span agent = http_query_get(reader->head->query, "agent");
    reader->params.after = last.size > 0 ? last : decode_parameter(reader, "since");
    if (agent.size > 0 && !read_agent(&reader->params.agent, agent))
        fail(reader, 400, WIRE_BAD_REQUEST, "agent must be 16 hex digits");
}

static void read_recovery(struct http_params_reader *reader)
{
    reader->params.verb = NODE_ASK_RECOVERY_TEXT;
    if (reader->head->method == HTTP_POST)
        read_edit(reader, NODE_ASK_RECOVERY_RESTORE);
    reader->params.after = decode_parameter(reader, "epoch");
    if (reader->params.after.size != HTTP_REQUESTS_EPOCH_DIGITS)
        fail(reader, 400, WIRE_BAD_REQUEST, "epoch must be the 48 hex digits of an epoch");
}

/// Returns a required parameter.
static struct span need_parameter(struct http_params_reader *reader, const char *name)
{
    struct span value = decode_parameter(reader, name);
    if (value.size == 0 || memchr(value.data, 0, value.size)) {
        snprintf(reader->text, sizeof(reader->text), "the parameter %s is missing or invalid",
                 name);
        fail(reader, 400, WIRE_BAD_REQUEST, reader->text);
    }
    return value;
}

/// Handles requests about the node itself.
static void read_operation(struct http_params_reader *reader, enum http_route_kind kind)
{
    switch (kind) {
    case HTTP_ROUTE_LEAVE:
        reader->params.verb = NODE_ASK_LEAVE;
        break;
    case HTTP_ROUTE_FORGET:
        reader->params.verb = NODE_ASK_FORGET;
        reader->params.document = need_parameter(reader, "node");
        break;
    case HTTP_ROUTE_BACKUP:
        reader->params.verb = NODE_ASK_BACKUP;
        reader->params.document = need_parameter(reader, "to");
        if (reader->status == 0 && reader->params.document.data[0] != '/')
            fail(reader, 400, WIRE_BAD_REQUEST, "the path must be absolute");
        break;
    default: // everything is in the body
        break;
    }
}

/// Copies a text from JSON.
/// @return an empty span if it is missing.
static struct span copy_text(struct http_params_reader *reader, const json_t *json,
                             const char *name)
{
    struct weft_buffer *names = &reader->buffers->names;
    const json_t *text = json_object_get(json, name);
    size_t size = json_string_length(text);
    size_t at = names->size;
    if (size > 0 && weft_buffer_append(names, json_string_value(text), size) != WEFT_OK) {
        fail(reader, 503, WIRE_INTERNAL, "this node is out of memory");
        size = 0;
    }
    return (struct span){size == 0 ? NULL : names->data + at, size};
}

/// POST /v1/access/grant {"who": "17", "right": "write", "pattern": "notes/*"}
/// POST /v1/access/revoke {"who": "17"} or, for all links to them, {"pattern": "notes/*"}
static void read_access(struct http_params_reader *reader)
{
    struct request_params *params = &reader->params;
    bool grant = span_is(params->document, "grant");
    if (http_is_safe(reader->head->method))
        return; // io answers it
    params->verb = grant ? NODE_ASK_GRANT : NODE_ASK_REVOKE;
    if (!grant && !span_is(params->document, "revoke")) {
        fail(reader, 404, WIRE_BAD_REQUEST, "no such path");
        return;
    }
    if (params->body.size > ACCESS_BYTES_MAX) {
        fail(reader, 413, WIRE_TOO_LARGE, "the names are too long");
        return;
    }
    json_t *json = json_loadb((const char *)params->body.data, params->body.size, 0, NULL);
    const char *right = json_string_value(json_object_get(json, "right"));
    params->document = params->body = (struct span){NULL, 0};
    params->grantee = copy_text(reader, json, "who");
    params->prefix = copy_text(reader, json, "pattern");
    if (grant && (params->grantee.size == 0 || params->prefix.size == 0 || !right ||
                  !claims_right_of(&params->right, right))) {
        fail(reader, 400, WIRE_BAD_REQUEST,
             "the body must look like {\"who\": \"17\", \"right\": \"write\", \"pattern\": "
             "\"notes/*\"}");
    } else if (!grant && (params->grantee.size == 0) == (params->prefix.size == 0)) {
        fail(reader, 400, WIRE_BAD_REQUEST,
             "the body must look like {\"who\": \"17\"} or, for links, {\"pattern\": \"notes/*\"}");
    }
    json_decref(json);
}

/// Reserves memory for all names that a head can contain.
static bool begin(struct http_params_reader *reader)
{
    reader->buffers->names.size = 0;
    size_t size = HTTP_HEAD_BYTES_MAX + ACCESS_BYTES_MAX;
    bool room = weft_buffer_reserve(&reader->buffers->names, size) == WEFT_OK;
    if (!room)
        fail(reader, 503, WIRE_INTERNAL, "this node is out of memory");
    return room;
}

void http_params_read_document(struct http_params_reader *reader, struct span name)
{
    if (begin(reader))
        read_document(reader, name);
}

/// Refuses unknown parameters. Ignoring them would answer another question, such as today's text
/// for ?at=YESTERDAY.
static void check_parameters(struct http_params_reader *reader, enum http_route_kind kind)
{
    struct span name = http_route_unknown(kind, reader->head->query);
    if (name.size > 0) {
        int size = name.size < 40 ? (int)name.size : 40;
        snprintf(reader->text, sizeof(reader->text), "unknown parameter \"%.*s\"", size,
                 (const char *)name.data);
        for (char *c = reader->text; *c != '\0'; c++)
            *c = (unsigned char)*c < 0x80 ? *c : '?'; // the answer is JSON, so it must be UTF-8
        fail(reader, 400, WIRE_BAD_REQUEST, reader->text);
    }
}

void http_params_read(struct http_params_reader *reader, struct span body)
{
    struct http_route route = http_route_find(reader->head->path);
    if (!begin(reader))
        return;
    reader->params.body = body;
    reader->params.credential = http_credential(reader->head, route.kind);
    check_parameters(reader, route.kind);
    if (route.id.size > 0)
        read_document(reader, route.id);
    switch (route.kind) {
    case HTTP_ROUTE_DOCUMENTS:
        read_list(reader);
        break;
    case HTTP_ROUTE_DOCUMENT:
        read_document_method(reader);
        break;
    case HTTP_ROUTE_DIGEST:
        reader->params.verb = NODE_ASK_DIGEST;
        break;
    case HTTP_ROUTE_TIMES:
        reader->params.verb = NODE_ASK_TIMES;
        break;
    case HTTP_ROUTE_VERSIONS:
        read_versions(reader);
        break;
    case HTTP_ROUTE_RESTORE:
        read_edit(reader, NODE_ASK_RESTORE);
        break;
    case HTTP_ROUTE_RENEW:
        read_edit(reader, NODE_ASK_RENEW);
        break;
    case HTTP_ROUTE_ERASE:
        read_edit(reader, NODE_ASK_ERASE);
        break;
    case HTTP_ROUTE_CHANGES:
        read_changes(reader);
        break;
    case HTTP_ROUTE_ALL_CHANGES:
        read_changes(reader);
        reader->params.verb = NODE_ASK_CHANGES;
        reader->params.prefix = decode_parameter(reader, "prefix");
        break;
    case HTTP_ROUTE_RECOVERIES:
        read_list(reader);
        reader->params.verb = NODE_ASK_RECOVERY_LIST;
        break;
    case HTTP_ROUTE_RECOVERY:
        read_recovery(reader);
        break;
    case HTTP_ROUTE_MEMBERS:
        reader->params.verb = NODE_ASK_MEMBERS;
        break;
    case HTTP_ROUTE_STATUS:
        reader->params.verb = NODE_ASK_STATUS;
        break;
    case HTTP_ROUTE_ACCESSES:
        reader->params.verb = NODE_ASK_ACCESS;
        break;
    case HTTP_ROUTE_ACCESS:
        read_access(reader);
        break;
    default:
        read_operation(reader, route.kind);
        break;
    }
}
