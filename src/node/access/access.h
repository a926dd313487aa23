// SPDX-License-Identifier: MIT
// The state of the access layer: the access list, which is a document that every node has. Only the
// files of access/ write `struct access`.
//
//   credential --guard--> principal --+
//                                     +--> access_right() --> none < view < read < write < manage
//   .weft/access --> rules -----------+
//
// A node without a guard uses nothing of this. Private to node/. May include: base/, codec/, weft/,
// node/.
#ifndef WEFT_NODE_ACCESS_H
#define WEFT_NODE_ACCESS_H

#include "base/bytes.h"
#include "node/ports.h"
#include "node/rooms/rooms.h"

#define ACCESS_LIST ".weft/access"
// Only people who operate nodes can read documents below this, and nobody can write them.
#define ACCESS_SYSTEM ".weft/"
#define ACCESS_GROUP "group:"
#define ACCESS_ANYONE "anyone"

enum rule_kind { RULE_GRANT, RULE_REVOKE, RULE_LINKS };
enum rule_whom { WHOM_LINKS, WHOM_ANYONE, WHOM_GROUP, WHOM_PERSON };

/// A line of the access list. Spans point into `struct access.text`.
struct rule {
    enum rule_whom whom;
    enum rule_kind kind;
    struct span who;     // subject, verified email, or name of a group
    enum right right;    // RULE_GRANT
    struct span pattern; // RULE_GRANT, RULE_LINKS
    uint64_t before_ms;  // RULE_REVOKE, RULE_LINKS: credentials issued earlier are void; Unix time
};

/// An event that was written to the audit log, by hash.
struct recent_event {
    uint64_t key;
    uint64_t until_ms;
};
#define AUDIT_RECENT_COUNT 4096U

struct access {
    struct room *list;           // pinned; NULL: not opened yet, or no guard
    bool readable;               // if false, only the control socket may do anything
    const struct weft_doc *read; // the document that the rules were read from; only compared
    uint64_t read_atoms;         // and its atoms at that time
    struct weft_buffer text;
    struct rule *rules; // sorted by whom, then who
    uint32_t rule_count;
    uint32_t rule_capacity;
    uint64_t edits;         // of the list that were made here: members are to confirm the last one
    struct writer *writers; // see writers.c; NULL: nobody wrote
    // AUDIT_RECENT_COUNT things that the audit log need not hear again for a while.
    struct recent_event *recent_event;
};

#endif
