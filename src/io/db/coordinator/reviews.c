/*
 * io/db/coordinator/reviews.c - two interactive transactions. Each begins with a fencing check:
 *
 *	a message      decide()           load the review     check an edit                commit
 *	due reviews    claim_reviews()    load the reviews    render, settle, add events   commit
 *
 * The first SQL function locks the jobs, so nothing changes between loading and the commit.
 */
#include "settle.h"

#include "base/os/clock.h"
#include "base/os/log.h"

enum { CLAIM_MAX = 16 };

static const char fence_sql[] = "select draftmill.fence($1)";

/* ---- one review ---- */

/* clang-format off */
static const char job_sql[] =
	"select @, (select head from draftmill.outcome where job_no = $1),"
	" (select reason from draftmill.review_end where job_no = $1),"
	" (select count(*) from draftmill.crash where target = $1::text),"
	" (select excerpts from draftmill.outcome where job_no = $1),"
	" (select (extract(epoch from at) * 1000)::bigint from draftmill.outcome where job_no = $1)"
	" from draftmill.job where job_no = $1";
enum { OUTCOME_HEAD, CLOSED_REASON, N_CRASH, EXCERPTS, OPENED };

/* The decision that is pending, or that was pending when the review closed. */
#define OF_FINAL_DRAFT \
	" from draftmill.draft where job_no = $1" \
	" and draft_no = (select draft_no from draftmill.outcome where job_no = $1)"
static const char decision_sql[] =
	"select @, (select body" OF_FINAL_DRAFT "), (select fields" OF_FINAL_DRAFT "),"
	" (select checks" OF_FINAL_DRAFT "), (select figures" OF_FINAL_DRAFT "),"
	" (select body from draftmill.profile"
	"   where profile_sha = (select profile_sha from draftmill.job where job_no = $1)),"
	" case verdict when 'revise' then draftmill.allocate_job_numbers() end"
	" from draftmill.decision where job_no = $1 and n not in ("
	"   select n from draftmill.revocation where job_no = $1"
	"   and reason not in (select reason from draftmill.review_end where job_no = $1))";
enum { DRAFT_BODY, DRAFT_FIELDS, DRAFT_CHECKS, DRAFT_FIGURES, PROFILE_JSON, ROUND_NO };
/* clang-format on */

static void load_review(struct coordinator *f, struct op *op, int64_t job_no)
{
	static const struct op_statement job = {"load_job", job_sql, &job_table};
	static const struct op_statement decision = {"load_decision", decision_sql,
						     &decision_table};
	struct review_work *w = &f->review_work;

	w->locked[w->n_locked++] = (struct review){.job.job_no = job_no};
	op_send(op, &job, OP_INT(job_no));
	op_send(op, &decision, OP_INT(job_no));
}

/* Reads the results of the @i-th load_review(). */
static struct review *read_review(struct coordinator *f, const struct op *op, int i)
{
	const struct pg_rows *job = op->rows[2 * i], *decision = op->rows[2 * i + 1];
	const int after_job = job_table.n_column, after_decision = decision_table.n_column;
	struct arena *a = op->arena;
	struct review *r = &f->review_work.locked[i];
	const struct str stored_head = pg_bytes(job, a, 0, after_job + OUTCOME_HEAD);

	row_read(&job_table, job, 0, a, &r->job);
	r->opened_ms = pg_int(job, 0, after_job + OPENED);
	r->n_crash = pg_int(job, 0, after_job + N_CRASH);
	r->excerpts = arena_str(a, pg_text(job, 0, after_job + EXCERPTS));
	r->ending = (struct review_ending){
		.job = &r->job,
		.outcome_head =
			stored_head.n == SHA_BYTES ? (const uint8_t *)stored_head.p : nullptr,
		.closed_reason = arena_str(a, pg_text(job, 0, after_job + CLOSED_REASON)),
		.at_ms = clock_unix_ms()};
	if (!pg_n(decision))
		return r;
	row_read(&decision_table, decision, 0, a, &r->decision);
	r->ending.decision = &r->decision;
	r->round_no = pg_int(decision, 0, after_decision + ROUND_NO);
	r->profile_json = arena_str(a, pg_text(decision, 0, after_decision + PROFILE_JSON));
	r->ending.draft = decision_stored_text(
		a, arena_str(a, pg_text(decision, 0, after_decision + DRAFT_BODY)),
		pg_text(decision, 0, after_decision + DRAFT_FIELDS));
	r->ending.draft_checks = arena_str(a, pg_text(decision, 0, after_decision + DRAFT_CHECKS));
	r->ending.draft_figures =
		arena_str(a, pg_text(decision, 0, after_decision + DRAFT_FIGURES));
	r->ending.text = r->decision.body.p
				 ? decision_stored_text(a, r->decision.body, r->decision.fields)
				 : r->ending.draft;
	return r;
}

