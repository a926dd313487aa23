// SPDX-License-Identifier: MIT
// Implements server_process.h.
#include "server_process.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "programs/cli/sibling_program.h"

#include "bare_server.h"
#include "http_client.h"
#include "load.h"
#include "programs/cli/interrupt.h"
#include "slow_link.h"

enum {
    ARGUMENTS_MAX = 20,
    ARGUMENT_BYTES = SERVER_PATH_BYTES + 64,
    PORT_FIRST = 20000,
    PORTS = 12000,
    START_MS = 20000,
    COPY_SECONDS = 3600,
    POLL_MS = 10
};

const struct server_about servers[SERVER_KINDS] = {
    [SERVER_BARE] = {"bare epoll", "epoll", &protocol_echo},
    [SERVER_WEFT] = {"weft", "weft", &protocol_weft},
    [SERVER_SOCKETIO] = {"Socket.IO", "socketio", &protocol_socketio},
    [SERVER_YWEBSOCKET] = {"y-websocket", "ywebsocket", &protocol_ywebsocket},
    [SERVER_HOCUSPOCUS] = {"Hocuspocus", "hocuspocus", &protocol_hocuspocus},
};

// ----------------------------------------------------------------------------------------- places

const char *server_place_open(struct server_place *place_out, const char *peers)
{
    const char *parent = getenv("TMPDIR");
    *place_out = (struct server_place){.peers = peers};
    snprintf(place_out->data, sizeof(place_out->data), "%s/weft-bench-XXXXXX",
             parent != NULL ? parent : "/var/tmp");
    return mkdtemp(place_out->data) != NULL ? NULL : strerror(errno);
}

static int remove_one(const char *path, const struct stat *status, int type, struct FTW *where)
{
    (void)status;
    (void)type;
    (void)where;
    return remove(path);
}

