// SPDX-License-Identifier: MIT
// Implements node/basics/slabs.h.
#include "node/basics/slabs.h"

#include <string.h>

#include "base/memory.h"

#ifdef __SANITIZE_ADDRESS__
#define SLAB_BYTES 0U // a slab for each object, so that a use after it is freed shows
#else
#define SLAB_BYTES (16U << 10)
#endif

/// The head of a place for one object.
union place {
    struct slab *owner;     // while it is in use
    union place *next_free; // afterwards
};

struct slab {
    struct list_node link; // in `with_space`
    union place *free;     // places that were used before
    uint32_t touched;      // places that were ever used; they are the first ones
    uint32_t used;
    union place places[];
};

/// The layout of the slabs for objects of one size class.
struct layout {
    size_t class_index; // SLAB_CLASSES or more: too large for a slab
    size_t place_bytes;
    size_t capacity;
    size_t slab_bytes;
};

static struct layout layout_of(size_t size)
{
    size_t steps = size / SLAB_STEP_BYTES +
                   (size % SLAB_STEP_BYTES + sizeof(union place) - 1) / SLAB_STEP_BYTES;
    if (steps >= SLAB_CLASSES)
        return (struct layout){.class_index = steps};
    size_t place_bytes = (steps + 1) * SLAB_STEP_BYTES;
    size_t capacity = SLAB_BYTES / place_bytes + 1;
    return (struct layout){steps, place_bytes, capacity,
                           sizeof(struct slab) + capacity * place_bytes};
}

static void *allocate(struct slabs *slabs, size_t size)
{
    struct layout layout = layout_of(size);
    if (layout.class_index >= SLAB_CLASSES)
        return memory_alloc(&slabs->parent, size);
    struct list *with_space = &slabs->with_space[layout.class_index];
    struct slab *slab = LIST_ITEM(with_space->first, struct slab, link);
    if (!slab) {
        slab = memory_alloc(&slabs->parent, layout.slab_bytes);
        if (!slab)
            return NULL;
        *slab = (struct slab){};
        list_append(with_space, &slab->link);
    }

    union place *place = slab->free;
    if (place)
        slab->free = place->next_free;
    else
        place = slab->places + slab->touched++ * (layout.place_bytes / sizeof(*place));
    place->owner = slab;
    if (++slab->used == layout.capacity)
        list_remove(with_space, &slab->link);
    return place + 1;
}

static void release(struct slabs *slabs, void *object, size_t size)
{
    struct layout layout = layout_of(size);
    if (layout.class_index >= SLAB_CLASSES) {
        memory_free(&slabs->parent, object, size);
        return;
    }
    struct list *with_space = &slabs->with_space[layout.class_index];
    union place *place = (union place *)object - 1;
    struct slab *slab = place->owner;
    place->next_free = slab->free;
    slab->free = place;
    if (slab->used-- == layout.capacity)
        list_append(with_space, &slab->link);
    if (slab->used == 0) {
        list_remove(with_space, &slab->link);
        memory_free(&slabs->parent, slab, layout.slab_bytes);
    }
}

static void *resize(void *context, void *old, size_t old_size, size_t new_size)
{
    struct slabs *slabs = context;
    if (layout_of(old_size).class_index >= SLAB_CLASSES &&
        layout_of(new_size).class_index >= SLAB_CLASSES)
        return slabs->parent.resize(slabs->parent.context, old, old_size, new_size);
    void *object = new_size > 0 ? allocate(slabs, new_size) : NULL;
    if (!old || (!object && new_size > 0))
        return object;
    if (object)
        memcpy(object, old, old_size < new_size ? old_size : new_size);
    release(slabs, old, old_size);
    return object;
}

struct weft_allocator slabs_init(struct slabs *slabs, const struct weft_allocator *parent)
{
    *slabs = (struct slabs){.parent = *parent};
    return (struct weft_allocator){.context = slabs, .resize = resize};
}
