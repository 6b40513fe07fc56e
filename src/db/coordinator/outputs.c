/*
 * db/coordinator/outputs.c - one interactive transaction, which begins with a fencing check:
 *
 *	claim_outputs()    load the outputs    add their events and rounds    commit
 *
 * claim_outputs() locks the jobs and releases their outputs, so an output is released if and only
 * if its event is stored.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/log.h"

/* The transaction keeps its batch locked, so it must be short. */
enum { CLAIM_MAX = 100 };

/* clang-format off */
static const char load_sql[] =
	"select @, o.*, (select p.body::json ->> 'format' from draftmill.profile p"
	"   where p.profile_sha = job.profile_sha),"
	"  (select e.id from draftmill.erased_output e where e.job_no = $1),"
	"  exists (select from draftmill.email m where m.job_no = $1)"
	" from draftmill.job, draftmill.load_output($1, $2) o where job_no = $1";
enum { OUTCOME_HEAD, OUTPUT_HASH, BODY, FIELDS, PEOPLE, NOTE, ROUND_NO, IS_WITHDRAWAL, FORMAT,
       ERASED_ID, IS_EMAILED };
/* clang-format on */

static const uint8_t *read_sha(struct arena *a, const struct pg_rows *rows, int column)
{
	static const uint8_t missing[SHA_BYTES]; /* `verify` reports it */
	const struct str sha = pg_bytes(rows, a, 0, column);

	return sha.n == SHA_BYTES ? (const uint8_t *)sha.p : missing;
}

static void read_output(struct arena *a, const struct pg_rows *rows, struct claimed_output *out)
{
	const int after = job_table.n_column;
	const struct answer text = decision_stored_text(
		a, arena_str(a, pg_text(rows, 0, after + BODY)), pg_text(rows, 0, after + FIELDS));

	row_read(&job_table, rows, 0, a, &out->job);
	if (!out->job.id.p)
		out->job.id = arena_str(a, pg_text(rows, 0, after + ERASED_ID));
	out->change =
		(struct output_change){.job = &out->job,
				       .outcome_head = read_sha(a, rows, after + OUTCOME_HEAD),
				       .output_hash = read_sha(a, rows, after + OUTPUT_HASH),
				       .is_withdrawal = pg_bool(rows, 0, after + IS_WITHDRAWAL),
				       .text = text,
				       .is_emailed = pg_bool(rows, 0, after + IS_EMAILED),
				       .people = arena_str(a, pg_text(rows, 0, after + PEOPLE)),
				       .at_ms = clock_unix_ms()};
	if (str_is(pg_text(rows, 0, after + FORMAT), output_format_names[OUTPUT_MARKDOWN]))
		out->change.format = OUTPUT_MARKDOWN;
	out->round_no = pg_int(rows, 0, after + ROUND_NO);
	out->note = arena_str(a, pg_text(rows, 0, after + NOTE));
}

/* If the commit's result is lost, lost_rows.c finds the events in this worker's queue rows. */
static void on_settled(struct coordinator *f, struct op *op)
{
	const struct output_work *w = &f->output_work;

	w->events->settled(w->owner, w->claimed, w->n_claimed, w->n_taken > 0);
}

static void on_loaded(struct coordinator *f, struct op *op)
{
	struct output_work *w = &f->output_work;

	w->n_claimed = op->n_answer;
	w->claimed = arena_array(op->arena, struct claimed_output, w->n_claimed);
	for (int i = 0; i < w->n_claimed; i++) {
		struct claimed_output *output = &w->claimed[i];

		read_output(op->arena, op->rows[i], output);
		w->events->settle(w->owner, op->arena, output);
		if (output->round)
			op_add_round(op, output->round);
		else
			op_add_event(f, op, &output->event);
	}
	op_commit(op, on_settled);
}

static void on_claimed(struct coordinator *f, struct op *op)
{
	static const struct op_statement load = {"load_output", load_sql, &job_table};
	const struct pg_rows *rows = op->rows[op->n_answer - 1];

	f->output_work.n_taken = pg_n(rows);
	for (int i = 0; i < pg_n(rows); i++)
		if (pg_text(rows, i, 1).p)
			op_send(op, &load, OP_INT(pg_int(rows, i, 0)),
				pg_param_text(pg_text(rows, i, 1)));
	op_then(op, on_loaded);
}

static void on_rolled_back(struct coordinator *f, struct op *op)
{
	log_warn("outputs_error", L_STR("sqlstate", op->error->sqlstate),
		 L_STR("message", op->error->text));
	f->output_work.events->settled(f->output_work.owner, NULL, 0, false);
}

/* $1: this worker; $2: the limit. */
static const char claim_sql[] = "select number, action from draftmill.claim_outputs($2::int)";

static const struct op_kind claim = {
	.name = "claim_outputs",
	.statement = {{.name = "outputs_fence", .sql = "select draftmill.fence($1)"},
		      {.name = "claim_outputs", .sql = claim_sql}},
	.finish = on_claimed,
	.rolled_back = on_rolled_back,
};

static void on_polled(struct coordinator *f, struct op *op)
{
	if (pg_n(op->rows[0]))
		runner_add(op->runner, op_new(&claim, f->worker_id, CLAIM_MAX));
	else
		f->output_work.events->settled(f->output_work.owner, NULL, 0, false);
}

/* Unlike a claim, it writes nothing. */
static const struct op_kind poll_outputs = {
	.name = "poll_outputs",
	.statement = {{.name = "poll_outputs", .sql = "select where draftmill.outputs_are_due()"}},
	.finish = on_polled,
	.once = true,
};

void coordinator_settle_outputs(struct coordinator *f, const struct output_events *events,
				void *owner)
{
	f->output_work = (struct output_work){.events = events, .owner = owner};
	runner_add(&f->reviews, op_new(&poll_outputs));
}
