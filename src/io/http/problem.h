// SPDX-License-Identifier: MIT
// Errors over HTTP: problem details (RFC 9457) with the codes of docs/reference/wire-protocol.md.
//
//   {"title":"Not Found","status":404,"code":4404,"reason":"no_document","detail":"..."}
//
// May include: io/http/http.h, codec/wire.h.
#ifndef WEFT_IO_HTTP_PROBLEM_H
#define WEFT_IO_HTTP_PROBLEM_H

#include <stdint.h>

#include "io/http/http.h"

/// Returns the wire code that fits an HTTP status best.
uint32_t http_problem_code(uint16_t status);

/// Responds with a problem.
/// @param detail One English phrase of ours, since it is not escaped.
/// @param fields As in http_response, or NULL.
void http_problem(struct http_connection *connection, uint16_t status, uint32_t code,
                  const char *detail, const char *fields);
/// Does the same, and names a `cause` unless that is NULL.
void http_problem_for(struct http_connection *connection, uint16_t status, uint32_t code,
                      const char *cause, const char *detail, const char *fields);

#endif
