// SPDX-License-Identifier: MIT
// Requests for what notes add to a document: its content as Markdown, HTML or JSON, its comments,
// and its small data.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <weft/labels.h>
#include <weft/rich.h>

#include "base/json_scan.h"
#include "base/spans.h"
#include "node/basics/json.h"
#include "node/formats/format.h"
#include "node/requests/request.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents.h"

#define QUOTE_LENGTH_MAX 1000U // characters; many comments may cover the same long text

// A node does nothing else while it converts a document. These limits keep that pause short.
#define FORMAT_TEXT_BYTES_MAX (8U << 20)
#define FORMAT_LINES_MAX 200000U       // lines and embeds
#define RESPONSE_BYTES_MAX (32U << 20) // a few notes can repeat a long value many times
// Finding the beginning of a rich text takes time for all of it, and the page works without.
#define BEGINNING_TEXT_BYTES_MAX (1U << 20)
#define BEGINNING_BYTES_MAX (256U << 10)
#define TOO_COMPLEX "the content is too complex, or its tables have too many missing cells"
#define TOO_LARGE_FOR_FORMATS                                                                      \
    "formats are limited to 8 MiB of text and 200,000 lines; use text/plain"

/// Records why a handler refuses its request.
static enum weft_status refuse(struct node *node, enum weft_status status, const char *problem)
{
    node->requests.outcome.problem = problem;
    return status;
}

static bool is_rich(const struct weft_doc *doc)
{
    bool rich;
    return weft_rich_is_rich(&rich, doc) != WEFT_OK || rich; // the edit will report the error
}

// ----------------------------------------------------------------------------------------- formats

static void count_lines(void *context, const uint8_t *text, size_t size)
{
    size_t *count = context;
    for (size_t i = 0; i < size; i++) {
        // In Markdown, a carriage return by itself also ends a line of code.
        bool is_return = text[i] == '\r' && (i + 1 == size || text[i + 1] != '\n');
        *count += text[i] == '\n' || is_return ||
                  (text[i] == 0xef && memcmp(text + i, WEFT_RICH_EMBED, 3) == 0);
    }
}

/// Returns whether a document is small enough for a node to read or write it in this format.
static bool fits_format(const struct weft_doc *doc, enum doc_format format)
{
    uint64_t size = weft_doc_length(doc, WEFT_UTF8);
    size_t lines = 0;
    if (format == DOC_FORMAT_MARKDOWN && !is_rich(doc))
        return true; // it is the text itself
    return size <= FORMAT_TEXT_BYTES_MAX &&
           weft_doc_read(doc, WEFT_UTF8, 0, size, count_lines, &lines) == WEFT_OK &&
           lines <= FORMAT_LINES_MAX;
}

void request_respond_format(struct node *node, struct request_id id, const struct weft_doc *doc,
                            const struct request_params *params, const struct request_head *head,
                            const char *durability)
{
    enum doc_format format = params->format;
    if (!fits_format(doc, format)) {
        request_refuse(node, id, WIRE_TOO_LARGE, TOO_LARGE_FOR_FORMATS);
        return;
    }
    struct weft_doc *copy = NULL; // JSON has the suggestions, but viewers do not see them
    if (format == DOC_FORMAT_RICH_JSON && request_only_views(node, params) &&
        format_reject_suggestions(&copy, doc, &node->allocator)) {
        request_refuse_memory(node, id);
        return;
    }
    struct weft_buffer body;
    weft_buffer_init(&body, &node->allocator);
    enum weft_status status = format_write_response(&body, copy ? copy : doc, params->document,
                                                    format, RESPONSE_BYTES_MAX);
    if (status == WEFT_LIMIT)
        request_refuse(node, id, WIRE_TOO_LARGE, "the document is too large in this format");
    else if (status)
        request_refuse_memory(node, id);
    else
        request_respond_large(node, id, format_names[format].content_type, &body, head, durability);
    weft_buffer_finish(&body);
    weft_doc_destroy(copy);
}

