// SPDX-License-Identifier: MIT
// One person's HTTP requests to one server, as Chromium makes them.
//
// A request that finds no idle connection begins one, up to six, and takes the first that is free.
// If the page gives up on it, its connection is closed, unless that is still waiting for its
// handshake: Chromium keeps those for 30 s, and the next request may use them.
#ifndef WEFT_BENCH_LOGIN_STORM_BROWSER_HTTP_H
#define WEFT_BENCH_LOGIN_STORM_BROWSER_HTTP_H

#include "bench/login_storm/connection.h"

#define BROWSER_LINKS 6
#define RESPONSE_HEAD_BYTES 4096

struct response {
    char head[RESPONSE_HEAD_BYTES];
    long status;
    struct span body; // borrowed
};

/// @return the size of the response; 0 if it is not complete.
size_t response_decode(struct response *response, struct span bytes);
/// @param start Such as "\nETag: ".
/// @return the field's value and all that follows it; "" if it is missing.
const char *response_find(const struct response *response, const char *start);

struct browser_calls {
    /// Starts to connect to the server.
    /// @param config Has only the callbacks and their context.
    /// @return NULL if that is not possible now.
    struct connection *(*dial)(void *context, struct connection_config config);
    void (*responded)(void *context, const struct response *response);
    /// Called when the server ends a new connection without a response.
    /// @param ends_request The current request has failed with it.
    void (*refused)(void *context, bool ends_request);
};

struct browser_link {
    struct browser *browser;
    struct connection *connection; // NULL: none
    enum { LINK_CONNECTING, LINK_IDLE, LINK_BUSY, LINK_ORPHAN } state;
    bool is_reused; // or was idle, so the server may have taken it for unused
    uint64_t dialed_ms;
};

/// All zero at first, but for `calls` and `context`. Must not move.
struct browser {
    const struct browser_calls *calls;
    void *context;
    struct browser_link links[BROWSER_LINKS];
    char *request; // owned; the last one
    bool is_unsent;
    bool has_dialed;  // for that request
    char *orphan;     // owned; the last request that goes on although nobody waits for it
    uint32_t orphans; // how many of those have no connection yet
};

/// Begins a request. The one before must have ended.
/// @param text Borrowed.
void browser_fetch(struct browser *browser, const char *text);
/// Ends the oldest unfinished handshake early, to save this process a descriptor.
/// @return whether there was one.
bool browser_shed(struct browser *browser);
/// Stops waiting for the current request.
/// @param goes_on It is still sent, as when the service worker has answered from its cache.
void browser_give_up(struct browser *browser, bool goes_on);
/// Ends handshakes that take too long. Call it once a second.
void browser_tick(struct browser *browser);

#endif
