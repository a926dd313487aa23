// SPDX-License-Identifier: MIT
// Implements node/requests/base_version.h.
#include "node/requests/base_version.h"

#include <assert.h>
#include <string.h>

#include "base/endian.h"
#include "base/hash.h"
#include "base/hex.h"
#include "doc/history/version_lookup.h"
#include "node/access/shard_map.h"
#include "node/basics/basics.h"
#include "node/basics/epoch_hex.h"
#include "node/basics/epoch_id.h"
#include "node/members/members.h"
#include "node/requests/request.h"
#include "node/rooms/edit_from_version.h"
#include "node/rooms/heal_equivocation.h"
#include "node/rooms/line_quota.h"
#include "node/rooms/node_agents.h"
#include "node/storage/documents_in_memory.h"
#include "node/sync/catch_up.h"

enum {
    AGENTS_MAX = 32, // in a token
    ATOMS_AT = WIRE_EPOCH_SIZE,
    HASH_AT = ATOMS_AT + 8,
    VECTOR_AT = HASH_AT + 8,
    CHECK_SIZE = 4,
    // An entry has an agent, and a seq of at most 32 bits as a varint.
    TOKEN_SIZE_MAX = VECTOR_AT + 1 + AGENTS_MAX * (8 + 5) + CHECK_SIZE,
    // How many agents an author may reuse at one node: one for each edit or stream that is
    // concurrent with the others. Beyond that, each edit gets a new agent.
    LANES_MAX = 64,
    // A node has heard from each running member within this time.
    HEARD_MS = 3000,
};

static_assert(2 * TOKEN_SIZE_MAX <= NODE_VERSION_BYTES_MAX, "a token fits into its header");

static uint64_t hash_of(struct span name, struct span bytes)
{
    uint8_t result[16];
    struct hash hash;
    hash_init(&hash, sizeof(result));
    hash_update_u64(&hash, name.size);
    hash_update(&hash, name.data, name.size);
    hash_update(&hash, bytes.data, bytes.size);
    hash_finish(&hash, result, sizeof(result));
    return endian_get_u64(result);
}

static bool add_atoms(void *context, uint64_t agent, uint64_t next)
{
    (void)agent;
    *(uint64_t *)context += next;
    return true;
}

/// Returns the number of atoms in a version vector; 0 if it is empty or malformed.
static uint64_t count_atoms(struct span version)
{
    uint64_t atoms = 0;
    return weft_version_visit(version.data, version.size, add_atoms, &atoms) ? 0 : atoms;
}

// ----------------------------------------------------------------------------------------- writing

/// @param latest The entries of `version` that the token includes.
static bool encode(struct weft_buffer *out, struct span name, const struct weft_epoch *epoch,
                   struct span version, struct span latest)
{
    uint8_t token[TOKEN_SIZE_MAX];
    size_t size = VECTOR_AT + latest.size;
    if (size + CHECK_SIZE > sizeof(token) || weft_buffer_reserve(out, 2 * (size + CHECK_SIZE)))
        return false;
    wire_epoch_encode(token, epoch);
    endian_put_u64(token + ATOMS_AT, count_atoms(version));
    endian_put_u64(token + HASH_AT, hash_of(name, version));
    memcpy(token + VECTOR_AT, latest.data, latest.size);
    endian_put_u32(token + size, (uint32_t)hash_of(name, (struct span){token, size}));
    hex_encode(out->data, token, size + CHECK_SIZE);
    out->size = 2 * (size + CHECK_SIZE);
    return true;
}

/// @param doc, times As for version_lookup_latest().
static bool write_token(struct weft_buffer *out, struct span name, const struct weft_epoch *epoch,
                        struct span version, const struct weft_doc *doc, const struct times *times)
{
    struct weft_buffer latest;
    weft_buffer_init(&latest, &out->allocator);
    bool written = version_lookup_latest(&latest, version, AGENTS_MAX, doc, times) == WEFT_OK &&
                   encode(out, name, epoch, version, span_of_buffer(&latest));
    weft_buffer_finish(&latest);
    return written;
}

