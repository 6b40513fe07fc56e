/*
 * base/err.h - a human-readable error message: what is wrong, where, and how to fix it.
 *
 * The caller provides the struct, and the failing function fills it in. Long messages are
 * truncated. Messages may be logged, so they must not contain secrets, prompts or drafts.
 */
#ifndef BASE_ERR_H
#define BASE_ERR_H

#include "base/status.h"
#include "base/str.h"

#include <stdarg.h>

struct err {
	char text[512]; /* NUL-terminated; empty if there is no error */
};

/* Sets the message, unless @err is NULL. Returns @status: `return err_set(err, ST_DOWN, ...)`. */
enum status err_set(struct err *err, enum status status, const char *format, ...) PRINTF_LIKE(3, 4);

/* The same for a function with another return type: `return ERR_SET(err, false, "no value")`. */
#define ERR_SET(err, result, ...) ((void)err_set((err), ST_INVALID, __VA_ARGS__), (result))
void err_setv(struct err *err, const char *format, va_list args);

/* Prepends a location to the message: err_at(err, "profiles/%s.yaml: ", name). */
void err_at(struct err *err, const char *format, ...) PRINTF_LIKE(2, 3);

#endif
