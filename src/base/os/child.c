/*
 * base/os/child.c - spawns a command and watches it from the event loop.
 *
 * The child reads its input from an in-memory file, and writes to two pipes. A pidfd signals when
 * it has exited. Three events can end a run: the exit, too much output, and the timer. Each leads
 * to finish(), which invokes the callback once. A failure to start is reported through the timer,
 * so that the callback never runs from within child_start().
 */
#include "base/os/child.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/core/memory.h"

enum {
	ERROR_MAX = 16 << 10,	   /* bytes from the end of standard error that are kept */
	ERROR_TOTAL_MAX = 4 << 20, /* more is a failure */
	ERROR_REST_MS = 2, /* between reads, so that many small writes do not each wake us */
	ERROR_LINE_MAX = 200,
	DROPS_MAX = 16, /* in one turn of the event loop; enough to empty a pipe */
};

/* The child's output on one descriptor. */
struct stream {
	struct child *child;
	int fd; /* -1 if it is not open */
	struct watch *watch;
	char *bytes;
	size_t n, max;
	bool keeps_end; /* beyond max, the oldest output is dropped instead of being an error */
	size_t n_total; /* including what was dropped */
};

struct child {
	const char *name;
	int64_t limit_ms;
	child_fn *fn;
	void *owner;
	pid_t pid;  /* 0 if no process runs */
	int pid_fd; /* readable once the process has exited; -1 if it did not start */
	struct watch *pid_watch;
	struct timer *limit, *error_rest;
	struct stream out, error;
	char out_bytes[CHILD_OUTPUT_MAX], error_bytes[ERROR_MAX];
	struct err why;
	enum status status;
};

static void stream_close(struct stream *s)
{
	watch_close(s->watch);
	s->watch = nullptr;
	if (s->fd >= 0)
		close(s->fd);
	s->fd = -1;
}

static void child_free(struct child *c)
{
	stream_close(&c->out);
	stream_close(&c->error);
	watch_close(c->pid_watch);
	if (c->pid_fd >= 0)
		close(c->pid_fd);
	timer_close(c->limit);
	timer_close(c->error_rest);
	explicit_bzero(c->out_bytes, sizeof c->out_bytes);
	free(c);
}

/* The child has not been reaped yet, so its pid cannot belong to another process. */
static void kill_group(struct child *c)
{
	if (!c->pid)
		return;
	kill(-c->pid, SIGKILL);
	waitpid(c->pid, nullptr, 0);
	c->pid = 0;
}

/* The callback may free the owner, but must not cancel the child. */
static void finish(struct child *c)
{
	kill_group(c);
	if (c->status == ST_OK)
		c->fn(c->owner, ST_OK, (struct str){c->out_bytes, c->out.n}, nullptr);
	else
		c->fn(c->owner, c->status, (struct str){nullptr, 0}, &c->why);
	child_free(c);
}

static void fail(struct child *c, const char *format, ...) PRINTF_LIKE(2, 3);
static void fail(struct child *c, const char *format, ...)
{
	va_list args;
	va_start(args, format);
	err_setv(&c->why, format, args);
	va_end(args);
	err_at(&c->why, "the command %s ", c->name);
	c->status = c->pid_fd < 0 ? ST_DOWN : ST_INVALID;
}

/* Reads what is available. Returns false if the child has written too much. */
static bool stream_read(struct stream *s)
{
	char excess[1];
	int n_drops = 0;

	while (s->fd >= 0) {
		if (s->keeps_end && s->n == s->max) {
			if (n_drops++ == DROPS_MAX) /* an endless writer must not stall the loop */
				return true;
			s->n = s->max / 2;
			memmove(s->bytes, s->bytes + s->max - s->n, s->n);
		}
		bool full = s->n == s->max;
		ssize_t n = read(s->fd, full ? excess : s->bytes + s->n,
				 full ? sizeof excess : s->max - s->n);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0 && errno == EAGAIN)
			return true;
		if (n <= 0) {
			stream_close(s);
			return true;
		}
		if (full)
			return false;
		s->n += (size_t)n;
		s->n_total += (size_t)n;
		if (s->n_total > ERROR_TOTAL_MAX)
			return false;
	}
	return true;
}

static void fail_for_excess(const struct stream *s)
{
	if (s->keeps_end)
		fail(s->child, "wrote more than %d MiB to standard error; make it write less",
		     ERROR_TOTAL_MAX >> 20);
	else
		fail(s->child, "printed more than %zu bytes; fix it", s->max);
}

static void on_readable(void *owner, int events)
{
	struct stream *s = owner;
	if (!stream_read(s)) {
		fail_for_excess(s);
		finish(s->child);
	} else if (s->keeps_end && s->watch) {
		watch_set(s->watch, 0);
		timer_start(s->child->error_rest, ERROR_REST_MS, 0);
	}
}

static void on_rested(void *owner)
{
	struct child *c = owner;
	watch_set(c->error.watch, WATCH_READ);
}