/* Revokes the decision, which reopens the review. The result is for a dead letter, which unlike the
 * revocation's `detail` can be erased, and so may have the findings. */
static void refuse(struct op *op, const struct review *r)
{
	OP_SEND(op, "refuse",
		"select reason, concat_ws(' ', detail, $5::text)"
		" from draftmill.refuse_decision($1, $2::int, $3, $4, $5)",
		OP_INT(r->job.job_no), OP_INT(r->decision.n), pg_param_text(r->refusal.reason),
		pg_param_text(r->refusal.detail), pg_param_text(r->refusal.findings));
}

static void log_failure(const struct coordinator *f, const struct op *op)
{
	const struct review_work *w = &f->review_work;

	log_warn_if_new(&op->runner->warnings, "reviews_error",
			L_STR("sqlstate", op->error->sqlstate), L_STR("message", op->error->text),
			L_INT("job_no", w->n_locked == 1 ? w->locked[0].job.job_no : 0));
}

/* ---- reviews that are due ---- */

static void store_ending(struct coordinator *f, struct op *op, const struct review *r)
{
	if (r->ending.output)
		op_insert(op, &output_table, &r->ending.output->row, 1);
	if (!r->ending.closed_reason.p)
		OP_SEND(op, "settle", "select draftmill.settle_decision($1, $2::int)",
			OP_INT(r->job.job_no), OP_INT(r->decision.n));
	if (r->round)
		op_add_round(op, r->round);
	op_add_events(f, op, r->event, r->n_event);
}

/* If the commit's result is lost, lost_rows.c finds the events in this worker's queue rows. */
static void on_settled(struct coordinator *f, struct op *op)
{
	struct review_work *w = &f->review_work;

	w->n_single_claims -= w->n_single_claims > 0;
	w->events->settled(w->owner, w->locked, w->n_locked, w->n_due > 0);
}

static void on_reviews_loaded(struct coordinator *f, struct op *op)
{
	struct review_work *w = &f->review_work;

	for (int i = 0; i < w->n_locked; i++) {
		struct review *r = read_review(f, op, i);

		w->events->settle(w->owner, op->arena, r);
		if (r->refusal.reason.p)
			refuse(op, r);
		else if (!r->awaits_tools)
			store_ending(f, op, r);
	}
	op_commit(op, on_settled);
}

static void on_claimed(struct coordinator *f, struct op *op)
{
	struct review_work *w = &f->review_work;
	const struct pg_rows *rows = op->rows[op->n_answer - 1];

	w->n_due = pg_n(rows);
	w->n_locked = 0;
	w->locked = arena_array(op->arena, struct review, w->n_due);
	for (int i = 0; i < w->n_due; i++)
		if (pg_bool(rows, i, 1))
			load_review(f, op, pg_int(rows, i, 0));
	op_then(op, on_reviews_loaded);
}

static const struct op_kind postpone = {
	.name = "postpone_review",
	.statement = {{.name = "postpone", .sql = "select draftmill.postpone_review($1)"}},
	.once = true,
};

/* One bad review must not block the others. So after a failure they are claimed one at a time, and
 * one that fails on its own is postponed. */
static void on_claim_rolled_back(struct coordinator *f, struct op *op)
{
	struct review_work *w = &f->review_work;
	const bool has_lost_a_race = strncmp(op->error->sqlstate, "40", 2) == 0;

	if (!has_lost_a_race) {
		if (w->n_single_claims && w->n_locked)
			runner_add(op->runner, op_new(&postpone, w->locked[0].job.job_no));
		w->n_single_claims = CLAIM_MAX;
	}
	log_failure(f, op);
	w->events->failed(w->owner);
}

/* $1: this worker; $2: the limit; $3: the jobs to leave out. */
static const char claim_sql[] =
	"select number, is_due from draftmill.claim_reviews($2::int, $3::text::bigint[])";

static const struct op_kind claim = {
	.name = "claim_reviews",
	.statement = {{.name = "claim_fence", .sql = fence_sql},
		      {.name = "claim", .sql = claim_sql}},
	.finish = on_claimed,
	.rolled_back = on_claim_rolled_back,
};

static void on_polled(struct coordinator *f, struct op *op)
{
	struct review_work *w = &f->review_work;

	w->n_locked = 0;
	if (!pg_n(op->rows[0])) {
		w->events->settled(w->owner, nullptr, 0, false);
		return;
	}
	struct op *next = op_new(&claim, f->worker_id, w->n_single_claims ? 1 : CLAIM_MAX);

	op_text(next, w->events->busy_jobs(w->owner, op->arena));
	runner_add(op->runner, next);
}