void base_write_token(struct weft_buffer *out, const struct room *room, struct span version)
{
    struct weft_buffer current;
    out->size = 0;
    weft_buffer_init(&current, &out->allocator);
    if (version.size == 0 && weft_doc_version(&current, room->doc) == WEFT_OK)
        version = span_of_buffer(&current);
    if (version.size > 0)
        write_token(out, document_name(room->document), &room->head.epoch, version, room->doc,
                    NULL);
    weft_buffer_finish(&current);
}

void base_write_doc_token(struct weft_buffer *out, struct span name, const struct weft_doc *doc)
{
    struct weft_buffer version;
    struct weft_epoch epoch = weft_doc_epoch(doc);
    out->size = 0;
    weft_buffer_init(&version, &out->allocator);
    if (weft_doc_version(&version, doc) == WEFT_OK)
        write_token(out, name, &epoch, span_of_buffer(&version), doc, NULL);
    weft_buffer_finish(&version);
}

bool base_write_stored_token(struct weft_buffer *out, const struct node *node, struct span name,
                             const struct doc_store_head *head)
{
    struct weft_buffer version;
    struct times times;
    out->size = 0;
    weft_buffer_init(&version, &out->allocator);
    times_init(&times, &out->allocator);
    bool written = doc_store_times(&times, &node->storage.doc_store, name) == WEFT_OK &&
                   version_lookup_timed(&version, &times) == WEFT_OK &&
                   count_atoms(span_of_buffer(&version)) == head->atoms &&
                   write_token(out, name, &head->epoch, span_of_buffer(&version), NULL, &times);
    times_finish(&times);
    weft_buffer_finish(&version);
    return written;
}

void base_write_edited_token(struct weft_buffer *out, const struct room *room, struct span version,
                             uint64_t agent, uint64_t end)
{
    struct weft_buffer own;
    struct weft_buffer both;
    out->size = 0;
    weft_buffer_init(&own, &out->allocator);
    weft_buffer_init(&both, &out->allocator);
    if (end == 0)
        base_write_token(out, room, version);
    else if (!version_put_count(&own, 1) &&
             !version_put(&own, (struct version_entry){agent, end}) &&
             !weft_version_merge(&both, version.data, version.size, own.data, own.size))
        base_write_token(out, room, span_of_buffer(&both));
    weft_buffer_finish(&own);
    weft_buffer_finish(&both);
}

// ----------------------------------------------------------------------------------------- reading

/// Returns whether a version has operations that were removed here, because their agent forked.
static bool has_cut_agent(const struct room *room, struct span version)
{
    struct version_reader reader;
    struct version_entry entry;
    if (version_reader_init(&reader, version))
        return false;
    while (version_reader_next(&reader, &entry) == WEFT_OK)
        if (entry.next > weft_doc_next_seq(room->doc, entry.agent) &&
            heal_is_cut(room, entry.agent))
            return true;
    return false;
}

/// Returns whether no node has a version that this one lacks, for example after all were restored
/// from a backup. That is known once this node has everything that the members had after the
/// version was first requested.
static bool is_lost(struct node *node, struct span name, struct span token)
{
    struct requests *requests = &node->requests;
    const struct shard_map *map = node->access.map;
    uint64_t token_hash = hash_of(name, token);
    for (uint32_t i = 0; map && i < map->count; i++)
        if (slot_set_has(&map->shards[i].draining, slot_of(name)))
            return false; // its old shard may have it
    if (members_count(node) == 0)
        return true;
    for (const struct base_miss *miss = requests->misses; miss < requests->misses + BASE_MISSES_MAX;
         miss++)
        if (miss->hash == token_hash)
            return catch_up_is_done(node) &&
                   members_settled_since(node, miss->first_ms + BASE_LOST_MS);
    requests->misses[requests->miss_count++ % BASE_MISSES_MAX] =
        (struct base_miss){token_hash, node->now_ms};
    return false;
}

enum weft_status base_read_vector(struct weft_buffer *out, struct weft_epoch *epoch_out,
                                  struct span text)
{
    const uint8_t *at = text.size ? memchr(text.data, '@', text.size) : NULL;
    *epoch_out = (struct weft_epoch){0};
    out->size = 0;
    if (at) {
        struct span digits = {at + 1, text.size - (size_t)(at + 1 - text.data)};
        if (digits.size != 2 * WIRE_EPOCH_SIZE || !epoch_from_hex(epoch_out, digits))
            return WEFT_MALFORMED;
        text.size = (size_t)(at - text.data);
    }
    if (text.size == 0 || text.size % 2 != 0)
        return WEFT_MALFORMED;
    if (weft_buffer_reserve(out, text.size / 2))
        return WEFT_NO_MEMORY;
    if (!hex_decode(out->data, text.data, text.size / 2))
        return WEFT_MALFORMED;
    out->size = text.size / 2;
    return version_check(span_of_buffer(out));
}