bool request_respond_beginning(struct node *node, struct request_id id, const struct weft_doc *doc,
                               uint32_t length, const struct request_head *head)
{
    if (!is_rich(doc))
        return false;
    struct weft_buffer body;
    weft_buffer_init(&body, &node->allocator);
    if (weft_doc_length(doc, WEFT_UTF8) > BEGINNING_TEXT_BYTES_MAX ||
        !fits_format(doc, DOC_FORMAT_HTML) ||
        format_write_beginning(&body, doc, length, BEGINNING_BYTES_MAX))
        body.size = 0;
    request_respond_large(node, id, format_names[DOC_FORMAT_HTML].content_type, &body, head, NULL);
    weft_buffer_finish(&body);
    return true;
}

bool request_has_rich_body(const struct request_params *params, const struct weft_doc *doc)
{
    if (params->endpoint->body != BODY_TEXT && params->endpoint->body != BODY_PATCH)
        return false;
    return params->format == DOC_FORMAT_RICH_JSON ||
           (params->format != DOC_FORMAT_TEXT && (params->rich || is_rich(doc)));
}

/// Parses the body as new content for `doc`. Always call format_content_finish().
static enum weft_status read_body(struct format_content *content_out, struct node *node,
                                  const struct request_params *params, const struct weft_doc *doc)
{
    *content_out = (struct format_content){0};
    if (params->format == DOC_FORMAT_HTML)
        return refuse(node, WEFT_UNSUPPORTED, "HTML cannot be written; send Markdown or JSON");
    if (!fits_format(doc, params->format))
        return refuse(node, WEFT_LIMIT, TOO_LARGE_FOR_FORMATS);
    enum weft_status status =
        format_read(content_out, doc, params->format, params->body, &node->allocator);
    if (status == WEFT_OK &&
        weft_rich_tree_stats(content_out->tree).text_bytes > node->limits.document_bytes_max)
        return refuse(node, WEFT_LIMIT, "the text would be larger than max_document_bytes");
    return refuse(node, status, content_out->problem);
}

enum weft_status request_put_rich(struct node *node, const struct request_params *params,
                                  struct weft_doc *doc, uint64_t agent)
{
    struct format_content content;
    enum weft_status status = read_body(&content, node, params, doc);
    if (status)
        goto out;
    status = weft_doc_set_agent(doc, agent);
    if (status)
        goto out;
    status = weft_rich_replace(doc, content.tree,
                               &(struct weft_rich_replace_options){.base = content.base});
    if (status == WEFT_LIMIT)
        status = refuse(node, status, TOO_COMPLEX);
out:
    format_content_finish(&content);
    return status;
}

static enum weft_status fill(struct node *node, const struct request_params *params,
                             struct weft_doc *empty)
{
    struct format_content content;
    enum weft_status status = read_body(&content, node, params, empty);
    if (status)
        goto out;
    status = weft_rich_insert_initial(empty, content.tree);
    if (status == WEFT_LIMIT)
        status = refuse(node, status, TOO_COMPLEX);
out:
    format_content_finish(&content);
    return status;
}

enum weft_status request_create_rich(struct node *node, const struct request_params *params,
                                     struct room *room)
{
    if (weft_doc_stats(room->doc).atoms == 0)
        return fill(node, params, room->doc);
    struct weft_doc_options options = doc_store_options(
        &node->storage.doc_store, document_name(room->document), &room->head.epoch);
    struct weft_doc *created;
    enum weft_status status = weft_doc_create(&created, &options);
    if (status)
        return status;
    status = fill(node, params, created);
    if (status == WEFT_OK)
        status = request_check_includes(node, room->doc, created);
    weft_doc_destroy(created);
    return status;
}

/// Appends the JSON that a new document with this Markdown would have.
static enum weft_status convert(struct weft_buffer *out, struct node *node,
                                const struct request_params *params)
{
    struct request_params markdown = *params;
    struct weft_doc *doc;
    markdown.format = DOC_FORMAT_MARKDOWN;
    enum weft_status status =
        weft_doc_create(&doc, &(struct weft_doc_options){.allocator = &node->allocator});
    if (status)
        return status;
    status = fill(node, &markdown, doc);
    if (status == WEFT_OK)
        status = refuse(node, weft_rich_json(out, doc), TOO_COMPLEX);
    weft_doc_destroy(doc);
    return status;
}

