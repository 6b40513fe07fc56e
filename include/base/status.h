/*
 * base/status.h - the result of a function that can fail, and the way to report a bug.
 *
 * We keep three kinds of trouble apart:
 * - A bad critique or an HTTP 429 is a fact of the domain. It has its own type there.
 * - Bad input or a failing environment gives a status. The caller tries again or gives up.
 * - A bug aborts the process. That is safe, because a restart goes on from the trail.
 */
#ifndef BASE_STATUS_H
#define BASE_STATUS_H

enum status {
	ST_OK,
	ST_AGAIN,    /* a buffer is full or a limit is reached; try again later */
	ST_DOWN,     /* a dependency does not answer; reconnect, then try again */
	ST_FENCED,   /* this worker has lost its lease; exit with EXIT_TEMPORARY */
	ST_DIVERGED, /* a stored step is not what this program would decide */
	ST_INVALID,  /* input or configuration is wrong; struct err says where and how to fix it */
};

#define MUST_CHECK __attribute__((warn_unused_result))
#define PRINTF_LIKE(format_arg, first_arg) __attribute__((format(printf, format_arg, first_arg)))

/* Reports an impossible state: prints the source line and the text to stderr, and aborts. */
#define BUG(...) bug_at(__FILE__, __LINE__, __VA_ARGS__)
_Noreturn void bug_at(const char *file, int line, const char *format, ...) PRINTF_LIKE(3, 4);

#endif
