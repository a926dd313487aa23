// SPDX-License-Identifier: MIT
// Searches for the document that makes a node do the most work for each byte that was sent.
//
//     cost [MILLIONS OF STEPS [SEED [CANDIDATE]]]
//
// A candidate is a few rules, each of which repeats one kind of operation. They are applied as a
// node would, and then each task runs on the result. A step is a basic block of weft's own code, so
// a seed gives the same result on any machine. The search keeps the most expensive candidate of
// each task, and mutates it. Work that grows faster than the input soon exceeds a task's limit.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <weft/weft.h>

#include "base/endian.h"
#include "base/varint.h"
#include "codec/forks.h"
#include "codec/rich_notes.h"
#include "node/requests/search_tags.h"
#include "node/storage/listing_summary.h"
#include "rich/formats/format.h"
#include "tests/support/deltas.h"

enum {
    RULES = 5,
    INPUT_BYTES = 96 << 10,
    FREE_BYTES = 16 << 10, // are added to the input, so that small ones do not win
    ATOMS_MAX = INPUT_BYTES,
    RESPONSE_BYTES = 32 << 20,
    RECORDER = 999,
    SHARED_STRINGS_MAX = 8,
    NEAR_ATOMS = 63, // as far as a mark with $exact reaches
};

enum task { APPLY, LOAD, SUMMARIZE, AUTHORS, COMMENTS, RENDER, INDEX, RENEW, RESTORE, TASKS };

static const struct {
    const char *name;
    uint64_t steps_per_byte_max;
} tasks[] = {{"apply", 1000},   {"load", 1000},     {"summarize", 1000},
             {"authors", 1000}, {"comments", 1000}, {"render", 30000},
             {"index", 1000},   {"renew", 10000},   {"restore", 1000}};

// ----------------------------------------------------------------------------------------- grammar

enum operation { INSERT, DELETE, UNDELETE, NAME, RECEIPT, NOTE, COMMENT, OPERATIONS };
enum pool { ELEMENTS, DELETES, BOXES, THREADS, RECEIPTS, NOTES, POOLS };
enum order { FIRST, LAST, ASCENDING, DESCENDING, RANDOM, NEAR, ORDERS };

static const char *const keys[] = {
    "$type",   "$parent",  "$shape", "$order", "$column",  "$from",  "$to",       "body",
    "removed", "resolved", "bold",   "link",   "colspan",  "$shown", "insertion", "$gone",
    "$moved",  "$last",    "$exact", "$until", "$content", "data",   "id"};
static const char *const values[] = {"true",
                                     "{}",
                                     "4",
                                     "\"paragraph\"",
                                     "\"heading\"",
                                     "\"bulletList\"",
                                     "\"listItem\"",
                                     "\"table\"",
                                     "\"row\"",
                                     "\"column\"",
                                     "\"cell\"",
                                     "\"blockquote\"",
                                     "false",
                                     "\"pre\"",
                                     "\"$end\"",
                                     "\"mention\"",
                                     "{\"mentions\":{\"0123456789abcdef0123456789abcdef\":0}}"};

enum { NEW_KEY = sizeof(keys) / sizeof(*keys), KEYS };
enum {
    FIRST_ATOM = sizeof(values) / sizeof(*values), // refers to one of the rule's three atoms
    PREVIOUS_NOTE = FIRST_ATOM + 3,
    NEW_VALUE,
    LONG_VALUE,
    VALUES
};

enum gene {
    OPERATION,
    WEIGHT,   // its share of the input is 3 to this power
    TOGETHER, // with 1, it alternates with the next rule
    AGENT,    // 0: a new one each time
    SENDER,   // 0 in the first rule: there are no receipts, as without access control
    FORM,
    POOL, // from which its first atom is
    ORDER,
    OTHER_POOL, // the same for its second atom
    OTHER_ORDER,
    THIRD_ORDER, // its third atom is an element
    LENGTH,      // 4 to this power
    KEY,
    VALUE,
    MORE,     // a note has 3 to this power pairs
    MORE_KEY, // of all but the first
    MORE_VALUE,
    GENES
};

