/*
 * batch/submit/record.c - records the submission in PostgreSQL before any of its jobs is sent.
 *
 * The cancellations, the holds, the budget and the expected jobs are committed together, so a run
 * that is refused or killed before that has changed no job. Jobs may have been released while
 * the input was read, so the rows that change anything are planned again, under their jobs' locks.
 * It takes those at the start, because it must not wait while it keeps other submissions waiting.
 */
#include "record.h"

#include "absent.h"
#include "base/os/clock.h"
#include "earlier_reviews.h"
#include "input_history.h"
#include "io/db/migrate.h"
#include "list.h"
#include "rows.h"

enum { JOBS_AT_ONCE = 2000 };
enum { RENEW_MS = 2000 }; /* the lease lasts for ten seconds */

static void put_job(struct json_out *o, const struct spooled_job *job, struct str day)
{
	const struct item *item = job->item;
	uint8_t key[UUID_BYTES], message_sha[SHA_BYTES];

	sha256(job->message, message_sha);
	job_key(&(struct job){.source = job->source,
			      .id = job->id,
			      .revision = item->plan.revision},
		key);
	json_open(o, nullptr, '{');
	list_put_key(o, "key", key);
	list_put_key(o, "first_key", item_key(item));
	json_put_int(o, "revision", item->plan.revision);
	list_put_sha(o, "sha", item->row.sha);
	list_put_sha(o, "meaning_sha", item->row.meaning_sha);
	list_put_sha(o, "message_sha", message_sha);
	json_put_str(o, "batch", str_c(item->plan.batch ? item->plan.batch : ""));
	json_put_str(o, "source", job->source);
	json_put_str(o, "id", job->id);
	list_put_sha(o, "profile_sha", item->row.profile->sha);
	json_put_optional(o, "recipients", str_c(item->row.person));
	json_put_str(o, "submission_day", day);
	json_close(o, '}');
}

static void expect_jobs(struct recorder *r)
{
	struct run *run = r->items->run;
	struct spooled_job job;
	int n;

	spool_begin_reading(r->spool);
	do {
		struct json_out *jobs = list_new(run, '[');

		for (n = 0; n < JOBS_AT_ONCE && spool_next(r->spool, &job);) {
			if (!item_is_new_job(job.item))
				continue;
			put_job(jobs, &job, run->day);
			n++;
		}
		if (n)
			context_execute(run->ctx, SQL(submit_expect), r->number, list_end(jobs),
					run->ctx->actor);
		buf_release(jobs->buf);
	} while (n == JOBS_AT_ONCE);
	if (spool_has_failed(r->spool))
		context_fail(run->ctx, EXIT_TEMPORARY, "cannot read the temporary file in /tmp");
	context_execute(run->ctx, SQL(submit_update), r->number, "sending");
}

/* Sets the budget. A batch without new jobs is registered too, or the `export --batch` that follows
 * in a nightly script would reject its name. */
static void store_batch(struct recorder *r)
{
	struct run *run = r->items->run;
	const char *batch = run->defaults.batch.p;
	const char *budget = arena_int(run->arena, run->options->budget_micro_usd).p;

	if (!items_need_batch(r->items))
		return;
	context_execute(run->ctx, SQL(submit_store_batch), batch, r->sets_budget ? budget : nullptr,
			run->ctx->actor);
	invalid_store(r->invalid_rows);
}

static bool acts(const struct item *item)
{
	return item_cancels(item) || item_is_new_job(item);
}

static bool is_idle(const struct item *item)
{
	return !acts(item);
}

/* Returns a row with the number of the new submission. */
static const struct pg_rows *begin_submission(struct context *ctx, const char *locks)
{
	return context_rows(ctx, SQL(submit_begin), locks,
			    arena_int(ctx->a, program_schema.version).p);
}

void record_begin(struct recorder *r)
{
	struct run *run = r->items->run;

	r->began_mono_ms = clock_mono_ms();
	if (!run->options->is_dry_run)
		r->early_number = pg_int(begin_submission(run->ctx, "[]"), 0, 0);
}

static void put_lock(struct json_out *o, const uint8_t *first_key, const char *batch)
{
	json_open(o, nullptr, '{');
	if (first_key)
		list_put_key(o, "first_key", first_key);
	json_put_optional(o, "batch", str_c(batch));
	json_close(o, '}');
}

