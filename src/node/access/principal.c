// SPDX-License-Identifier: MIT
// Implements node/access/principal.h.
#include "node/access/principal.h"

#include <stddef.h>
#include <string.h>

#include "base/spans.h"
#include "node/access/list.h"
#include "node/basics/basics.h"

// ------------------------------------------------------------------------------------------ memory

static struct principal trusted = {.all = true};

struct principal *principal_trusted(void)
{
    return &trusted;
}

struct principal *principal_retain(struct principal *principal)
{
    if (principal && !principal->all)
        principal->references++;
    return principal;
}

void principal_release(struct node *node, struct principal *principal)
{
    if (!principal || principal->all || --principal->references > 0)
        return;
    while (principal) {
        struct principal *next = principal->next;
        node_free(node, principal, offsetof(struct principal, text) + principal->size);
        principal = next;
    }
}

// -------------------------------------------------------------------------------------------- text

#define LONG_TEXT 255U // its size follows

static size_t put(uint8_t *text, size_t at, struct span item)
{
    uint16_t size = (uint16_t)item.size;
    size_t head = size < LONG_TEXT ? 1 : 1 + sizeof(size);
    if (text) {
        text[at] = (uint8_t)(size < LONG_TEXT ? size : LONG_TEXT);
        if (size >= LONG_TEXT)
            memcpy(text + at + 1, &size, sizeof(size));
        if (size > 0)
            memcpy(text + at + head, item.data, size);
    }
    return at + head + size;
}

static struct span take(const uint8_t **at)
{
    uint16_t size = *(*at)++;
    if (size == LONG_TEXT) {
        memcpy(&size, *at, sizeof(size));
        *at += sizeof(size);
    }
    struct span item = {*at, size};
    *at += size;
    return item;
}

/// Writes the text of claims.
/// @param text NULL: only measures it.
/// @return Its size.
static size_t write(uint8_t *text, const struct claims *claims)
{
    size_t at = put(text, 0, claims->subject);
    at = put(text, at, claims->issuer);
    at = put(text, at, claims->name);
    at = put(text, at, claims->email);
    at = put(text, at, claims->creator);
    for (size_t i = 0; i < claims->group_count; i++)
        at = put(text, at, claims->groups[i]);
    for (size_t i = 0; i < claims->grant_count; i++) {
        if (text)
            text[at] = (uint8_t)claims->grants[i].right;
        at = put(text, at + 1, claims->grants[i].pattern);
    }
    return at;
}

/// Returns whether all sizes fit into 16 bits. A credential of 16 KiB always does.
static bool fits(const struct claims *claims)
{
    bool fits = claims->group_count <= UINT16_MAX && claims->grant_count <= UINT16_MAX &&
                claims->subject.size <= UINT16_MAX && claims->issuer.size <= UINT16_MAX &&
                claims->name.size <= UINT16_MAX && claims->email.size <= UINT16_MAX &&
                claims->creator.size <= UINT16_MAX;
    for (size_t i = 0; fits && i < claims->group_count; i++)
        fits = claims->groups[i].size <= UINT16_MAX;
    for (size_t i = 0; fits && i < claims->grant_count; i++)
        fits = claims->grants[i].pattern.size <= UINT16_MAX;
    return fits;
}

struct claims principal_claims(const struct principal *principal)
{
    struct claims claims = {
        .operate = principal->operate, .link = principal->link, .issued_ms = principal->issued_ms};
    const uint8_t *at = principal->text;
    memcpy(claims.person, principal->person, sizeof(claims.person));
    if (!principal->all) {
        claims.subject = take(&at);
        claims.issuer = take(&at);
        claims.name = take(&at);
        claims.email = take(&at);
        claims.creator = take(&at);
    }
    return claims;
}

// --------------------------------------------------------------------------------------- verifying

