// SPDX-License-Identifier: MIT
// io/audit.h: lines that a parser reads back, and a file that cannot be written.
#include "io/audit.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <criterion/criterion.h>
#include <jansson.h>

#include <weft/doc.h>

static const char hostile[] =
    "a\" event=\"x\",\"event\":\"\n\x1b[2J\x7f\xc2\x9b\xc2\x80\xc2\xa0\xe2\x80\xa8\\";

static json_t *read_line(FILE *file)
{
    char line[4096];
    cr_assert_not_null(fgets(line, sizeof(line), file));
    for (const char *c = line; *c != '\n'; c++) {
        cr_assert((unsigned char)*c >= 0x20 && (unsigned char)*c != 0x7f);
        cr_assert_not((unsigned char)c[0] == 0xc2 && (unsigned char)c[1] < 0xa0);
    }
    json_t *json = json_loads(line, 0, NULL);
    cr_assert_not_null(json, "%s", line);
    return json;
}

static void expect(const json_t *json, const char *name, const char *value)
{
    const char *found = json_string_value(json_object_get(json, name));
    cr_assert(found != NULL && strcmp(found, value) == 0, "%s is %s", name, found);
}

Test(audit, any_document_name_is_logged_exactly)
{
    char path[] = "/tmp/weft-audit-XXXXXX";
    char moved[sizeof(path) + 2];
    char error[200];
    struct audit *audit;
    struct weft_epoch epoch = {.counter = 1};
    struct claims ada = {.subject = span_of_text("17"), .name = span_of_text(hostile)};
    struct audit_event event = {.event = "document_deleted",
                                .document = span_of_text(hostile),
                                .epoch = &epoch,
                                .who = &ada,
                                .result = "done"};
    close(mkstemp(path));
    snprintf(moved, sizeof(moved), "%s.1", path);
    cr_assert_eq(audit_open(&audit, path, error, sizeof(error)), WEFT_OK);
    cr_assert(audit_write(audit, "n1", "10.0.0.7", &event));
    rename(path, moved);
    cr_assert(audit_reopen(audit));
    event.who = NULL;
    cr_assert(audit_write(audit, "n1", "", &event));

    FILE *file = fopen(moved, "r");
    json_t *line = read_line(file);
    expect(line, "document", hostile);
    expect(line, "event", "document_deleted");
    expect(line, "from", "10.0.0.7");
    expect(line, "epoch", "000000000000000100000000000000000000000000000000");
    expect(json_object_get(line, "who"), "name", hostile);
    cr_assert_eq(fgetc(file), EOF);
    json_decref(line);
    fclose(file);
    file = fopen(path, "r");
    line = read_line(file);
    cr_assert(json_is_null(json_object_get(line, "who")));
    cr_assert_null(json_object_get(line, "from"));
    json_decref(line);
    fclose(file);
    unlink(path);
    unlink(moved);
    audit_close(audit);
}

static atomic_bool hangs;

/// In place of libc's: as a disk that hangs, for lines of this log.
ssize_t write(int fd, const void *bytes, size_t size)
{
    while (atomic_load(&hangs) && size > 8 && memcmp(bytes, "{\"time\":", 8) == 0)
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    return syscall(SYS_write, fd, bytes, size);
}

Test(audit, a_hanging_disk_blocks_nobody)
{
    char path[] = "/tmp/weft-audit-XXXXXX";
    char error[200];
    struct audit *audit;
    struct audit_event event = {.event = "refused"};
    close(mkstemp(path));
    cr_assert_eq(audit_open(&audit, path, error, sizeof(error)), WEFT_OK);
    atomic_store(&hangs, true);
    for (int i = 0; i < 20000; i++) // would take an hour if each waited 0.2 s like the first
        cr_assert_not(audit_write(audit, "n1", "", &event));
    cr_assert_not(audit_reopen(audit));
    cr_assert_gt(audit_lost(audit), 0, "not all can be kept");
    cr_assert_lt(audit_lost(audit), 19000);
    atomic_store(&hangs, false);
    for (int i = 0; i < 5000 && !audit_write(audit, "n1", "", &event); i++)
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    cr_assert(audit_write(audit, "n1", "", &event));
    audit_close(audit);
    unlink(path);
}

Test(audit, lines_that_cannot_be_written_are_counted)
{
    char error[200];
    struct audit *audit;
    cr_assert_eq(audit_open(&audit, "/nowhere/audit", error, sizeof(error)), WEFT_STORAGE);
    cr_assert_not_null(strstr(error, "/nowhere/audit"));
    cr_assert_eq(audit_open(&audit, "/dev/full", error, sizeof(error)), WEFT_OK);
    cr_assert_not(audit_write(audit, "n1", "", &(struct audit_event){.event = "refused"}));
    cr_assert_eq(audit_lost(audit), 1);
    audit_close(audit);
}
