/*
 * base/core/status.h - the result of a function that can fail, and the way to report a bug.
 *
 * We distinguish three kinds of failure:
 * - An invalid critique or an HTTP 429 is an expected outcome, with a type in its own module.
 * - Bad input or a failing dependency is reported as a status. The caller retries or gives up.
 * - A bug aborts the process. That is safe, because jobs resume from the audit trail.
 */
#ifndef BASE_STATUS_H
#define BASE_STATUS_H

enum [[nodiscard]] status {
	ST_OK,
	ST_AGAIN,    /* a buffer is full or a limit is reached; retry later */
	ST_DOWN,     /* a dependency is unavailable; reconnect, then retry */
	ST_DIVERGED, /* replay disagrees with a stored step */
	ST_INVALID,  /* invalid input or configuration; struct err has the details */
};

#define PRINTF_LIKE(format_arg, first_arg) __attribute__((format(printf, format_arg, first_arg)))

/* Reports an impossible state: prints the source line and the text to stderr, and aborts. */
#define BUG(...) bug_at(__FILE__, __LINE__, __VA_ARGS__)
[[noreturn]] void bug_at(const char *file, int line, const char *format, ...) PRINTF_LIKE(3, 4);

#endif