/// What a token says. A whole vector is read as a token that leaves out no agent.
struct token {
    struct weft_epoch epoch;
    uint64_t atoms;
    uint64_t hash;
    struct weft_buffer latest;
};

static enum weft_status decode(struct token *token, struct span name, struct span hex)
{
    uint8_t bytes[TOKEN_SIZE_MAX];
    size_t size = hex.size / 2;
    if (hex.size % 2 == 0 && size <= sizeof(bytes) && size > VECTOR_AT + CHECK_SIZE &&
        hex_decode(bytes, hex.data, size) &&
        endian_get_u32(bytes + size - CHECK_SIZE) ==
            (uint32_t)hash_of(name, (struct span){bytes, size - CHECK_SIZE})) {
        token->epoch = wire_epoch_decode(bytes);
        token->atoms = endian_get_u64(bytes + ATOMS_AT);
        token->hash = endian_get_u64(bytes + HASH_AT);
        return weft_buffer_append(&token->latest, bytes + VECTOR_AT, size - CHECK_SIZE - VECTOR_AT);
    }
    enum weft_status status = base_read_vector(&token->latest, &token->epoch, hex);
    if (status)
        return status;
    token->atoms = count_atoms(span_of_buffer(&token->latest));
    token->hash = hash_of(name, span_of_buffer(&token->latest));
    return WEFT_OK;
}

static enum weft_status resolve(struct weft_buffer *out, const struct room *room,
                                const struct token *token)
{
    struct span latest = span_of_buffer(&token->latest);
    int order = weft_epoch_compare(&token->epoch, &room->head.epoch);
    if (count_atoms(latest) == 0)
        return WEFT_MALFORMED;
    if (order < 0)
        return token->epoch.counter < epoch_id_erased_before(&room->head.epoch) ? WEFT_INVALID
                                                                                : WEFT_CONFLICT;
    out->size = 0;
    enum weft_status status =
        order > 0 ? WEFT_BEHIND : version_lookup_complete(out, room->doc, latest, token->atoms);
    if (status == WEFT_BEHIND && has_cut_agent(room, latest))
        return WEFT_NOT_FOUND;
    if (status == WEFT_OK &&
        hash_of(document_name(room->document), span_of_buffer(out)) != token->hash)
        return WEFT_NOT_FOUND;
    return status;
}

enum weft_status base_find(struct weft_buffer *out, struct node *node, const struct room *room,
                           struct span hex)
{
    struct span name = document_name(room->document);
    struct token token = {.atoms = 0};
    weft_buffer_init(&token.latest, &node->allocator);
    enum weft_status status = decode(&token, name, hex);
    if (status == WEFT_OK)
        status = resolve(out, room, &token);
    weft_buffer_finish(&token.latest);
    return status == WEFT_BEHIND && is_lost(node, name, hex) ? WEFT_NOT_FOUND : status;
}

void base_refuse(struct node *node, struct request_id id, const struct room *room,
                 enum weft_status status)
{
    assert(status != WEFT_OK);
    if (status == WEFT_MALFORMED)
        request_refuse(node, id, WIRE_BAD_REQUEST,
                       "base must be an X-Weft-Version or a version of this document");
    else if (status == WEFT_BEHIND)
        request_refuse(node, id, WIRE_BEHIND,
                       "this node does not have that version yet; retry later, or on another node");
    else if (status == WEFT_NOT_FOUND)
        request_refuse_gone(node, id, "unknown_base",
                            "this node cannot find that version; read the document again");
    else if (status == WEFT_INVALID)
        request_refuse_gone(node, id, "erased",
                            "the document was erased since that version; discard your copy");
    else if (status == WEFT_CONFLICT && weft_doc_stats(room->doc).atoms == 0)
        request_refuse_gone(node, id, "deleted", "the document was deleted since that version");
    else if (status == WEFT_CONFLICT)
        request_refuse_gone(node, id, "renewed",
                            "the document has started over since that version; read it again");
    else
        request_refuse_memory(node, id);
}

