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
#include "codec/rich_notes.h"
#include "node/access/principal.h"
#include "node/access/sender_attribution.h"
#include "node/basics/json.h"
#include "node/requests/export.h"
#include "node/requests/request.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"
#include "rich/formats/format.h"
#include "rich/formats/viewer.h"
#include "rich/rich_comments.h"
#include "rich/rich_tree.h"
#include "rich/rich_work.h"

#define QUOTE_LENGTH_MAX 1000U // characters; many comments may cover the same long text
#define COMMENT_TEXTS_BYTES_MAX (16U << 20) // beyond this, a list has no bodies and quotes

// Finding the beginning of a rich text takes time for all of it, and the page works without.
#define BEGINNING_TEXT_BYTES_MAX (1U << 20)
// The parser runs in the event loop, and anybody who may view a document can start it.
#define READING_TEXT_BYTES_MAX (512U << 10)
#define TOO_COMPLEX "the content is too complex, or its tables have too many missing cells"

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

bool request_respond_beginning(struct node *node, struct request_id id,
                               const struct request_params *params, struct room *room,
                               const struct response_headers *head)
{
    struct export_options options = {.kind = EXPORT_BEGINNING, .length = params->limit};
    if (!is_rich(room->doc))
        return false;
    if (weft_doc_length(room->doc, WEFT_UTF8) > BEGINNING_TEXT_BYTES_MAX)
        request_respond(node, id, 200, format_names[DOC_FORMAT_HTML].content_type, span_of_text(""),
                        head, NULL);
    else
        export_respond(node, id, params, room, &options, head, NULL);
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
    if (memory_budget_admit(node, &(struct memory_work){.converts = true}))
        return WEFT_NO_MEMORY;
    if (!export_fits(doc, DOC_FORMAT_RICH_JSON)) // a plain document becomes rich
        return refuse(node, WEFT_LIMIT, EXPORT_TOO_LARGE);
    enum weft_status status =
        format_read(content_out, doc, params->format, params->body, &node->allocator);
    if (status == WEFT_OK &&
        !request_allows_text(node, params, weft_rich_tree_stats(content_out->tree).text_bytes))
        return refuse(node, WEFT_LIMIT, "the document would be larger than max_document_bytes");
    if (status)
        return refuse(node, status, content_out->problem);
    status = request_check_share(node, params, LARGE_EDIT_TEXT, params->body.size);
    if (status)
        return status;
    return request_check_lines(node, params, export_count_document_lines(doc),
                               export_count_lines(span_of_buffer(&content_out->tree->text)));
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

static enum weft_status write_reading(struct weft_buffer *out, struct node *node,
                                      const struct weft_doc *doc)
{
    struct weft_buffer text;
    if (weft_doc_length(doc, WEFT_UTF8) > READING_TEXT_BYTES_MAX)
        return WEFT_LIMIT;
    if (memory_budget_admit(node, &(struct memory_work){.converts = true}))
        return WEFT_NO_MEMORY;

    weft_buffer_init(&text, &node->allocator);
    enum weft_status status = weft_doc_text(&text, doc);
    if (status == WEFT_OK)
        status = format_write_reading(out, span_of_buffer(&text));
    weft_buffer_finish(&text);
    return status;
}

void handle_get_reading(struct node *node, struct request_id id,
                        const struct request_params *params, struct room *room)
{
    if (request_is_hidden(node, params, room->doc)) {
        request_refuse_deleted(node, id, &room->head.epoch, "this document is in the trash");
        return;
    }
    if (is_rich(room->doc)) { // its text has suggestions, which viewers must not see
        request_refuse(node, id, WIRE_BAD_REQUEST, "the document is rich; get its JSON instead");
        return;
    }

    struct weft_buffer body;
    weft_buffer_init(&body, &node->allocator);
    enum weft_status status = write_reading(&body, node, room->doc);
    if (status == WEFT_OK)
        request_respond_large(node, id, "application/json", &body, NULL, NULL);
    else if (status == WEFT_NO_MEMORY)
        request_refuse_memory(node, id);
    else
        request_refuse(node, id, WIRE_TOO_LARGE, "the text has over 512 KiB, or is too complex");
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
    if (json->out->size > EXPORT_BYTES_MAX) {
        weft_buffer_finish(json->out);
        request_refuse(node, id, WIRE_TOO_LARGE, "the response would be larger than 32 MiB");
        return;
    }
    json->failed |= weft_doc_digest(&digest, room->doc) != WEFT_OK;
    struct response_headers head = response_headers_of(&room->head.epoch, &digest);
    request_respond_json(node, id, 200, json, &head, room_on_disk(room) ? "durable" : NULL);
}

// -------------------------------------------------------------------------------------------- data

void handle_get_data(struct node *node, struct request_id id, const struct request_params *params,
                     struct room *room)
{
    struct weft_buffer body;
    struct weft_buffer values;
    weft_buffer_init(&body, &node->allocator);
    weft_buffer_init(&values, &node->allocator);
    struct json json = {&body, weft_rich_get(&values, room->doc, WEFT_ID_ROOT) != WEFT_OK};
    const struct weft_rich_value *all = (const void *)values.data;
    json_raw(&json, "{");
    for (size_t i = 0; i < values.size / sizeof(*all) && body.size <= EXPORT_BYTES_MAX; i++) {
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
    if (!json.failed && request_only_views(node, params))
        json.failed = viewer_filter_data(&body, span_of_buffer(&body), room->doc,
                                         !principal_sees_folder(node, params->principal,
                                                                params->document)) != WEFT_OK;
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

struct comment_list {
    struct json json;
    const struct room *room;
    struct weft_buffer scratch;
    uint64_t work;   // that is left for finding suggestions in quotes
    bool in_thread;  // the replies of a thread have not been closed
    bool incomplete; // something was left out
};

static void put_author(struct comment_list *list, const struct weft_rich_comment *comment)
{
    struct weft_author author;
    if (rich_comments_find_author(&author, &list->scratch, list->room->doc, comment))
        list->json.failed = true;
    else
        request_put_author(&list->json, &author);
}

/// Adds the time that a comment gives, or else the time at which it arrived.
static void put_time(struct comment_list *list, const struct weft_rich_comment *comment)
{
    uint64_t ms;
    if (!read_number(&ms, json_of(weft_rich_values_find(comment->values, "time"))))
        ms = 1000 * times_of(&list->room->times, comment->id.agent, comment->id.seq);
    if (ms > 0)
        json_add_u64(&list->json, "time", ms);
}

static void add_to_quote(void *context, const uint8_t *text, size_t size)
{
    struct comment_list *list = context;
    list->json.failed |= weft_buffer_append(&list->scratch, text, size) != WEFT_OK;
}

static void put_quote(struct comment_list *list, const struct weft_rich_comment *comment)
{
    uint64_t quoted = comment->length < QUOTE_LENGTH_MAX ? comment->length : QUOTE_LENGTH_MAX;
    list->scratch.size = 0;
    enum weft_status status = format_write_accepted_range(&list->scratch, list->room->doc,
                                                          comment->index, quoted, &list->work);
    if (status == WEFT_LIMIT)
        list->work = 0;
    if (list->scratch.size == 0) // all of it is suggested, or it has too many marks to tell
        status = weft_doc_read(list->room->doc, WEFT_SCALARS, comment->index, quoted, add_to_quote,
                               list);
    list->json.failed |= status != WEFT_OK;
    json_add_string(&list->json, "quote", span_of_buffer(&list->scratch));
}

static bool put_comment(void *context, const struct weft_rich_comment *comment)
{
    struct comment_list *list = context;
    struct json *json = &list->json;
    bool is_reply = comment->thread.agent != WEFT_ID_ROOT.agent;
    list->incomplete = json->out->size > COMMENT_TEXTS_BYTES_MAX;
    if (json->out->size > EXPORT_BYTES_MAX - (1U << 20))
        return false;
    if (!is_reply && list->in_thread)
        json_raw(json, "]}");
    json_raw(json, json->out->size > 0 && json->out->data[json->out->size - 1] == '[' ? "{" : ",{");
    request_put_comment_id(json, comment->id);
    if (!list->incomplete) {
        json_name(json, "body");
        put_json(json, json_of(weft_rich_values_find(comment->values, "body")));
    }
    put_author(list, comment);
    put_time(list, comment);
    if (is_reply) {
        json_raw(json, "}");
        return !json->failed;
    }
    json_raw(json, comment->resolved ? ",\"resolved\":true" : ",\"resolved\":false");
    json_add_u64(json, "from", comment->index);
    json_add_u64(json, "to", comment->index + comment->length);
    if (!list->incomplete)
        put_quote(list, comment);
    json_raw(json, ",\"replies\":[");
    list->in_thread = true;
    return !json->failed;
}

void handle_list_comments(struct node *node, struct request_id id,
                          const struct request_params *params, struct room *room)
{
    (void)params;
    struct weft_buffer body;
    struct comment_list list = {.json = {&body, false}, .room = room, .work = RICH_WORK_EDIT_MAX};
    weft_buffer_init(&body, &node->allocator);
    weft_buffer_init(&list.scratch, &node->allocator);
    json_raw(&list.json, "{\"comments\":[");
    if (weft_rich_comments(room->doc, WEFT_SCALARS, put_comment, &list))
        list.json.failed = true;
    json_raw(&list.json, list.in_thread ? "]}]" : "]");
    json_raw(&list.json, list.incomplete ? ",\"incomplete\":true}" : "}");
    weft_buffer_finish(&list.scratch);
    respond(node, id, &list.json, room);
}

// -------------------------------------------------------------------------------- writing comments

#define COMMENT_TOO_LARGE "a comment may have at most 15,000 bytes"

/// Reads "AGENT.SEQ", with the agent in hex, as the JavaScript client writes it.
static bool read_comment_id(struct weft_id *id_out, struct span text)
{
    static const char hex_digits[] = "0123456789abcdef";
    struct span agent = span_split(&text, '.');
    id_out->agent = 0;
    for (size_t i = 0; i < agent.size; i++) {
        const char *digit = memchr(hex_digits, agent.data[i], 16);
        if (!digit)
            return false;
        id_out->agent = id_out->agent << 4 | (uint64_t)(digit - hex_digits);
    }
    return agent.size <= 16 && id_out->agent != 0 && read_number(&id_out->seq, text);
}

/// A request that writes one note about comments.
struct commenting {
    struct node *node;
    const struct request_params *params;
    struct room *room;
    uint64_t agent;
    struct sender sender;
    enum right right;
    // The comment that find_comment() looked for:
    struct weft_id id;
    enum weft_status found;
    bool is_thread;
    bool is_own;
};

static enum weft_status begin_commenting(struct commenting *commenting, struct node *node,
                                         const struct request_params *params, struct room *room,
                                         uint64_t agent)
{
    *commenting = (struct commenting){
        .node = node,
        .params = params,
        .room = room,
        .agent = agent,
        .sender = sender_of(node, params->principal),
        .right = node->guard ? principal_right(node, params->principal, params->document)
                             : RIGHT_MANAGE};
    if (weft_doc_stats(room->doc).atoms == 0)
        return WEFT_NOT_FOUND;
    return weft_doc_set_agent(room->doc, agent);
}

/// Returns whether the requester's changes of a comment count. Without receipts, names decide.
static bool is_own(const struct commenting *commenting, const struct weft_author *author)
{
    static const uint8_t anonymous[PERSON_BYTES];
    struct span name = commenting->params->display_name;
    if (author->agent == commenting->agent)
        return true;
    if (!commenting->sender.recorded)
        return name.size > 0 && span_equal(name, (struct span){author->name, author->name_size});
    return memcmp(author->person, anonymous, PERSON_BYTES) != 0 &&
           memcmp(author->person, commenting->sender.person, PERSON_BYTES) == 0;
}

static bool visit_wanted(void *context, const struct weft_rich_comment *comment)
{
    struct commenting *commenting = context;
    struct weft_author author;
    if (!payload_refs_equal(comment->id, commenting->id))
        return true;
    commenting->found = rich_comments_find_author(&author, &commenting->node->scratch,
                                                  commenting->room->doc, comment);
    commenting->is_thread = comment->thread.agent == WEFT_ID_ROOT.agent;
    commenting->is_own = commenting->found == WEFT_OK && is_own(commenting, &author);
    return false;
}

static enum weft_status find_comment(struct commenting *commenting, struct span id)
{
    enum weft_status status = WEFT_OK;
    commenting->found = WEFT_NOT_FOUND;
    if (read_comment_id(&commenting->id, id))
        status = weft_rich_comments(commenting->room->doc, WEFT_SCALARS, visit_wanted, commenting);
    if (status == WEFT_OK && commenting->found == WEFT_NOT_FOUND)
        return refuse(commenting->node, WEFT_NOT_FOUND, "this document has no such comment");
    return status ? status : commenting->found;
}

/// Checks that the quota for comments allows a note with the request's body.
static enum weft_status check_quota(struct commenting *commenting)
{
    struct node *node = commenting->node;
    bool is_new = weft_doc_next_seq(commenting->room->doc, commenting->agent) == 0;
    // The header and the other pairs of a new comment take less than eight empty pairs.
    struct comment_usage more = {.notes = 1,
                                 .value_bytes =
                                     commenting->params->body.size + 8 * NOTES_PAIR_BYTES,
                                 .agents = is_new && commenting->right < RIGHT_WRITE};
    return sender_check_comments(&node->requests.outcome.problem, node, commenting->room,
                                 &commenting->sender, commenting->right, more);
}

/// Sets a value of the comment that was found.
static enum weft_status set_value(struct commenting *commenting, enum notes_word key,
                                  struct span json)
{
    struct weft_rich_value value = value_of(notes_word(key), json);
    struct weft_rich_writer *writer;
    enum weft_status status = commenting->right < RIGHT_MANAGE ? check_quota(commenting) : WEFT_OK;
    if (status == WEFT_OK)
        status = weft_rich_writer_create(&writer, commenting->room->doc, WEFT_RUN_COMMENTS);
    if (status)
        return status;
    status = weft_rich_set(writer, commenting->id, (struct weft_rich_values){&value, 1});
    if (status == WEFT_OK)
        status = weft_rich_commit(writer);
    weft_rich_writer_destroy(writer);
    return refuse(commenting->node, status, status == WEFT_LIMIT ? COMMENT_TOO_LARGE : NULL);
}

/// Adds a reply to the thread that was found, or else a comment about [from, to).
static enum weft_status add_comment(struct commenting *commenting, struct span body, uint64_t from,
                                    uint64_t to)
{
    struct node *node = commenting->node;
    struct weft_doc *doc = commenting->room->doc;
    struct weft_id *created = &node->requests.outcome.comment;
    char time[24];
    snprintf(time, sizeof(time), "%" PRIu64, node->clock->wall_ms(node->clock));
    struct weft_rich_value all[] = {value_of(notes_word(NOTES_BODY), body),
                                    value_of(span_of_text("time"), span_of_text(time))};
    struct weft_rich_values values = {all, 2};
    enum weft_status status = check_quota(commenting);
    if (status)
        return status;
    if (commenting->is_thread)
        status = weft_rich_add_reply(created, doc, commenting->id, values);
    else
        status = to > from
                     ? weft_rich_add_comment(created, doc, WEFT_SCALARS, from, to - from, values)
                     : WEFT_RANGE;
    if (status == WEFT_RANGE)
        return refuse(node, status, "from and to must enclose some of the text");
    return refuse(node, status, status == WEFT_LIMIT ? COMMENT_TOO_LARGE : NULL);
}

static bool is_text(struct span json)
{
    return json.size > 2 && json.data[0] == '"';
}

enum weft_status handle_add_comment(struct node *node, const struct request_params *params,
                                    struct room *room, uint64_t agent)
{
    struct commenting commenting;
    struct span request = is_object(params->body) ? params->body : span_of_text("{}");
    struct span body = member_of(request, "\"body\"");
    struct span resolved = member_of(request, "\"resolved\"");
    struct span thread = member_of(request, "\"thread\"");
    bool adds = is_text(body) && resolved.size == 0;
    bool resolves = body.size == 0 && (span_is(resolved, "true") || span_is(resolved, "false"));
    struct span id =
        is_text(thread) ? (struct span){thread.data + 1, thread.size - 2} : span_of_text("");
    uint64_t from;
    uint64_t to;

    enum weft_status status = begin_commenting(&commenting, node, params, room, agent);
    if (status)
        return status;

    if (read_comment_id(&commenting.id, id) && (adds || resolves)) {
        status = find_comment(&commenting, id);
        if (status == WEFT_NOT_FOUND || (status == WEFT_OK && !commenting.is_thread))
            return refuse(node, WEFT_NOT_FOUND, "this document has no such thread");
        if (status)
            return status;
        return adds ? add_comment(&commenting, body, 0, 0)
                    : set_value(&commenting, NOTES_RESOLVED, resolved);
    }

    if (adds && read_number(&from, member_of(request, "\"from\"")) &&
        read_number(&to, member_of(request, "\"to\"")))
        return add_comment(&commenting, body, from, to);
    return refuse(node, WEFT_MALFORMED,
                  "the body must be {from, to, body}, {thread, body} or {thread, resolved}");
}

static enum weft_status forbid(struct node *node, const char *problem)
{
    node->requests.outcome.code = WIRE_FORBIDDEN;
    return refuse(node, WEFT_INVALID, problem);
}

enum weft_status handle_edit_comment(struct node *node, const struct request_params *params,
                                     struct room *room, uint64_t agent)
{
    struct commenting commenting;
    enum weft_status status = begin_commenting(&commenting, node, params, room, agent);
    if (status == WEFT_OK)
        status = find_comment(&commenting, params->comment);
    if (status)
        return status;
    if (!is_object(params->body) || !is_text(member_of(params->body, "\"body\"")))
        return refuse(node, WEFT_MALFORMED, "the body must be {body}");
    if (!commenting.is_own)
        return forbid(node, "only the author of a comment can edit it");
    return set_value(&commenting, NOTES_BODY, member_of(params->body, "\"body\""));
}

enum weft_status handle_remove_comment(struct node *node, const struct request_params *params,
                                       struct room *room, uint64_t agent)
{
    struct commenting commenting;
    enum weft_status status = begin_commenting(&commenting, node, params, room, agent);
    if (status == WEFT_OK)
        status = find_comment(&commenting, params->comment);
    if (status)
        return status;
    if (commenting.right >= RIGHT_MANAGE)
        return set_value(&commenting, NOTES_SHOWN, notes_word(NOTES_FALSE));
    if (!commenting.is_own)
        return forbid(node, "only the author of a comment or a manager can remove it");
    return set_value(&commenting, NOTES_REMOVED, notes_word(NOTES_TRUE));
}
