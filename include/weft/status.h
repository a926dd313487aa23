// SPDX-License-Identifier: MIT
// Error codes. Errors are returned as values; bugs in the caller trigger asserts.
#ifndef WEFT_STATUS_H
#define WEFT_STATUS_H

#ifdef __cplusplus
extern "C" {
#endif

#define WEFT_STATUS_MAP(X)                                                                         \
    X(OK, 0, "ok")                                                                                 \
    X(NO_MEMORY, 1, "out of memory")                                                               \
    X(MALFORMED, 2, "bytes do not follow the format")                                              \
    X(INVALID, 3, "the operation breaks a rule that every replica checks alike")                   \
    X(LIMIT, 4, "a configured limit was reached")                                                  \
    X(RANGE, 5, "position is outside of the document")                                             \
    X(UNSUPPORTED, 6, "format version is newer than this build understands")                       \
    X(NOT_FOUND, 7, "there is no such thing")                                                      \
    X(CONFLICT, 8, "another epoch, or another content under the same id")                          \
    X(STORAGE, 9, "the store could not complete the operation")                                    \
    X(BEHIND, 10, "the document lacks operations of that version")

#if (defined(__cplusplus) && __cplusplus >= 201703L) ||                                            \
    (defined(__STDC_VERSION__) && __STDC_VERSION__ >= 202311L)
#define WEFT_NODISCARD [[nodiscard]]
#else
#define WEFT_NODISCARD
#endif

/// The result of a call that can fail. Other results are written to the first parameter
/// (`..._out`), which stays unchanged if the call fails, unless the function says otherwise.
enum WEFT_NODISCARD weft_status {
#define WEFT_STATUS_ENUM(name, value, text) WEFT_##name = (value),
    WEFT_STATUS_MAP(WEFT_STATUS_ENUM)
#undef WEFT_STATUS_ENUM
};

#if defined(__GNUC__) || defined(__clang__)
#define WEFT_MUST_USE __attribute__((warn_unused_result))
#define WEFT_API __attribute__((visibility("default")))
#else
#define WEFT_MUST_USE
#define WEFT_API
#endif

/// Returns the error message for a status: a static English phrase without a full stop. Never NULL,
/// whatever the value.
WEFT_API const char *weft_status_text(enum weft_status status);

#ifdef __cplusplus
}
#endif

#endif
