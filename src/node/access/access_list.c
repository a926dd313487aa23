// SPDX-License-Identifier: MIT
// Implements node/access/access_list.h.
#include "node/access/access_list.h"

#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/spans.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/rooms/room.h"
#include "node/storage/doc_store.h"
#include "node/storage/documents_in_memory.h"

// After this many lines have changed between two refreshes, reading the whole list is cheaper.
#define SPLICED_LINES_MAX 512U
#define ENDED_PER_EDIT 16U // grants that have ended, and that one edit deletes
// A revocation keeps the time of the one that it replaces, unless that is further in the future.
#define CLOCK_SKEW_MS_MAX 86400000U
// Each check of a temporary grant looks up the names of all who passed the right on.
#define INHERITED_BYTES_MAX 2048U
#define RULE_OVERHEAD_BYTES (sizeof(struct rule) + 64) // with its places in the indexes
#define ALLOWANCE_FORGIVEN_BYTES                                                                   \
    4096U // somebody who has used less gives up their place in the table

// ----------------------------------------------------------------------------------------- reading

static uint32_t count_lines(struct span text)
{
    uint32_t count = 0;
    for (size_t i = 0; i < text.size; i++)
        count += text.data[i] == '\n';
    return count;
}

/// Applies a change of the list's text to the rules, wherever it was made.
static void observe(void *context, uint64_t index, uint64_t deleted, const uint8_t *text,
                    size_t text_size)
{
    struct node *node = context;
    struct access *access = &node->access;
    struct span inserted = {text, text_size};
    uint32_t before = access->rules.line_count;
    access->changed = true;
    access->spliced += 1 + count_lines(inserted);
    access->stale |= access->spliced > SPLICED_LINES_MAX || access->loads != access->list->loads;
    if (access->stale)
        return;
    access->stale = rules_splice(node, &access->rules, index, deleted, inserted) != WEFT_OK;
    if (access->stale || access->rules.unknown_count > 0)
        access->readable = false; // a restriction may be missing until the next refresh
    access->spliced += before > access->rules.line_count ? before - access->rules.line_count : 0;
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
        room_observe(room, observe, node);
    }
    return status;
}

/// Reads all rules again, unless they have followed every change of the text.
static enum weft_status read_list(struct node *node, struct access *access)
{
    enum weft_status status = open_list(node, access);
    if (status)
        return status;
    const struct weft_doc *doc = access->list->doc;
    if (access->is_loaded && !access->stale && access->loads == access->list->loads &&
        rules_length(&access->rules) == weft_doc_length(doc, WEFT_SCALARS))
        return WEFT_OK;
    struct weft_buffer text;
    weft_buffer_init(&text, &node->allocator);
    status = weft_doc_text(&text, doc);
    if (status == WEFT_OK)
        status = rules_load(node, &access->rules, span_of_buffer(&text));
    weft_buffer_finish(&text);
    access->changed |= status == WEFT_OK;
    access->stale = status != WEFT_OK;
    access->loads = access->list->loads;
    return status;
}

/// Returns whether this node uses the list. Without access control, it needs only the map.
static bool is_needed(struct node *node)
{
    struct span name = span_of_text(ACCESS_LIST);
    struct doc_store_head head;
    if (node->guard || node->access.list || node->shard_url[0] || !shard_map_is_first(node))
        return true;
    if (node->access.is_absent && node->access.absent_at == node->storage.documents_created)
        return false; // the list cannot be stored without a document in memory
    node->access.is_absent = false;
    if (documents_find(node, name))
        return true;
    if (doc_store_head(&head, &node->storage.doc_store, name))
        return false;
    node->access.is_absent = !head.recorded;
    node->access.absent_at = node->storage.documents_created;
    return head.recorded;
}

static enum weft_status read_map(struct node *node, struct rules *rules)
{
    enum weft_status status = rules->map_changed ? shard_map_load(node) : WEFT_OK;
    rules->map_changed = status != WEFT_OK;
    return status;
}

