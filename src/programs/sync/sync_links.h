// SPDX-License-Identifier: MIT
// The links between documents. A rich document has [Costs](?doc=NAME#roof), and its file has
// [Costs](../Money/Costs.md#roof). Here, the *link* is in the document, and the *address* is in the
// file. Both end before the "#". The file's record maps each address to its link.
//
// An address shows a title and a folder, which the document's readers may have no right to see. So
// it must become a link again before it is uploaded (docs/decisions/sync.md#writers).
// May include: jansson.
#ifndef WEFT_PROGRAMS_SYNC_LINKS_H
#define WEFT_PROGRAMS_SYNC_LINKS_H

#include <jansson.h>

struct sync;
struct sync_job;

/// Updates the record's `links` for an edited file. A link that was not touched keeps its document.
/// Any other means the document whose file it opens now.
/// @return false if that is not known, so that the file must wait.
bool sync_links_read(struct sync_job *job);
/// Returns whether a link in the file has missed a move.
bool sync_links_are_stale(const struct sync_job *job);
/// Returns a text without the paths of its links to notes. The caller owns it.
json_t *sync_links_without_paths(const json_t *text);
/// Compares a record's text with that of a file, if only those paths differ.
/// @param owners The documents of all paths, before any move of this pass.
/// @return For each link that opens another path: the `name` of its former document, and that
/// `path`. NULL if one of them had no document. The caller owns it.
json_t *sync_links_compare(const struct sync *sync, const json_t *owners, const json_t *record,
                           const json_t *text, const char *path);

/// Converts the addresses in the Markdown of a file to the links of its rich document, and the
/// other way round. The latter sets the job's `links` and `addresses`.
/// @return Owned by the caller; NULL if memory runs out.
json_t *sync_links_to_document(const struct sync_job *job, const json_t *text);
json_t *sync_links_to_file(struct sync_job *job, json_t *text);

/// Spells the working addresses of a text as sync_links_to_file() has just done. With --watch, that
/// includes links such as ?doc=NAME.
/// @return Owned by the caller; NULL if memory runs out.
json_t *sync_links_respell(const struct sync_job *job, const json_t *text);

#endif
