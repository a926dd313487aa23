// SPDX-License-Identifier: MIT
// Implements node/access/list.h.
#include "node/access/list.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/spans.h"
#include "node/basics/basics.h"
#include "node/rooms/room.h"

#define LIST_BYTES_MAX (1U << 20)

static const char *const right_names[] = {"none", "view", "read", "write", "manage", "operate"};
#define RIGHT_COUNT (sizeof(right_names) / sizeof(*right_names))

const char *access_list_right_name(enum right right)
{
    return right_names[right];
}

// ----------------------------------------------------------------------------------------- reading

/// Decodes %20 and %25 in place, since the text only gets shorter.
static struct span unescape(struct span word)
{
    uint8_t *to = (uint8_t *)(uintptr_t)word.data; // in access.text
    size_t size = 0;
    for (size_t i = 0; i < word.size; i++, size++) {
        bool escaped = word.data[i] == '%' && i + 2 < word.size && word.data[i + 1] == '2' &&
                       (word.data[i + 2] == '0' || word.data[i + 2] == '5');
        to[size] = escaped ? (word.data[i + 2] == '0' ? ' ' : '%') : word.data[i];
        i += escaped ? 2 : 0;
    }
    return (struct span){to, size};
}

static bool read_time(uint64_t *time_out, struct span *line)
{
    char digits[24];
    struct span word = span_split(line, ' ');
    if (word.size == 0 || word.size >= sizeof(digits) ||
        strspn((const char *)memcpy(digits, word.data, word.size), "0123456789") < word.size)
        return false;
    digits[word.size] = '\0';
    *time_out = strtoull(digits, NULL, 10);
    return true;
}

static void read_whom(struct rule *rule, struct span word)
{
    rule->whom = WHOM_PERSON;
    if (span_is(word, ACCESS_ANYONE)) {
        rule->whom = WHOM_ANYONE;
        word.size = 0;
    } else if (span_begins(word, span_of_text(ACCESS_GROUP))) {
        rule->whom = WHOM_GROUP;
        word.data += strlen(ACCESS_GROUP);
        word.size -= strlen(ACCESS_GROUP);
    }
    rule->who = unescape(word);
}

static bool read_rule(struct rule *rule, struct span line)
{
    struct span verb = span_split(&line, ' ');
    *rule = (struct rule){0};
    if (span_is(verb, "grant")) {
        read_whom(rule, span_split(&line, ' '));
        struct span word = span_split(&line, ' ');
        while (rule->right < RIGHT_COUNT && !span_is(word, right_names[rule->right]))
            rule->right++;
        rule->pattern = line;
        return rule->right < RIGHT_COUNT && line.size > 0;
    }
    if (span_is(verb, "revoke")) {
        rule->kind = RULE_REVOKE;
        read_whom(rule, span_split(&line, ' '));
        return span_is(span_split(&line, ' '), "before") && read_time(&rule->before_ms, &line) &&
               rule->whom == WHOM_PERSON;
    }
    rule->kind = RULE_LINKS;
    rule->whom = WHOM_LINKS;
    bool good = span_is(verb, "links") && span_is(span_split(&line, ' '), "before") &&
                read_time(&rule->before_ms, &line);
    rule->pattern = line;
    return good && line.size > 0;
}

static int compare(enum rule_whom whom, struct span who, const struct rule *rule)
{
    if (whom != rule->whom)
        return whom < rule->whom ? -1 : 1;
    return span_compare(who, rule->who);
}

static int compare_rules(const void *a, const void *b)
{
    const struct rule *rule = a;
    return compare(rule->whom, rule->who, b);
}