void server_place_close(struct server_place *place)
{
    nftw(place->data, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

/// Returns a port that nobody listens on, below those that the kernel gives to clients.
static uint16_t free_port(void)
{
    static uint16_t last;
    struct sockaddr_in address = {.sin_family = AF_INET};
    int code = -1;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    for (int i = 0; i < PORTS && code != 0; i++) {
        last = (uint16_t)((last == 0 ? (uint16_t)getpid() : last + 1) % PORTS);
        address.sin_port = htons(PORT_FIRST + last);
        int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        code = bind(fd, (const struct sockaddr *)&address, sizeof(address));
        close(fd);
    }
    return ntohs(address.sin_port);
}

// --------------------------------------------------------------------------------------- processes

/// Words of a command line.
struct words {
    char text[ARGUMENTS_MAX][ARGUMENT_BYTES];
    char *argv[ARGUMENTS_MAX + 1];
    int count;
};

static void add_word(struct words *words, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

static void add_word(struct words *words, const char *format, ...)
{
    va_list values;
    va_start(values, format);
    vsnprintf(words->text[words->count], ARGUMENT_BYTES, format, values);
    va_end(values);
    words->argv[words->count] = words->text[words->count];
    words->argv[++words->count] = NULL;
}

/// Begins a process whose output goes to the server's log.
/// @return 0 in the new process.
static pid_t begin_process(const struct server *server)
{
    char path[SERVER_PATH_BYTES + 8];
    pid_t pid = fork();
    if (pid != 0)
        return pid;
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    signal(SIGINT, SIG_IGN); // this program ends its servers
    snprintf(path, sizeof(path), "%s/log", server->data);
    int log = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    if (log >= 0) {
        dup2(log, STDOUT_FILENO);
        dup2(log, STDERR_FILENO);
    }
    return 0;
}

/// Runs a program without the variables that would configure a node, or that it would refuse.
static void run_words(struct words *words)
{
    char **kept = environ;
    for (char **variable = environ; *variable; variable++)
        if (strncmp(*variable, "WEFT_", 5) != 0)
            *kept++ = *variable;
    *kept = NULL;
    execvp(words->argv[0], words->argv);
    fprintf(stderr, "%s: %s\n", words->argv[0], strerror(errno));
    _exit(127);
}

static void add_weft(struct words *words)
{
    char path[PATH_MAX];
    sibling_find(path, "weft");
    add_word(words, "%s", path);
}

static pid_t begin_weft(const struct server *server, const struct server *other)
{
    static struct words words;
    words.count = 0;
    add_weft(&words);
    add_word(&words, "serve");
    add_word(&words, "--data=%s/data", server->data);
    add_word(&words, "--listen=127.0.0.1:%u", ntohs(server->address.sin_port));
    add_word(&words, "--gossip=tcp://127.0.0.1:%u", server->link);
    add_word(&words, "--admin=127.0.0.1:%u", free_port());
    add_word(&words, "--log-level=warning");
    if (server->certificate != NULL) {
        add_word(&words, "--tls-cert=%s", server->certificate);
        add_word(&words, "--tls-key=%s", server->certificate);
    }
    if (server->shard != 0)
        add_word(&words, "--shard=%c", server->shard);
    if (other != NULL)
        add_word(&words, "--join=tcp://127.0.0.1:%u", other->link);
    pid_t pid = begin_process(server);
    if (pid == 0)
        run_words(&words);
    return pid;
}

static pid_t begin_redis(const struct server *server)
{
    static struct words words;
    words.count = 0;
    add_word(&words, "redis-server");
    add_word(&words, "--bind");
    add_word(&words, "127.0.0.1");
    add_word(&words, "--port");
    add_word(&words, "%u", server->link);
    add_word(&words, "--save");
    add_word(&words, "%s", "");
    pid_t pid = begin_process(server);
    if (pid == 0)
        run_words(&words);
    return pid;
}

static pid_t begin_peer(const struct server *server, const struct server_place *place)
{
    static struct words words;
    words.count = 0;
    add_word(&words, "node");
    add_word(&words, "--max-old-space-size=12000");
    add_word(&words, "%s/%s.mjs", place->peers, servers[server->kind].key);
    add_word(&words, "%u", ntohs(server->address.sin_port));
    if (server->link != 0)
        add_word(&words, "%u", server->link);
    pid_t pid = begin_process(server);
    if (pid == 0)
        run_words(&words);
    return pid;
}

static pid_t begin_bare_server(const struct server *server)
{
    pid_t pid = begin_process(server);
    if (pid != 0)
        return pid;
    bare_server_run(&server->address);
    _exit(1);
}

/// Returns the error that a server wrote, or else its last line.
static const char *last_words(const struct server *server)
{
    static char line[512];
    char path[SERVER_PATH_BYTES + 8];
    snprintf(path, sizeof(path), "%s/log", server->data);
    FILE *file = fopen(path, "r");
    snprintf(line, sizeof(line), "%s exited without an error message", servers[server->kind].name);
    while (file != NULL && strstr(line, "Error:") == NULL && fgets(line, sizeof(line), file))
        line[strcspn(line, "\n")] = '\0';
    if (file != NULL)
        fclose(file);
    return line;
}

/// Waits until something listens there.
static const char *wait_for(const struct server *server, struct sockaddr_in address)
{
    for (int ms = 0; ms < START_MS && !interrupted(); ms += POLL_MS) {
        int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        int code = connect(fd, (const struct sockaddr *)&address, sizeof(address));
        close(fd);
        if (code == 0)
            return NULL;
        for (int i = 0; i < SERVER_PROCESSES; i++)
            if (server->pids[i] > 0 && waitpid(server->pids[i], NULL, WNOHANG) != 0)
                return last_words(server);
        usleep(POLL_MS * 1000);
    }
    return interrupted() ? "interrupted" : "a server did not start within 20 s";
}

static const char *begin(struct server *server, const struct server_place *place,
                         const struct server *other)
{
    struct sockaddr_in redis = server->address;
    const char *error = NULL;
    if (server->kind == SERVER_BARE) {
        server->pids[0] = begin_bare_server(server);
    } else if (server->kind == SERVER_WEFT) {
        server->pids[0] = begin_weft(server, other);
    } else {
        redis.sin_port = htons(server->link);
        if (server->link != 0 && other == NULL) {
            server->pids[1] = begin_redis(server);
            error = wait_for(server, redis);
        }
        if (error == NULL)
            server->pids[0] = begin_peer(server, place);
    }
    return error != NULL ? error : wait_for(server, server->address);
}

/// Gives a server a port and a folder.
static const char *settle(struct server *server_out, struct server_place *place,
                          enum server_kind kind)
{
    *server_out = (struct server){.kind = kind, .address = {.sin_family = AF_INET}};
    server_out->address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    server_out->address.sin_port = htons(free_port());
    snprintf(server_out->data, sizeof(server_out->data), "%.200s/%u", place->data,
             place->started++);
    return mkdir(server_out->data, 0700) == 0 ? NULL : strerror(errno);
}

const char *server_start(struct server *server_out, struct server_place *place,
                         enum server_kind kind, bool shares, const struct server *other)
{
    const char *error = settle(server_out, place, kind);
    if (kind == SERVER_WEFT || kind == SERVER_SOCKETIO || shares)
        server_out->link = other != NULL && kind != SERVER_WEFT ? other->link : free_port();
    return error != NULL ? error : begin(server_out, place, other);
}

const char *server_start_tls(struct server *server_out, struct server_place *place,
                             const char *certificate)
{
    const char *error = settle(server_out, place, SERVER_WEFT);
    server_out->link = free_port();
    server_out->certificate = certificate;
    return error != NULL ? error : begin(server_out, place, NULL);
}

const char *server_start_shard(struct server *server_out, struct server_place *place, char shard,
                               const struct server *other)
{
    const char *error = settle(server_out, place, SERVER_WEFT);
    server_out->link = free_port();
    server_out->shard = shard;
    if (!error)
        error = begin(server_out, place, other);
    if (!error && !server_wait_until_ready(server_out))
        error = "a node did not become ready";
    return error;
}

const char *server_spread_slots(const struct server *node)
{
    static struct words words;
    int status = 0;
    words.count = 0;
    add_weft(&words);
    add_word(&words, "shard");
    add_word(&words, "move");
    add_word(&words, "%s/data", node->data);
    add_word(&words, "--even");
    pid_t pid = begin_process(node);
    if (pid == 0)
        run_words(&words);
    return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0 ? NULL : last_words(node);
}

const char *server_start_slow_link(struct server *server_out, struct server_place *place,
                                   const struct server *target)
{
    const char *error = settle(server_out, place, target->kind);
    if (error != NULL)
        return error;
    const struct sockaddr *address = (const struct sockaddr *)&server_out->address;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (bind(listener, address, sizeof(server_out->address)) != 0 || listen(listener, 1) != 0) {
        error = strerror(errno);
    } else if ((server_out->pids[0] = begin_process(server_out)) == 0) {
        slow_link_serve(listener, target->address);
        _exit(1);
    }
    close(listener);
    return error;
}

const char *server_start_edge(struct server *server_out, struct server_place *place,
                              const struct server *node)
{
    static struct words words;
    const char *error = settle(server_out, place, SERVER_WEFT);
    if (error != NULL)
        return error;
    words.count = 0;
    add_weft(&words);
    add_word(&words, "serve");
    add_word(&words, "--edge");
    add_word(&words, "--data=%s/data", node->data);
    add_word(&words, "--listen=127.0.0.1:%u", ntohs(server_out->address.sin_port));
    server_out->pids[0] = begin_process(server_out);
    if (server_out->pids[0] == 0)
        run_words(&words);
    return wait_for(server_out, server_out->address);
}

bool server_wait_until_ready(const struct server *node)
{
    int status = 0;
    for (uint64_t begin_ns = load_now_ns(); status != 200; usleep(POLL_MS * 1000)) {
        struct http_client client;
        status = http_client_open(&client, node->address, NULL)
                     ? http_client_get(&client, "/readyz")
                     : 0;
        http_client_close(&client);
        if (status == 0 || interrupted() ||
            load_now_ns() - begin_ns > COPY_SECONDS * UINT64_C(1000000000))
            return false;
    }
    return true;
}

const char *server_restart(struct server *server, struct server_place *place)
{
    server_stop(server);
    return begin(server, place, NULL);
}

void server_stop(struct server *server)
{
    for (int i = 0; i < SERVER_PROCESSES; i++) {
        if (server->pids[i] > 0) {
            kill(server->pids[i], SIGKILL);
            waitpid(server->pids[i], NULL, 0);
        }
        server->pids[i] = 0;
    }
}

// ------------------------------------------------------------------------------------------- usage

/// Returns a number of a process.
/// @param word What stands before it in a line of the file.
static double read_number(pid_t pid, const char *file_name, const char *word)
{
    char line[256];
    unsigned long long number = 0;
    snprintf(line, sizeof(line), "/proc/%d/%s", (int)pid, file_name);
    FILE *file = fopen(line, "r");
    while (file != NULL && fgets(line, sizeof(line), file) != NULL)
        if (strncmp(line, word, strlen(word)) == 0)
            sscanf(line + strlen(word), "%llu", &number);
    if (file != NULL)
        fclose(file);
    return (double)number;
}

struct usage server_usage(const struct server *server)
{
    struct usage usage = {0};
    for (int i = 0; i < SERVER_PROCESSES && server->pids[i] > 0; i++) {
        clockid_t clock;
        struct timespec used = {0};
        if (clock_getcpuclockid(server->pids[i], &clock) == 0 && clock_gettime(clock, &used) == 0)
            usage.cpu_us += (double)used.tv_sec * 1e6 + (double)used.tv_nsec / 1e3;
        // Not the pages of files, which the system can take back.
        usage.bytes += read_number(server->pids[i], "smaps_rollup", "Anonymous:") * 1024;
        usage.written_bytes += read_number(server->pids[i], "io", "write_bytes:");
    }
    return usage;
}
