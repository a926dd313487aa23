// SPDX-License-Identifier: MIT
// Writes to the audit log who did what. Private to node/. May include: node/state.h.
#ifndef WEFT_NODE_AUDIT_H
#define WEFT_NODE_AUDIT_H

#include "node/state.h"

#define AUDIT_REFUSED_MS 60000U  // the same refusal is logged once in this time
#define AUDIT_OPENED_MS 3600000U // the same for opened documents

/// Logs an event. Sets `event->who` to the principal's claims.
void audit_record(struct node *node, const struct principal *who, struct audit_event event);
/// Logs an event, unless the same event, result, person and document was logged less than
/// `period_ms` ago. For people who are not signed in, all documents count as one.
void audit_record_once(struct node *node, const struct principal *who, struct audit_event event,
                       uint32_t period_ms);
void audit_finish(struct node *node);

#endif