/* The argument of begin_submission(). An id that has never had a job has nothing to lock. */
static const char *list_locks(const struct items *items)
{
	struct run *run = items->run;
	struct json_out *o = list_new(run, '[');
	const char *listed = items_need_batch(items) ? run->defaults.batch.p : nullptr;

	put_lock(o, nullptr, listed);
	for (const struct item *item = items->first; item; item = item->next) {
		const char *batch =
			item_is_new_job(item) ? item->row.given_batch : item->plan.batch;

		if ((acts(item) || item->plan.new_doubt == RAISES_MISSING ||
		     item->plan.doubt != DOUBT_NONE) &&
		    (item->plan.revision > 0 || item->plan.job_state != JOB_none))
			put_lock(o, item_key(item), nullptr);
		if (item->plan.action >= ACTION_repeat && batch != listed) {
			put_lock(o, nullptr, batch);
			listed = batch;
		}
	}
	for (const struct item *review = items->earlier_reviews; review; review = review->next)
		if (acts(review))
			put_lock(o, item_key(review), nullptr);
	return list_end(o);
}

/* --again does not apply to a job that was released after the command began. */
static void record_submit_again(struct recorder *r)
{
	struct run *run = r->items->run;
	const long long reading_ms = clock_mono_ms() - r->began_mono_ms;

	context_execute(run->ctx, SQL(submit_again), run->defaults.batch.p,
			arena_printf(run->arena, "%lld", reading_ms).p);
}

static bool confirms_its_job(const struct item *item)
{
	return item->row.kind == KIND_valid && item_follows_changes(item) &&
	       !item->row.has_revision && !item->plan.is_changed && !item_is_new_job(item) &&
	       item->plan.job_state != JOB_none && item->plan.job_state != JOB_erased;
}

void record_unchanged_rows(const struct items *items)
{
	for (const struct item *item = items->first; item;) {
		struct json_out *keys = list_new(items->run, '{');

		for (int n = 0; item && n < JOBS_AT_ONCE; item = item->next) {
			if (!confirms_its_job(item))
				continue;
			list_put_key(keys, nullptr, item_key(item));
			n++;
		}
		list_query(items->run, keys, SQL(submit_unchanged), items->run->day.p);
	}
}

void record_only_doubts(struct recorder *r)
{
	struct context *ctx = r->items->run->ctx;

	context_script(ctx, SQL(begin));
	begin_submission(ctx, list_locks(r->items));
	doubts_record(r->doubts);
	context_script(ctx, SQL(commit));
}

void record_rehearse(struct recorder *r)
{
	struct context *ctx = r->items->run->ctx;

	context_script(ctx, SQL(begin));
	r->holds = hold_batches(r->items);
	r->counts->n[TALLY_opted_out] += doubts_forecast(r->doubts);
	context_script(ctx, SQL(rollback));
}

void record_submission(struct recorder *r)
{
	struct items *items = r->items;
	const struct submit_options *options = items->run->options;
	struct context *ctx = items->run->ctx;

	context_script(ctx, SQL(begin));
	const struct pg_rows *number = begin_submission(ctx, list_locks(items));

	r->number = pg_text(number, 0, 0).p;
	items->are_locked = true;
	items->has_rival = pg_int(number, 0, 0) != r->early_number + 1;
	if (options->again || options->n_again_id)
		record_submit_again(r);
	if (items->has_rival) /* it may have given a job to a row that had nothing to cancel */
		rows_plan_list(items, items->first, is_idle, false);
	if (items->has_rival && options->absence != ABSENCE_KEEPS) /* or to an absent id */
		absent_add(items, r->counts);
	rows_plan_list(items, items->first, acts, true);
	earlier_reviews_plan(items);
	r->holds = hold_batches(items);
	store_batch(r);
	expect_jobs(r);
	outputs_record(r->outputs);
	history_record(r->history, r->number);
	r->counts->n[TALLY_opted_out] += doubts_record(r->doubts);
	r->recorded_mono_ms = clock_mono_ms();
	context_script(ctx, SQL(commit));
}

/* After a failure, the batch looks interrupted until its jobs are stored, which does no harm. */
static bool report(struct recorder *r, const char *state, struct err *err)
{
	struct run *run = r->items->run;
	struct pg **pg = &run->ctx->pg;

	r->recorded_mono_ms = clock_mono_ms();
	if ((*pg || pg_connect(run->ctx->settings.database_conninfo, "draftmill-submit", pg, err) ==
			    ST_OK) &&
	    pg_query(*pg, SQL(submit_update), QUERY_PARAMS(r->number, state), nullptr, err) ==
		    ST_OK)
		return true;
	pg_free(*pg);
	*pg = nullptr;
	return false;
}

void record_sending(struct recorder *r)
{
	struct err unused;

	if (r->items->run->ctx->pg && clock_mono_ms() - r->recorded_mono_ms >= RENEW_MS)
		report(r, "sending", &unused);
}

void record_end(struct recorder *r, bool is_complete)
{
	struct err err;

	if (!report(r, is_complete ? "sent" : "interrupted", &err))
		run_log(r->items->run, "cannot record that the submission has ended", err.text);
}
