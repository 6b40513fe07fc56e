/*
 * io/db/coordinator/outputs.c - one interactive transaction, which begins with a fencing check:
 *
 *	claim_outputs() and load_outputs()    add their events and rounds    commit
 *
 * claim_outputs() locks the jobs and releases their outputs, so an output is released if and only
 * if its event is stored.
 */
#include "settle.h"

#include "base/os/clock.h"
#include "base/os/log.h"

/* The transaction keeps its batch locked, so it must be short. */
enum { CLAIM_MAX = 100 };

/* clang-format off */
/* $1: this worker; $2: the limit. If no claimed output needs an action, the one row is all null. */
static const char claim_sql[] =
	"select @, outcome_head, output_hash, body, fields, people, remark, round_no,"
	"  is_withdrawal, format, erased_id, is_emailed, doubt, case when round_no is not null then"
	"   (select excerpts from draftmill.outcome where job_no = job.job_no) end"
	" from (select array_agg(number) filter (where action is not null) as numbers,"
	"    array_agg(action) filter (where action is not null) as actions"
	"   from draftmill.claim_outputs($2::int) having count(*) > 0) claimed"
	" left join draftmill.load_outputs(numbers, actions) on true,"
	" lateral (select (stored).*) job";
enum { OUTCOME_HEAD, OUTPUT_HASH, BODY, FIELDS, PEOPLE, NOTE, ROUND_NO, IS_WITHDRAWAL, FORMAT,
       ERASED_ID, IS_EMAILED, DOUBT, EXCERPTS };
/* clang-format on */

static const uint8_t *read_sha(struct arena *a, const struct pg_rows *rows, int i, int column)
{
	static const uint8_t missing[SHA_BYTES]; /* `verify` reports it */
	const struct str sha = pg_bytes(rows, a, i, column);

	return sha.n == SHA_BYTES ? (const uint8_t *)sha.p : missing;
}

static void read_output(struct arena *a, const struct pg_rows *rows, int i,
			struct claimed_output *out)
{
	const int after = job_table.n_column;
	const struct answer text = decision_stored_text(
		a, arena_str(a, pg_text(rows, i, after + BODY)), pg_text(rows, i, after + FIELDS));

	row_read(&job_table, rows, i, a, &out->job);
	if (!out->job.id.p)
		out->job.id = arena_str(a, pg_text(rows, i, after + ERASED_ID));
	out->change =
		(struct output_change){.job = &out->job,
				       .outcome_head = read_sha(a, rows, i, after + OUTCOME_HEAD),
				       .output_hash = read_sha(a, rows, i, after + OUTPUT_HASH),
				       .is_withdrawal = pg_bool(rows, i, after + IS_WITHDRAWAL),
				       .text = text,
				       .is_emailed = pg_bool(rows, i, after + IS_EMAILED),
				       .people = arena_str(a, pg_text(rows, i, after + PEOPLE)),
				       .at_ms = clock_unix_ms()};
	if (str_is(pg_text(rows, i, after + FORMAT), output_format_names[OUTPUT_MARKDOWN]))
		out->change.format = OUTPUT_MARKDOWN;
	out->round_no = pg_int(rows, i, after + ROUND_NO);
	out->note = arena_str(a, pg_text(rows, i, after + NOTE));
	out->doubt = arena_str(a, pg_text(rows, i, after + DOUBT));
	out->excerpts = arena_str(a, pg_text(rows, i, after + EXCERPTS));
}

/* If the commit's result is lost, lost_rows.c finds the events in this worker's queue rows. */
static void on_settled(struct coordinator *f, struct op *op)
{
	const struct output_work *w = &f->output_work;

	w->events->settled(w->owner, w->claimed, w->n_claimed, w->took_any);
}

static void on_claimed(struct coordinator *f, struct op *op)
{
	const struct pg_rows *rows = op->rows[op->n_answer - 1];
	struct outbox_row *event = arena_array(op->arena, struct outbox_row, pg_n(rows));
	struct output_work *w = &f->output_work;
	int n_event = 0;

	w->took_any = pg_n(rows) > 0;
	w->n_claimed = w->took_any && pg_text(rows, 0, 0).p ? pg_n(rows) : 0;
	w->claimed = arena_array(op->arena, struct claimed_output, w->n_claimed);
	for (int i = 0; i < w->n_claimed; i++) {
		struct claimed_output *output = &w->claimed[i];

		read_output(op->arena, rows, i, output);
		w->events->settle(w->owner, op->arena, output);
		if (output->round)
			op_add_round(op, output->round);
		else
			event[n_event++] = output->event;
	}
	op_add_events(f, op, event, n_event);
	op_commit(op, on_settled);
}

static void on_rolled_back(struct coordinator *f, struct op *op)
{
	log_warn_if_new(&op->runner->warnings, "outputs_error",
			L_STR("sqlstate", op->error->sqlstate), L_STR("message", op->error->text));
	f->output_work.events->settled(f->output_work.owner, nullptr, 0, false);
}

static const struct op_kind claim = {
	.name = "claim_outputs",
	.statement = {{.name = "outputs_fence", .sql = "select draftmill.fence($1)"},
		      {.name = "claim_outputs", .sql = claim_sql, .table = &job_table}},
	.finish = on_claimed,
	.rolled_back = on_rolled_back,
};

static void on_polled(struct coordinator *f, struct op *op)
{
	if (pg_n(op->rows[0]))
		runner_add(op->runner, op_new(&claim, f->worker_id, CLAIM_MAX));
	else
		f->output_work.events->settled(f->output_work.owner, nullptr, 0, false);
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
