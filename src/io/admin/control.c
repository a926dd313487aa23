// SPDX-License-Identifier: MIT
// Implements io/admin/control.h.
#include "io/admin/control.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "io/clients/listener.h"
#include "io/local.h"

struct control {
    struct control_config config;
    struct listener *listener;
    int directory_fd;
    char path[LOCAL_PATH_BYTES];
};

static void control_accepted(void *context, int fd)
{
    struct control *control = context;
    http_api_adopt(control->config.http, fd, true);
}

enum weft_status control_open(struct control **control_out, const struct control_config *config,
                              char *error, size_t error_size)
{
    struct control *control = calloc(1, sizeof(*control));
    if (control == NULL) {
        snprintf(error, error_size, "out of memory");
        return WEFT_NO_MEMORY;
    }
    control->config = *config;
    int fd = local_path(control->path, &control->directory_fd, config->data_path, "control")
                 ? local_listen(control->path)
                 : -1;
    struct listener_config listener = {.loop = config->loop,
                                       .listen = "control",
                                       .socket = fd,
                                       .accepted = control_accepted,
                                       .log = config->log,
                                       .context = control};
    enum weft_status status = WEFT_STORAGE;
    if (fd < 0)
        snprintf(error, error_size, "%s", strerror(errno));
    else
        status = listener_open(&control->listener, &listener, error, error_size);
    if (status != WEFT_OK) {
        control_close(control);
        return status;
    }
    listener_start(control->listener);
    *control_out = control;
    return WEFT_OK;
}

void control_close(struct control *control)
{
    if (control == NULL)
        return;
    if (control->listener != NULL)
        (void)unlink(control->path);
    listener_close(control->listener);
    if (control->directory_fd >= 0)
        close(control->directory_fd);
    free(control);
}