static struct principal *create(struct node *node, const struct claims *claims)
{
    size_t size = write(NULL, claims);
    struct principal *principal = node_alloc(node, offsetof(struct principal, text) + size);
    if (!principal)
        return NULL;
    uint64_t wall_ms = node->clock->wall_ms(node->clock);
    principal->references = 1;
    principal->size = (uint32_t)size;
    principal->issued_ms = claims->issued_ms;
    principal->expires_ms = claims->expires_ms == 0 ? UINT64_MAX
                            : claims->expires_ms > wall_ms
                                ? node->now_ms + claims->expires_ms - wall_ms
                                : node->now_ms;
    memcpy(principal->person, claims->person, sizeof(principal->person));
    principal->group_count = (uint16_t)claims->group_count;
    principal->grant_count = (uint16_t)claims->grant_count;
    principal->operate = claims->operate;
    principal->link = claims->link;
    write(principal->text, claims);
    return principal;
}

/// Adds a principal to a chain. Somebody who signed in keeps that identity if they also have a
/// link.
static void add(struct principal **chain, struct principal *principal)
{
    bool first = !*chain || ((*chain)->link && !principal->link);
    struct principal **link = first ? chain : &(*chain)->next;
    principal->next = *link;
    *link = principal;
}

enum verdict principal_verify(struct node *node, struct principal **out,
                              const struct span *credentials, uint32_t count)
{
    struct principal *chain = NULL;
    enum verdict worst = VERDICT_INVALID;
    for (uint32_t i = 0; i < count; i++) {
        struct claims claims = {0};
        enum verdict verdict = node->guard->check(node->guard, &claims, credentials[i]);
        if (verdict == VERDICT_VALID && fits(&claims)) {
            struct principal *principal = create(node, &claims);
            if (principal)
                add(&chain, principal);
            else
                worst = VERDICT_LATER;
        } else if (verdict != VERDICT_VALID && verdict > worst) {
            worst = verdict;
        }
    }
    *out = chain;
    return chain ? VERDICT_VALID : worst;
}

bool principal_expired(const struct node *node, const struct principal *principal)
{
    for (; principal; principal = principal->next)
        if (principal->all || principal->expires_ms > node->now_ms ||
            node->now_ms - principal->expires_ms < PRINCIPAL_GRACE_MS)
            return false;
    return true;
}

bool principal_signed_in(const struct principal *principal)
{
    while (principal && principal->link)
        principal = principal->next;
    return principal;
}

// ------------------------------------------------------------------------------------------ rights

/// Called for each grant that somebody has.
typedef void visitor(void *context, struct grant grant);

static bool is_open(struct span pattern)
{
    return pattern.size > 0 && pattern.data[pattern.size - 1] == '*';
}

/// @param document A name or a pattern. Its star is no letter, or `a**` would include `a*`.
static bool matches(struct span pattern, struct span document)
{
    if (!is_open(pattern))
        return span_equal(pattern, document);
    document.size -= is_open(document);
    return span_begins(document, (struct span){pattern.data, pattern.size - 1});
}

/// Visits the grants that the list gives somebody.
/// @param link Whether the credential is a link. Anybody who manages all documents can create links
/// in any name, so these must not give the right to operate nodes.
static void walk_list(const struct access *access, enum rule_whom whom, struct span who, bool link,
                      visitor *visit, void *context)
{
    for (uint32_t i = access_list_find(access, whom, who);
         i < access->rule_count && access->rules[i].whom == whom &&
         span_equal(access->rules[i].who, who);
         i++)
        if (access->rules[i].kind == RULE_GRANT &&
            !(link && access->rules[i].right == RIGHT_OPERATE))
            visit(context, (struct grant){access->rules[i].pattern, access->rules[i].right});
}

// The following say by which moment something was revoked that was issued before it; 0: never.