/* A traceback ends with its cause. */
static struct str last_line(const struct stream *s)
{
	struct str rest = str_trim((struct str){s->bytes, s->n}), line = rest;

	while (rest.p)
		(void)str_part(&rest, "\n", &line);
	return str_cut(str_trim(line), ERROR_LINE_MAX);
}

/* We do not wait for the pipes to close, because a grandchild may hold them open forever.
 * Everything the child itself wrote is in them by now. */
static void on_exited(void *owner, int events)
{
	struct child *c = owner;
	int status = 0;
	waitpid(c->pid, &status, 0);
	c->pid = 0;
	const bool is_flood = !stream_read(&c->error);
	const struct str line = last_line(&c->error);
	const char *colon = line.n ? ": " : "";
	if (is_flood)
		fail_for_excess(&c->error);
	else if (WIFSIGNALED(status))
		fail(c, "was ended by signal %d%s%.*s", WTERMSIG(status), colon, STR_ARG(line));
	else if (WEXITSTATUS(status) != 0)
		fail(c, "ended with status %d%s%.*s", WEXITSTATUS(status), colon, STR_ARG(line));
	else if (!stream_read(&c->out))
		fail_for_excess(&c->out);
	finish(c);
}

static void on_timeout(void *owner)
{
	struct child *c = owner;
	if (c->status == ST_OK) /* otherwise it never started */
		fail(c, "did not end within %" PRId64 " s", c->limit_ms / 1000);
	finish(c);
}

/* ---- starting ---- */

/* Opens a pipe. Returns the end that the child writes to, or -1. */
static int stream_open(struct stream *s, struct child *c, char *bytes, size_t max)
{
	int end[2];
	*s = (struct stream){.child = c, .fd = -1, .bytes = bytes, .max = max};
	if (pipe2(end, O_CLOEXEC) != 0)
		return -1;
	fcntl(end[0], F_SETFL, O_NONBLOCK);
	s->fd = end[0];
	return end[1];
}

/* Writes the input to an in-memory file. Unlike a pipe, that cannot block us if the child reads
 * slowly. Returns the descriptor, or -1 with errno set. */
static int input_open(struct str input)
{
	int fd = memfd_create("input", MFD_CLOEXEC | MFD_ALLOW_SEALING);
	size_t n = 0;
	while (fd >= 0 && n < input.n) {
		ssize_t more = write(fd, input.p + n, input.n - n);
		if (more < 0 && errno != EINTR) {
			close(fd);
			return -1;
		}
		n += more > 0 ? (size_t)more : 0;
	}
	if (fd >= 0) {
		fcntl(fd, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_GROW | F_SEAL_SHRINK);
		lseek(fd, 0, SEEK_SET);
	}
	return fd;
}

/* Returns our environment without the login of the trace receiver. The caller frees the array. */
static char **inherited_environment(void)
{
	size_t n = 0;

	while (environ[n])
		n++;
	char **kept = mem_must(calloc(n + 1, sizeof(*kept)));

	n = 0;
	for (char **entry = environ; *entry; entry++)
		if (fnmatch("OTEL_EXPORTER_OTLP_*HEADERS=*", *entry, 0) != 0)
			kept[n++] = *entry;
	return kept;
}

/* Returns 0 or an errno value. The child does not inherit the signals that we ignore or block. */
static int spawn(struct child *c, const struct child_options *options, int in, int out, int error)
{
	const int in_3 = options->input_3.p ? input_open(options->input_3) : -1;
	if (options->input_3.p && in_3 < 0)
		return errno;
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	sigset_t all, none;
	sigfillset(&all);
	sigemptyset(&none);
	posix_spawn_file_actions_init(&files);
	posix_spawn_file_actions_adddup2(&files, in, 0);
	posix_spawn_file_actions_adddup2(&files, out, 1);
	posix_spawn_file_actions_adddup2(&files, error, 2);
	if (in_3 >= 0)
		posix_spawn_file_actions_adddup2(&files, in_3, 3);
	posix_spawn_file_actions_addclosefrom_np(&files, in_3 >= 0 ? 4 : 3);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGDEF |
						      POSIX_SPAWN_SETSIGMASK);
	posix_spawnattr_setsigdefault(&attributes, &all);
	posix_spawnattr_setsigmask(&attributes, &none);
	char **inherited = inherited_environment();
	int error_no = posix_spawnp(
		&c->pid, options->argv[0], &files, &attributes, (char *const *)options->argv,
		options->environment ? (char *const *)options->environment : inherited);
	free(inherited);
	if (in_3 >= 0)
		close(in_3);
	posix_spawn_file_actions_destroy(&files);
	posix_spawnattr_destroy(&attributes);
	if (error_no)
		c->pid = 0;
	return error_no;
}

