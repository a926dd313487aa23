// SPDX-License-Identifier: MIT
// Implements person.h.
#include "person.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>

#include <sodium/randombytes.h>

#include "base/spans.h"

enum {
    KEY_MS = 200,
    READER_CARET_MS = 15000, // between two moves
    TYPIST_CARET_MS = 1500,
    RETRY_MS = 100, // and up to as much again
    WORD_KEYS = 6,  // with the space
    HEAD_BYTES = 4096,
};

// People type the 52 bold letters of mathematics in turn. Readers can find these in a message
// without decoding it: each is LETTER_START, and then 0x80 plus its number.
#define LETTERS 52U
#define LETTER_START "\xf0\x9d\x90"

static void proceed(struct person *person);

static void fail(struct person *person, const char *why)
{
    struct crowd *crowd = person->crowd;
    if (person->has_failed)
        return;
    person->has_failed = true;
    crowd->failed++;
    json_int_t count = json_integer_value(json_object_get(crowd->failures, why));
    json_object_set_new(crowd->failures, why, json_integer(count + 1));
}

// ------------------------------------------------------------------------------------------ alarms

/// Sets an alarm to some time after it was last due.
static void advance(struct alarm *alarm, uv_timer_cb callback, uint64_t after_ms)
{
    uint64_t now_ms = uv_now(alarm->timer.loop);
    alarm->due_ns += after_ms * MS_NS;
    uint64_t due_ms = alarm->due_ns / MS_NS;
    uv_timer_start(&alarm->timer, callback, due_ms > now_ms ? due_ms - now_ms : 0, 0);
}

/// Returns when the work of an alarm was due. Timers may fire a little early.
static uint64_t start_of(const struct alarm *alarm)
{
    uint64_t now_ns = uv_hrtime();
    return alarm->due_ns < now_ns ? alarm->due_ns : now_ns;
}

// ------------------------------------------------------------------------------------- connections

/// @param config Has only the callbacks.
static struct connection *dial(struct person *person, struct connection_config config)
{
    uv_ip4_addr(person->address, 0, &config.from);
    uv_ip4_addr(person->host, person->crowd->port, &config.to);
    config.session = &person->session;
    config.context = person;
    struct connection *connection = connection_open(&config);
    if (!connection)
        err(1, "cannot open another connection");
    return connection;
}

static void retry(uv_timer_t *timer)
{
    proceed(timer->data);
}

/// Losing a connection is a failure, unless its node was killed.
static void recover(struct person *person)
{
    const json_t *hosts = person->crowd->hosts;
    uint32_t count = (uint32_t)json_array_size(hosts);
    for (uint32_t i = 0; i < count; i++)
        if (strcmp(person->host, json_string_value(json_array_get(hosts, i))) == 0)
            fail(person, "disconnected");
    if (person->has_failed)
        return;

    person->host = json_string_value(json_array_get(hosts, randombytes_uniform(count)));
    person->retry.due_ns = uv_hrtime();
    advance(&person->retry, retry, RETRY_MS + randombytes_uniform(RETRY_MS));
}

struct response {
    char head[HEAD_BYTES];
    long status;
    struct span body; // borrowed
};

/// @param start Such as "\nETag: ".
/// @return the field's value and all that follows it; "" if it is missing.
static const char *find_field(const struct response *response, const char *start)
{
    const char *found = strcasestr(response->head, start);
    return found ? found + strlen(start) : "";
}

/// @return the size of the response; 0 if it is not complete.
static size_t decode_response(struct response *response, struct span bytes)
{
    const uint8_t *end = memmem(bytes.data, bytes.size, "\r\n\r\n", 4);
    if (!end)
        return 0;
    size_t head_size = (size_t)(end + 4 - bytes.data);
    span_copy_text(response->head, HEAD_BYTES, (struct span){bytes.data, head_size});
    response->status = strtol(find_field(response, "HTTP/1.1 "), NULL, 10);
    size_t size = strtoul(find_field(response, "\nContent-Length: "), NULL, 10);
    response->body = (struct span){end + 4, response->status == 304 ? 0 : size};
    return response->body.size <= bytes.size - head_size ? head_size + response->body.size : 0;
}

static void fail_with_status(struct person *person, long status)
{
    char why[32];
    snprintf(why, sizeof(why), "status %ld", status);
    fail(person, why);
}