/* Unlike a claim, it writes nothing. */
static const struct op_kind poll_reviews = {
	.name = "poll_reviews",
	.statement = {{.name = "poll", .sql = "select from draftmill.due_reviews(1)"}},
	.finish = on_polled,
	.once = true,
};

void coordinator_settle_reviews(struct coordinator *f)
{
	runner_add(&f->reviews, op_new(&poll_reviews));
}

/* ---- messages ---- */

/* clang-format off */
/* The dead letter of an erased job keeps only the ids, so that no personal data is stored again. */
static const char decide_sql[] =
	"select reason, concat_ws(' ', detail, (select findings from draftmill.revocation r"
	"   where (r.job_no, r.n) = (d.job_no, d.n))),"
	" job_no, state = 'pending' and verdict = 'edit',"
	" json_build_object('decision_id', decision_id, 'job_no', job_no::text)"
	" from draftmill.decide_message($2::jsonb) d";
static const char is_erased_sql[] =
	"select from draftmill.erasure where job_no = ($2::json ->> 'job_no')::bigint";
enum { REASON, DETAIL, JOB_NO, NEEDS_CHECK, IDS };
/* clang-format on */

static void read_rejection(struct coordinator *f, struct op *op, const struct pg_rows *rows)
{
	f->review_work.result.reason = arena_str(op->arena, pg_text(rows, 0, REASON));
	f->review_work.result.detail = arena_str(op->arena, pg_text(rows, 0, DETAIL));
}

static void on_stored(struct coordinator *f, struct op *op)
{
	struct review_work *w = &f->review_work;

	w->events->stored(w->owner, &w->result);
}

static void on_edit_refused(struct coordinator *f, struct op *op)
{
	read_rejection(f, op, op->rows[0]);
	on_stored(f, op);
}

static void on_edit_loaded(struct coordinator *f, struct op *op)
{
	struct review_work *w = &f->review_work;
	struct review *r = read_review(f, op, 0);

	w->events->check_edit(w->owner, op->arena, r);
	w->result.awaited_no = r->awaits_tools ? r->job.job_no : 0;
	if (r->refusal.reason.p)
		refuse(op, r);
	op_commit(op, r->refusal.reason.p ? on_edit_refused : on_stored);
}

static void on_decided(struct coordinator *f, struct op *op)
{
	struct review_work *w = &f->review_work;
	const struct pg_rows *rows = op->rows[op->n_answer - 2];
	const bool is_erased = pg_n(op->rows[op->n_answer - 1]) > 0;

	read_rejection(f, op, rows);
	if (is_erased)
		w->result.redacted_value = arena_str(op->arena, pg_text(rows, 0, IDS));
	if (pg_bool(rows, 0, NEEDS_CHECK)) {
		w->n_locked = 0;
		w->locked = arena_array(op->arena, struct review, 1);
		load_review(f, op, pg_int(rows, 0, JOB_NO));
		op_then(op, on_edit_loaded);
	} else {
		op_commit(op, on_stored);
	}
}

/* A message whose data PostgreSQL rejects would never succeed. */
static void on_decision_rolled_back(struct coordinator *f, struct op *op)
{
	struct review_work *w = &f->review_work;

	log_failure(f, op);
	if (strncmp(op->error->sqlstate, "22", 2) != 0) {
		w->events->failed(w->owner);
		return;
	}
	w->result.reason = str_c(dead_names[DEAD_poison]);
	w->result.detail = arena_printf(op->arena, "PostgreSQL rejected it: %s", op->error->text);
	on_stored(f, op);
}

/* An open transaction may have locked the job, and other reviews wait while this one does. */
static const char short_wait_sql[] = "select set_config('lock_timeout', '20ms', true)";

/* $1: this worker; $2: the message. */
static const struct op_kind decide = {
	.name = "decide",
	.statement = {{.name = "decide_fence", .sql = fence_sql},
		      {.name = "short_wait", .sql = short_wait_sql},
		      {.name = "decide", .sql = decide_sql},
		      {.name = "is_erased", .sql = is_erased_sql}},
	.finish = on_decided,
	.rolled_back = on_decision_rolled_back,
};

void coordinator_store_decision(struct coordinator *f, struct str json)
{
	struct op *op = op_new(&decide, f->worker_id);

	f->review_work.n_locked = 0;
	f->review_work.result = (struct decision_result){0};
	op_text(op, json);
	runner_add(&f->reviews, op);
}

void coordinator_watch_reviews(struct coordinator *f, const struct review_events *events,
			       void *owner)
{
	f->review_work = (struct review_work){.events = events, .owner = owner};
}

void coordinator_abandon_reviews(struct coordinator *f)
{
	runner_release(&f->reviews);
}

bool coordinator_reviews_are_connected(const struct coordinator *f)
{
	return f->reviews.pg && pg_is_up(f->reviews.pg);
}
