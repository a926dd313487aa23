// SPDX-License-Identifier: MIT
// weft check: checks a whole source.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/endian.h"
#include "codec/forks.h"
#include "node/storage/file.h"
#include "programs/cli/arguments.h"
#include "programs/cli/notes.h"
#include "programs/cli/output.h"
#include "programs/cli/source/source.h"

struct checking {
    struct source *source;
    uint64_t documents;
    uint64_t damaged;
};

static void print_problem(void *context, const char *text)
{
    (void)context;
    printf("%s\n", text);
}

/// Reports operations that were cut because an author's id was used twice. This is not damage.
static void print_cuts(struct checking *checking, struct span name)
{
    struct weft_buffer cuts;
    weft_buffer_init(&cuts, NULL);
    if (doc_store_cuts(&cuts, &checking->source->doc_store, name) == WEFT_OK && cuts.size > 0)
        printf("document \"%.*s\": forked, %zu id%s closed, the first is %016" PRIx64
               " from %" PRIu64 " on; see weft recovery ls\n",
               (int)name.size, (const char *)name.data, cuts.size / WEFT_CUT_SIZE,
               cuts.size > WEFT_CUT_SIZE ? "s are" : " is", endian_get_u64(cuts.data),
               endian_get_u64(cuts.data + 8));
    weft_buffer_finish(&cuts);
}

/// Loads a document like a node does, and checks all invariants.
static void check_document(void *context, const struct source_document *document)
{
    struct checking *checking = context;
    struct source *source = checking->source;
    struct doc_store_head head;
    struct weft_doc *doc = NULL;
    struct weft_digest digest;
    char hex[HEX_DIGEST_BYTES] = "";
    struct span name = span_of_text(document->name);
    checking->documents++;
    if (!source->store && source_doc(source, document->name, &doc) != EXIT_FINE) {
        checking->damaged++;
        return;
    }
    enum weft_status status = doc ? WEFT_OK
                                  : doc_store_load(&doc, &head, &source->doc_store, name,
                                                   document->numbers, document->number_count, NULL);
    const char *wrong = status != WEFT_OK ? weft_status_text(status) : weft_doc_check(doc);
    if (!wrong && weft_doc_digest(&digest, doc) == WEFT_OK) {
        hex_format(hex, digest.bytes, sizeof(digest.bytes));
        if (source->store && strcmp(hex, document->digest) != 0)
            wrong = "its operations do not give the digest that is recorded";
    }
    uint64_t void_notes = 0;
    if (!wrong && notes_check(&void_notes, doc) != WEFT_OK)
        wrong = "its notes describe a tree that is too large to read";
    if (void_notes > 0)
        printf("document \"%s\": %" PRIu64 " malformed notes, which have no effect\n",
               document->name, void_notes);
    weft_doc_destroy(doc);
    if (source->store)
        print_cuts(checking, name);
    if (!wrong)
        return;
    checking->damaged++;
    printf("document \"%s\": %s\n", document->name, wrong);
}

/// Checks that a file has the bytes that its name promises. An unfinished upload is not damage.
static void check_file(void *context, const struct source_document *file)
{
    struct checking *checking = context;
    struct span name = span_of_text(file->name), document, hash;
    struct doc_store_head head;
    struct weft_doc *doc = NULL;
    struct weft_buffer text, bytes;
    weft_buffer_init(&text, NULL);
    weft_buffer_init(&bytes, NULL);
    record_file_split(&document, &hash, name);
    enum weft_status status = file->damaged ? WEFT_MALFORMED : WEFT_OK; // enough for other sources
    if (checking->source->store)
        status = doc_store_load(&doc, &head, &checking->source->doc_store, name, file->numbers,
                                file->number_count, NULL);
    if (doc)
        status = weft_doc_text(&text, doc);
    if (doc && status == WEFT_OK)
        status = file_decode(&bytes, span_of_buffer(&text));
    if (doc && status == WEFT_OK && !file_has_hash(span_of_buffer(&bytes), hash))
        status = WEFT_MALFORMED;
    if (status) {
        printf("document \"%.*s\", file %s: %s\n", (int)document.size, file->name,
               (const char *)hash.data,
               status == WEFT_BEHIND ? "only a part has arrived" : weft_status_text(status));
    }
    checking->damaged += status && status != WEFT_BEHIND;
    weft_doc_destroy(doc);
    weft_buffer_finish(&text);
    weft_buffer_finish(&bytes);
}