static const uint8_t gene_ends[GENES] = {OPERATIONS, 5,      2,     4,      3,      5,
                                         POOLS,      ORDERS, POOLS, ORDERS, ORDERS, 6,
                                         KEYS,       VALUES, 5,     KEYS,   VALUES};
static const uint32_t powers_of_three[] = {1, 3, 9, 27, 81};
static const char digits[] = "0123456789abcdefghijklmnopqrstuvwxyz";

struct candidate {
    uint8_t rules[RULES][GENES];
};

static uint32_t draw(uint64_t *state, uint32_t end)
{
    *state = *state * 6364136223846793005U + 1442695040888963407U;
    return (uint32_t)(*state >> 33) % end;
}

// ---------------------------------------------------------------------------------------- counting

static uint64_t steps;
static uint64_t deadline = UINT64_MAX;
static enum task task;
static const struct candidate *running;

static void print_candidate(const struct candidate *candidate)
{
    for (int i = 0; i < RULES; i++)
        for (int gene = 0; gene < GENES; gene++)
            printf("%s%c", gene == 0 ? " " : "", digits[candidate->rules[i][gene]]);
    printf("\n");
}

void __sanitizer_cov_trace_pc(void);
void __sanitizer_cov_trace_pc(void)
{
    if (++steps <= deadline)
        return;
    printf("%s: more than %" PRIu64 " steps for each byte, with", tasks[task].name,
           tasks[task].steps_per_byte_max);
    print_candidate(running);
    exit(EXIT_FAILURE);
}

static void require(bool condition, const char *what)
{
    if (condition)
        return;
    printf("%s failed, with", what);
    print_candidate(running);
    exit(EXIT_FAILURE);
}

// ---------------------------------------------------------------------------------------- building

struct builder {
    struct weft_doc *doc;
    bool has_receipts;
    uint64_t random;
    uint64_t lamport;
    uint64_t bytes; // that were sent
    uint32_t turn;  // counts the operations
    struct weft_id atoms[POOLS][ATOMS_MAX];
    uint32_t counts[POOLS];
    uint32_t picked;                        // the place of the last atom in its pool
    uint32_t strings;                       // that the run has spelled out
    const char *shared[SHARED_STRINGS_MAX]; // the first of them; NULL if it is not constant
    struct weft_buffer payload;
    struct weft_buffer delta;
};

static struct weft_id pick(struct builder *builder, enum pool pool, enum order order)
{
    uint32_t count = builder->counts[pool];
    if (count == 0)
        return WEFT_ID_ROOT;
    const uint32_t places[] = {0,
                               count - 1,
                               builder->turn % count,
                               count - 1 - builder->turn % count,
                               draw(&builder->random, count),
                               (builder->picked + NEAR_ATOMS) % count};
    builder->picked = places[order];
    return builder->atoms[pool][builder->picked];
}

static void put(struct builder *builder, const void *bytes, size_t size)
{
    require(weft_buffer_append(&builder->payload, bytes, size) == WEFT_OK, "allocating");
}

static void put_number(struct builder *builder, uint64_t number)
{
    uint8_t bytes[VARINT_SIZE_MAX];
    put(builder, bytes, varint_put(bytes, number));
}

/// @param is_constant Whether later notes of the run may share the string.
static void put_string(struct builder *builder, const char *text, bool is_constant)
{
    uint32_t word = notes_find_word(span_of_text(text));
    word = word < NOTES_TABLE_COUNT ? word : UINT32_MAX;
    for (uint32_t i = 0; i < builder->strings && i < SHARED_STRINGS_MAX; i++)
        word = builder->shared[i] == text ? NOTES_TABLE_COUNT + i : word;
    put_number(builder, word < UINT32_MAX ? word << 1 | 1 : strlen(text) << 1);
    if (word < UINT32_MAX)
        return;
    put(builder, text, strlen(text));
    if (builder->strings++ < SHARED_STRINGS_MAX)
        builder->shared[builder->strings - 1] = is_constant ? text : NULL;
}

