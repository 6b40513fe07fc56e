/*
 * worker/process/lease_guard.c - watches the lease from signal handlers.
 *
 * A timer on the event loop's CPU clock samples the crash note, as a profiler would. So a step
 * costs no system call, and a paused virtual machine adds at most one sample.
 */
#include "lease_guard.h"

#include "base/os/clock.h"
#include "base/os/file.h"
#include "base/os/log.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

enum {
	SAMPLE_MS = 100,
	STALL_MS = 500, /* of CPU time; the checks of a 100 KB document take a tenth of that */
};

/* The line has no time, because a signal handler cannot safely format one. */
#define LOG_LEASE_LOST(reason)                                                                     \
	log_write_line(STR_OF("{\"level\":\"error\",\"event\":\"lease_lost\","                     \
			      "\"reason\":\"" reason "\"}\n"))

static struct {
	struct crash_note *_Atomic note;
	int64_t lease_timeout_ms;
	_Atomic int64_t lease_until_mono_ms, stalled_mono_ms;
	struct arena *arena;
	char program[PATH_MAX];
	const char **argv; /* NULL if the command line is unknown */
} guard = {.lease_until_mono_ms = INT64_MAX};

static void restart(void)
{
	sigset_t none;

	signal(SIGVTALRM, SIG_IGN);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, nullptr);
	close_range(STDERR_FILENO + 1, UINT_MAX, 0);
	execv(guard.program, (char *const *)guard.argv);
}

[[noreturn]] void lease_guard_exit(void)
{
	if (guard.note) {
		crash_note_set(guard.note, nullptr, 0); /* an interrupted job is not the cause */
		if (crash_note_has_stall(guard.note) && guard.argv)
			restart();
	}
	_exit(EX_TEMPFAIL);
}

/* A process that was suspended until after its lease expired must not run any other code. */
static void on_continue(int signal_no)
{
	if (clock_mono_ms() > guard.lease_until_mono_ms) {
		LOG_LEASE_LOST("the process was suspended until after its lease expired");
		lease_guard_exit();
	}
}

static void on_sample(int signal_no)
{
	const int64_t cpu_ms = guard.note ? crash_note_add_time(guard.note, SAMPLE_MS) : 0;

	if (cpu_ms < STALL_MS)
		return;
	crash_note_set_stall(guard.note);
	guard.stalled_mono_ms = clock_mono_ms();
	if (cpu_ms > guard.lease_timeout_ms) { /* the stall may never end */
		LOG_LEASE_LOST("a job or message blocked the worker for longer than its lease");
		lease_guard_exit();
	}
}

static void on_shutdown_stuck(int signal_no)
{
	_exit(EX_OK);
}

void lease_guard_limit_shutdown(unsigned seconds)
{
	signal(SIGALRM, on_shutdown_stuck);
	alarm(seconds);
}

void lease_guard_update(int64_t lease_until_mono_ms)
{
	guard.lease_until_mono_ms = lease_until_mono_ms;
	if (guard.note && lease_until_mono_ms - guard.lease_timeout_ms > guard.stalled_mono_ms)
		crash_note_clear_stall(guard.note);
}

static void read_command_line(void)
{
	struct str words;
	struct err err;

	if (!realpath("/proc/self/exe", guard.program) ||
	    file_read(guard.arena, "/proc/self/cmdline", &words, &err) != ST_OK)
		return;
	guard.argv = arena_array(guard.arena, const char *, words.n + 1);
	for (size_t at = 0, n = 0; at < words.n; at += strlen(&words.p[at]) + 1)
		guard.argv[n++] = &words.p[at];
}

void lease_guard_start(struct crash_note *note, int64_t lease_timeout_ms)
{
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGVTALRM};
	const struct timespec interval = {.tv_nsec = SAMPLE_MS * 1000000L};
	timer_t sampler; /* runs until the process ends */

	guard.note = note;
	guard.lease_timeout_ms = lease_timeout_ms;
	guard.arena = arena_new();
	read_command_line();
	signal(SIGCONT, on_continue);
	signal(SIGVTALRM, on_sample);
	if (timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &sampler) != 0 ||
	    timer_settime(sampler, 0, &(struct itimerspec){interval, interval}, nullptr) != 0)
		log_warn("stalls_not_detected", L_STR("reason", strerror(errno)));
}

void lease_guard_stop(void)
{
	guard.note = nullptr;
	arena_free(guard.arena);
}