static void become_ready(struct person *person)
{
    uint64_t now_ns = uv_hrtime();
    person->is_ready = true;
    person->poll.due_ns = now_ns;
    person->ready_after_ns = now_ns - person->waiting_since_ns;
    latency_add(&person->crowd->ready, person->ready_after_ns);
}

// -------------------------------------------------------------------------------------- the editor

static size_t count_letters(const struct person *person)
{
    return person->letters->size / sizeof(uint64_t);
}

static void type_key(uv_timer_t *timer)
{
    struct person *person = timer->data;
    struct editor *editor = &person->editor;
    uint64_t due_ns = start_of(&person->key);
    advance(&person->key, type_key, KEY_MS);
    if (!editor->has_document || person->crowd->is_leaving)
        return;

    uint8_t letter[4] = LETTER_START;
    letter[3] = (uint8_t)(0x80 + count_letters(person) % LETTERS);
    bool is_letter = (editor->talker.number + 1) % WORD_KEYS > 0;
    if (is_letter && weft_buffer_append(person->letters, &due_ns, sizeof(due_ns)) != WEFT_OK)
        errx(1, "out of memory");

    struct span key = is_letter ? (struct span){letter, sizeof(letter)} : span_of_text(" ");
    struct said said;
    said.size = 0;
    person->crowd->dialect->type(&said, &editor->talker, key);
    connection_send(editor->connection, said.bytes, said.size);
}

static void move_caret(uv_timer_t *timer)
{
    struct person *person = timer->data;
    struct editor *editor = &person->editor;
    advance(&person->caret, move_caret, person->types ? TYPIST_CARET_MS : READER_CARET_MS);
    if (!editor->has_document)
        return;

    char state[DIALECT_PRESENCE_BYTES];
    snprintf(state, sizeof(state),
             "{\"name\":\"Person\",\"color\":\"#3366cc\",\"cursor\":"
             "{\"anchor\":\"1f2e3d4c5b6a7988.%u.b\",\"head\":\"1f2e3d4c5b6a7988.%u.b\"}}",
             editor->talker.presences, editor->talker.presences);
    struct said said;
    said.size = 0;
    person->crowd->dialect->presence(&said, &editor->talker, span_of_text(state));
    connection_send(editor->connection, said.bytes, said.size);
}

/// Notes how long a letter took. Usually it is the next one. But some may have died with a node,
/// and some were typed before this editor joined.
static void read_letter(struct person *person, size_t number)
{
    const uint64_t *due_ns = (const uint64_t *)person->letters->data;
    size_t seen = person->editor.letters_seen;
    size_t index = seen + (number + LETTERS - seen % LETTERS) % LETTERS;
    if (index >= count_letters(person))
        return;
    latency_add(&person->crowd->key, uv_hrtime() - due_ns[index]);
    person->editor.letters_seen = index + 1;
}

static void read_letters(struct person *person, struct span message)
{
    for (size_t i = 0; i + 3 < message.size; i++)
        if (memcmp(message.data + i, LETTER_START, 3) == 0)
            read_letter(person, message.data[i + 3] & 0x3f);
}

static void begin_editing(struct person *person)
{
    uint64_t now_ns = uv_hrtime();
    if (person->is_ready)
        latency_add(&person->crowd->reconnect, now_ns - person->waiting_since_ns);
    else
        become_ready(person);

    person->editor.has_document = true;
    person->editor.letters_seen = count_letters(person);
    person->key.due_ns = person->caret.due_ns = now_ns;
    move_caret(&person->caret.timer);
    if (person->types)
        advance(&person->key, type_key, KEY_MS);
}

static void handle_message(struct person *person, struct said *reply, struct span message)
{
    struct editor *editor = &person->editor;
    struct answer answer = person->crowd->dialect->hear(reply, &editor->talker, message);
    if (answer.heard == HEARD_READY && !editor->has_document) {
        begin_editing(person);
    } else if (answer.heard == HEARD_EDITS && editor->has_document && !person->types) {
        read_letters(person, message);
    } else if (answer.heard == HEARD_ACK) {
        if (answer.number > editor->durable)
            editor->durable = answer.number;
        if (answer.disks >= 2 && answer.number > editor->replicated)
            editor->replicated = answer.number;
    } else if (answer.heard == HEARD_REFUSAL) {
        fail(person, answer.why);
    }
}