static int check_documents(const char *path, struct checking *checking)
{
    struct source source;
    int code = source_open(&source, path);
    source.shows_old = true;
    if (source.map)
        printf("%s: belongs to shard %s\n", path, source.shard);
    checking->source = &source;
    if (code == EXIT_FINE)
        code = source_list(&source, "", check_document, checking);
    if (code == EXIT_FINE)
        code = source_files(&source, "", check_file, checking);
    checking->source = NULL;
    source_close(&source);
    return code;
}

/// Checks a source whose pages cannot be read, or have been checked while it was unpacked.
static int check_other(const char *text)
{
    struct checking checking = {0};
    int code = check_documents(text, &checking);
    if (code != EXIT_FINE)
        return code;
    printf("%s: %" PRIu64 " documents checked; %" PRIu64 " %s damaged\n", text, checking.documents,
           checking.damaged,
           checking.damaged == 1 ? "document or file is" : "documents or files are");
    return checking.damaged > 0 ? EXIT_DAMAGED : EXIT_FINE;
}

static int run_check(const struct arguments *arguments)
{
    const char *path = arguments_word(arguments, 0);
    struct store_lmdb_verify_visitor visitor = {.problem = print_problem};
    struct store_lmdb_report report;
    struct checking checking = {0};
    char error[STORE_LMDB_ERROR_BYTES] = "";
    struct stat info;
    if (stat(path, &info) != 0 || !S_ISDIR(info.st_mode))
        return check_other(path);
    memset(&report, 0, sizeof(report));
    enum weft_status status = store_lmdb_verify(path, &visitor, &report, error);
    if (status != WEFT_OK && status != WEFT_MALFORMED)
        return print_error_about(source_open_code(status), path,
                                 error[0] != '\0' ? error : weft_status_text(status));
    if (report.damages == 0 && report.pages > 0) {
        int code = check_documents(path, &checking);
        if (code != EXIT_FINE)
            return code;
    }
    if (report.damages > 0)
        return print_error(EXIT_DAMAGED,
                           "%s: %" PRIu64 " errors in the structure, %" PRIu64
                           " damaged records; so its documents were not checked",
                           path, report.damages, report.records_bad);
    if (status != WEFT_OK && report.records_bad == 0)
        return print_error_about(EXIT_DAMAGED, path, error);
    if (status != WEFT_OK || checking.damaged > 0)
        return print_error(EXIT_DAMAGED,
                           "%s: %" PRIu64 " damaged records, %" PRIu64 " of %" PRIu64
                           " documents damaged",
                           path, report.records_bad, checking.damaged, checking.documents);
    printf("%s: format level %" PRIu64 ", %" PRIu64 " pages, %" PRIu64
           " documents, all checksums and invariants hold\n",
           path, report.level, report.pages, checking.documents);
    return EXIT_FINE;
}

const struct command check_command = {
    .name = "check",
    .arguments = "DIR|FILE|URL",
    .summary = "Check a data directory, a backup or an archive for damage.",
    .details = "This lists all damage; the exit code is then 5. The node may be running. With a "
               "URL, it checks only the documents that the node sends, and not its disk.",
    .examples = {"weft check ./data", "weft check /backup/monday.gz || echo damaged"},
    .positional_min = 1,
    .positional_max = 1,
    .run = run_check,
};