// ----------------------------------------------------------------------------------------- editing

static uint64_t lane_agent(struct node *node, const struct room *room, struct span name,
                           struct span owner, unsigned index)
{
    uint8_t lane[PERSON_BYTES + 1] = {[PERSON_BYTES] = (uint8_t)index};
    assert(owner.size <= PERSON_BYTES);
    if (owner.size > 0)
        memcpy(lane, owner.data, owner.size);
    return node_agents_get(node, room, name,
                           index == 0 ? owner : (struct span){lane, sizeof(lane)});
}

uint64_t base_agent(struct node *node, const struct room *room, struct span version,
                    struct span name, struct span owner)
{
    for (unsigned i = 0; i < LANES_MAX; i++) {
        uint64_t agent = lane_agent(node, room, name, owner, i);
        if (weft_doc_next_seq(room->doc, agent) == version_next_seq(version, agent) &&
            !heal_is_cut(room, agent))
            return agent;
    }
    return node_agent(node);
}

uint64_t base_corrector(struct node *node, const struct room *room, struct span name,
                        struct span owner)
{
    uint64_t agent = lane_agent(node, room, name, owner, LANES_MAX);
    return heal_is_cut(room, agent) ? node_agent(node) : agent;
}

/// Returns whether the document may have edits that some member has not heard of. A request that
/// made them may then be retried there, after the one that this node is merging.
static bool may_be_unheard(const struct node *node, const struct room *room)
{
    return members_count(node) > 0 && (node->now_ms < room->changed_ms + 2 * HEARD_MS ||
                                       !members_settled_since(node, node->now_ms - HEARD_MS));
}

enum weft_status base_edit(struct node *node, const struct request_params *params,
                           struct room *room, struct span version, uint64_t agent,
                           uint64_t corrector)
{
    if (count_atoms(version) == weft_doc_stats(room->doc).atoms)
        return request_change_text(node, params, room->doc, agent);
    bool corrects = !params->json || request_patch_only_replaces(params);
    struct edit_from_version_options options = {
        corrects ? EDIT_FROM_VERSION_MERGE : EDIT_FROM_VERSION_APPLY, agent, corrector,
        params->agent && may_be_unheard(node, room)};
    node->requests.outcome.past =
        edit_from_version_create(&node->allocator, room->doc, version, options);
    return node->requests.outcome.past ? WEFT_OK : WEFT_NO_MEMORY;
}

static enum weft_status change_past(const struct edit_from_version *edit, struct node *node,
                                    const struct request_params *params, const struct room *room)
{
    // A version that leaves out all deletes may have any number of lines.
    if (edit->has_many_lines && request_limits_lines(node, params)) {
        node->requests.outcome.problem = LINE_QUOTA_PROBLEM;
        return WEFT_LIMIT;
    }
    if (edit->options.kind == EDIT_FROM_VERSION_RESTORE)
        return request_allows_text(node, params, edit->text_bytes) ? WEFT_OK : WEFT_LIMIT;
    if (weft_doc_stats(edit->past).atoms != count_atoms(span_of_buffer(&edit->version))) {
        node->requests.outcome.problem = "base is not a version that this document has had";
        return WEFT_MALFORMED;
    }
    enum weft_status status = request_change_text(node, params, edit->past, edit->options.agent);
    uint64_t size = weft_doc_length(room->doc, WEFT_UTF8) + weft_doc_length(edit->past, WEFT_UTF8);
    bool is_retry = edit->agent_seq > edit->first;
    if (status || is_retry || size <= edit->text_bytes)
        return status;
    return request_allows_text(node, params, size - edit->text_bytes) ? WEFT_OK : WEFT_LIMIT;
}

void base_change_past(struct edit_from_version *edit, struct node *node,
                      const struct request_params *params, const struct room *room)
{
    if (edit->status)
        return;
    node->requests.outcome = (struct request_outcome){0};
    edit->status = change_past(edit, node, params, room);
    edit->problem = node->requests.outcome.problem;
    edit->cause = node->requests.outcome.cause;
    node->requests.outcome = (struct request_outcome){0};
}
