/*
 * io/db/coordinator/stall.c - logs why the group commit has stalled, and when it has recovered.
 *
 * The usual causes are the owner's or a superuser's lock, and a synchronous standby that does not
 * answer. The worker's other connections may be waiting for the same thing, so this opens its own
 * for the duration of the stall. It asks once a second, but logs again only if the blocker changes.
 *
 * A lock that stops the control connection also stops intake, so that no commit may be pending.
 * That counts as a stall too, but only once a blocker is found, because its queries may be slow.
 */
#include "state.h"

#include "base/os/clock.h"
#include "base/os/log.h"

#include <sys/param.h>

enum { ASK_MS = 1000, CONTROL_STALL_MS = 4000 };

/* $1: this worker. */
static const char cause_sql[] =
	"select a.wait_event, b.pid, b.login, b.application, coalesce(b.state, 'unknown'),"
	"       coalesce(b.transaction_ms, -1)"
	" from pg_stat_activity a left join draftmill.blocker_of(a.pid) b on true"
	" where a.datname = current_database() and (a.application_name = 'draftmill-trail/' || $1"
	"     or (a.application_name = 'draftmill-control/' || $1 and b.pid is not null))"
	" order by (a.wait_event = 'SyncRep') is true desc, b.pid is null, a.backend_start desc"
	" limit 1";
enum { WAIT_EVENT, PID, LOGIN, APPLICATION, STATE, TRANSACTION_MS };

static void ask_finish(struct coordinator *f, struct op *op)
{
	struct stall *s = &f->stall;
	const struct pg_rows *rows = op->rows[0];
	const struct str wait_event = pg_n(rows) ? pg_text(rows, 0, WAIT_EVENT) : str_c(nullptr);
	const int64_t pid = pg_n(rows) ? pg_int(rows, 0, PID) : ROW_NULL;

	if (pid != ROW_NULL && pid != s->blocker_pid) {
		s->blocker_pid = pid;
		log_error("commits_stalled", L_INT("stalled_ms", s->ms),
			  L_STR("reason", "another session holds a lock"),
			  L_INT("blocker_pid", pid),
			  L_STRN("blocker_login", pg_text(rows, 0, LOGIN)),
			  L_STRN("blocker_application", pg_text(rows, 0, APPLICATION)),
			  L_STRN("blocker_state", pg_text(rows, 0, STATE)),
			  L_INT("blocker_transaction_ms", pg_int(rows, 0, TRANSACTION_MS)),
			  L_STR("hint", "end that transaction, or use pg_terminate_backend()"));
		s->is_logged = true;
	} else if (!s->is_logged && s->is_commit) {
		log_error("commits_stalled", L_INT("stalled_ms", s->ms),
			  L_STR("reason", str_is(wait_event, "SyncRep")
						  ? "a synchronous standby does not answer"
						  : "the server is slow, or commits keep failing"),
			  L_STRN("wait_event", wait_event));
		s->is_logged = true;
	}
	s->ask_mono_ms = clock_mono_ms() + ASK_MS;
}

static const struct op_kind ask = {
	.name = "stall",
	.statement = {{.name = "coordinator_stall", .sql = cause_sql}},
	.finish = ask_finish,
	.once = true,
};

/* /readyz refers to this line, so it is also needed if the server is down, silent or read-only. */
static void on_lost(struct coordinator *f)
{
	struct stall *s = &f->stall;

	if (s->is_outage_logged || !s->is_commit)
		return;
	log_error("commits_stalled", L_INT("stalled_ms", s->ms),
		  L_STR("reason", s->runner.why_lost));
	s->is_outage_logged = true;
}

void coordinator_report_stall(struct coordinator *f, int64_t commit_ms)
{
	struct stall *s = &f->stall;
	const int64_t control_ms = runner_waited_ms(&f->control);
	const int64_t stalled_ms = MAX(commit_ms, control_ms < CONTROL_STALL_MS ? 0 : control_ms);

	if (s->ms && !stalled_ms) {
		if (s->is_logged || s->is_outage_logged)
			log_info("commits_resumed", L_INT("stalled_ms", s->ms));
		runner_release(&s->runner);
		s->ms = 0;
	}
	if (!stalled_ms)
		return;
	if (!s->ms) {
		*s = (struct stall){.blocker_pid = ROW_NULL};
		runner_init(&s->runner, f, "stall", on_lost);
	}
	s->ms = MAX(s->ms, stalled_ms);
	s->is_commit = commit_ms > 0;
	if (clock_mono_ms() < s->ask_mono_ms)
		return;
	s->ask_mono_ms = INT64_MAX; /* until it completes */
	runner_add(&s->runner, op_new(&ask, f->worker_id));
}

bool coordinator_is_blocked(const struct coordinator *f)
{
	return f->stall.ms && f->stall.blocker_pid != ROW_NULL;
}