void access_list_refresh(struct node *node)
{
    struct access *access = &node->access;
    bool was_readable = access->readable;
    if (!is_needed(node))
        return;
    enum weft_status status = read_list(node, access);
    if (status == WEFT_OK)
        status = read_map(node, &access->rules);
    struct rule_range ended = rules_ended(&access->rules, node->clock->wall_ms(node->clock));
    uint32_t ended_count = (uint32_t)(ended.end - ended.first);
    access->is_loaded = status == WEFT_OK;
    bool is_newer = status == WEFT_OK && access->rules.unknown_count > 0;
    if (is_newer && access->changed)
        node_log(
            node, NODE_LOG_ERROR, "access_list_unreadable",
            "reason=newer_format help=\"upgrade this node; until then, only the control socket "
            "may do anything\"");
    access->readable = status == WEFT_OK && !is_newer;
    if (node->guard &&
        (access->changed || access->readable != was_readable || access->ended_count != ended_count))
        node->pending_flags |= NODE_ACCESS_CHANGED;
    access->changed = false;
    access->spliced = 0;
    access->ended_count = ended_count;
    if (was_readable && status) {
        node_log(node, NODE_LOG_ERROR, "access_list_unreadable",
                 "reason=\"%s; until it is healed, only the control socket may do anything\"",
                 weft_status_text(status));
    }
}

void access_list_finish(struct node *node)
{
    struct access *access = &node->access;
    if (access->list) {
        room_observe(access->list, NULL, NULL);
        room_unpin(node, access->list);
    }
    rules_clear(node, &access->rules);
    shard_map_finish(node);
}

bool access_list_admits_anyone(const struct node *node, enum right right)
{
    if (right != RIGHT_VIEW && node->access.rules.public_reads == 0)
        return false; // without looking at what may be many grants to view
    uint64_t wall_ms = node->clock->wall_ms(node->clock);
    struct rule_range range =
        rules_find(&node->access.rules, (struct rule_key){WHOM_ANYONE, RULE_GRANT, {0}});
    for (; range.first < range.end; range.first++)
        if (right_includes((*range.first)->right, right) &&
            !rules_has_ended(&node->access.rules, *range.first, wall_ms))
            return true;
    return false;
}

/// Returns the sum of the ids of the revocations that lock a person out; 0: there are none.
static uint64_t lockout_of(const struct access *access, struct span who)
{
    struct rule_range range =
        rules_find(&access->rules, (struct rule_key){WHOM_PERSON, RULE_REVOKE, who});
    uint64_t sum = 0;
    for (; range.first < range.end; range.first++)
        sum += (*range.first)->id;
    return sum;
}

bool access_list_locks_out(const struct access *access, struct span who)
{
    uint64_t lockout = lockout_of(access, who);
    if (lockout == 0)
        return false;
    struct rule_range range =
        rules_find(&access->rules, (struct rule_key){WHOM_PERSON, RULE_ADMIT, who});
    while (range.first < range.end && (*range.first)->id != lockout)
        range.first++;
    return range.first == range.end;
}

bool access_list_invitation_ended(const struct node *node, const struct rule *invitation)
{
    return invitation->time_ms <= node->clock->wall_ms(node->clock) ||
           rules_grant_stamp(&node->access.rules, invitation->by, invitation->pattern) !=
               invitation->id;
}

// ----------------------------------------------------------------------------------------- editing

static void put(struct list_edit *edit, struct span text)
{
    edit->failed |= weft_buffer_append(&edit->text, text.data, text.size) != WEFT_OK;
}

static void put_text(struct list_edit *edit, const char *text)
{
    put(edit, span_of_text(text));
}

void list_edit_printf(struct list_edit *edit, const char *format, ...)
{
    char text[SLOT_SET_TEXT_BYTES + 256];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    assert(size >= 0 && (size_t)size < sizeof(text));
    put(edit, (struct span){(const uint8_t *)text, (size_t)size});
}

static void put_number(struct list_edit *edit, const char *before, uint64_t number)
{
    list_edit_printf(edit, "%s%" PRIu64, before, number);
}

static void put_who(struct list_edit *edit, const char *before, struct span who)
{
    put_text(edit, before);
    for (size_t i = 0; i < who.size; i++)
        if (who.data[i] == ' ' || who.data[i] == '%')
            put_text(edit, who.data[i] == ' ' ? "%20" : "%25");
        else
            put(edit, (struct span){who.data + i, 1});
}

static void put_pattern(struct list_edit *edit, struct span pattern)
{
    put_text(edit, " ");
    put(edit, pattern);
    put_text(edit, "\n");
}

void list_edit_delete(struct list_edit *edit, struct rule *rule)
{
    edit->doomed += !rule->doomed;
    rule->doomed = true;
}

static void doom_all(struct list_edit *edit, struct rule_range range)
{
    for (; range.first < range.end; range.first++)
        list_edit_delete(edit, *range.first);
}

