// SPDX-License-Identifier: MIT
// A doubly linked list whose links are fields of its items, so it never allocates.
//
//   struct room { ...; struct link idle; };
//   list_append(&rooms->idle, &room->idle);
//   struct room *oldest = LIST_ITEM(rooms->idle.first, struct room, idle);
//
// A list that is all zero is empty, and a link that is all zero is in no list. A list may be moved,
// its items may not. Each call takes constant time.
#ifndef WEFT_BASE_LIST_H
#define WEFT_BASE_LIST_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>

struct link {
    struct link *next; // NULL: this is the last one
    struct link *previous;
};

struct list {
    struct link *first;
    struct link *last;
};

static inline void *list_item(struct link *link, size_t offset)
{
    return !link ? NULL : (char *)link - offset;
}

/// Returns the item of `type` whose field `member` is `link`; NULL if `link` is NULL.
#define LIST_ITEM(link, type, member) ((type *)list_item(link, offsetof(type, member)))

static inline bool list_is_empty(const struct list *list)
{
    return !list->first;
}

/// Returns whether a link is in the list. It must not be in any other list.
static inline bool list_has(const struct list *list, const struct link *link)
{
    return link->previous || list->first == link;
}

/// Adds a link that is in no list at the end.
static inline void list_append(struct list *list, struct link *link)
{
    assert(!list_has(list, link));
    *link = (struct link){.previous = list->last};
    *(!list->last ? &list->first : &list->last->next) = link;
    list->last = link;
}

/// Adds a link that is in no list at the front.
static inline void list_prepend(struct list *list, struct link *link)
{
    assert(!list_has(list, link));
    *link = (struct link){.next = list->first};
    *(!list->first ? &list->last : &list->first->previous) = link;
    list->first = link;
}

/// Removes a link from the list. Does nothing if it is in no list.
static inline void list_remove(struct list *list, struct link *link)
{
    if (!list_has(list, link))
        return;
    *(!link->previous ? &list->first : &link->previous->next) = link->next;
    *(!link->next ? &list->last : &link->next->previous) = link->previous;
    *link = (struct link){NULL, NULL};
}

/// Removes the first link.
/// @return that link; NULL if the list is empty.
static inline struct link *list_pop(struct list *list)
{
    struct link *link = list->first;
    if (link)
        list_remove(list, link);
    return link;
}

#endif
