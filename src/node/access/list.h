// SPDX-License-Identifier: MIT
// The access list: a document in which each line is a rule. Only the API changes it, by whole
// lines.
//
//   grant anna@example.org manage *
//   grant group:docs write handbook/*
//   grant anyone view public/*
//   revoke 17 before 1797778805120        everything issued to 17 before that time is void
//   links before 1797778805120 notes/7    links to notes/7 that were created before that are void
//
// Spaces and percent signs in a name are written as %20 and %25. Unreadable lines are ignored.
// Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_LIST_H
#define WEFT_NODE_LIST_H

#include "node/state.h"

/// Reads the list if it has changed, and then marks NODE_ACCESS_CHANGED.
void access_list_refresh(struct node *node);
void access_list_finish(struct node *node);

/// Finds the rules for somebody: the returned one and all that follow it with the same `whom` and
/// `who`.
/// @return rule_count if there are none.
uint32_t access_list_find(const struct access *access, enum rule_whom whom, struct span who);

/// Returns whether people without credentials have at least this right to some document.
bool access_list_admits_anyone(const struct access *access, enum right right);

/// A change of the list. Spans are borrowed.
struct access_change {
    bool revokes;     // `who`, or without one the links to `pattern`; false: a grant
    struct span who;  // a subject, an email address, group:NAME or anyone
    enum right right; // of a grant; RIGHT_NONE removes it
    struct span pattern;
};

/// Applies a change to the list, as `agent`.
/// @return WEFT_OK, even if nothing had to change; WEFT_MALFORMED; WEFT_LIMIT; WEFT_NO_MEMORY.
WEFT_MUST_USE enum weft_status access_list_edit(struct node *node, struct room *room,
                                                const struct access_change *change, uint64_t agent);

/// Returns the word for a right, as the list spells it.
const char *access_list_right_name(enum right right);

#endif