static size_t receive_upgrade(struct person *person, struct said *reply, struct span bytes)
{
    struct response response;
    size_t size = decode_response(&response, bytes);
    if (size > 0 && response.status != 101) {
        fail_with_status(person, response.status);
    } else if (size > 0) {
        struct greeting greeting = {.credential = span_of_text(person->token),
                                    .disks = (uint32_t)json_array_size(person->crowd->hosts),
                                    .has_session = true};
        person->editor.is_upgraded = true;
        person->crowd->dialect->greet(reply, &person->editor.talker, &greeting);
    }
    return size;
}

static size_t receive_frame(struct person *person, struct said *reply, struct span bytes)
{
    struct server_frame frame;
    size_t size = dialect_decode_frame(&frame, bytes);
    if (size > 0 && frame.opcode == OPCODE_PING)
        say(reply, OPCODE_PONG, frame.payload.data, frame.payload.size);
    else if (size > 0 && frame.opcode == OPCODE_CLOSE)
        fail(person, "disconnected");
    else if (size > 0 && frame.opcode == OPCODE_BINARY)
        handle_message(person, reply, frame.payload);
    return size;
}

static size_t editor_received(void *context, struct span bytes)
{
    struct person *person = context;
    struct said reply;
    reply.size = 0;
    size_t size = person->editor.is_upgraded ? receive_frame(person, &reply, bytes)
                                             : receive_upgrade(person, &reply, bytes);
    connection_send(person->editor.connection, reply.bytes, reply.size);
    return size;
}

static void editor_opened(void *context)
{
    struct person *person = context;
    const struct crowd *crowd = person->crowd;
    struct talker *talker = &person->editor.talker;
    struct said request;
    // Below 2^53, so that JavaScript can read it.
    talker->agent = ((uint64_t)randombytes_uniform(1U << 20) + 1) << 32 | randombytes_random();
    span_copy_text(talker->document, DIALECT_NAME_BYTES, span_of_text(person->document));
    dialect_upgrade(&request, crowd->dialect, talker, person->host, (uint16_t)crowd->port, "/");
    connection_send(person->editor.connection, request.bytes, request.size);
}

static void report_acks(const struct person *person)
{
    const struct editor *editor = &person->editor;
    if (editor->durable == 0)
        return;
    json_array_append_new(person->crowd->typists,
                          json_pack("{ss ss sI si si}", "document", person->document, "token",
                                    person->token, "agent", (json_int_t)editor->talker.agent,
                                    "durable", editor->durable, "replicated", editor->replicated));
}

/// Unlike the real page, the next editor sends no key again, because that would hide a loss.
static void editor_closed(void *context)
{
    struct person *person = context;
    if (person->editor.has_document)
        person->waiting_since_ns = uv_hrtime();
    report_acks(person);
    person->editor = (struct editor){0};
    recover(person);
}

// ---------------------------------------------------------------------------------------- the page

/// @return such as "GET /"; NULL if all requests have been answered.
static const char *current_request(const struct person *person)
{
    return json_string_value(json_array_get(person->requests, person->request_index));
}

static void send_request(void *context)
{
    struct person *person = context;
    const struct crowd *crowd = person->crowd;
    const char *request = current_request(person);
    const char *etag = json_string_value(json_object_get(crowd->etags, request));
    const char *body = strcmp(request, "POST /v1/pass") == 0 ? person->token : "";
    bool is_signed_in = person->requests != crowd->sign_in;

    char text[2 * HEAD_BYTES];
    snprintf(text, sizeof(text),
             "%s HTTP/1.1\r\nHost: %s:%d\r\nAccept-Encoding: gzip%s%s%s%s\r\n"
             "Content-Length: %zu\r\n\r\n%s",
             request, person->host, crowd->port, etag ? "\r\nIf-None-Match: " : "",
             etag ? etag : "", is_signed_in ? "\r\nAuthorization: Bearer " : "",
             is_signed_in ? person->token : "", strlen(body), body);
    connection_send(person->http, text, strlen(text));
}

