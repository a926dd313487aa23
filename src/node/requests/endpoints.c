// SPDX-License-Identifier: MIT
// Turns the rows of node/endpoints.def into constants.
#include "node/endpoints.h"

#include "node/limits.h"
#include "node/requests/request.h"

// A field of the wrong type does not compile.
#define FIELD(field, type)                                                                         \
    _Generic(((struct request_params *)NULL)->field, type: offsetof(struct request_params, field))
#define PARAMETER(name, kind, required, type) {#name, PARAMETER_##kind, required, FIELD(name, type)}

#define TEXT(name) PARAMETER(name, TEXT, false, struct span)
#define REQUIRED_TEXT(name) PARAMETER(name, TEXT, true, struct span)
#define LABEL(name) PARAMETER(name, LABEL, true, struct span)
#define EPOCH(name) PARAMETER(name, EPOCH, true, struct span)
#define PATH(name) PARAMETER(name, PATH, true, struct span)
#define EVENT_ID(name) PARAMETER(name, EVENT_ID, false, struct span)
#define NUMBER(name) PARAMETER(name, NUMBER, false, uint32_t)
#define AGENT(name) PARAMETER(name, AGENT, false, uint64_t)
#define SORT(name) PARAMETER(name, SORT, false, enum request_sort)
#define FLAG(name) PARAMETER(name, FLAG, false, bool)
#define FILTER(name) PARAMETER(name, FILTER, false, enum request_filter)
#define RIGHT(name) PARAMETER(name, RIGHT, true, enum right)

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

static const uint8_t openapi[] = {
#embed "openapi.json"
};
const struct span endpoints_openapi = {openapi, sizeof(openapi)};