struct child *child_start(struct reactor *reactor, const struct child_options *options,
			  child_fn *fn, void *owner)
{
	struct child *c = mem_new(struct child);
	c->name = options->name ? options->name : options->argv[0];
	c->limit_ms = options->limit_ms;
	c->fn = fn;
	c->owner = owner;
	c->pid_fd = -1;
	c->limit = timer_new(reactor, on_timeout, c);
	c->error_rest = timer_new(reactor, on_rested, c);
	/* If our parent left SIGCHLD ignored, the kernel would discard the exit status. */
	signal(SIGCHLD, SIG_DFL);
	int out = stream_open(&c->out, c, c->out_bytes, sizeof c->out_bytes);
	int error = stream_open(&c->error, c, c->error_bytes, sizeof c->error_bytes);
	c->error.keeps_end = true;
	int in = out < 0 || error < 0 ? -1 : input_open(options->input);
	int error_no = in < 0 ? errno : spawn(c, options, in, out, error);
	if (in >= 0)
		close(in);
	if (out >= 0)
		close(out);
	if (error >= 0)
		close(error);
	if (!error_no && (c->pid_fd = pidfd_open(c->pid, 0)) < 0)
		error_no = errno;
	if (error_no) {
		fail(c, "cannot be run: %s", strerror(error_no));
		timer_start(c->limit, 0, 0);
		return c;
	}
	c->pid_watch = watch_new(reactor, c->pid_fd, on_exited, c);
	c->out.watch = watch_new(reactor, c->out.fd, on_readable, &c->out);
	c->error.watch = watch_new(reactor, c->error.fd, on_readable, &c->error);
	watch_set(c->pid_watch, WATCH_READ);
	watch_set(c->out.watch, WATCH_READ);
	watch_set(c->error.watch, WATCH_READ);
	timer_start(c->limit, options->limit_ms, 0);
	return c;
}

void child_cancel(struct child *c)
{
	if (!c)
		return;
	kill_group(c);
	child_free(c);
}

/* ---- waiting ---- */

struct waiting {
	struct reactor *reactor;
	struct buf *out;
	struct err *err;
	enum status status;
};

static void on_done(void *owner, enum status status, struct str output, const struct err *why)
{
	struct waiting *w = owner;
	if (status == ST_OK)
		buf_str(w->out, output);
	else
		w->status = err_set(w->err, ST_DOWN, "%s", why->text);
	reactor_stop(w->reactor);
}

enum status child_run(const struct child_options *options, struct buf *out, struct err *err)
{
	struct waiting w = {reactor_new(), out, err, ST_OK};
	child_start(w.reactor, options, on_done, &w);
	reactor_run(w.reactor);
	reactor_free(w.reactor);
	return w.status;
}

/* Appends what is available to @out, and closes the stream at its end. */
static void stream_take(struct stream *s, struct buf *out)
{
	char bytes[16 << 10];
	const ssize_t n = s->fd < 0 ? 0 : read(s->fd, bytes, sizeof bytes);

	if (n > 0)
		buf_put(out, bytes, (size_t)n);
	else if (n == 0 || (errno != EAGAIN && errno != EINTR))
		stream_close(s);
}

static enum status collect(struct child *c, struct buf *out, struct err *err)
{
	enum status status = ST_OK;

	while (status == ST_OK && (c->out.fd >= 0 || c->error.fd >= 0)) {
		struct pollfd ready[] = {{.fd = c->out.fd, .events = POLLIN},
					 {.fd = c->error.fd, .events = POLLIN}};

		poll(ready, 2, -1);
		stream_take(&c->out, out);
		if (!stream_read(&c->error)) {
			fail_for_excess(&c->error);
			status = err_set(err, ST_DOWN, "%s", c->why.text);
		} else if (out->full) {
			status = err_set(err, ST_DOWN, "the command %s printed more than %zu bytes",
					 c->name, out->max);
		}
	}
	const struct str line = last_line(&c->error);

	if (status == ST_OK && out->n == 0)
		status = line.n ? err_set(err, ST_DOWN, "%.*s", STR_ARG(line))
				: err_set(err, ST_DOWN, "the command %s has failed", c->name);
	return status;
}

enum status child_filter(const struct child_options *options, int input, struct buf *out,
			 struct err *err)
{
	struct child *c = mem_new(struct child);
	const int to_out = stream_open(&c->out, c, nullptr, 0);
	const int to_error = stream_open(&c->error, c, c->error_bytes, sizeof c->error_bytes);
	const int in = input < 0 ? input_open(STR_OF("")) : fcntl(input, F_DUPFD_CLOEXEC, 0);
	const int error_no = in < 0 || to_out < 0 || to_error < 0
				     ? errno
				     : spawn(c, options, in, to_out, to_error);

	c->name = options->name ? options->name : options->argv[0];
	c->pid_fd = -1;
	c->error.keeps_end = true;
	close(in);
	close(to_out);
	close(to_error);

	const enum status status =
		error_no ? err_set(err, ST_DOWN, "cannot run %s: %s", c->name, strerror(error_no))
			 : collect(c, out, err);

	child_cancel(c);
	return status;
}
