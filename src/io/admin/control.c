// SPDX-License-Identifier: MIT
// Implements io/admin/control.h.
#include "io/admin/control.h"

static void accepted(void *http, int fd)
{
    http_api_adopt(http, fd, true);
}

enum weft_status control_open(struct listener **listener_out, const struct control_config *config,
                              char *error, size_t error_size)
{
    struct listener_config listener = {.loop = config->loop,
                                       .listen = "control",
                                       .directory = config->data_path,
                                       .accepted = accepted,
                                       .log = config->log,
                                       .context = config->http};
    enum weft_status status = listener_open(listener_out, &listener, error, error_size);
    if (status == WEFT_OK)
        listener_start(*listener_out);
    return status;
}
