// SPDX-License-Identifier: MIT
// Implements sim_peek.h.
#include "sim_peek.h"

#include "node/requests/request.h"

bool sim_peek_creation(struct weft_epoch *epoch_out, struct node *node, struct request_id id)
{
    const struct request *request = request_find(node, id);
    if (request == NULL || !request->created)
        return false;
    *epoch_out = request->epoch;
    return true;
}
