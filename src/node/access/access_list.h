// SPDX-License-Identifier: MIT
// The access control list (ACL), or *access list*: a document in which each line is a rule. Only
// the API changes it, by whole lines.
//
// docs/reference/access-format.md is normative, and shard_map.h has the lines about shards. If a
// line is unknown and not optional, the whole list counts as unreadable. Private to node/. May
// include: node/rooms/memory_budget.h, node/state.h.
#ifndef WEFT_NODE_ACCESS_LIST_H
#define WEFT_NODE_ACCESS_LIST_H

#include "node/rooms/memory_budget.h"
#include "node/state.h"

/// Brings the rules and the map of shards up to date with the list's document, which it loads if
/// needed. After an error, or with a line in a newer format, access.readable is false. With access
/// control, it sets NODE_ACCESS_CHANGED if the list has changed or a grant has expired. Invalidates
/// pointers to rules. Does nothing on a node without access control, shards or a list.
void access_list_refresh(struct node *node);
/// Frees the rules and the map, and unpins the list's room.
void access_list_finish(struct node *node);

/// Returns whether an unexpired, unrevoked grant gives `anyone` at least this right to some
/// pattern. It looks only at the rules, even without access control.
bool access_list_admits_anyone(const struct node *node, enum right right);
/// Returns whether a person was revoked, and has not been admitted since.
bool access_list_locks_out(const struct access *access, struct span who);
/// Returns whether the link of a RULE_INVITE has expired or was revoked.
bool access_list_invitation_ended(const struct node *node, const struct rule *invitation);

/// An edit of the list: it appends `text`, and deletes the `doomed` rules that list_edit_delete()
/// has marked.
struct list_edit {
    struct weft_buffer text;
    bool failed; // memory ran out
    uint32_t doomed;
    size_t doomed_size;  // of their lines
    size_t lowered_size; // of the lines in `text` that note a lowered grant
};

/// Brings the rules up to date, and starts an edit. It needs no cleanup while it is empty.
/// @return false if the list cannot be read.
bool list_edit_begin(struct list_edit *edit_out, struct node *node);
/// Appends to the text that an edit will add. One call must print less than SLOT_SET_TEXT_BYTES +
/// 256 bytes. If memory runs out, list_edit_end() fails.
__attribute__((format(printf, 2, 3))) void list_edit_printf(struct list_edit *edit,
                                                            const char *format, ...);
/// Marks a rule, so that list_edit_end() deletes its line. Marking it twice does no harm.
void list_edit_delete(struct list_edit *edit, struct rule *rule);
/// Applies an edit to the list's document as `agent`, and frees it in any case. The caller stages
/// the new operations. Success increments access.edits, even if the edit is empty.
/// @return WEFT_OK, WEFT_NO_MEMORY or another error of weft_doc_insert() or weft_doc_delete().
/// After an error, a part may have been applied.
WEFT_MUST_USE enum weft_status list_edit_end(struct list_edit *edit, struct node *node,
                                             uint64_t agent);

enum access_verb {
    ACCESS_GRANT,  // gives `who` a right to `pattern`; RIGHT_NONE takes it back
    ACCESS_REVOKE, // locks out `who`; without `who`, ends the links to `pattern`
    ACCESS_INVITE, // records that `who` has the link `by`
    ACCESS_ADMIT,  // ends the lockout of `who`
};

/// A change of the list. Spans are borrowed.
struct access_change {
    enum access_verb verb;
    struct span who; // a subject, an email address, group:NAME or anyone
    enum right right;
    struct span pattern;
    uint64_t until_ms;       // when a grant ends: Unix time, or RULE_FOREVER
    const struct claims *by; // who makes a grant that ends
    struct span inherited;   // names whose revocation ends that person's right, one per line
    // The widest pattern that the person who grants manages; empty: there are no limits for them.
    struct span scope;
    struct span payer;       // whose allowance the new lines use up; empty: nobody's
    enum list_growth growth; // how much of the node's memory the list may take before it
    bool *lowered_out;       // set if it lowers a grant with which links could be made; may be NULL
};

#define ACCESS_LIST_TOO_LARGE "the access list is too large; give the nodes more memory"

/// Applies a change to the list's document as `agent`, and deletes a few expired lines. The caller
/// checks the right to do so, and stages the new operations. A grant that adds a right also ends a
/// lockout. It, or an invitation, can exceed a limit. A revocation can only exceed its payer's
/// allowance, half of which grants cannot use, or the node's memory. A grant that lowers a right
/// ends the links that give more.
/// @return WEFT_OK, even if nothing had to change; WEFT_MALFORMED; WEFT_LIMIT; WEFT_RANGE: the list
/// is too large for the node's memory; WEFT_NO_MEMORY, also if the list is unreadable;
/// WEFT_CONFLICT: `who` is locked out, and the grant is temporary or has a `scope`.
WEFT_MUST_USE enum weft_status access_list_edit(struct node *node,
                                                const struct access_change *change, uint64_t agent);

#endif