static void put_pair(struct builder *builder, uint8_t key, uint8_t value, uint32_t note)
{
    static char long_value[3001];
    char fresh[32];
    snprintf(fresh, sizeof(fresh), "%u%u", builder->turn + 1, builder->strings);
    put_string(builder, key < NEW_KEY ? keys[key] : fresh, key < NEW_KEY);
    put_number(builder, value >= FIRST_ATOM && value < NEW_VALUE ? WEFT_RICH_REF : WEFT_RICH_JSON);
    if (value < FIRST_ATOM)
        put_string(builder, values[value], true);
    else if (value < PREVIOUS_NOTE)
        put_number(builder, (uint64_t)(value - FIRST_ATOM) << 1);
    else if (value == PREVIOUS_NOTE)
        put_number(builder, note > 0 ? 3 : 2);
    else if (value == NEW_VALUE)
        put_string(builder, fresh, false);
    else
        put_string(builder, memset(long_value, '1', sizeof(long_value) - 1), true);
}

static void put_notes(struct builder *builder, const uint8_t *rule, uint32_t count)
{
    uint8_t form = rule[FORM] % 4;
    uint32_t pairs = powers_of_three[rule[MORE]];
    builder->strings = 0;
    for (uint32_t note = 0; note < count; note++) {
        put(builder, &form, 1);
        for (uint32_t ref = 0; ref < notes_ref_count(form); ref++)
            put_number(builder, ref << 1);
        if (form == WEFT_NOTE_CANCEL)
            continue;
        put_number(builder, pairs);
        put_pair(builder, rule[KEY], rule[VALUE], note);
        for (uint32_t pair = 1; pair < pairs; pair++)
            put_pair(builder, rule[MORE_KEY], rule[MORE_VALUE], note);
    }
}

/// Completes a run as a rule says, and returns the pool for its atoms.
static enum pool compose(struct builder *builder, struct weft_run *run, const uint8_t *rule)
{
    static const char *const texts[] = {"x", "\n", WEFT_RICH_EMBED, "*", " "};
    struct weft_id names[3];
    names[0] = pick(builder, rule[POOL], rule[ORDER]);
    names[1] = pick(builder, rule[OTHER_POOL], rule[OTHER_ORDER]);
    names[2] = pick(builder, ELEMENTS, rule[THIRD_ORDER]);
    uint8_t body[1 + WEFT_PERSON_BYTES + 9] = {rule[FORM], rule[VALUE] % 4};
    if (rule[OPERATION] >= RECEIPT)
        require(!payload_refs_encode(&builder->payload, (struct weft_id){run->agent, run->seq},
                                     names, rule[OPERATION] == RECEIPT ? 2 : 3),
                "allocating");
    switch (rule[OPERATION]) {
    case INSERT:
        run->target = pick(builder, ELEMENTS, rule[ORDER]);
        run->left = rule[KEY] & 1 && run->target.agent != 0;
        for (uint32_t i = 0; i < run->length; i++)
            put(builder, texts[rule[FORM]], strlen(texts[rule[FORM]]));
        return ELEMENTS;
    case DELETE:
        run->target = pick(builder, ELEMENTS, rule[ORDER]);
        return DELETES;
    case UNDELETE:
        run->target = pick(builder, DELETES, rule[ORDER]);
        for (uint32_t i = 0; i < run->length; i++)
            put(builder, texts[rule[FORM]], strlen(texts[rule[FORM]]));
        return NOTES;
    case NAME:
        run->length = 1;
        endian_put_u64(body, rule[FORM] & 1 ? names[0].agent : run->agent);
        body[8] = 'A' + rule[VALUE];
        put(builder, body, 9);
        return NOTES;
    case RECEIPT:
        run->length = 1;
        put(builder, body, sizeof(body) - (rule[FORM] < 2 ? 9 : 0));
        return RECEIPTS;
    default:
        put_notes(builder, rule, run->length);
        return rule[FORM] % 4 != WEFT_NOTE_NEW ? NOTES : rule[OPERATION] == NOTE ? BOXES : THREADS;
    }
}