/// Deletes a revocation that a new one replaces. The new one gets a later time, so that it has
/// another id and ends at least the same tokens, even if this node's clock is behind.
static void replace_revocation(struct list_edit *edit, struct rule *rule, uint64_t *time_ms)
{
    if (rule->time_ms >= *time_ms && rule->time_ms - *time_ms < CLOCK_SKEW_MS_MAX)
        *time_ms = rule->time_ms + 1;
    list_edit_delete(edit, rule);
}

static void revoke_links(struct list_edit *edit, const struct rules *rules, struct span pattern,
                         uint64_t time_ms)
{
    struct span stem = pattern_stem(pattern);
    if (stem.size > RECORD_NAME_BYTES_MAX)
        return; // it matches no document, and would only fill the list
    struct rule_range all = rules_find(rules, (struct rule_key){WHOM_LINKS, RULE_LINKS, {0}});
    struct rule_range range = rules_with_stem(all, stem);
    while (pattern_is_open(pattern) && range.end < all.end &&
           span_begins((*range.end)->pattern, stem))
        range.end++;
    for (; range.first < range.end; range.first++)
        if (pattern_covers(pattern, (*range.first)->pattern))
            replace_revocation(edit, *range.first, &time_ms);
    put_number(edit, "links before 0", time_ms);
    put_pattern(edit, pattern);
}

/// Deletes all lines about somebody. A person is also locked out.
static void revoke(struct list_edit *edit, const struct rules *rules, struct span who,
                   uint64_t time_ms)
{
    struct rule_key key = rule_key_of(who, RULE_REVOKE);
    doom_all(edit, rules_find(rules, rule_key_of(who, RULE_GRANT)));
    doom_all(edit, rules_find(rules, rule_key_of(who, RULE_OPERATE)));
    if (key.whom != WHOM_PERSON)
        return;
    doom_all(edit, rules_find(rules, rule_key_of(who, RULE_ADMIT)));
    doom_all(edit, rules_find(rules, rule_key_of(who, RULE_INVITE)));
    for (struct rule_range range = rules_find(rules, key); range.first < range.end; range.first++)
        replace_revocation(edit, *range.first, &time_ms);
    put_who(edit, "revoke ", who);
    put_number(edit, " before 0", time_ms);
    put_text(edit, "\n");
}

static bool is_locked_out(const struct access *access, struct span who)
{
    return rule_key_of(who, RULE_REVOKE).whom == WHOM_PERSON && access_list_locks_out(access, who);
}

static void admit(struct list_edit *edit, const struct access *access, struct span who)
{
    if (!is_locked_out(access, who))
        return;
    doom_all(edit, rules_find(&access->rules, rule_key_of(who, RULE_ADMIT)));
    put_who(edit, "admit ", who);
    put_number(edit, " ", lockout_of(access, who));
    put_text(edit, "\n");
}

/// Deletes the grants of one kind that a new grant replaces. It keeps those that give no more, and
/// last longer.
static void replace_grants(struct list_edit *edit, const struct rules *rules,
                           const struct access_change *change, enum rule_kind kind)
{
    struct rule_range range = rules_with_stem(rules_find(rules, rule_key_of(change->who, kind)),
                                              pattern_stem(change->pattern));
    for (; range.first < range.end; range.first++) {
        struct rule *rule = *range.first;
        bool stays = right_includes(change->right, rule->right) && rule->time_ms > change->until_ms;
        if (span_equal(rule->pattern, change->pattern) && !stays)
            list_edit_delete(edit, rule);
    }
}

static bool has_line(struct span lines, struct span line)
{
    while (lines.size > 0)
        if (span_equal(span_split(&lines, '\n'), line))
            return true;
    return false;
}

/// Appends those of the names, one per line, that are not there yet.
static void put_new_names(struct list_edit *edit, struct span names)
{
    while (names.size > 0) {
        struct span name = span_split(&names, '\n');
        if (name.size > 0 && !has_line(span_of_buffer(&edit->text), name)) {
            put(edit, name);
            put_text(edit, "\n");
        }
    }
}

/// Writes when a temporary grant ends, and whose revocation ends it earlier.
static void put_source(struct list_edit *edit, const struct rules *rules,
                       const struct access_change *change)
{
    const struct claims *by = change->by;
    const struct span names[] = {by->subject, by->email, by->creator, by->link_name,
                                 change->inherited};
    struct list_edit joined = {.failed = false};
    weft_buffer_init(&joined.text, &edit->text.allocator);
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
        put_new_names(&joined, names[i]);
    struct span rest = span_of_buffer(&joined.text);
    put_number(edit, "until ", change->until_ms);
    put_number(edit, " ", rules_grant_stamp(rules, rest, change->pattern));
    while (rest.size > 0)
        put_who(edit, " by ", span_split(&rest, '\n'));
    put_text(edit, " ");
    edit->failed |= joined.failed;
    weft_buffer_finish(&joined.text);
}

