/*
 * base/core/err.h - a human-readable error message: what is wrong, where, and how to fix it.
 *
 * The caller provides the struct, and the failing function fills it in. Long messages are
 * truncated. Messages may be logged, so they must not contain secrets, prompts or drafts.
 *
 * The message is for people, and code never searches it. An error that a caller must tell from
 * others has a code, and an error about one member of the input has that member as its place:
 *
 *	jobs.csv: variables.due: has no value          the code is "no_value"
 *	          '---place---'  '--problem-'
 */
#ifndef BASE_ERR_H
#define BASE_ERR_H

#include "base/core/status.h"
#include "base/core/str.h"

#include <stdarg.h>

struct err {
	char text[512]; /* NUL-terminated; empty if there is no error */
	char code[32];	/* such as "no_value", or empty; see ui/translations/errors.json */
	size_t place_at, place_bytes, problem_at; /* for err_place() and err_problem() */
};

/* The functions that change an error do nothing if @err is NULL. */

/* Sets the message, without a code or a place. Returns @status, for `return err_set(...)`. */
enum status err_set(struct err *err, enum status status, const char *format, ...) PRINTF_LIKE(3, 4);

/* The same for a function with another return type: `return ERR_SET(err, false, "no value")`. */
#define ERR_SET(err, result, ...) ((void)err_set((err), ST_INVALID, __VA_ARGS__), (result))
void err_setv(struct err *err, const char *format, va_list args);

/* Like ERR_SET(), for an error with a code, and for one with a place. */
#define ERR_CODE(err, result, code, ...)                                                           \
	(ERR_SET((err), (void)0, __VA_ARGS__), err_set_code((err), (code)), (result))
#define ERR_IN(err, result, place, ...)                                                            \
	(ERR_SET((err), (void)0, __VA_ARGS__), err_in((err), "%s", (place)), (result))

/* Passes on @cause with its code and place. Returns @status. */
enum status err_copy(struct err *err, enum status status, const struct err *cause);

void err_set_code(struct err *err, const char *code);

/* Prepends "PLACE: " to the message, and replaces its place: err_in(err, "sources[%d]", i). */
void err_in(struct err *err, const char *format, ...) PRINTF_LIKE(2, 3);

/* Prepends a location to the message: err_at(err, "profiles/%s.yaml: ", name). The code, the place
 * and the problem stay the same. */
void err_at(struct err *err, const char *format, ...) PRINTF_LIKE(2, 3);

/* Both return a part of err->text. The place is empty if there is none. */
struct str err_place(const struct err *err);
const char *err_problem(const struct err *err);

#endif