/// Sends one run. Only what the node does with it is counted.
/// @return The steps.
static uint64_t send(struct builder *builder, const uint8_t *rule)
{
    static const uint8_t kinds[] = {WEFT_RUN_INSERT,  WEFT_RUN_DELETE,  WEFT_RUN_UNDELETE,
                                    WEFT_RUN_AUTHOR,  WEFT_RUN_RECEIPT, WEFT_RUN_NOTES,
                                    WEFT_RUN_COMMENTS};
    struct weft_doc *doc = builder->doc;
    struct weft_run run = {.kind = kinds[rule[OPERATION]],
                           .length = 1U << 2 * rule[LENGTH],
                           .agent = rule[AGENT] ? rule[AGENT] : 1000 + builder->turn,
                           .lamport = builder->lamport,
                           .target = WEFT_ID_ROOT};
    struct weft_sender sender = {.person = {rule[SENDER]}, .recorder = {.agent = RECORDER}};
    struct weft_apply_result result = {0};
    struct weft_recorded recorded;
    struct weft_id at;
    run.seq = weft_doc_next_seq(doc, run.agent);
    builder->payload.size = builder->delta.size = 0;
    enum pool pool = compose(builder, &run, rule);
    run.text = builder->payload.data;
    run.text_size = builder->payload.size;
    delta_of_runs(&builder->delta, &run, 1);
    builder->bytes += builder->delta.size;
    builder->lamport += run.length + 2; // for its receipts
    builder->turn++;
    uint64_t before = steps;
    struct weft_mark since = weft_doc_mark(doc);
    const struct weft_buffer *delta = &builder->delta;
    if (weft_doc_check_delta(&at, doc, NULL, 0, delta->data, delta->size) == WEFT_OK &&
        weft_doc_apply(&result, doc, WEFT_APPLY_STRICT, delta->data, delta->size) == WEFT_OK &&
        builder->has_receipts)
        require(weft_doc_record_sender(&recorded, doc, since, &sender) == WEFT_OK, "recording");
    for (uint32_t i = 0; i < result.atoms_applied && builder->counts[pool] < ATOMS_MAX; i++)
        builder->atoms[pool][builder->counts[pool]++] = (struct weft_id){run.agent, run.seq + i};
    return steps - before;
}

static uint32_t weight_of(const uint8_t *rule)
{
    return powers_of_three[rule[WEIGHT]];
}

/// Builds the document of a candidate, and returns the steps for applying its operations.
static uint64_t build(struct builder *builder, const struct candidate *candidate)
{
    static const uint8_t first_line[GENES] = {[AGENT] = 1, [SENDER] = 1, [LENGTH] = 1};
    uint32_t total = 0;
    memset(builder->counts, 0, sizeof(builder->counts));
    builder->random = builder->bytes = builder->turn = builder->picked = 0;
    builder->lamport = 1;
    builder->has_receipts = candidate->rules[0][SENDER] != 0;
    require(weft_doc_create(&builder->doc, NULL) == WEFT_OK, "creating");
    uint64_t spent = send(builder, first_line);
    for (int i = 0; i < RULES; i++)
        total += weight_of(candidate->rules[i]);
    for (int first = 0, end; first < RULES; first = end) {
        uint32_t weight = weight_of(candidate->rules[first]);
        for (end = first + 1; end < RULES && candidate->rules[end - 1][TOGETHER]; end++)
            weight += weight_of(candidate->rules[end]);
        for (uint64_t goal = builder->bytes + INPUT_BYTES * weight / total; builder->bytes < goal;)
            for (int i = first; i < end; i++)
                spent += send(builder, candidate->rules[i]);
    }
    return spent;
}

// ------------------------------------------------------------------------------------------- tasks

static bool skip_author(void *context, const struct weft_author *author)
{
    (void)context, (void)author;
    return true;
}

static bool find_author_of_run(void *context, const struct weft_run *run)
{
    struct weft_author author;
    return !weft_doc_find_author(&author, context, (struct weft_id){run->agent, run->seq});
}

static bool find_author_of_comment(void *context, const struct weft_rich_comment *comment)
{
    struct weft_author author;
    return !weft_doc_find_author(&author, context, comment->id);
}

