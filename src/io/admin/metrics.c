// SPDX-License-Identifier: MIT
// Implements io/admin/metrics.h.
#include "io/admin/metrics.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define LINE_BYTES_MAX 256

/// The page being written. After an error, `status` stays set.
struct page {
    struct weft_buffer *out;
    enum weft_status status;
};

__attribute__((format(printf, 2, 3))) static void print(struct page *page, const char *format, ...)
{
    char line[LINE_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(line, sizeof(line), format, arguments);
    va_end(arguments);
    if (page->status == WEFT_OK && size > 0) {
        size_t used = (size_t)size < sizeof(line) ? (size_t)size : sizeof(line) - 1;
        page->status = weft_buffer_append(page->out, line, used);
    }
}

static void head(struct page *page, const char *name, const char *type, const char *help)
{
    print(page, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void gauge(struct page *page, const char *name, uint64_t value, const char *help)
{
    head(page, name, "gauge", help);
    print(page, "%s %" PRIu64 "\n", name, value);
}

static void counter(struct page *page, const char *name, uint64_t value, const char *help)
{
    head(page, name, "counter", help);
    print(page, "%s %" PRIu64 "\n", name, value);
}

static void seconds(struct page *page, const char *name, double value, const char *help)
{
    head(page, name, "gauge", help);
    print(page, "%s %.6f\n", name, value);
}

static void labelled(struct page *page, const char *name, const char *label, const char *value,
                     uint64_t count)
{
    print(page, "%s{%s=\"%s\"} %" PRIu64 "\n", name, label, value, count);
}

static void histories(struct page *page, const struct metrics_history *all)
{
    head(page, "weft_history_usage_ratio", "gauge",
         "How much of its limit a history has used, by `document`. Only the eight largest of those "
         "that have reached 0.5.");
    for (const struct metrics_history *each = all; each < all + METRICS_HISTORIES; each++) {
        if (each->percent == 0)
            continue;
        print(page, "weft_history_usage_ratio{document=\"");
        for (const char *at = each->document; *at; at++)
            print(page, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
        print(page, "\"} %.2f\n", (double)each->percent / 100);
    }
}

/// Writes the rows of a histogram. `labels` is empty or ends with a comma.
static void histogram(struct page *page, const char *name, const char *labels,
                      const struct metrics_histogram *values)
{
    uint64_t below = 0;
    char alone[64] = "";
    for (unsigned i = 0; i < METRICS_BUCKETS - 1; i++) {
        below += values->buckets[i];
        print(page, "%s_bucket{%sle=\"%.3f\"} %" PRIu64 "\n", name, labels,
              (double)(UINT64_C(1) << i) / 1000.0, below);
    }
    if (labels[0] != '\0')
        snprintf(alone, sizeof(alone), "{%.*s}", (int)strlen(labels) - 1, labels);
    print(page, "%s_bucket{%sle=\"+Inf\"} %" PRIu64 "\n", name, labels, values->count);
    print(page, "%s_sum%s %.3f\n", name, alone, (double)values->sum_ms / 1000.0);
    print(page, "%s_count%s %" PRIu64 "\n", name, alone, values->count);
}

// ------------------------------------------------------------------------------------------ pieces

static void write_clients(struct page *page, const struct admin_sample *sample)
{
    const struct node_metrics *node = sample->node;
    gauge(page, "weft_clients", node->clients, "WebSocket clients.");
    gauge(page, "weft_edges", sample->edges.edges, "Edges that hold connections for this node.");
    gauge(page, "weft_edge_clients", sample->edges.clients,
          "WebSocket clients that are connected to edges.");
    gauge(page, "weft_slow_clients", node->clients_blocked,
          "Clients that do not read fast enough.");
    gauge(page, "weft_subscriptions", node->subscriptions,
          "Documents that clients have open, counted once for each client.");
    gauge(page, "weft_pending_connections", sample->clients.pending_conns,
          "Connections that have not sent a complete request yet.");
    gauge(page, "weft_clients_waiting", sample->clients.waiting,
          "New connections that wait until the node has time for them.");
    counter(page, "weft_clients_rejected_total", sample->clients.rejected,
            "Waiting connections that were closed for lack of descriptors.");
    counter(page, "weft_connections_accepted_total", sample->clients.accepted,
            "Connections to the clients' port.");
    counter(page, "weft_client_connects_total", node->client_connects, "WebSocket clients opened.");
    head(page, "weft_client_disconnects_total", "counter",
         "Clients that this node disconnected; after 45xx they may reconnect.");
    labelled(page, "weft_client_disconnects_total", "code", "44xx", node->client_closes_bad);
    labelled(page, "weft_client_disconnects_total", "code", "45xx", node->client_closes);
    counter(page, "weft_client_errors_total", node->client_errors, "ERROR messages to clients.");
    counter(page, "weft_client_resyncs_total", node->client_resyncs,
            "Clients that read so slowly that they had to synchronise again.");
    counter(page, "weft_client_blocks_total", sample->clients.blocked,
            "Times a client's connection was full.");
    gauge(page, "weft_client_partial_bytes", sample->clients.partial_bytes,
          "Memory for messages that have arrived only in part.");
    counter(page, "weft_client_messages_refused_total", sample->clients.refused_messages,
            "Messages refused because they were text or too large.");
    counter(page, "weft_frames_received_total", node->frames_received, "Messages from clients.");
    counter(page, "weft_frames_sent_total", node->frames_sent, "Messages to clients.");
    gauge(page, "weft_http_connections", sample->http.connections, "Connections that speak HTTP.");
    gauge(page, "weft_http_held_bytes", sample->http.held_bytes,
          "Memory for request bodies and for responses that were not read yet.");
    counter(page, "weft_http_requests_total", sample->http.requests, "HTTP requests.");
    counter(page, "weft_http_refused_total", sample->http.refused,
            "Requests refused because they were not valid HTTP, too large or too slow.");
    counter(page, "weft_http_dropped_total", sample->http.dropped,
            "Connections closed to make room when a shared limit was reached.");
    gauge(page, "weft_requests", node->requests, "HTTP requests that the node works on.");
    gauge(page, "weft_watchers", node->watchers, "Open event streams.");
    gauge(page, "weft_slots_moving", node->slots_moving,
          "Slots that this shard is copying from another one, or has yet to finish handing over.");
    gauge(
        page, "weft_slots_lost", node->slots_lost,
        "Slots of this shard whose documents no node has. Accepted losses count until a restart.");
    gauge(page, "weft_clock_skew_seconds", node->clock_skew_ms / 1000,
          "Greatest difference to the clock of another node with access control; 0 below 5 s.");
    gauge(page, "weft_clock_wrong", sample->readiness == NODE_WRONG_CLOCK,
          "1 if this node's clock differs by 50 s or more from those of most nodes.");
}

static void write_documents(struct page *page, const struct admin_sample *sample)
{
    static const char *const rejects[METRICS_REJECT_COUNT] = {
        [METRICS_REJECT_MALFORMED] = "malformed", [METRICS_REJECT_INVALID] = "invalid",
        [METRICS_REJECT_CONFLICT] = "conflict",   [METRICS_REJECT_MISSING] = "missing",
        [METRICS_REJECT_EPOCH] = "epoch",         [METRICS_REJECT_LIMIT] = "limit",
        [METRICS_REJECT_STORAGE] = "storage",     [METRICS_REJECT_FORBIDDEN] = "forbidden",
        [METRICS_REJECT_MOVED] = "moved"};
    const struct node_metrics *node = sample->node;
    head(page, "weft_documents", "gauge", "Documents by state.");
    labelled(page, "weft_documents", "state", "loaded", node->documents_loaded);
    labelled(page, "weft_documents", "state", "quarantined", node->documents_quarantined);
    labelled(page, "weft_documents", "state", "newer", node->documents_newer);
    counter(page, "weft_documents_incomplete_total", node->documents_incomplete,
            "Times another node had edits of a document that can never be applied here.");
    gauge(page, "weft_documents_memory_bytes", node->documents_bytes,
          "Memory of loaded documents.");
    gauge(page, "weft_memory_short", node->memory_short,
          "1 while the node uses over half of its memory, and refuses work on large documents.");
    counter(page, "weft_memory_shortages_total", node->memory_shortages,
            "Times that memory became short.");
    histories(page, node->histories);
    head(page, "weft_access_list_usage_ratio", "gauge",
         "How full the access list is. At 1, grants begin to be refused.");
    print(page, "weft_access_list_usage_ratio %.2f\n", (double)node->access_list_percent / 100);
    counter(page, "weft_document_loads_total", node->documents_loads,
            "Documents loaded from disk.");
    counter(page, "weft_document_evictions_total", node->documents_evictions,
            "Documents dropped from memory.");
    head(page, "weft_ops_received_total", "counter",
         "Inserted and deleted characters that were new to this node.");
    labelled(page, "weft_ops_received_total", "source", "client", node->atoms_from_clients);
    labelled(page, "weft_ops_received_total", "source", "peer", node->atoms_from_peers);
    head(page, "weft_ops_rejected_total", "counter", "Edits that were refused.");
    for (int i = 0; i < METRICS_REJECT_COUNT; i++)
        labelled(page, "weft_ops_rejected_total", "reason", rejects[i], node->rejected[i]);
    gauge(page, "weft_gathered_bytes", node->gathered_bytes, "Edits that wait for the store.");
    gauge(page, "weft_deferred_bytes", node->deferred_bytes, "Reads that wait for the store.");
    gauge(page, "weft_presence_people", node->presence_people,
          "People shown in the documents that are open at this node.");
    counter(page, "weft_presence_updates_total", node->presence_updates,
            "Changes of people's names, colours and cursors.");
    counter(page, "weft_presence_coalesced_total", node->presence_coalesced,
            "Such changes that were replaced by a later one before they were sent.");
    counter(page, "weft_forks_healed_total", node->forks_healed,
            "Documents repaired after two sessions had used the same agent id.");
    counter(page, "weft_forks_refused_total", node->forks_refused,
            "Edits refused because another session had used the same agent id.");
    counter(page, "weft_recoveries_total", node->recoveries, "Parts of recovery copies written.");
    gauge(page, "weft_recovery_bytes", node->recovery_bytes, "Size of all recovery copies.");
    counter(page, "weft_limit_hits_total", node->limit_hits, "Times a limit was reached.");
    head(page, "weft_ack_seconds", "histogram", "From an edit's arrival to its acknowledgement.");
    histogram(page, "weft_ack_seconds", "level=\"durable\",", &node->ack_ms[METRICS_DURABLE]);
    histogram(page, "weft_ack_seconds", "level=\"replicated\",", &node->ack_ms[METRICS_REPLICATED]);
}

static void write_store(struct page *page, const struct admin_sample *sample)
{
    const struct node_metrics *node = sample->node;
    const struct store_lmdb_stats *store = &sample->store;
    head(page, "weft_commit_seconds", "histogram", "Time to write a batch of edits to disk.");
    histogram(page, "weft_commit_seconds", "", &node->commit_ms);
    seconds(page, "weft_commit_age_seconds", (double)node->commit_age_ms / 1000.0,
            "Age of the oldest batch of edits that is not on disk yet.");
    counter(page, "weft_commits_total", node->commits, "Groups of edits written to disk.");
    counter(page, "weft_commits_failed_total", node->commits_failed,
            "Groups of edits that could not be written.");
    counter(page, "weft_commit_ops_total", node->committed_entries,
            "Journal entries written to disk.");
    counter(page, "weft_commit_bytes_total", node->committed_bytes,
            "Bytes of journal entries written to disk.");
    counter(page, "weft_merges_total", node->checkpoints, "Snapshots of documents written.");
    gauge(page, "weft_journal_bytes", node->journal_bytes,
          "Size of the journal that is not in snapshots yet.");
    counter(page, "weft_journal_kept_total", node->journal_retained,
            "Journal entries kept because their documents are damaged.");
    gauge(page, "weft_journal_entries", node->journal_entries,
          "Journal entries that are not in snapshots yet.");
    head(page, "weft_store_health", "gauge", "1 for the current state, 0 for the others.");
    labelled(page, "weft_store_health", "state", "writable", store->health == STORE_WRITABLE);
    labelled(page, "weft_store_health", "state", "full", store->health == STORE_FULL);
    labelled(page, "weft_store_health", "state", "broken", store->health == STORE_BROKEN);
    gauge(page, "weft_lmdb_used_bytes", store->used_bytes, "Size of the pages in use.");
    gauge(page, "weft_lmdb_file_bytes", store->file_bytes,
          "Size of the data file up to the last page in use.");
    gauge(page, "weft_lmdb_map_bytes", store->map_bytes, "Current size of the memory map.");
    gauge(page, "weft_lmdb_limit_bytes", store->limit_bytes, "Maximum size of the memory map.");
    counter(page, "weft_lmdb_map_growths_total", store->map_growths, "Times the memory map grew.");
    gauge(page, "weft_lmdb_erasure_pending", store->erasure_pending,
          "1 while the data file may still contain erased text.");
    gauge(page, "weft_lmdb_readers", store->readers, "Reader slots in use.");
    seconds(page, "weft_lmdb_oldest_reader_seconds", (double)store->oldest_reader_ms / 1000.0,
            "How long the oldest reader has kept old pages from being reused.");
}

static void write_upkeep(struct page *page, const struct admin_sample *sample)
{
    struct store_lmdb_disk disk = store_lmdb_disk(sample->data_path);
    gauge(page, "weft_disk_free_bytes", disk.free_bytes,
          "Free space on the data directory's disk.");
    gauge(page, "weft_disk_size_bytes", disk.total_bytes, "Size of that disk.");
    gauge(page, "weft_backup_timestamp_seconds", disk.backup_s,
          "When the last backup of this node ended, in seconds since 1970; 0 if there was none.");
    gauge(page, "weft_certificate_expiry_timestamp_seconds", sample->certificate_end_s,
          "When the node's TLS certificate expires, in seconds since 1970; 0 without one.");
}

static void write_cluster(struct page *page, const struct admin_sample *sample)
{
    const struct node_metrics *node = sample->node;
    const struct peers_counts *peers = &sample->peers;
    static const char gossip[] = "weft_gossip_messages_total";
    static const char pulls[] = "weft_pulls_total";
    static const char checks[] = "weft_hash_checks_total";
    gauge(page, "weft_members", node->members, "Other members of the cluster.");
    gauge(page, "weft_peers", node->peers, "Members connected to this node.");
    gauge(page, "weft_feeds", node->feeds, "Known feeds: one for each run of each node.");
    gauge(page, "weft_peer_lag_ops", node->lag_entries,
          "Journal entries that other nodes have and this node still has to fetch.");
    head(page, gossip, "counter", "Gossip messages.");
    print(page, "%s{kind=\"fresh\",dir=\"out\"} %" PRIu64 "\n", gossip, node->gossip_entries_sent);
    print(page, "%s{kind=\"fresh\",dir=\"in\"} %" PRIu64 "\n", gossip,
          node->gossip_entries_received);
    print(page, "%s{kind=\"heartbeat\",dir=\"out\"} %" PRIu64 "\n", gossip,
          node->gossip_heartbeats_sent);
    print(page, "%s{kind=\"heartbeat\",dir=\"in\"} %" PRIu64 "\n", gossip,
          node->gossip_heartbeats_received);
    print(page, "%s{kind=\"synced\",dir=\"out\"} %" PRIu64 "\n", gossip, node->gossip_synced_sent);
    print(page, "%s{kind=\"synced\",dir=\"in\"} %" PRIu64 "\n", gossip,
          node->gossip_synced_received);
    print(page, "%s{kind=\"presence\",dir=\"out\"} %" PRIu64 "\n", gossip,
          node->gossip_presence_sent);
    print(page, "%s{kind=\"presence\",dir=\"in\"} %" PRIu64 "\n", gossip,
          node->gossip_presence_received);
    counter(page, "weft_gossip_dropped_total", peers->bus_dropped,
            "Gossip messages dropped because too many were waiting.");
    counter(page, "weft_gossip_malformed_total", node->gossip_malformed,
            "Malformed gossip messages.");
    counter(page, "weft_peer_refused_total", peers->refused,
            "Messages refused because they lacked the cluster key, or had an unknown version.");
    counter(page, "weft_peer_redials_total", peers->redials,
            "Times a connection to another node was started over.");
    counter(page, "weft_peer_sent_bytes_total", peers->bytes_sent, "Bytes sent to other nodes.");
    counter(page, "weft_peer_received_bytes_total", peers->bytes_received,
            "Bytes received from other nodes.");
    counter(page, "weft_gaps_detected_total", node->gaps_detected,
            "Times entries of another node were missing and had to be fetched.");
    counter(page, "weft_stalls_total", node->stalls, "Edits that had to wait for earlier ones.");
    head(page, pulls, "counter", "Requests to other nodes and from them.");
    labelled(page, pulls, "kind", "asked", node->pulls_sent);
    labelled(page, pulls, "kind", "failed", node->pulls_failed);
    labelled(page, pulls, "kind", "answered", node->pulls_served);
    counter(page, "weft_comparisons_total", node->comparisons,
            "Comparisons of all documents with another node.");
    counter(page, "weft_documents_fetched_total", node->documents_fetched,
            "Documents fetched from other nodes, in whole or in part.");
    head(page, checks, "counter",
         "Comparisons of document digests with other nodes. If diverged grows, run weft verify.");
    labelled(page, checks, "result", "equal", node->digests_equal);
    labelled(page, checks, "result", "behind", node->digests_behind);
    labelled(page, checks, "result", "diverged", node->digests_diverged);
    counter(
        page, "weft_fences_total", node->fences,
        "Times this node started over as a new incarnation because another process used its own.");
}

static uint64_t count_descriptors(void)
{
    uint64_t count = 0;
    DIR *directory = opendir("/proc/self/fd");
    if (!directory)
        return 0;
    while (readdir(directory))
        count++;
    closedir(directory);
    return count > 3 ? count - 3 : 0; // without ., .. and the directory's own
}

/// Returns the start time in seconds since 1970, or 0.
static double start_seconds(void)
{
    char text[1024];
    unsigned long long ticks = 0;
    double boot = 0;
    FILE *file = fopen("/proc/self/stat", "re");
    if (file) {
        size_t size = fread(text, 1, sizeof(text) - 1, file);
        text[size] = '\0';
        fclose(file);
        const char *after_name = strrchr(text, ')');
        if (after_name) { // field 22; the one after the name is the third
            sscanf(after_name + 1,
                   " %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %*u %*u %*d %*d %*d %*d %*d %*d "
                   "%llu",
                   &ticks);
        }
    }
    file = fopen("/proc/stat", "re");
    if (file) {
        while (fgets(text, sizeof(text), file) && sscanf(text, "btime %lf", &boot) != 1) {
        }
        fclose(file);
    }
    return ticks == 0 || boot == 0 ? 0 : boot + (double)ticks / (double)sysconf(_SC_CLK_TCK);
}

static void write_process(struct page *page, const struct admin_sample *sample,
                          struct loop_delays delays)
{
    struct rusage usage;
    struct rlimit limit = {0, 0};
    unsigned long pages[2] = {0, 0};
    FILE *file = fopen("/proc/self/statm", "re");
    if (file) {
        if (fscanf(file, "%lu %lu", &pages[0], &pages[1]) != 2)
            pages[0] = pages[1] = 0;
        fclose(file);
    }
    getrusage(RUSAGE_SELF, &usage);
    getrlimit(RLIMIT_NOFILE, &limit);
    double cpu = (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
                 (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
    seconds(page, "weft_loop_lag_seconds", (double)delays.lag_ns / 1e9,
            "Longest delay of the event loop since the last scrape.");
    seconds(page, "weft_loop_turn_seconds", (double)delays.turn_ns / 1e9,
            "Longest turn of the event loop since the last scrape.");
    counter(page, "weft_audit_lost_total", sample->audit_lost,
            "Lines of the audit log that could not be written.");
    counter(page, "weft_log_dropped_total", sample->log_dropped,
            "Log lines dropped because nobody read them.");
    head(page, "process_cpu_seconds_total", "counter", "User and system time.");
    print(page, "process_cpu_seconds_total %.3f\n", cpu);
    gauge(page, "process_resident_memory_bytes", pages[1] * (uint64_t)sysconf(_SC_PAGESIZE),
          "Resident memory.");
    gauge(page, "process_virtual_memory_bytes", pages[0] * (uint64_t)sysconf(_SC_PAGESIZE),
          "Virtual memory.");
    gauge(page, "process_open_fds", count_descriptors(), "Open file descriptors.");
    gauge(page, "process_max_fds", limit.rlim_cur, "Maximum number of open file descriptors.");
    seconds(page, "process_start_time_seconds", start_seconds(),
            "Start time, in seconds since 1970.");
}

enum weft_status admin_metrics_write(struct weft_buffer *out, const struct admin_sample *sample,
                                     struct loop_delays delays)
{
    struct page page = {.out = out, .status = WEFT_OK};
    head(&page, "weft_build_info", "gauge", "Always 1.");
    print(&page, "weft_build_info{version=\"%s\"} 1\n", sample->version);
    write_clients(&page, sample);
    write_documents(&page, sample);
    write_store(&page, sample);
    write_upkeep(&page, sample);
    write_cluster(&page, sample);
    write_process(&page, sample, delays);
    return page.status;
}
