/*
 * base/os/child.h - runs a command without a shell and collects its output, such as a password or
 * the findings of a tool.
 *
 * The child inherits no open files, nor the headers for exporting traces. On timeout, its whole
 * process group is killed. The output may be a secret, so it is wiped after the callback. If the
 * command fails, the last line of its standard error becomes part of the error message.
 */
#ifndef BASE_OS_CHILD_H
#define BASE_OS_CHILD_H

#include "base/core/buf.h"
#include "base/core/err.h"
#include "base/os/reactor.h"

enum { CHILD_OUTPUT_MAX = 64 << 10 }; /* bytes; more is a failure */

struct child;

/* child_start() copies the inputs. It borrows @argv and @name until the callback. */
struct child_options {
	const char *const *argv;	/* ends with NULL; PATH is searched for a bare name */
	const char *const *environment; /* "NAME=value", ends with NULL; NULL inherits ours */
	struct str input;		/* the whole standard input */
	struct str input_3;		/* if present, the child can read it from descriptor 3 */
	const char *name;		/* for messages; NULL means argv[0] */
	int64_t limit_ms;
};

/*
 * Called exactly once, never from within child_start(). The child is freed afterward.
 * ST_OK: @output is the whole standard output, and is valid during the call.
 * ST_DOWN: the command could not be started; see @why.
 * ST_INVALID: the command did not exit with status 0, or exceeded a limit; see @why.
 */
typedef void child_fn(void *owner, enum status, struct str output, const struct err *why);

struct child *child_start(struct reactor *, const struct child_options *, child_fn *, void *owner);
/* Kills and frees the child. No callback follows. Accepts NULL. */
void child_cancel(struct child *);

/* Runs the command, waits for it, and appends its output to @out. Any failure is ST_DOWN. */
enum status child_run(const struct child_options *, struct buf *out, struct err *err);

/* Runs the command on the file @input, or on no input if that is -1, and waits for it. It needs no
 * event loop, has no time limit, and ignores the exit status, since a command may report a partial
 * success. ST_DOWN: it exceeded the limit of @out, or printed nothing; @err has its last error. */
enum status child_filter(const struct child_options *, int input, struct buf *out, struct err *err);

#endif