/// Replaces a document with one that is loaded from its snapshot, and so has no indexes.
static void reload(struct weft_doc **doc)
{
    struct weft_buffer parts[3];
    for (int i = 0; i < 3; i++)
        weft_buffer_init(&parts[i], NULL);
    require(weft_doc_snapshot(&parts[0], &parts[1], &parts[2], *doc) == WEFT_OK, "saving");
    weft_doc_destroy(*doc);
    struct weft_snapshot snapshot = {parts[0].data, parts[0].size, parts[1].data,
                                     parts[1].size, parts[2].data, parts[2].size};
    require(weft_doc_load(doc, &snapshot, NULL) == WEFT_OK, "loading");
    for (int i = 0; i < 3; i++)
        weft_buffer_finish(&parts[i]);
}

static void run_task(struct builder *builder)
{
    struct weft_doc *doc = builder->doc;
    struct weft_buffer *out = &builder->payload;
    struct weft_doc *copy = NULL;
    struct times times;
    uint32_t left_out;
    enum weft_status status = WEFT_OK;
    out->size = 0;
    if (task == LOAD) {
        reload(&builder->doc);
    } else if (task == SUMMARIZE) {
        times_init(&times, NULL);
        status = times_record(&times, UINT64_MAX, 0, 1, 1);
        summary_of((struct span){NULL, 0}, doc, &times);
        times_finish(&times);
    } else if (task == AUTHORS) {
        weft_doc_visit_runs(doc, find_author_of_run, doc);
        status = weft_doc_visit_authors(doc, skip_author, NULL);
    } else if (task == COMMENTS) {
        status = weft_rich_comments(doc, WEFT_SCALARS, find_author_of_comment, doc);
    } else if (task == RENDER) {
        for (int format = DOC_FORMAT_MARKDOWN; format < DOC_FORMAT_COUNT; format++, out->size = 0) {
            status = format_write(out, doc, (enum doc_format)format, RESPONSE_BYTES);
            require(status == WEFT_OK || status == WEFT_LIMIT, "rendering");
        }
        status = WEFT_OK;
    } else if (task == INDEX) {
        status = format_write_accepted(out, doc, weft_doc_length(doc, WEFT_SCALARS), UINT64_MAX);
        struct weft_buffer *tags = &builder->delta;
        tags->size = 0;
        status = status ? status : search_tags_of(tags, doc, (struct span){0}, span_of_buffer(out));
    } else if (task == RESTORE) {
        require(weft_doc_version_after(out, doc, weft_doc_stats(doc).atoms / 2) == WEFT_OK &&
                    weft_doc_set_agent(doc, RECORDER) == WEFT_OK,
                "finding a version");
        status = weft_doc_restore(doc, out->data, out->size);
        status = status == WEFT_LIMIT ? WEFT_OK : status;
    } else {
        require(weft_doc_create(&copy, NULL) == WEFT_OK, "creating");
        status = weft_rich_copy_trimmed(&left_out, copy, doc);
        weft_doc_destroy(copy);
    }
    if (status != WEFT_OK)
        printf("%s: ", weft_status_text(status));
    require(status == WEFT_OK, tasks[task].name);
}

// --------------------------------------------------------------------------------------- searching

struct champion {
    struct candidate candidate;
    uint64_t steps_per_byte;
    uint64_t spent; // on its mutations
};

/// Runs all tasks on a candidate, and lets it replace the champions that are no more expensive.
static void try(struct champion champions[TASKS], const struct candidate *candidate)
{
    static struct builder builder;
    running = candidate;
    weft_buffer_init(&builder.payload, NULL);
    weft_buffer_init(&builder.delta, NULL);
    builder.bytes = INPUT_BYTES;
    for (task = APPLY; task < TASKS; task++) {
        uint64_t spent = steps;
        deadline = steps + tasks[task].steps_per_byte_max * (builder.bytes + FREE_BYTES);
        if (task != APPLY)
            run_task(&builder);
        spent = task == APPLY ? build(&builder, candidate) : steps - spent;
        deadline = UINT64_MAX;
        uint64_t steps_per_byte = spent / (builder.bytes + FREE_BYTES);
        if (steps_per_byte >= champions[task].steps_per_byte)
            champions[task] = (struct champion){*candidate, steps_per_byte, champions[task].spent};
    }
    weft_doc_destroy(builder.doc);
    weft_buffer_finish(&builder.delta);
    weft_buffer_finish(&builder.payload);
}

