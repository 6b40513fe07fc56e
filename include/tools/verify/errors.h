/*
 * tools/verify/errors.h - prints the errors that verify_run() found, for `verify` and `show`.
 */
#ifndef TOOLS_VERIFY_ERRORS_H
#define TOOLS_VERIFY_ERRORS_H

#include "base/os/terminal.h"

/* Writes one error per line. */
void verify_put_errors(const struct json *result, struct terminal *);

#endif
