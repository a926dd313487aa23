// SPDX-License-Identifier: MIT
// io/peers/seal.h: what opens, what does not, and which key files are refused.
#include "io/peers/seal.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <criterion/criterion.h>

static const struct span nothing = {NULL, 0};
static const struct seal_keys key = {.count = 1, .bytes = {{1, 2, 3}}};
static const struct seal_keys other_key = {.count = 1, .bytes = {{1, 2, 4}}};
static const struct seal_keys both_keys = {.count = 2, .bytes = {{1, 2, 4}, {1, 2, 3}}};
static const struct seal_keys retired = {.count = 1, .signing = 2, .bytes = {{1, 2, 4}, {1, 2, 3}}};
static const struct seal_keys near_key = {.count = 1, .bytes = {{1, 2, 3, [31] = 1}}};
static const struct seal_keys no_key = {.count = 0};
static const char *const words = "fresh entries";

/// Seals `words`; gives the size of the envelope.
static size_t seal_words(struct sealer *sealer, const struct seal_keys *with, enum seal_kind kind,
                         struct span question, uint8_t envelope[128])
{
    memcpy(envelope + SEAL_HEADER_BYTES, words, strlen(words));
    seal_close(sealer, with, kind, question, envelope, strlen(words));
    return seal_size(with, strlen(words));
}

static enum seal_verdict open_copy(const struct seal_keys *with, enum seal_kind kind,
                                   struct span question, const uint8_t *envelope, size_t size)
{
    uint8_t copy[128];
    struct seal_opened opened;
    memcpy(copy, envelope, size);
    enum seal_verdict verdict = seal_open(&opened, with, kind, question, copy, size);
    if (verdict == SEAL_OPENED) {
        cr_assert_eq(opened.body.size, strlen(words));
        cr_assert_eq(memcmp(opened.body.data, words, strlen(words)), 0);
    }
    return verdict;
}

Test(seal, opens_only_with_the_same_key_kind_and_question)
{
    cr_assert(seal_start());
    struct sealer sealer;
    seal_begin(&sealer);
    uint8_t secret[128], question[128], other_question[128], reply[128], open[128];
    size_t secret_size = seal_words(&sealer, &key, SEAL_BUS, nothing, secret);
    size_t question_size = seal_words(&sealer, &key, SEAL_REQUEST, nothing, question);
    size_t other_size = seal_words(&sealer, &key, SEAL_REQUEST, nothing, other_question);
    struct span asked = {question, question_size}, asked_other = {other_question, other_size};
    size_t reply_size = seal_words(&sealer, &key, SEAL_REPLY, asked, reply);
    size_t open_size = seal_words(&sealer, &no_key, SEAL_BUS, nothing, open);
    cr_assert_eq(secret_size, strlen(words) + SEAL_OVERHEAD_BYTES);
    cr_assert_eq(open_size, strlen(words) + SEAL_HEADER_BYTES);
    cr_assert_null(memmem(secret, secret_size, "entries", 7), "the body must be hidden");

    const struct {
        const char *what;
        const struct seal_keys *key;
        enum seal_kind kind;
        struct span question;
        const uint8_t *envelope;
        size_t size;
        enum seal_verdict verdict;
    } cases[] = {
        {"as sealed", &key, SEAL_BUS, nothing, secret, secret_size, SEAL_OPENED},
        {"other key", &other_key, SEAL_BUS, nothing, secret, secret_size, SEAL_STRANGE},
        {"one of two keys", &both_keys, SEAL_BUS, nothing, secret, secret_size, SEAL_OPENED},
        {"only for signatures", &retired, SEAL_BUS, nothing, secret, secret_size, SEAL_STRANGE},
        {"another last byte", &near_key, SEAL_BUS, nothing, secret, secret_size, SEAL_STRANGE},
        {"no key", &no_key, SEAL_BUS, nothing, secret, secret_size, SEAL_KEYLESS},
        {"other kind", &key, SEAL_REQUEST, nothing, secret, secret_size, SEAL_MISPLACED},
        {"open for one with a key", &key, SEAL_BUS, nothing, open, open_size, SEAL_UNSEALED},
        {"open for one without", &no_key, SEAL_BUS, nothing, open, open_size, SEAL_OPENED},
        {"a reply to its question", &key, SEAL_REPLY, asked, reply, reply_size, SEAL_OPENED},
        {"a reply to another", &key, SEAL_REPLY, asked_other, reply, reply_size, SEAL_FORGED},
        {"nothing", &key, SEAL_BUS, nothing, secret, 0, SEAL_FOREIGN},
        {"a header alone", &key, SEAL_BUS, nothing, secret, SEAL_HEADER_BYTES, SEAL_FOREIGN},
        {"too short for a tag", &key, SEAL_BUS, nothing, secret, SEAL_OVERHEAD_BYTES - 1,
         SEAL_FOREIGN},
        {"cut short", &key, SEAL_BUS, nothing, secret, secret_size - 1, SEAL_STRANGE},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        enum seal_verdict verdict = open_copy(cases[i].key, cases[i].kind, cases[i].question,
                                              cases[i].envelope, cases[i].size);
        cr_assert_eq(verdict, cases[i].verdict, "%s: %s", cases[i].what,
                     seal_verdict_text(verdict));
    }
}

