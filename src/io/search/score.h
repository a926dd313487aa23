// SPDX-License-Identifier: MIT
// Scores how well one text fits a query, and checks the query's phrases in it. This is BM25 without
// the statistics of other documents, which would tell people about texts that they may not see.
// Two words that follow each other as in the query count as much again.
// May include: base/, io/search/words.h.
#ifndef WEFT_IO_SEARCH_SCORE_H
#define WEFT_IO_SEARCH_SCORE_H

#include "io/search/words.h"

/// Further words of a query must occur, but don't count for the score or in phrases.
#define SCORE_WORDS_MAX 32U

/// The words of a query. In the masks, bit i stands for word i.
struct score_query {
    struct weft_buffer list; // of all words, for span_next()
    struct span words[SCORE_WORDS_MAX];
    uint32_t count;
    uint32_t joined;      // words that must directly follow the one before
    uint32_t phrase_ends; // the last words of all phrases
};

struct score {
    double value;     // from 0 to 1
    uint32_t phrases; // the bits of `phrase_ends` whose phrases the text has
};

/// Splits a query. Words between double quotes are a phrase.
/// @param query Must be finished with score_query_finish(), also after an error.
/// @return An SQLite result code.
int score_query_init(struct score_query *query, struct words *words, struct span text);
void score_query_finish(struct score_query *query);

/// @return An SQLite result code. Cost: O(text x words of the query).
int score_text(struct score *score_out, struct words *words, const struct score_query *query,
               struct span text);

#endif