static uint64_t revoked_ms(const struct access *access, struct span who, uint64_t issued_ms)
{
    uint64_t last_ms = 0;
    for (uint32_t i = who.size > 0 ? access_list_find(access, WHOM_PERSON, who)
                                   : access->rule_count;
         i < access->rule_count && access->rules[i].whom == WHOM_PERSON &&
         span_equal(access->rules[i].who, who);
         i++)
        if (access->rules[i].kind == RULE_REVOKE && issued_ms < access->rules[i].before_ms &&
            access->rules[i].before_ms > last_ms)
            last_ms = access->rules[i].before_ms;
    return last_ms;
}

/// Of those who made a link, or the link with which it was made.
static uint64_t creator_revoked_ms(const struct access *access, struct span creators,
                                   uint64_t issued_ms)
{
    uint64_t last_ms = 0;
    while (creators.size > 0 && !last_ms)
        last_ms = revoked_ms(access, span_split(&creators, '\n'), issued_ms);
    return last_ms;
}

/// Returns the documents that a link is for. Links have one grant.
static struct span link_pattern(const struct principal *principal)
{
    struct span creator = principal_claims(principal).creator;
    const uint8_t *at = creator.data + creator.size;
    for (uint16_t i = 0; i < principal->group_count; i++)
        take(&at);
    at++; // the right
    return principal->grant_count > 0 ? take(&at) : (struct span){0};
}

/// A link to more documents than those of the rule stays valid: whoever stops sharing a document
/// must not lock out the manager and the team, who signed in with links to all documents.
static uint64_t link_revoked_ms(const struct access *access, const struct principal *principal,
                                struct span document)
{
    for (uint32_t i = 0; i < access->rule_count && access->rules[i].whom == WHOM_LINKS; i++) {
        const struct rule *rule = &access->rules[i];
        if (principal->issued_ms < rule->before_ms && matches(rule->pattern, document) &&
            matches(rule->pattern, link_pattern(principal)))
            return rule->before_ms;
    }
    return 0;
}

static uint64_t person_revoked_ms(const struct access *access, const struct claims *claims)
{
    uint64_t last_ms = revoked_ms(access, claims->subject, claims->issued_ms);
    last_ms = last_ms ? last_ms : revoked_ms(access, claims->email, claims->issued_ms);
    return last_ms ? last_ms : creator_revoked_ms(access, claims->creator, claims->issued_ms);
}

/// Returns whether one credential has expired, or whether its person was locked out.
static bool has_ended(const struct node *node, const struct principal *principal,
                      const struct claims *claims)
{
    return (node->now_ms >= principal->expires_ms &&
            node->now_ms - principal->expires_ms >= PRINCIPAL_GRACE_MS) ||
           person_revoked_ms(&node->access, claims);
}

/// Visits everything that one credential grants, unless it has expired or was revoked.
static void walk(const struct node *node, const struct principal *principal, visitor *visit,
                 void *context)
{
    const struct access *access = &node->access;
    struct claims claims = principal_claims(principal);
    if (has_ended(node, principal, &claims))
        return;
    if (claims.subject.size > 0)
        walk_list(access, WHOM_PERSON, claims.subject, claims.link, visit, context);
    if (claims.email.size > 0)
        walk_list(access, WHOM_PERSON, claims.email, claims.link, visit, context);
    const uint8_t *at = claims.creator.data + claims.creator.size;
    for (uint16_t i = 0; i < principal->group_count; i++)
        walk_list(access, WHOM_GROUP, take(&at), claims.link, visit, context);
    for (uint16_t i = 0; i < principal->grant_count; i++) {
        enum right right = (enum right) * at++;
        visit(context, (struct grant){take(&at), right});
    }
    if (principal->operate)
        visit(context, (struct grant){{0}, RIGHT_OPERATE});
}

/// A question about a document, and the answer so far.
struct question {
    struct span document;
    enum right right;
    bool operates;
};

static void weigh(void *context, struct grant grant)
{
    struct question *question = context;
    if (grant.right == RIGHT_OPERATE)
        question->operates = true;
    else if (grant.right > question->right && matches(grant.pattern, question->document))
        question->right = grant.right;
}

