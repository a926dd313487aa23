// SPDX-License-Identifier: MIT
// Sends the requests of all threads, and retries them while a node is behind.
#include <assert.h>
#include <stdio.h>
#include <unistd.h>

#include <sodium/randombytes.h>

#include "programs/sync/sync.h"

#define RETRIES_MAX 60       // a node takes 3 s to find out that no other node has a version
#define DAMAGE_RETRIES_MAX 2 // a proxy may try other nodes, but damage can last for days
#define PAUSE_US 100000

void sync_new_session(struct sync *sync)
{
    uint64_t session;
    randombytes_buf(&session, sizeof(session));
    sync->session = session;
}

bool sync_call(struct sync *sync, struct remote *remote, const struct remote_request *request)
{
    assert(!sync->is_dry || !request->method);
    for (int i = 0;; i++) {
        int code = sync->stopped ? sync->code : remote_call(remote, request);
        if (code != EXIT_OK) {
            sync->code = code;
            sync->stopped = true;
            return false;
        }
        if (remote->status != 503) {
            sync->retries += i; // waiting has helped
            return true;
        }
        int most = remote_is(remote, 503, "quarantined") ? DAMAGE_RETRIES_MAX : RETRIES_MAX;
        if (i >= most || sync->retries-- <= 0)
            return true;
        usleep(PAUSE_US);
    }
}

void sync_report_refusal(struct sync *sync, const struct remote *remote, const char *subject)
{
    char detail[REMOTE_DETAIL_BYTES];
    char message[320];
    long status = remote->status;
    remote_problem(detail, remote, "detail");
    snprintf(message, sizeof(message), "not synced: %ld %s%s", status,
             detail[0] != '\0' ? detail : "from something that is not a weft node",
             status == 401 ? "; " REMOTE_TOKEN_HELP : "");
    sync_report(sync, status >= 502 && status <= 504 ? EXIT_UNREACHABLE : EXIT_REFUSED, subject,
                message);
    if (status == 401)
        sync->stopped = true;
}

bool sync_has_succeeded(const struct remote *remote)
{
    return remote->status / 100 == 2 && remote->epoch[0] != '\0';
}
