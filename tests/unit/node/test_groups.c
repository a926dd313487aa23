// SPDX-License-Identifier: MIT
// People in many groups: what their lists and streams contain, and what they cost.
#include <stdio.h>
#include <string.h>

#include <criterion/criterion.h>

#include "base/spans.h"
#include "node/access/principal.h"
#include "rig_access.h"

TestSuite(groups, .fini = rig_finish_all);

#define IN_SIX "17 group:0 group:1 group:2 group:3 group:4 group:5 issued:5"

static uint64_t searches; // in the access list

const struct rule *__real_rules_next_prefix(struct rule_range *range, struct span name);
const struct rule *__wrap_rules_next_prefix(struct rule_range *range, struct span name);
const struct rule *__wrap_rules_next_prefix(struct rule_range *range, struct span name)
{
    searches++;
    return __real_rules_next_prefix(range, name);
}

static void grant_group(struct rig *rig, uint32_t number, enum right right, const char *pattern)
{
    char who[32];
    snprintf(who, sizeof(who), "group:%u", number);
    cr_assert_eq(grant(rig, who, right, pattern), 200);
}

static uint64_t cost_of_list(struct rig *rig, const char *credential)
{
    struct request_params list = {.endpoint = &endpoint_list_documents, .sort = SORT_BY_CHANGE};
    searches = 0;
    cr_assert_eq(submit_as(rig, credential, list), 200);
    cr_assert_not_null(strstr(rig->response.body, "ours/4"));
    return searches;
}

Test(groups, a_list_costs_no_more_with_each_group)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    for (uint32_t i = 0; i < 6; i++)
        grant_group(rig, i, RIGHT_READ, "ours/*");
    rig_put_many(rig, "ours/", 5, "text", MANAGER);
    rig_put_many(rig, "theirs/", 200, "text", MANAGER);
    uint64_t in_one = cost_of_list(rig, "17 group:0");
    cr_expect_lt(cost_of_list(rig, IN_SIX), in_one * 5 / 4);
}

static struct principal *verify(struct rig *rig, const char *credential)
{
    struct principal *principal;
    struct span text = rig_text(credential);
    cr_assert_eq(principal_verify(rig->node, &principal, &text, 1), VERDICT_VALID);
    return principal;
}

static const char *const patterns[] = {"a", "a*", "ab", "ab*", "abc", "b", "b*", "ba", "c1", "d*"};
#define PATTERN_COUNT (sizeof(patterns) / sizeof(patterns[0]))

static void expect_alike(const struct node *node, const struct principal *a,
                         const struct principal *b)
{
    bool alike = true;
    for (size_t i = 0; i < PATTERN_COUNT; i++) {
        struct span name = span_of_text(patterns[i]);
        struct span next[2];
        alike &= principal_right(node, a, name) == principal_right(node, b, name);
        for (enum right least = RIGHT_VIEW; least <= RIGHT_MANAGE; least++)
            alike &= principal_next(node, a, least, name, &next[0]) ==
                         principal_next(node, b, least, name, &next[1]) &&
                     span_equal(next[0], next[1]);
    }
    cr_assert(alike);
}

Test(groups, preparing_changes_no_right_whatever_happens_to_the_list)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct principal *plain = verify(rig, IN_SIX " read:ba");
    struct principal *prepared = verify(rig, IN_SIX " read:ba");
    uint32_t random = 1;
    for (uint32_t i = 0; i < 200; i++) {
        char name[16];
        random = random * 1664525U + 1013904223U;
        snprintf(name, sizeof(name), "c%u", i);
        if (i % 2)
            grant_group(rig, 0, RIGHT_READ, name); // until they are too many to merge
        else
            grant_group(rig, (random >> 8) % 7, (enum right)((random >> 16) % RIGHT_OPERATE),
                        patterns[(random >> 24) % PATTERN_COUNT]);
        expect_alike(rig->node, plain, prepared);
        principal_prepare(rig->node, prepared);
        expect_alike(rig->node, plain, prepared);
    }
    cr_assert_eq(revoke(rig, "17"), 200);
    for (int i = 0; i < 2; i++, principal_prepare(rig->node, prepared))
        cr_expect_eq(principal_right(rig->node, prepared, rig_text("ba")), RIGHT_NONE);
    principal_release(rig->node, plain);
    principal_release(rig->node, prepared);
}

Test(groups, a_shortage_limits_what_preparing_copies_and_changes_no_right)
{
    enum { GROUPS = 16, GRANTS = 64 };
    struct rig *rig = rig_start_guarded("a", NULL);
    char credential[256] = "17";
    rig->gauge.limit_bytes = 1 << 30;
    rig_restart(rig);
    for (uint32_t group = 0; group < GROUPS; group++) {
        sprintf(credential + strlen(credential), " group:%u", group);
        grant_group(rig, group, RIGHT_READ, patterns[group * PATTERN_COUNT / GROUPS]);
        for (uint32_t i = 1; i < GRANTS; i++) {
            char name[16];
            snprintf(name, sizeof(name), "e%u", i);
            grant_group(rig, group, RIGHT_READ, name);
        }
    }

    // The first one notices the shortage, without a tick.
    struct principal *first = verify(rig, credential);
    struct principal *second = verify(rig, credential);
    rig->used_bytes = 600 << 20;
    size_t before = rig->memory.used;
    principal_prepare(rig->node, first);
    size_t between = rig->memory.used;
    principal_prepare(rig->node, second);
    cr_assert_lt(rig->memory.used - between, (between - before) * 2 / 3);
    expect_alike(rig->node, first, second);
    principal_release(rig->node, first);
    principal_release(rig->node, second);
}

Test(groups, a_grant_to_view_hides_no_later_grant_to_read)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    struct span pattern;
    grant_group(rig, 0, RIGHT_VIEW, "a*");
    grant_group(rig, 0, RIGHT_READ, "b*");
    struct principal *principal = verify(rig, IN_SIX);
    cr_expect(principal_next(rig->node, principal, RIGHT_READ, rig_text(""), &pattern) &&
              span_is(pattern, "b*"));
    principal_release(rig->node, principal);
}

Test(groups, a_stream_skips_the_documents_of_others)
{
    struct rig *rig = rig_start_guarded("a", NULL);
    grant_group(rig, 0, RIGHT_VIEW, "a20");
    grant_group(rig, 1, RIGHT_VIEW, "b*");
    rig_put_many(rig, "a", 300, "text", MANAGER);
    rig_put_many(rig, "b", 2, "text", MANAGER);
    rig_put_many(rig, "c", 300, "text", MANAGER);
    searches = 0;
    cr_assert_eq(call_as(rig, IN_SIX, &endpoint_watch_changes, ""), 200);
    rig_wait(rig, 300);
    cr_assert_eq(rig->streamed.count, 1);
    static const char names[] = "[\"a20\",\"b0\",\"b1\"]";
    cr_expect_not_null(
        memmem(rig->streamed.items[0].data, rig->streamed.items[0].size, names, strlen(names)));
    cr_expect_lt(searches, 100);
}
