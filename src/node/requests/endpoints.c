// SPDX-License-Identifier: MIT
// Turns the rows of node/endpoints.def into constants.
#include "node/endpoints.h"

#include "node/limits.h"
#include "node/requests/request.h"

// A field of the wrong type does not compile.
#define FIELD(field, type)                                                                         \
    _Generic(((struct request_params *)NULL)->field, type : offsetof(struct request_params, field))
#define PARAMETER(name, type, required, offset)                                                    \
    {                                                                                              \
        name, PARAMETER_##type, required, offset                                                   \
    }

#define TEXT(name, field) PARAMETER(name, TEXT, false, FIELD(field, struct span))
#define REQUIRED_TEXT(name, field) PARAMETER(name, TEXT, true, FIELD(field, struct span))
#define LABEL(name, field) PARAMETER(name, LABEL, true, FIELD(field, struct span))
#define EPOCH(name, field) PARAMETER(name, EPOCH, true, FIELD(field, struct span))
#define PATH(name, field) PARAMETER(name, PATH, true, FIELD(field, struct span))
#define EVENT_ID(name, field) PARAMETER(name, EVENT_ID, false, FIELD(field, struct span))
#define NUMBER(name, field) PARAMETER(name, NUMBER, false, FIELD(field, uint32_t))
#define AGENT(name, field) PARAMETER(name, AGENT, false, FIELD(field, uint64_t))
#define SORT(name, field) PARAMETER(name, SORT, false, FIELD(field, bool))
#define FLAG(name, field) PARAMETER(name, FLAG, false, FIELD(field, bool))
#define FILTER(name, field) PARAMETER(name, FILTER, false, FIELD(field, enum request_filter))
#define RIGHT(name, field) PARAMETER(name, RIGHT, true, FIELD(field, enum right))

#define HANDLER_NODE(name) .handler.node = handle_##name
#define HANDLER_READ(name) .handler.read = handle_##name
#define HANDLER_EDIT(name) .handler.edit = handle_##name
#define HANDLER_WRITE(name) .handler.write = handle_##name
#define HANDLER_HTTP(name) .handler.node = NULL

#define ENDPOINT(name_, kind_, method_, path_, right_, ...)                                        \
    const struct endpoint endpoint_##name_ = {.name = #name_,                                      \
                                              .kind = ENDPOINT_##kind_,                            \
                                              .method = #method_,                                  \
                                              .path = path_,                                       \
                                              .right = right_,                                     \
                                              HANDLER_##kind_(name_),                              \
                                              .summary = __VA_ARGS__};
#include "node/endpoints.def"
#undef ENDPOINT

const struct endpoint *const endpoints[] = {
#define ENDPOINT(name, ...) &endpoint_##name,
#include "node/endpoints.def"
#undef ENDPOINT
    NULL};
