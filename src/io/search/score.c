// SPDX-License-Identifier: MIT
// Implements io/search/score.h.
#include "io/search/score.h"

#include <string.h>

#include "base/spans.h"

#define USUAL_WORDS 500.0 // shorter texts score alike, so that the latest of them comes first
#define SATURATION 1.2    // BM25's k1
#define LENGTH_SHARE 0.75 // BM25's b

/// Takes the text up to the next double quote, which may be a curly one, and skips that.
static struct span take_until_quote(struct span *rest)
{
    static const char *const quotes[] = {"\"", "“", "”", "„"};
    struct span all = *rest;
    for (size_t at = 0; at < all.size; at++) {
        for (size_t i = 0; i < sizeof(quotes) / sizeof(quotes[0]); i++) {
            size_t end = at + strlen(quotes[i]);
            if (span_begins((struct span){all.data + at, all.size - at}, span_of_text(quotes[i]))) {
                *rest = (struct span){all.data + end, all.size - end};
                return (struct span){all.data, at};
            }
        }
    }
    rest->size = 0;
    return all;
}

int score_query_init(struct score_query *query, struct words *words, struct span text)
{
    *query = (struct score_query){0};
    weft_buffer_init(&query->list, NULL);
    for (bool quoted = false; text.size > 0; quoted = !quoted) {
        size_t at = query->list.size;
        uint32_t first = query->count;
        int code = words_split(&query->list, words, take_until_quote(&text));
        if (code)
            return code;
        for (; at < query->list.size && query->count < SCORE_WORDS_MAX; query->count++) {
            span_next(&query->list, &at);
            query->joined |= (uint32_t)(quoted && query->count > first) << query->count;
        }
    }
    query->phrase_ends = query->joined & ~(query->joined >> 1);
    size_t at = 0;
    for (uint32_t i = 0; i < query->count; i++) // the list no longer moves
        query->words[i] = span_next(&query->list, &at);
    return SQLITE_OK;
}

void score_query_finish(struct score_query *query)
{
    weft_buffer_finish(&query->list);
}

struct counting {
    const struct score_query *query;
    uint32_t length;                  // in words
    uint32_t halves[SCORE_WORDS_MAX]; // 2 for each whole word, 1 for each that it only begins
    uint32_t pairs[SCORE_WORDS_MAX];  // how often it follows the query's word before it
    uint32_t previous;                // the words that the text's previous word matched
    uint32_t continued;               // the words up to which a phrase matches here
    uint32_t found;                   // all that were ever in `continued`
};

static int count_word(void *context, int flags, const char *word, int size, int start, int end)
{
    struct counting *counting = context;
    const struct score_query *query = counting->query;
    struct span found = {(const uint8_t *)word, (size_t)size};
    uint32_t begun = 0;
    uint32_t whole = 0;
    (void)start;
    (void)end;
    for (uint32_t i = 0; i < query->count; i++) {
        if (!word_begins(found, query->words[i]))
            continue;
        bool is_whole = found.size == query->words[i].size;
        begun |= 1U << i;
        whole |= (uint32_t)is_whole << i;
        counting->halves[i] += 1U + is_whole;
        counting->pairs[i] += (counting->previous << 1 >> i) & 1U;
    }
    // Only the last word of a phrase may be incomplete, as it is while somebody types it.
    counting->continued =
        (counting->continued << 1 | ~query->joined) & (whole | (begun & query->phrase_ends));
    counting->found |= counting->continued;
    counting->previous = begun;
    counting->length += 1 + (uint32_t)flags;
    return SQLITE_OK;
}

int score_text(struct score *score_out, struct words *words, const struct score_query *query,
               struct span text)
{
    struct counting counting = {.query = query};
    int code = words_visit(words, text, &query->list, count_word, &counting);
    if (code)
        return code;
    double length = counting.length > USUAL_WORDS ? counting.length / USUAL_WORDS : 1;
    double half_way = SATURATION * (1 - LENGTH_SHARE + LENGTH_SHARE * length);
    double sum = 0;
    for (uint32_t i = 0; i < query->count; i++) {
        sum += counting.halves[i] / (counting.halves[i] + 2 * half_way);
        sum += 2 * counting.pairs[i] / (counting.pairs[i] + half_way);
    }
    *score_out = (struct score){sum / (3 * query->count - 2), counting.found & query->phrase_ends};
    return SQLITE_OK;
}
