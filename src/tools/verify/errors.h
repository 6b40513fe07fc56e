/*
 * cmd/verify/errors.h - prints the errors that verify_run() found, for `verify` and `show`.
 */
#ifndef CMD_VERIFY_ERRORS_H
#define CMD_VERIFY_ERRORS_H

#include "cmd/shared/terminal.h"

/* Writes one error per line. */
void verify_put_errors(const struct json *result, struct terminal *);

#endif