static void grant(struct list_edit *edit, const struct access *access,
                  const struct access_change *change)
{
    if (change->right != RIGHT_OPERATE)
        replace_grants(edit, &access->rules, change, RULE_GRANT);
    if (change->right == RIGHT_OPERATE || change->right == RIGHT_NONE)
        replace_grants(edit, &access->rules, change, RULE_OPERATE);
    if (change->right == RIGHT_NONE)
        return;
    admit(edit, access, change->who);
    if (change->until_ms != RULE_FOREVER)
        put_source(edit, &access->rules, change);
    put_who(edit, "grant ", change->who);
    put_text(edit, " ");
    put_text(edit, right_name(change->right));
    put_pattern(edit, change->pattern);
}

/// Records a link with a name. It replaces the invitations of links that have ended, or that give
/// the same right and end no later.
static void invite(struct list_edit *edit, const struct node *node,
                   const struct access_change *change)
{
    const struct rules *rules = &node->access.rules;
    struct rule_range range = rules_with_stem(
        rules_find(rules, rule_key_of(change->who, RULE_INVITE)), pattern_stem(change->pattern));
    for (; range.first < range.end; range.first++) {
        struct rule *rule = *range.first;
        if (access_list_invitation_ended(node, rule) ||
            (span_equal(rule->pattern, change->pattern) && rule->right == change->right &&
             rule->time_ms <= change->until_ms))
            list_edit_delete(edit, rule);
    }
    put_source(edit, rules, change);
    put_who(edit, "invite ", change->who);
    put_text(edit, " ");
    put_text(edit, right_name(change->right));
    put_pattern(edit, change->pattern);
}

static bool has_controls(struct span text)
{
    for (size_t i = 0; i < text.size; i++)
        if (text.data[i] < 0x20)
            return true;
    return false;
}

static enum weft_status check_change(const struct access *access,
                                     const struct access_change *change)
{
    bool has_who = change->who.size > 0;
    bool has_pattern = change->pattern.size > 0;
    bool complete = change->verb == ACCESS_ADMIT    ? has_who
                    : change->verb == ACCESS_REVOKE ? has_who != has_pattern
                                                    : has_who && has_pattern;
    if (!complete || has_controls(change->who) || has_controls(change->pattern))
        return WEFT_MALFORMED; // a line break would start another rule

    if (change->verb == ACCESS_INVITE) {
        if (rule_key_of(change->who, RULE_INVITE).whom != WHOM_PERSON)
            return WEFT_MALFORMED; // such a name could not be revoked
        return access->rules.grant_bytes > ACCESS_GRANT_BYTES_MAX ? WEFT_LIMIT : WEFT_OK;
    }

    if (change->verb != ACCESS_GRANT || change->right == RIGHT_NONE)
        return WEFT_OK;
    bool shares = change->scope.size > 0;
    if ((shares || change->until_ms != RULE_FOREVER) && is_locked_out(access, change->who))
        return WEFT_CONFLICT;

    if (change->inherited.size > INHERITED_BYTES_MAX)
        return WEFT_LIMIT;
    if (access->rules.grant_bytes > (shares ? ACCESS_GRANT_BYTES_MAX / 2 : ACCESS_GRANT_BYTES_MAX))
        return WEFT_LIMIT;
    if (shares &&
        (weft_doc_stats(access->list->doc).atoms > ACCESS_SHARED_ATOMS_MAX ||
         rules_bytes_under(&access->rules, change->scope, ACCESS_SHARE_BYTES) > ACCESS_SHARE_BYTES))
        return WEFT_LIMIT;
    return WEFT_OK;
}

/// Returns whether the node has memory for more lines. The list is always loaded, with its history.
static bool has_space(const struct node *node, const struct access_change *change)
{
    const struct room *list = node->access.list;
    uint64_t rule_bytes = 2 * weft_doc_length(list->doc, WEFT_UTF8) +
                          (uint64_t)node->access.rules.line_count * RULE_OVERHEAD_BYTES;
    return memory_budget_used(list) + rule_bytes < memory_budget_list_bytes(node, change->growth);
}