static void mutate(struct candidate *candidate, uint64_t *random)
{
    for (uint32_t left = 1 + draw(random, 4); left > 0; left--) {
        uint8_t *rule = candidate->rules[draw(random, RULES)];
        uint32_t choice = draw(random, GENES + 4);
        if (choice == GENES)
            memmove(rule, candidate->rules[draw(random, RULES)], GENES);
        for (uint32_t gene = 0; gene < GENES; gene++)
            if (choice == gene || choice > GENES)
                rule[gene] = (uint8_t)draw(random, gene_ends[gene]);
    }
}

/// Reads a candidate as print_candidate() writes it.
static struct candidate parse(const char *text)
{
    struct candidate candidate;
    for (int i = 0; i < RULES; i++, text++)
        for (int gene = 0; gene < GENES; gene++, text++)
            candidate.rules[i][gene] = (uint8_t)(strchr(digits, *text) - digits);
    return candidate;
}

// The search starts from these.
static const char *const seeds[] = {
    // typing
    "00111000000000000 00111000000000000 00111000000000000 00111000000000000 00111000000000000",
    // forged receipts
    "00011000000000000 43022000000001000 44032000000002000 00011000000000000 00011000000000000",
    // comments that share a string
    "00112003030000000 6402200000057m000 00011000000000000 00011000000000000 00011000000000000",
    // comments on text that was moved very often
    "00011001000300000 10011000000300000 540112000553gj000 6402100005035h16i 00011000000000000",
    // the same with long moves, in which each end of a comment must be searched for
    "000111010013000ic 1001104000530m3g0 510122000453gj400 6403100005035h16i 00012000000000000",
    // embeds, whose positions in bytes take long to find
    "500004002424a31bm 0310125121558j3a5 2112244553302446k 301214010103i20h2 040301400422mk4a4",
    // exact marks with many pairs, on elements that others are between
    "00011001000300000 01021002000000000 540112000502i03a0 00011000000000000 00011000000000000",
    // removed lines that refer to each other
    "03011101000100000 540111020000fj000 13011002000000000 02021004000000000 00011000000000000",
    // the same rows of a short document, deleted again and again
    "030124235051a000d 400301220002hd35c 140122534025kk2bk 010022323250ah4a9 301100430024la0be",
    // comments behind a replacement that has many rows
    "10011000000000000 03011000000010000 6402100005035h16i 00011000000000000 00011000000000000",
};

int main(int argc, char **argv)
{
    static struct champion champions[TASKS];
    uint64_t budget = 1000000 * (argc > 1 ? strtoull(argv[1], NULL, 10) : 1000);
    uint64_t random = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    uint32_t tried = 0;
    for (size_t i = 0; i < (argc > 3 ? 1 : sizeof(seeds) / sizeof(*seeds)); i++) {
        struct candidate candidate = parse(argc > 3 ? argv[3] : seeds[i]);
        try(champions, &candidate);
    }
    for (; steps < budget; tried++) {
        struct champion *parent = champions; // each task gets the same share of the steps
        for (int i = 0; i < TASKS; i++)
            parent = champions[i].spent < parent->spent ? &champions[i] : parent;
        struct candidate candidate = parent->candidate;
        uint64_t before = steps;
        for (uint32_t left = draw(&random, 8) == 0 ? 20 : 1; left > 0; left--)
            mutate(&candidate, &random);
        try(champions, &candidate);
        parent->spent += steps - before;
    }
    printf("%u candidates; the most steps for each byte:\n", tried);
    for (int i = 0; i < TASKS; i++) {
        printf("%-10s %6" PRIu64 " ", tasks[i].name, champions[i].steps_per_byte);
        print_candidate(&champions[i].candidate);
    }
    return steps > 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