Test(seal, any_altered_bit_is_detected)
{
    cr_assert(seal_start());
    struct sealer sealer;
    seal_begin(&sealer);
    uint8_t envelope[128];
    size_t size = seal_words(&sealer, &key, SEAL_BUS, nothing, envelope);
    for (size_t bit = 0; bit < size * 8; bit++) {
        envelope[bit / 8] ^= (uint8_t)(1 << bit % 8);
        cr_assert_neq(open_copy(&key, SEAL_BUS, nothing, envelope, size), SEAL_OPENED, "bit %zu",
                      bit);
        envelope[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
    cr_assert_eq(open_copy(&key, SEAL_BUS, nothing, envelope, size), SEAL_OPENED);
}

Test(seal, numbers_increase_and_the_sender_changes_after_a_restart)
{
    cr_assert(seal_start());
    struct sealer first, second;
    seal_begin(&first);
    seal_begin(&second);
    cr_assert_neq(memcmp(first.sender, second.sender, SEAL_SENDER_BYTES), 0);
    uint64_t last = 0;
    for (int i = 0; i < 3; i++) {
        uint8_t envelope[128];
        struct seal_opened opened;
        size_t size = seal_words(&first, &key, SEAL_BUS, nothing, envelope);
        cr_assert_eq(seal_open(&opened, &key, SEAL_BUS, nothing, envelope, size), SEAL_OPENED);
        cr_assert_gt(opened.number, last);
        cr_assert_eq(memcmp(opened.sender, first.sender, SEAL_SENDER_BYTES), 0);
        last = opened.number;
    }
}

Test(seal, random_bytes_never_open_and_a_forged_mebibyte_is_cheap)
{
    cr_assert(seal_start());
    size_t size = 1 << 20;
    uint8_t *bytes = malloc(size);
    struct seal_opened opened;
    uint32_t seed = 1;
    for (size_t i = 0; i < size; i++) {
        seed = seed * 1664525 + 1013904223;
        bytes[i] = (uint8_t)(seed >> 24);
    }
    for (size_t i = 0; i < 2000; i++) {
        uint8_t copy[64];
        memcpy(copy, bytes + i * 64, sizeof copy);
        if (i % 2 == 1)
            memcpy(copy, "wft", 3);
        cr_assert_neq(seal_open(&opened, &key, SEAL_BUS, nothing, copy, i % sizeof copy),
                      SEAL_OPENED);
    }
    struct sealer sealer;
    seal_begin(&sealer);
    bool is_cheap = false;
    for (int round = 0; round < 100 && !is_cheap; round++) {
        clock_t began = clock();
        seal_close(&sealer, &key, SEAL_BUS, nothing, bytes, size - SEAL_OVERHEAD_BYTES);
        clock_t sealed = clock();
        bytes[SEAL_HEADER_BYTES] ^= 1;
        cr_assert_eq(seal_open(&opened, &key, SEAL_BUS, nothing, bytes, size), SEAL_FORGED);
        is_cheap = clock() - sealed < sealed - began;
    }
    cr_assert(is_cheap, "refusing takes one pass over the bytes, and sealing takes three");
    free(bytes);
}

Test(seal, two_copies_of_a_sealer_never_use_a_nonce_twice)
{
    cr_assert(seal_start());
    struct sealer sealer, copy;
    seal_begin(&sealer);
    copy = sealer;
    uint8_t one[128], other[128];
    size_t size = seal_words(&sealer, &key, SEAL_BUS, nothing, one);
    cr_assert_eq(seal_words(&copy, &key, SEAL_BUS, nothing, other), size);
    size_t nonce = size - SEAL_TAG_BYTES - SEAL_NONCE_BYTES;
    cr_assert_eq(memcmp(one, other, SEAL_HEADER_BYTES), 0);
    cr_assert_neq(memcmp(one + nonce, other + nonce, SEAL_NONCE_BYTES), 0);
}

Test(seal, reads_keys_and_refuses_invalid_or_world_accessible_files)
{
    cr_assert(seal_start());
    char path[] = "/tmp/weft-key-XXXXXX";
    int fd = mkstemp(path);
    cr_assert_geq(fd, 0);
    close(fd);
#define KEY "000102030405060708090a0b0c0d0e0f101112131415161718191A1B1C1D1E1F"
#define KEYS_4 KEY "\n" KEY "\n" KEY "\n" KEY "\n"
    const struct {
        const char *content;
        uint32_t count, signing;
        mode_t mode;
        enum weft_status status;
        const char *said;
    } cases[] = {
        {KEY, 1, 1, 0600, WEFT_OK, ""},
        {KEY "\n", 1, 1, 0640, WEFT_OK, ""},
        {KEY "\r\n", 1, 1, 0600, WEFT_OK, ""},
        {"# since July\n" KEY "\n\n" KEY, 2, 2, 0600, WEFT_OK, ""},
        {KEY "\nonly-signatures\n" KEY "\n" KEY "\n", 1, 3, 0600, WEFT_OK, ""},
        {KEYS_4 KEYS_4, 8, 8, 0600, WEFT_OK, ""},
        {KEYS_4 KEYS_4 KEY, 0, 0, 0600, WEFT_MALFORMED, "line 9"},
        {"only-signatures\n" KEY, 0, 0, 0600, WEFT_MALFORMED, "line 1"},
        {KEY "0", 0, 0, 0600, WEFT_MALFORMED, "64 hex digits"},
        {KEY "\nkey", 0, 0, 0600, WEFT_MALFORMED, "line 2"},
        {&KEY[1], 0, 0, 0600, WEFT_MALFORMED, "64 hex digits"},
        {"g" KEY, 0, 0, 0600, WEFT_MALFORMED, "64 hex digits"},
        {"", 0, 0, 0600, WEFT_MALFORMED, "64 hex digits"},
        {KEY, 0, 0, 0644, WEFT_LIMIT, "every user can read"},
        {KEY, 0, 0, 0602, WEFT_LIMIT, "every user can write"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        FILE *file = fopen(path, "w");
        fputs(cases[i].content, file);
        fclose(file);
        chmod(path, cases[i].mode);
        struct seal_keys read = {0};
        char error[256] = "";
        enum weft_status status = seal_read_keys(&read, path, error, sizeof error);
        cr_assert_eq(status, cases[i].status, "case %zu: %d %s", i, (int)status, error);
        cr_assert_not_null(strstr(error, cases[i].said), "case %zu: %s", i, error);
        cr_assert_null(strchr(error, '\n'));
        cr_assert_eq(read.count, cases[i].count, "case %zu: %u", i, read.count);
        cr_assert_eq(read.signing, cases[i].signing, "case %zu: %u", i, read.signing);
        for (uint32_t k = 0; k < read.signing; k++)
            cr_assert_eq(read.bytes[k][31], 0x1f);
    }
    unlink(path);
    struct seal_keys read;
    char error[256];
    cr_assert_eq(seal_read_keys(&read, path, error, sizeof error), WEFT_NOT_FOUND);
    cr_assert_not_null(strstr(error, "No such file"));
}
