// SPDX-License-Identifier: MIT
// weft search: asks a node's index, or reads every text of another source.
#include <stdio.h>
#include <string.h>

#include "io/search/words.h"
#include "programs/cli/arguments.h"
#include "programs/cli/output.h"
#include "programs/cli/source/remote_http.h"
#include "programs/cli/source/shards.h"
#include "programs/cli/source/source.h"

static int search_row(void *context, json_t *row)
{
    output_row(context,
               json_pack("{s:O, s:O*, s:O*, s:O*}", "document", json_object_get(row, "name"),
                         "title", json_object_get(row, "title"), "trashed",
                         json_object_get(row, "trashed"), "excerpt",
                         json_object_get(row, "excerpt")));
    return EXIT_OK;
}

static void add_name(void *context, const struct source_document *document)
{
    if (!slot_is_shared(span_of_text(document->name)))
        json_array_append_new(context, json_pack("[sso*]", document->name, document->title,
                                                 document->trashed ? json_true() : NULL));
}

/// Prints a row for a document that has all the words.
/// @return An SQLite result code.
static int match_text(struct output *output, struct words *words, const struct weft_buffer *wanted,
                      const json_t *document, struct span text)
{
    const char *title = json_string_value(json_array_get(document, 1));
    struct weft_buffer lists[3]; // not in the title; in neither; an excerpt
    for (size_t i = 0; i < 3; i++)
        weft_buffer_init(&lists[i], NULL);
    int result = words_missing(&lists[0], words, span_of_text(title), wanted);
    result = result ? result : words_missing(&lists[1], words, text, &lists[0]);
    if (result == SQLITE_OK && lists[1].size == 0) {
        result = words_excerpt(&lists[2], words, text, wanted);
        output_row(output,
                   json_pack("{s:O, s:s, s:O*, s:o}", "document", json_array_get(document, 0),
                             "title", title, "trashed", json_array_get(document, 2), "excerpt",
                             output_text(span_of_buffer(&lists[2]))));
    }
    for (size_t i = 0; i < 3; i++)
        weft_buffer_finish(&lists[i]);
    return result;
}

/// Reads what a node would put into its index.
static int read_searched(struct weft_buffer *out, struct source *source, const char *name)
{
    struct weft_doc *doc = NULL;
    int code = source_doc(source, name, &doc);
    if (code == EXIT_OK)
        code = print_status_error(
            format_write_searched(out, doc, weft_doc_length(doc, WEFT_SCALARS), UINT64_MAX));
    weft_doc_destroy(doc);
    return code;
}

/// Searches without a node and its index, by reading every text.
static int search_texts(struct output *output, const char *place, const char *query)
{
    struct source source;
    struct words words;
    struct weft_buffer wanted;
    struct weft_buffer text;
    json_t *documents = json_array();
    weft_buffer_init(&wanted, NULL);
    weft_buffer_init(&text, NULL);
    int code = source_open(&source, place);
    code = code ? code : source_list(&source, "", add_name, documents);
    words_init(&words);
    int result = words_split(&wanted, &words, span_of_text(query));
    for (size_t i = 0; !result && wanted.size > 0 && i < json_array_size(documents); i++) {
        const json_t *document = json_array_get(documents, i);
        text.size = 0;
        int text_code =
            read_searched(&text, &source, json_string_value(json_array_get(document, 0)));
        code = text_code ? text_code : code;
        result = match_text(output, &words, &wanted, document, span_of_buffer(&text));
    }
    words_finish(&words);
    json_decref(documents);
    weft_buffer_finish(&wanted);
    weft_buffer_finish(&text);
    source_close(&source);
    return result ? print_error(EXIT_REFUSED, "cannot search: %s", sqlite3_errstr(result)) : code;
}

static int run_search(const struct arguments *arguments)
{
    static const char *const columns[] = {"document", "title", "excerpt", NULL};
    char words[LIST_SEARCH_BYTES_MAX + 2] = "";
    struct remote remote;
    struct output output;
    struct shards_list list = {.path = "/v1/docs?limit=1000&search=",
                               .value = words,
                               .subject = "search",
                               .rows = "documents",
                               .name = "name",
                               .order = SHARDS_BY_RANK,
                               .visit = search_row,
                               .context = &output};
    const char *gap = list.gap;
    size_t size = 0;
    for (int i = 1; arguments_word(arguments, i) && size <= LIST_SEARCH_BYTES_MAX; i++)
        size += (size_t)snprintf(words + size, sizeof(words) - size, "%s%s", i > 1 ? " " : "",
                                 arguments_word(arguments, i));
    if (size == 0 || size > LIST_SEARCH_BYTES_MAX)
        return print_error(EXIT_USAGE, "the words must have 1 to %u bytes", LIST_SEARCH_BYTES_MAX);
    if (!source_is_running(arguments_word(arguments, 0))) {
        output_begin(&output, arguments, columns);
        return output_end(&output, search_texts(&output, arguments_word(arguments, 0), words));
    }
    int code = remote_init(&remote, arguments_word(arguments, 0));
    if (code == EXIT_OK) {
        output_begin(&output, arguments, columns);
        code = output_end(&output, shards_list(&list, &remote));
    }
    remote_finish(&remote);
    if (code != EXIT_OK || gap[0] == '\0')
        return code;
    return print_error(EXIT_DIFFERENT, "there may be more, because %s",
                       strcmp(gap, "off") == 0 ? "this node runs with --search off"
                       : strcmp(gap, "truncated") == 0
                           ? "a document is too long to be searched to its end"
                       : strcmp(gap, "failed") == 0 ? "the search index failed; see the node's log"
                                                    : "the node is still indexing; try again soon");
}

const struct command search_command = {
    .name = "search",
    .arguments = "URL|DIR|FILE WORD...",
    .summary = "Find the documents that have all these words in their title or text.",
    .details =
        "Case and accents do not matter, and the beginning of a word is enough. The exit code "
        "is 1 if the node could not search all texts. Without a running node, this reads every "
        "text, and "
        "neither ranks the results nor looks for phrases.",
    .examples = {"weft search http://127.0.0.1:9338 caterer muller",
                 "weft search ./data budget -o ndjson"},
    .positional_min = 2,
    .positional_max = 64,
    .formatted = true,
    .run = run_search,
};
