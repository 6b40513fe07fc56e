/*
 * base/err.h - an error message for a person: what is wrong, where, and how to fix it.
 *
 * The caller provides the struct, and the function that fails fills it. A text that is too long is
 * cut. It may be logged, so it must not contain secrets, prompts or drafts.
 */
#ifndef BASE_ERR_H
#define BASE_ERR_H

#include "base/status.h"
#include "base/str.h"

#include <stdarg.h>

struct err {
	char text[512]; /* NUL-terminated; empty if there is no error */
};

/* Sets the text, unless @err is NULL. It returns @status: `return err_set(err, ST_DOWN, ...)`. */
enum status err_set(struct err *err, enum status status, const char *format, ...) PRINTF_LIKE(3, 4);

/* The same for a function with another return type: `return ERR_SET(err, false, "no value")`. */
#define ERR_SET(err, result, ...) ((void)err_set((err), ST_INVALID, __VA_ARGS__), (result))
void err_setv(struct err *err, const char *format, va_list args);

/* Puts the location before the text: err_at(err, "profiles/%s.yaml: ", name). */
void err_at(struct err *err, const char *format, ...) PRINTF_LIKE(2, 3);

#endif