static size_t http_received(void *context, struct span bytes)
{
    struct person *person = context;
    struct crowd *crowd = person->crowd;
    const char *request = current_request(person);
    struct response response;
    size_t size = decode_response(&response, bytes);
    if (size == 0 || !request)
        return size;

    if (response.status >= 400 && (response.status != 401 || person->requests != crowd->sign_in))
        fail_with_status(person, response.status);
    if (strstr(request, "for_me")) { // nobody is mentioned, so the answer is too short for gzip
        bool is_incomplete = memmem(response.body.data, response.body.size, "\"incomplete\"", 12);
        crowd->incomplete += is_incomplete;
        crowd->complete += !is_incomplete;
    }
    bool is_cached = strcmp(request, "GET /") == 0 || strcmp(request, "GET /sw.js") == 0;
    if (is_cached && response.status == 200) {
        const char *etag = find_field(&response, "\nETag: ");
        json_object_set_new(crowd->etags, request, json_stringn(etag, strcspn(etag, "\r")));
    }

    person->is_http_reused = true;
    person->request_index++;
    proceed(person);
    return size;
}

static void http_closed(void *context)
{
    struct person *person = context;
    bool was_reused = person->is_http_reused;
    person->http = NULL;
    person->is_http_reused = false;
    if (!was_reused)
        recover(person);
    else if (current_request(person)) // the server took it for idle, so browsers try a new one
        proceed(person);
}

static void begin_requests(struct person *person, const json_t *requests)
{
    person->requests = requests;
    person->request_index = 0;
    proceed(person);
}

static const json_t *next_poll(const struct person *person, const char *key)
{
    return json_object_get(json_array_get(person->crowd->polls, person->poll_index), key);
}

static void poll_list(uv_timer_t *timer)
{
    struct person *person = timer->data;
    const json_t *requests = next_poll(person, "requests");
    if (person->crowd->is_leaving)
        return;
    person->poll_index += person->poll_index + 1 < json_array_size(person->crowd->polls);
    person->waiting_since_ns = start_of(&person->poll);
    begin_requests(person, requests);
}

static void stay_on_list(struct person *person)
{
    if (person->is_ready)
        latency_add(&person->crowd->list, uv_hrtime() - person->waiting_since_ns);
    else
        become_ready(person);
    advance(&person->poll, poll_list, (uint64_t)json_integer_value(next_poll(person, "afterMs")));
}

// --------------------------------------------------------------------------------------- the visit

/// Takes the next step of the visit, or repeats one whose connection was lost.
static void proceed(struct person *person)
{
    static const struct connection_config http = {
        .opened = send_request, .received = http_received, .closed = http_closed};
    static const struct connection_config editor = {
        .opened = editor_opened, .received = editor_received, .closed = editor_closed};
    const struct crowd *crowd = person->crowd;

    if (current_request(person) && person->http)
        send_request(person);
    else if (current_request(person))
        person->http = dial(person, http);
    else if (person->requests == crowd->sign_in)
        begin_requests(person, crowd->show_list);
    else if (!person->document)
        stay_on_list(person);
    else if (person->requests == crowd->show_list)
        begin_requests(person, crowd->open_document);
    else
        person->editor.connection = dial(person, editor);
}

void person_arrive(struct person *person, uint64_t due_ns)
{
    struct alarm *alarms[] = {&person->retry, &person->key, &person->caret, &person->poll};
    for (size_t i = 0; i < sizeof(alarms) / sizeof(alarms[0]); i++) {
        uv_timer_init(uv_default_loop(), &alarms[i]->timer);
        alarms[i]->timer.data = person;
    }

    person->waiting_since_ns = due_ns;
    begin_requests(person, person->crowd->sign_in);
}

bool person_is_waiting(const struct person *person)
{
    const struct editor *editor = &person->editor;
    if (person->has_failed || !person->document)
        return false;
    if (!editor->has_document)
        return true;
    return person->types ? person->crowd->dialect->acks && editor->durable < editor->talker.number
                         : editor->letters_seen < count_letters(person);
}

void person_leave(struct person *person)
{
    struct crowd *crowd = person->crowd;
    if (!person->is_ready) {
        fail(person, "never served");
    } else if (person_is_waiting(person)) {
        fail(person, "missed a key or an ack");
    } else if (!person->has_failed && person->ready_after_ns > crowd->patience_ns) {
        crowd->failed++;
        latency_add(&crowd->late, person->ready_after_ns);
    }
    report_acks(person);
}