uint32_t access_list_find(const struct access *access, enum rule_whom whom, struct span who)
{
    uint32_t low = 0;
    uint32_t high = access->rule_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (compare(whom, who, &access->rules[middle]) > 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low < access->rule_count && compare(whom, who, &access->rules[low]) == 0
               ? low
               : access->rule_count;
}

bool access_list_admits_anyone(const struct access *access, enum right right)
{
    for (uint32_t i = access_list_find(access, WHOM_ANYONE, (struct span){0});
         i < access->rule_count && access->rules[i].whom == WHOM_ANYONE; i++)
        if (access->rules[i].right >= right)
            return true;
    return false;
}

static enum weft_status read_rules(struct node *node, struct access *access)
{
    struct span text = span_of_buffer(&access->text);
    access->rule_count = 0;
    while (text.size > 0) {
        struct span line = span_split(&text, '\n');
        if (node_grow(node, &access->rules, &access->rule_capacity, access->rule_count,
                      sizeof(*access->rules)))
            return WEFT_NO_MEMORY;
        access->rule_count += read_rule(&access->rules[access->rule_count], line);
    }
    if (access->rule_count > 0)
        qsort(access->rules, access->rule_count, sizeof(*access->rules), compare_rules);
    return WEFT_OK;
}

/// Opens the list's room, which stays pinned, and loads its document.
static enum weft_status open_list(struct node *node, struct access *access)
{
    if (access->list)
        return room_load(node, access->list);
    struct room *room = NULL;
    enum weft_status status = room_open(node, span_of_text(ACCESS_LIST), &room);
    if (room) {
        access->list = room;
        room_pin(node, room);
    }
    return status;
}

void access_list_refresh(struct node *node)
{
    struct access *access = &node->access;
    bool was_readable = access->readable;
    if (!node->guard)
        return;
    enum weft_status status = open_list(node, access);
    uint64_t atoms = status ? 0 : weft_doc_stats(access->list->doc).atoms;
    if (status == WEFT_OK && was_readable && access->read == access->list->doc &&
        access->read_atoms == atoms)
        return; // every change adds atoms
    if (status == WEFT_OK) {
        weft_buffer_finish(&access->text);
        weft_buffer_init(&access->text, &node->allocator);
        status = weft_doc_text(&access->text, access->list->doc);
        status = status ? status : read_rules(node, access);
        access->read = access->list->doc;
        access->read_atoms = atoms;
    }
    access->readable = status == WEFT_OK;
    if (access->readable || was_readable)
        node->pending_flags |= NODE_ACCESS_CHANGED;
    if (was_readable && !access->readable) {
        node_log(node, NODE_LOG_ERROR, "access_list_unreadable",
                 "reason=\"%s; until it is healed, only the control socket may do anything\"",
                 weft_status_text(status));
    }
}

void access_list_finish(struct node *node)
{
    struct access *access = &node->access;
    if (access->list)
        room_unpin(node, access->list);
    node_free(node, access->rules, access->rule_capacity * sizeof(*access->rules));
    weft_buffer_finish(&access->text);
}

// ----------------------------------------------------------------------------------------- editing

static enum weft_status append(struct weft_buffer *line, const char *text)
{
    return weft_buffer_append(line, text, strlen(text));
}

static enum weft_status append_escaped(struct weft_buffer *line, struct span who)
{
    enum weft_status status = WEFT_OK;
    for (size_t i = 0; i < who.size && status == WEFT_OK; i++) {
        status = who.data[i] == ' '   ? append(line, "%20")
                 : who.data[i] == '%' ? append(line, "%25")
                                      : weft_buffer_append(line, who.data + i, 1);
    }
    return status;
}

/// Writes the line for a request. It is empty if nothing is granted, or if a group loses its
/// rights.
static enum weft_status write_line(struct node *node, struct weft_buffer *line,
                                   const struct access_change *change)
{
    char before[48];
    bool grants = !change->revokes;
    bool person = change->who.size > 0 && !span_begins(change->who, span_of_text(ACCESS_GROUP)) &&
                  !span_is(change->who, ACCESS_ANYONE);
    if (grants ? change->right == RIGHT_NONE : change->who.size > 0 && !person)
        return WEFT_OK;
    snprintf(before, sizeof(before), " before %" PRIu64, node->clock->wall_ms(node->clock));
    enum weft_status status = append(line, grants                 ? "grant "
                                           : change->who.size > 0 ? "revoke "
                                                                  : "links");
    status = status ? status : append_escaped(line, change->who);
    status = status ? status : append(line, grants ? " " : before);
    status = status || !grants ? status : append(line, right_names[change->right]);
    if (status == WEFT_OK && (grants || change->who.size == 0)) {
        status = append(line, " ");
        status =
            status ? status : weft_buffer_append(line, change->pattern.data, change->pattern.size);
    }
    return status ? status : append(line, "\n");
}

/// Returns whether the new line replaces an existing one, because both are about the same.
static bool is_replaced(struct span line, const struct access_change *change, struct span who)
{
    struct span verb = span_split(&line, ' ');
    bool grant = span_is(verb, "grant");
    if (change->who.size == 0) { // links
        (void)span_split(&line, ' ');
        (void)span_split(&line, ' ');
        return span_is(verb, "links") && span_equal(line, change->pattern);
    }
    // The second word of a line about links is "before", which may also be a name.
    if (span_is(verb, "links") || !span_equal(span_split(&line, ' '), who))
        return false;
    (void)span_split(&line, ' ');
    return change->revokes || (grant && span_equal(line, change->pattern));
}

static bool is_valid(const struct access_change *change)
{
    const struct span texts[] = {change->who, change->pattern};
    for (size_t i = 0; i < 2; i++) {
        for (size_t at = 0; at < texts[i].size; at++)
            if (texts[i].data[at] < 0x20)
                return false; // a line break would start another rule
    }
    bool grants = !change->revokes;
    return change->right < RIGHT_COUNT && (!grants || change->who.size > 0) &&
           (change->pattern.size > 0 || (!grants && change->who.size > 0));
}

/// Deletes the lines that the new one replaces, and appends it.
static enum weft_status replace(struct weft_doc *doc, const struct access_change *change,
                                struct span line, struct span who, struct span text)
{
    uint64_t gone = 0;
    const uint8_t *begin = text.data;
    enum weft_status status = WEFT_OK;
    while (text.size > 0 && status == WEFT_OK) {
        const uint8_t *at = text.data;
        struct span each = span_split(&text, '\n');
        if (is_replaced(each, change, who)) {
            uint64_t size = (uint64_t)(text.data - at);
            status = weft_doc_delete(doc, WEFT_UTF8, (uint64_t)(at - begin) - gone, size);
            gone += size;
        }
    }
    return status || line.size == 0
               ? status
               : weft_doc_insert(doc, WEFT_UTF8, weft_doc_length(doc, WEFT_UTF8), line.data,
                                 line.size);
}

enum weft_status access_list_edit(struct node *node, struct room *room,
                                  const struct access_change *change, uint64_t agent)
{
    struct weft_buffer line;
    struct weft_buffer who;
    struct weft_buffer text;
    if (!is_valid(change))
        return WEFT_MALFORMED;
    bool removes = change->revokes || change->right == RIGHT_NONE;
    // Otherwise it would no longer be possible to lock somebody out.
    if (weft_doc_length(room->doc, WEFT_UTF8) > LIST_BYTES_MAX &&
        (change->who.size == 0 || !removes))
        return WEFT_LIMIT;
    weft_buffer_init(&line, &node->allocator);
    weft_buffer_init(&who, &node->allocator);
    weft_buffer_init(&text, &node->allocator);
    enum weft_status status = write_line(node, &line, change);
    status = status ? status : append_escaped(&who, change->who);
    status = status ? status : weft_doc_text(&text, room->doc);
    status = status ? status : weft_doc_set_agent(room->doc, agent);
    status = status ? status
                    : replace(room->doc, change, span_of_buffer(&line), span_of_buffer(&who),
                              span_of_buffer(&text));
    if (status == WEFT_OK)
        node->access.edits++;
    weft_buffer_finish(&line);
    weft_buffer_finish(&who);
    weft_buffer_finish(&text);
    return status;
}