void handle_convert_markdown(struct node *node, struct request_id id,
                             const struct request_params *params)
{
    struct weft_buffer body;
    weft_buffer_init(&body, &node->allocator);
    enum weft_status status = convert(&body, node, params);
    if (status == WEFT_OK)
        request_respond_large(node, id, "application/json", &body, NULL, NULL);
    else if (status == WEFT_LIMIT)
        request_refuse(node, id, WIRE_TOO_LARGE, node->requests.outcome.problem);
    else
        request_refuse_memory(node, id);
    node->requests.outcome.problem = NULL;
    weft_buffer_finish(&body);
}

// ------------------------------------------------------------------------------------- JSON bodies

static bool is_object(struct span body)
{
    return json_scan_is_valid(body, JSON_SCAN_DEPTH_MAX) && json_scan_trim(body).data[0] == '{';
}

/// Returns a member of a valid object, as JSON; empty if there is none.
/// @param key As JSON, with its quotes.
static struct span member_of(struct span object, const char *key)
{
    object = json_scan_trim(object);
    for (struct span name, value; json_scan_next(&object, &name, &value);)
        if (span_is(name, key))
            return value;
    return (struct span){0};
}

static struct weft_rich_value value_of(struct span key, struct span json)
{
    return (struct weft_rich_value){.key = key.data,
                                    .key_size = key.size,
                                    .type = span_is(json, "null") ? WEFT_RICH_NONE : WEFT_RICH_JSON,
                                    .json = json.data,
                                    .json_size = json.size};
}

static struct span json_of(const struct weft_rich_value *value)
{
    bool is_json = value && value->type == WEFT_RICH_JSON;
    return is_json ? (struct span){value->json, value->json_size} : span_of_text("null");
}

static void put_json(struct json *json, struct span value)
{
    json->failed |= weft_buffer_append(json->out, value.data, value.size) != WEFT_OK;
}

/// Responds with JSON that describes the room's current state, and frees its buffer.
static void respond(struct node *node, struct request_id id, struct json *json, struct room *room)
{
    struct weft_digest digest;
    if (json->out->size > RESPONSE_BYTES_MAX) {
        weft_buffer_finish(json->out);
        request_refuse(node, id, WIRE_TOO_LARGE, "the response would be larger than 32 MiB");
        return;
    }
    json->failed |= weft_doc_digest(&digest, room->doc) != WEFT_OK;
    struct request_head head = request_head_of(&room->head.epoch, &digest);
    request_respond_json(node, id, 200, json, &head, room_on_disk(room) ? "durable" : NULL);
}

// -------------------------------------------------------------------------------------------- data

void handle_get_data(struct node *node, struct request_id id, const struct request_params *params,
                     struct room *room)
{
    (void)params;
    struct weft_buffer body;
    struct weft_buffer values;
    weft_buffer_init(&body, &node->allocator);
    weft_buffer_init(&values, &node->allocator);
    struct json json = {&body, weft_rich_get(&values, room->doc, WEFT_ID_ROOT) != WEFT_OK};
    const struct weft_rich_value *all = (const void *)values.data;
    json_raw(&json, "{");
    for (size_t i = 0; i < values.size / sizeof(*all) && body.size <= RESPONSE_BYTES_MAX; i++) {
        struct span key = {all[i].key, all[i].key_size};
        if (span_begins(key, span_of_text("$")) || all[i].type != WEFT_RICH_JSON)
            continue;
        json_raw(&json, body.size > 1 ? "," : "");
        json_put_string(&json, key);
        json_raw(&json, ":");
        put_json(&json, json_of(&all[i]));
    }
    json_raw(&json, "}");
    weft_buffer_finish(&values);
    respond(node, id, &json, room);
}

/// Writes a note that sets one value of the root.
static enum weft_status set_data(struct node *node, struct weft_rich_writer *writer,
                                 struct span key_json, struct span json)
{
    struct weft_buffer *strings = &node->scratch;
    strings->size = 0;
    if (json_scan_unquote(strings, key_json))
        return WEFT_NO_MEMORY;
    size_t key_size = strings->size;
    if (key_size == 0 || strings->data[0] == '$')
        return refuse(node, WEFT_MALFORMED, "a key must not be empty or begin with $");
    if (json_scan_canonical(strings, json))
        return WEFT_NO_MEMORY;
    struct weft_rich_value value =
        value_of((struct span){strings->data, key_size},
                 (struct span){strings->data + key_size, strings->size - key_size});
    return refuse(node, weft_rich_set(writer, WEFT_ID_ROOT, (struct weft_rich_values){&value, 1}),
                  "a value may have at most 15,000 bytes, and be nested at most 100 deep");
}

