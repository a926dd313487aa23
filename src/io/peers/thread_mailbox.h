// SPDX-License-Identifier: MIT
// Passes news from nng's threads to the loop's thread: a queue with a lock, and a uv_async.
//
// A mail is a field of the object that it is about, so posting never fails and needs no memory. The
// poster limits their number. Mails are delivered in the order in which they were posted. May
// include: libuv, POSIX threads.
#ifndef WEFT_IO_PEERS_THREAD_MAILBOX_H
#define WEFT_IO_PEERS_THREAD_MAILBOX_H

#include <pthread.h>
#include <stddef.h>

#include <uv.h>

struct mail {
    struct mail *next;
    /// Called once for each post, on the loop's thread. May free the mail. If `live` is false, the
    /// mailbox is being emptied at the end: only free memory.
    void (*deliver)(struct mail *mail, bool live);
};

struct mailbox {
    uv_async_t async;
    pthread_mutex_t lock;
    struct mail *first; // protected by the lock, as the next field
    struct mail **end;  // where to link the next one
};

/// Initializes a mailbox.
/// @return false if the loop refuses the handle.
bool mailbox_init(struct mailbox *mailbox, uv_loop_t *loop);
/// Posts a mail. Any thread. The mail must not be posted already.
void mailbox_post(struct mailbox *mailbox, struct mail *mail);
/// Delivers what has been posted, without waiting for the loop. Only on the loop's thread.
void mailbox_deliver(struct mailbox *mailbox);
/// Empties the mailbox without delivering anything. All posters must be gone.
void mailbox_discard(struct mailbox *mailbox);
/// Frees the mailbox. `async` must be closed.
void mailbox_finish(struct mailbox *mailbox);

#endif
