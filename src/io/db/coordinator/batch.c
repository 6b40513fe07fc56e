/*
 * io/db/coordinator/batch.c - reads which batches are paused, canceled or on hold, and which jobs
 * must stop for an erasure, four times a second. It also reports the jobs that have ended, so that
 * a batch can pause itself.
 */
#include "batch.h"

#include "base/os/clock.h"
#include "base/os/log.h"

enum { POLL_MS = 250, ENDED_BYTES_MAX = 1 << 20 };

static void maintain_finish(struct coordinator *f, struct op *op)
{
	const struct pg_rows *paused = op->rows[0];

	f->orphan_events |= pg_int(op->rows[1], 0, 0) > 0;
	for (int i = 0; i < pg_n(paused); i++)
		log_warn("batch_auto_paused", L_STRN("batch", pg_text(paused, i, 0)),
			 L_INT("percent_needs_review", pg_int(paused, i, 1)),
			 L_STRN("top_stop_reason", pg_text(paused, i, 2)),
			 L_STR("hint",
			       "fix the profile, run `draftmill rerun`, and resume the batch"));
}

/* $1: the numbers of the ended jobs. */
static const char sample_sql[] =
	"select name, percent, reason"
	" from draftmill.sample_batches(string_to_array(rtrim($1), ' ')::bigint[])";

static const struct op_kind maintain = {
	.name = "maintain_batches",
	.statement = {{.name = "coordinator_sample", .sql = sample_sql},
		      {.name = "coordinator_wake_canceled",
		       .sql = "select draftmill.wake_canceled()"}},
	.finish = maintain_finish,
};

static void pause_finish(struct coordinator *f, struct op *op)
{
	const struct pg_rows *paused = op->rows[0];

	if (pg_n(paused))
		log_warn("batch_auto_paused", L_STRN("batch", pg_text(paused, 0, 0)),
			 L_STRN("class", pg_text(paused, 0, 1)),
			 L_STR("hint", "the model fails this batch's requests and serves others; "
				       "`draftmill show --full JOB` has its responses"));
}

static const struct op_kind pause_failing = {
	.name = "pause_failing_batch",
	.statement =
		{{.name = "coordinator_pause_failing",
		  .sql = "select $1::text, $2::text where draftmill.pause_failing_batch($1, $2)"}},
	.finish = pause_finish,
};

void coordinator_pause_failing_batch(struct coordinator *f, struct str batch, struct str why)
{
	struct op *op = op_new(&pause_failing);

	op_text(op, batch);
	op_text(op, why);
	coordinator_queue(f, op);
}

static void read_finish(struct coordinator *f, struct op *op)
{
	struct batch_watch *w = &f->batches;
	const struct pg_rows *rows = op->rows[0];

	w->known_until_mono_ms = op->sent_mono_ms + BATCHES_KNOWN_MS;
	for (int i = 0; i < pg_n(op->rows[1]) && !f->leaving; i++)
		w->must_erase(f->owner, pg_int(op->rows[1], i, 0));
	if (pg_n(rows) == 0 || f->leaving)
		return;
	const int n = pg_n(rows) - 1; /* The first row only reports the change. */
	struct watched_batch *watched = arena_array(op->arena, struct watched_batch, n);
	for (int i = 0; i < n; i++) {
		const struct str state = pg_text(rows, i + 1, 1), hold = pg_text(rows, i + 1, 2);

		watched[i].name = pg_text(rows, i + 1, 0);
		if (!str_is(state, "running"))
			watched[i].state =
				str_is(state, "canceled") ? BATCH_CANCELED : BATCH_PAUSED;
		if (hold.p)
			watched[i].hold = str_is(hold, "released") ? HOLD_RELEASED : HOLD_HELD;
		w->has_canceled |= watched[i].state == BATCH_CANCELED;
	}
	w->changed(f->owner, watched, n);
}

static const char states_sql[] =
	"select name, batch_state, batch_hold from draftmill.changed_batches()";

static const struct op_kind read_states = {
	.name = "read_batches",
	.statement = {{.name = "coordinator_batches", .sql = states_sql},
		      {.name = "coordinator_erasures",
		       .sql = "select job_no from draftmill.erasure_request"}},
	.finish = read_finish,
};

void coordinator_update_batches(struct coordinator *f)
{
	struct batch_watch *w = &f->batches;

	if (runner_has(&f->control, &maintain) || (w->ended.n == 0 && !w->has_canceled))
		return;
	struct op *op = op_new(&maintain);
	op_text(op, buf_view(&w->ended));
	buf_clear(&w->ended);
	coordinator_queue(f, op);
}

static void poll_batches(void *owner)
{
	struct coordinator *f = owner;

	if (f->leaving || f->fenced || runner_has(&f->control, &read_states))
		return;
	coordinator_update_batches(f);
	coordinator_queue(f, op_new(&read_states));
}

void coordinator_watch_batches(struct coordinator *f, batches_fn *changed, erasure_fn *must_erase)
{
	f->batches = (struct batch_watch){.changed = changed,
					  .must_erase = must_erase,
					  .timer = timer_new(f->reactor, poll_batches, f),
					  .ended = BUF(ENDED_BYTES_MAX)};
	timer_start(f->batches.timer, POLL_MS, POLL_MS);
	poll_batches(f);
}

bool coordinator_batches_are_fresh(const struct coordinator *f)
{
	return clock_mono_ms() < f->batches.known_until_mono_ms;
}

bool coordinator_is_responsive(const struct coordinator *f)
{
	return clock_mono_ms() < f->batches.known_until_mono_ms + f->lease_timeout_ms;
}

void coordinator_note_end(struct coordinator *f, int64_t job_no)
{
	buf_printf(&f->batches.ended, "%lld ", (long long)job_no);
}