/// Charges the new lines of a change to its payer's allowance.
/// @return false if they exceed it.
static bool charge(struct node *node, const struct access_change *change, size_t size)
{
    if (change->payer.size == 0 || size == 0)
        return true;
    uint64_t payer = documents_hash(node, change->payer);
    struct allowance *allowance = &node->access.allowances[payer % ALLOWANCES_COUNT];
    uint64_t now_s = node->now_ms / 1000;
    uint64_t used = allowance->whole_s > now_s ? allowance->whole_s - now_s : 0;
    if (allowance->payer != payer && used > ALLOWANCE_FORGIVEN_BYTES)
        return true; // nobody is refused for what somebody else did
    used = allowance->payer == payer ? used + size : size;
    if (used > (change->verb == ACCESS_GRANT ? ACCESS_ALLOWANCE_BYTES / 2 : ACCESS_ALLOWANCE_BYTES))
        return false;
    *allowance = (struct allowance){payer, now_s + used};
    return true;
}

/// Appends the new lines first, so that no node ever lacks both a revocation and its replacement.
/// Then deletes the doomed lines, from the last one to the first.
static enum weft_status apply(struct access *access, const struct list_edit *edit, uint64_t agent)
{
    struct weft_doc *doc = access->list->doc;
    const struct rules *rules = &access->rules;
    uint32_t line = rules->line_count;
    if (edit->failed)
        return WEFT_NO_MEMORY;
    enum weft_status status = weft_doc_set_agent(doc, agent);
    if (status)
        return status;
    if (line > 0 && !rule_is_finished(rules->lines[line - 1].rule))
        line--; // the rest of it is on its way, and must not end up behind the new lines
    uint64_t end = line == 0 ? 0 : rules->lines[line - 1].end;
    status = weft_doc_insert(doc, WEFT_SCALARS, end, edit->text.data, edit->text.size);
    // Each deletion changes the rules only from its own line on.
    for (uint32_t left = edit->doomed; left > 0 && status == WEFT_OK;) {
        assert(line > 0 && line <= rules->line_count);
        line--;
        if (!rules->lines[line].rule->doomed)
            continue;
        uint64_t start = line == 0 ? 0 : rules->lines[line - 1].end;
        status = weft_doc_delete(doc, WEFT_SCALARS, start, rules->lines[line].end - start);
        left--;
    }
    return status;
}

bool list_edit_begin(struct list_edit *edit_out, struct node *node)
{
    *edit_out = (struct list_edit){.failed = false};
    weft_buffer_init(&edit_out->text, &node->allocator);
    access_list_refresh(node);
    return node->access.readable;
}

enum weft_status list_edit_end(struct list_edit *edit, struct node *node, uint64_t agent)
{
    struct access *access = &node->access;
    enum weft_status status = apply(access, edit, agent);
    weft_buffer_finish(&edit->text);
    for (uint32_t i = 0; status && edit->doomed > 0 && i < access->rules.line_count; i++)
        access->rules.lines[i].rule->doomed = false;
    access->edits += status == WEFT_OK;
    return status;
}

enum weft_status access_list_edit(struct node *node, const struct access_change *change,
                                  uint64_t agent)
{
    struct access *access = &node->access;
    uint64_t wall_ms = node->clock->wall_ms(node->clock);
    struct list_edit edit;
    if (!list_edit_begin(&edit, node))
        return WEFT_NO_MEMORY; // the caller has loaded the document
    enum weft_status status = check_change(access, change);
    if (status)
        return status;
    struct rule_range ended = rules_ended(&access->rules, wall_ms);
    if (ended.end - ended.first > ENDED_PER_EDIT)
        ended.end = ended.first + ENDED_PER_EDIT;
    doom_all(&edit, ended);
    if (change->verb == ACCESS_GRANT)
        grant(&edit, access, change);
    else if (change->verb == ACCESS_INVITE)
        invite(&edit, node, change);
    else if (change->verb == ACCESS_ADMIT)
        admit(&edit, access, change->who);
    else if (change->who.size > 0)
        revoke(&edit, &access->rules, change->who, wall_ms);
    else
        revoke_links(&edit, &access->rules, change->pattern, wall_ms);
    enum weft_status refusal = edit.text.size > 0 && !has_space(node, change) ? WEFT_RANGE
                               : !charge(node, change, edit.text.size)        ? WEFT_LIMIT
                                                                              : WEFT_OK;
    edit.failed |= refusal != WEFT_OK; // so nothing is applied
    status = list_edit_end(&edit, node, agent);
    return refusal ? refusal : status;
}
