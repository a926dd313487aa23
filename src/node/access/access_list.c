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
#define SHRINK_MIN_BYTES 4096U // more than a new agent and the rules of new lines take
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

static uint64_t memory_of_list(const struct node *node)
{
    const struct room *list = node->access.list;
    return memory_estimate_used(list) + 2 * weft_doc_length(list->doc, WEFT_UTF8) +
           (uint64_t)node->access.rules.line_count * RULE_OVERHEAD_BYTES;
}

/// Measures the list against the first limit at which grants are refused, and warns of it.
static void report_usage(struct node *node)
{
    const struct access *access = &node->access;
    uint64_t memory = 100 * memory_of_list(node) / memory_share_of_list(node, LIST_GROWTH_GRANT);
    uint64_t grants = 100 * (uint64_t)access->rules.grant_bytes / (ACCESS_GRANT_BYTES_MAX / 2);
    uint64_t atoms = 100 * weft_doc_stats(access->list->doc).atoms / ACCESS_SHARED_ATOMS_MAX;
    uint64_t fixed = grants > atoms ? grants : atoms;
    uint32_t percent = (uint32_t)(memory > fixed ? memory : fixed);
    uint32_t before = node->metrics.access_list_percent;
    node->metrics.access_list_percent = percent;
    if ((percent >= 50 && before < 50) || (percent >= 100 && before < 100))
        node_log(node, NODE_LOG_WARNING, percent >= 100 ? "access_list_full" : "access_list_large",
                 "percent=%u lines=%u advice=\"grants are refused at 100; %s\"", percent,
                 access->rules.line_count,
                 memory > fixed   ? "give the nodes more memory, or revoke the links to a prefix "
                                    "whose documents are all deleted"
                 : grants > atoms ? "take back grants that nobody needs"
                                  : "then only people who manage all documents can grant");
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
    if (access->is_loaded)
        report_usage(node);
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
    edit->doomed_size += rule->doomed ? 0 : rule->line.size;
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

static bool has_name(struct span names, const struct rule *grant)
{
    uint8_t folded[ADDRESS_BYTES_MAX];
    while (names.size > 0) {
        struct rule_key key = rule_key_of(span_split(&names, '\n'), RULE_GRANT);
        if (key.whom == grant->key.whom &&
            span_equal(rule_fold_address(folded, key), grant->key.who))
            return true;
    }
    return false;
}

/// Ends the links that were made with a grant, and give more than is left of it. Links have a time
/// in whole seconds, and a later one gets at least the time of this line.
/// @param who The grant's, as the API spells it.
static void lower(struct list_edit *edit, const struct rules *rules, const struct rule *grant,
                  struct span who, enum right left, uint64_t wall_ms)
{
    struct rule_range earlier = rules_with_stem(rules_find(rules, rule_key_of(who, RULE_LOWERED)),
                                                pattern_stem(grant->pattern));
    uint64_t time_ms =
        (wall_ms > rules->lowered_ms ? wall_ms : rules->lowered_ms) / 1000 * 1000 + 1000;
    size_t start = edit->text.size;
    // Making a link needs the right to write, now or before an earlier lowering.
    if (grant->key.whom == WHOM_ANYONE || right_includes(left, grant->right) ||
        (grant->right < RIGHT_WRITE && earlier.first == earlier.end))
        return;
    for (; earlier.first < earlier.end; earlier.first++) {
        struct rule *rule = *earlier.first;
        if (span_equal(rule->pattern, grant->pattern) && right_includes(rule->right, left))
            list_edit_delete(edit, rule);
    }
    put_who(edit, "?lowered ", who);
    list_edit_printf(edit, " to %s before %" PRIu64, right_name(left), time_ms);
    put_pattern(edit, grant->pattern);
    edit->lowered_size += edit->text.size - start;

    // Links with a name are listed, and only people who manage all documents can make them.
    struct rule_range invitations =
        span_is(grant->pattern, "*") ? rules_invitations(rules) : (struct rule_range){0};
    for (; invitations.first < invitations.end; invitations.first++) {
        struct rule *rule = *invitations.first;
        struct span creators = rule->by;
        span_split(&creators, '\n'); // the person who was invited
        if (!right_includes(left, rule->right) && has_name(creators, grant) &&
            !rules_support(rules, creators, (struct grant){rule->pattern, rule->right}, grant))
            list_edit_delete(edit, rule);
    }
}

/// Deletes all lines about somebody. A person is also locked out.
static void revoke(struct list_edit *edit, const struct rules *rules, struct span who,
                   uint64_t time_ms)
{
    struct rule_key key = rule_key_of(who, RULE_REVOKE);
    struct rule_range grants = rules_find(rules, rule_key_of(who, RULE_GRANT));
    doom_all(edit, grants);
    doom_all(edit, rules_find(rules, rule_key_of(who, RULE_OPERATE)));
    if (key.whom != WHOM_PERSON) {
        for (; grants.first < grants.end; grants.first++)
            lower(edit, rules, *grants.first, who, RIGHT_NONE, time_ms);
        return;
    }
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
                           const struct access_change *change, enum rule_kind kind,
                           uint64_t wall_ms)
{
    struct rule_range range = rules_with_stem(rules_find(rules, rule_key_of(change->who, kind)),
                                              pattern_stem(change->pattern));
    for (; range.first < range.end; range.first++) {
        struct rule *rule = *range.first;
        bool stays = right_includes(change->right, rule->right) && rule->time_ms > change->until_ms;
        if (!span_equal(rule->pattern, change->pattern) || stays)
            continue;
        list_edit_delete(edit, rule);
        if (kind == RULE_GRANT && edit->lowered_size == 0)
            lower(edit, rules, rule, change->who, change->right, wall_ms);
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
                  const struct access_change *change, uint64_t wall_ms)
{
    if (change->right != RIGHT_OPERATE)
        replace_grants(edit, &access->rules, change, RULE_GRANT, wall_ms);
    if (change->right == RIGHT_OPERATE || change->right == RIGHT_NONE)
        replace_grants(edit, &access->rules, change, RULE_OPERATE, wall_ms);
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
    return memory_of_list(node) < memory_share_of_list(node, change->growth);
}

/// Returns whether an edit frees more than it adds, although the history keeps deleted lines.
static bool shrinks(const struct list_edit *edit)
{
    // A new line takes its text three times; deleting one adds a run, but frees its rule.
    return 2 * edit->doomed_size > 3 * edit->text.size + SHRINK_MIN_BYTES;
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
        grant(&edit, access, change, wall_ms);
    else if (change->verb == ACCESS_INVITE)
        invite(&edit, node, change);
    else if (change->verb == ACCESS_ADMIT)
        admit(&edit, access, change->who);
    else if (change->who.size > 0)
        revoke(&edit, &access->rules, change->who, wall_ms);
    else
        revoke_links(&edit, &access->rules, change->pattern, wall_ms);
    // A grant can always be taken back. The line that notes it only takes the grant's place.
    size_t added = edit.text.size - edit.lowered_size;
    if (change->lowered_out)
        *change->lowered_out = edit.lowered_size > 0;
    enum weft_status refusal = added > 0 && !shrinks(&edit) && !has_space(node, change) ? WEFT_RANGE
                               : !charge(node, change, added)                           ? WEFT_LIMIT
                                                                                        : WEFT_OK;
    edit.failed |= refusal != WEFT_OK; // so nothing is applied
    status = list_edit_end(&edit, node, agent);
    return refusal ? refusal : status;
}