enum weft_status handle_patch_data(struct node *node, const struct request_params *params,
                                   struct room *room, uint64_t agent)
{
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    if (!is_object(params->body))
        return refuse(node, WEFT_MALFORMED, "the body must be a JSON object");
    struct weft_rich_writer *writer;
    enum weft_status status = weft_doc_set_agent(room->doc, agent);
    if (status)
        return status;
    status = weft_rich_writer_create(&writer, room->doc, WEFT_RUN_NOTES);
    if (status)
        return status;
    struct span rest = json_scan_trim(params->body);
    for (struct span key, json; status == WEFT_OK && json_scan_next(&rest, &key, &json);)
        status = set_data(node, writer, key, json);
    if (status == WEFT_OK)
        status = refuse(node, weft_rich_commit(writer), NULL);
    weft_rich_writer_destroy(writer);
    return status;
}

// -------------------------------------------------------------------------------- listing comments

struct comment_list {
    struct json json;
    const struct weft_doc *doc;
    struct weft_buffer quote;
    bool in_thread; // the replies of a thread have not been closed
};

static void put_author(struct comment_list *list, const struct weft_rich_comment *comment)
{
    struct weft_author author;
    uint8_t text[WEFT_AUTHOR_BYTES_MAX];
    json_name(&list->json, "author");
    if (weft_doc_find_author(&author, list->doc, comment->id))
        list->json.failed = true;
    else if (author.name_size > 0 || author.status == WEFT_AUTHOR_PASSED_ON)
        json_put_string(&list->json, (struct span){text, weft_author_format(text, &author)});
    else // a comment that was written before a renewal names its own author
        put_json(&list->json, json_of(weft_rich_values_find(comment->values, "$author")));
}

static void add_to_quote(void *context, const uint8_t *text, size_t size)
{
    struct comment_list *list = context;
    list->json.failed |= weft_buffer_append(&list->quote, text, size) != WEFT_OK;
}

static bool put_comment(void *context, const struct weft_rich_comment *comment)
{
    struct comment_list *list = context;
    struct json *json = &list->json;
    bool is_reply = comment->thread.agent != WEFT_ID_ROOT.agent;
    if (json->out->size > RESPONSE_BYTES_MAX)
        return false;
    if (!is_reply && list->in_thread)
        json_raw(json, "]}");
    json_raw(json, json->out->size > 0 && json->out->data[json->out->size - 1] == '[' ? "{" : ",{");
    request_put_comment_id(json, comment->id);
    json_name(json, "body");
    put_json(json, json_of(weft_rich_values_find(comment->values, "body")));
    put_author(list, comment);
    if (is_reply) {
        json_raw(json, "}");
        return !json->failed;
    }
    uint64_t quoted = comment->length < QUOTE_LENGTH_MAX ? comment->length : QUOTE_LENGTH_MAX;
    list->quote.size = 0;
    if (weft_doc_read(list->doc, WEFT_SCALARS, comment->index, quoted, add_to_quote, list))
        json->failed = true;
    json_raw(json, comment->resolved ? ",\"resolved\":true" : ",\"resolved\":false");
    json_add_u64(json, "from", comment->index);
    json_add_u64(json, "to", comment->index + comment->length);
    json_add_string(json, "quote", span_of_buffer(&list->quote));
    json_raw(json, ",\"replies\":[");
    list->in_thread = true;
    return !json->failed;
}

void handle_list_comments(struct node *node, struct request_id id,
                          const struct request_params *params, struct room *room)
{
    (void)params;
    struct weft_buffer body;
    struct comment_list list = {.json = {&body, false}, .doc = room->doc};
    weft_buffer_init(&body, &node->allocator);
    weft_buffer_init(&list.quote, &node->allocator);
    json_raw(&list.json, "{\"comments\":[");
    if (weft_rich_comments(room->doc, WEFT_SCALARS, put_comment, &list))
        list.json.failed = true;
    json_raw(&list.json, list.in_thread ? "]}]}" : "]}");
    weft_buffer_finish(&list.quote);
    respond(node, id, &list.json, room);
}

// -------------------------------------------------------------------------------- writing comments

