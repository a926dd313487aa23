// SPDX-License-Identifier: MIT
// Splits text into the words that the search index has, and finds them in a text again. A word is
// a run of letters and digits, or a symbol. Scripts without spaces have no words in that sense, so
// each of their characters begins a word of two:
//
//   "🔴Müller 会议室"  ->  🔴  muller  会议  议室  室
//
// A query is split in the same way, and each of its words must begin a word of the document. So
// "议", "会议" and "会议室" all match, and the index needs no positions.
// May include: base/, weft/, SQLite.
#ifndef WEFT_IO_SEARCH_WORDS_H
#define WEFT_IO_SEARCH_WORDS_H

#include <sqlite3.h>

#include "base/spans.h"

/// The name under which tables use the tokenizer.
#define WORDS_TOKENIZER "weft"

/// A tokenizer. Only one thread may use it.
struct words {
    struct weft_buffer folded; // one word at a time
};

void words_init(struct words *words);
void words_finish(struct words *words);
/// Offers the tokenizer to tables. `words` must not move or end while the connection is in use.
/// @return An SQLite result code.
int words_register(struct words *words, sqlite3 *db);

/// Receives a word and its place in the text, as in SQLite's xTokenize().
typedef int word_visitor(void *context, int flags, const char *word, int size, int start, int end);

/// Visits the words of a text until `visit` returns anything but SQLITE_OK.
/// @param wanted NULL, or a list from words_split(). Then a run of words that begin with none of
/// these may be visited as the single word " ", whose `flags` say how many more it stands for.
/// @return An SQLite result code.
int words_visit(struct words *words, struct span text, const struct weft_buffer *wanted,
                word_visitor *visit, void *context);

/// Returns whether a word begins with a word of a query. Neither may be empty.
static inline bool word_begins(struct span word, struct span wanted)
{
    return word.data[0] == wanted.data[0] && span_begins(word, wanted); // most need no memcmp()
}

/// Shortens a text so that it has about `count_max` different words at most. A word counts once
/// more for every 64 bytes that it has when it is folded.
/// @return An SQLite result code.
int words_truncate(struct span *text, struct words *words, uint32_t count_max);

/// Appends the words of a query to a list that span_next() reads.
/// @return An SQLite result code.
int words_split(struct weft_buffer *list_out, struct words *words, struct span text);

/// Appends those of the listed words that `text` lacks to another list.
/// @return An SQLite result code.
int words_missing(struct weft_buffer *list_out, struct words *words, struct span text,
                  const struct weft_buffer *list);

/// Appends one line of text around the first of the listed words, with an ellipsis for each end
/// that was cut. It never goes past a form feed. Appends nothing if the text has none of them.
/// @return An SQLite result code.
int words_excerpt(struct weft_buffer *out, struct words *words, struct span text,
                  const struct weft_buffer *list);

#endif
