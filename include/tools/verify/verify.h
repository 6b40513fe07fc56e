/*
 * tools/verify/verify.h - runs the checks of io/db/verify.h, and explains their result.
 */
#ifndef TOOLS_VERIFY_VERIFY_H
#define TOOLS_VERIFY_VERIFY_H

#include "base/os/terminal.h"
#include "io/context.h"
#include "io/db/verify.h"

/* Returns the result of verify_run() for the jobs that @scope selects, and then disconnects.
 * @compares_results: also with the events on the results topic. */
const struct json *verify_trail(struct context *, struct verify_scope scope, bool compares_results);

/* A result without errors proves nothing if nothing was checked. Returns why, or NULL. */
const char *verify_why_empty(const struct json *result);

/* Writes one error per line. */
void verify_put_errors(const struct json *result, struct terminal *);

#endif