static bool read_number(uint64_t *number_out, struct span digits)
{
    *number_out = 0;
    for (size_t i = 0; i < digits.size; i++) {
        if (digits.data[i] < '0' || digits.data[i] > '9')
            return false;
        *number_out = 10 * *number_out + (digits.data[i] - '0');
    }
    return digits.size > 0 && digits.size <= 15;
}

/// Reads the JSON string "AGENT.SEQ", with the agent in hex, as the JavaScript client writes it.
static bool read_comment_id(struct weft_id *id_out, struct span json)
{
    static const char hex_digits[] = "0123456789abcdef";
    if (json.size < 2 || json.data[0] != '"')
        return false;
    struct span seq = {json.data + 1, json.size - 2};
    struct span agent = span_split(&seq, '.');
    id_out->agent = 0;
    for (size_t i = 0; i < agent.size; i++) {
        const char *digit = memchr(hex_digits, agent.data[i], 16);
        if (!digit)
            return false;
        id_out->agent = id_out->agent << 4 | (uint64_t)(digit - hex_digits);
    }
    return agent.size <= 16 && id_out->agent != 0 && read_number(&id_out->seq, seq);
}

struct thread_search {
    struct weft_id id;
    bool found;
};

static bool find_thread(void *context, const struct weft_rich_comment *comment)
{
    struct thread_search *search = context;
    search->found = comment->id.agent == search->id.agent && comment->id.seq == search->id.seq &&
                    comment->thread.agent == WEFT_ID_ROOT.agent;
    return !search->found;
}

static enum weft_status resolve(struct weft_doc *doc, struct weft_id thread, struct span resolved)
{
    struct weft_rich_value value = value_of(span_of_text("resolved"), resolved);
    struct thread_search search = {.id = thread};
    struct weft_rich_writer *writer;
    enum weft_status status = weft_rich_comments(doc, WEFT_SCALARS, find_thread, &search);
    if (status)
        return status;
    if (!search.found)
        return WEFT_NOT_FOUND;
    status = weft_rich_writer_create(&writer, doc, WEFT_RUN_COMMENTS);
    if (status)
        return status;
    status = weft_rich_set(writer, thread, (struct weft_rich_values){&value, 1});
    if (status == WEFT_OK)
        status = weft_rich_commit(writer);
    weft_rich_writer_destroy(writer);
    return status;
}

static enum weft_status write_comment(struct node *node, struct weft_doc *doc, struct span request)
{
    struct weft_id *created = &node->requests.outcome.comment;
    struct span body = member_of(request, "\"body\"");
    struct span resolved = member_of(request, "\"resolved\"");
    struct weft_rich_value value = value_of(span_of_text("body"), body);
    struct weft_rich_values values = {&value, 1};
    bool has_body = body.size > 2 && body.data[0] == '"' && resolved.size == 0;
    struct weft_id thread;
    uint64_t from;
    uint64_t to;
    if (read_comment_id(&thread, member_of(request, "\"thread\""))) {
        if (has_body)
            return weft_rich_add_reply(created, doc, thread, values);
        if (body.size == 0 && (span_is(resolved, "true") || span_is(resolved, "false")))
            return resolve(doc, thread, resolved);
    } else if (has_body && read_number(&from, member_of(request, "\"from\"")) &&
               read_number(&to, member_of(request, "\"to\""))) {
        if (to <= from)
            return WEFT_RANGE;
        return weft_rich_add_comment(created, doc, WEFT_SCALARS, from, to - from, values);
    }
    return WEFT_MALFORMED;
}

enum weft_status handle_add_comment(struct node *node, const struct request_params *params,
                                    struct room *room, uint64_t agent)
{
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    enum weft_status status = weft_doc_set_agent(room->doc, agent);
    if (status)
        return status;
    status =
        is_object(params->body) ? write_comment(node, room->doc, params->body) : WEFT_MALFORMED;
    switch (status) {
    case WEFT_MALFORMED:
        return refuse(node, status,
                      "the body must be {from, to, body}, {thread, body} or {thread, resolved}");
    case WEFT_RANGE:
        return refuse(node, status, "from and to must enclose some of the text");
    case WEFT_NOT_FOUND:
        return refuse(node, status, "this document has no such thread");
    case WEFT_LIMIT:
        return refuse(node, status, "a comment may have at most 15,000 bytes");
    default:
        return status;
    }
}
