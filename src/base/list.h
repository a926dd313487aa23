// SPDX-License-Identifier: MIT
// A doubly linked list whose nodes are fields of its items, so it never allocates.
//
//   struct room { ...; struct list_node idle; };
//   list_append(&rooms->idle, &room->idle);
//   struct room *oldest = LIST_ITEM(rooms->idle.first, struct room, idle);
//
// A list that is all zero is empty, and a node that is all zero is in no list. A list may be moved,
// its items may not. Each call takes constant time.
#ifndef WEFT_BASE_LIST_H
#define WEFT_BASE_LIST_H

#include <assert.h>
#include <stddef.h>

struct list_node {
    struct list_node *next; // NULL: this is the last one
    struct list_node *previous;
};

struct list {
    struct list_node *first;
    struct list_node *last;
};

static inline void *list_item(struct list_node *node, size_t offset)
{
    return !node ? NULL : (char *)node - offset;
}

/// Returns the item of `type` whose field `member` is `node`; NULL if `node` is NULL.
#define LIST_ITEM(node, type, member) ((type *)list_item(node, offsetof(type, member)))

static inline bool list_is_empty(const struct list *list)
{
    return !list->first;
}

/// Returns whether a node is in the list. It must not be in any other list.
static inline bool list_has(const struct list *list, const struct list_node *node)
{
    return node->previous || list->first == node;
}

/// Adds a node that is in no list at the end.
static inline void list_append(struct list *list, struct list_node *node)
{
    assert(!list_has(list, node));
    *node = (struct list_node){.previous = list->last};
    *(!list->last ? &list->first : &list->last->next) = node;
    list->last = node;
}

/// Adds a node that is in no list at the front.
static inline void list_prepend(struct list *list, struct list_node *node)
{
    assert(!list_has(list, node));
    *node = (struct list_node){.next = list->first};
    *(!list->first ? &list->last : &list->first->previous) = node;
    list->first = node;
}

/// Removes a node from the list. Does nothing if it is in no list.
static inline void list_remove(struct list *list, struct list_node *node)
{
    if (!list_has(list, node))
        return;
    *(!node->previous ? &list->first : &node->previous->next) = node->next;
    *(!node->next ? &list->last : &node->next->previous) = node->previous;
    *node = (struct list_node){NULL, NULL};
}

/// Removes the first node.
/// @return that node; NULL if the list is empty.
static inline struct list_node *list_pop(struct list *list)
{
    struct list_node *node = list->first;
    if (node)
        list_remove(list, node); // NOLINT(*.Malloc): it does not see that `first` moves on
    return node;
}

#endif