static struct question look_up(const struct node *node, const struct principal *principal,
                               struct span document)
{
    const struct access *access = &node->access;
    struct question question = {.document = document};
    if (!node->guard || (principal && principal->all))
        return (struct question){document, RIGHT_MANAGE, true};
    if (!access->readable)
        return question;
    walk_list(access, WHOM_ANYONE, (struct span){0}, false, weigh, &question);
    for (; principal; principal = principal->next)
        if (!principal->link || !link_revoked_ms(access, principal, document))
            walk(node, principal, weigh, &question);
    return question;
}

enum right principal_right(const struct node *node, const struct principal *principal,
                           struct span document)
{
    struct question question = look_up(node, principal, document);
    if (span_begins(document, span_of_text(ACCESS_SYSTEM)))
        return question.operates ? RIGHT_READ : RIGHT_NONE;
    return question.right;
}

uint64_t principal_revoked_ms(const struct node *node, const struct principal *principal,
                              struct span document)
{
    uint64_t last_ms = 0;
    for (; principal && !last_ms; principal = principal->next) {
        struct claims claims = principal_claims(principal);
        last_ms = person_revoked_ms(&node->access, &claims);
        if (!last_ms && principal->link)
            last_ms = link_revoked_ms(&node->access, principal, document);
    }
    return last_ms;
}

uint64_t principal_links_revoked_ms(const struct node *node, struct span pattern)
{
    const struct access *access = &node->access;
    uint64_t last_ms = 0;
    for (uint32_t i = 0; i < access->rule_count && access->rules[i].whom == WHOM_LINKS; i++)
        if (access->rules[i].before_ms > last_ms && matches(access->rules[i].pattern, pattern))
            last_ms = access->rules[i].before_ms;
    return last_ms;
}

struct span principal_name(const struct node *node, const struct principal *principal,
                           struct span document)
{
    struct claims claims = principal_claims(principal);
    bool ended = has_ended(node, principal, &claims) ||
                 (principal->link && link_revoked_ms(&node->access, principal, document));
    return ended ? (struct span){0} : claims.name;
}

bool principal_operates(const struct node *node, const struct principal *principal)
{
    return look_up(node, principal, (struct span){0}).operates;
}

// ----------------------------------------------------------------------------------------- listing

/// A search for the first names after `after` that somebody may see.
struct search {
    struct span after;
    struct span pattern; // the best so far
    bool found;
};

static void consider(void *context, struct grant grant)
{
    struct search *search = context;
    struct span start = {grant.pattern.data, grant.pattern.size - is_open(grant.pattern)};
    struct span after = search->after;
    bool passed = after.size > start.size && after.data[start.size] == 0xff;
    bool ahead = span_compare(start, after) > 0 ||
                 (is_open(grant.pattern) && span_begins(after, start) && !passed);
    if (grant.pattern.size == 0 || grant.right == RIGHT_NONE || grant.right == RIGHT_OPERATE ||
        !ahead)
        return;
    struct span best = {search->pattern.data, search->pattern.size - is_open(search->pattern)};
    int order = search->found ? span_compare(start, best) : -1;
    if (order < 0 || (order == 0 && is_open(grant.pattern))) {
        search->pattern = grant.pattern;
        search->found = true;
    }
}

bool principal_next(const struct node *node, const struct principal *principal, struct span after,
                    struct span *pattern_out)
{
    struct search search = {.after = after};
    if (!node->guard || (principal && principal->all)) {
        consider(&search, (struct grant){span_of_text("*"), RIGHT_MANAGE});
    } else if (node->access.readable) {
        walk_list(&node->access, WHOM_ANYONE, (struct span){0}, false, consider, &search);
        for (; principal; principal = principal->next)
            walk(node, principal, consider, &search);
    }
    *pattern_out = search.pattern;
    return search.found;
}
