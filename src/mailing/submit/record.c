/*
 * mailing/submit/record.c - records the submission in PostgreSQL before any of its jobs is sent.
 *
 * The cancellations, the holds, the budget and the expected jobs are committed together, so a run
 * that is refused or killed before that has changed no job. Jobs may have been released while
 * the input was read, so the rows that change anything are planned again, under their jobs' locks.
 * It takes those at the start, because it must not wait while it keeps other submissions waiting.
 */
#include "submit.h"

#include "base/os/clock.h"
#include "io/db/query.h"

enum { JOBS_AT_ONCE = 2000, LIST_BYTES_MAX = 8 << 20 };
enum { RENEW_MS = 2000 }; /* the lease lasts for ten seconds */

struct recorder {
	struct submit *submit;
	struct buf list; /* a JSON array of rows of expected_job */
	struct json_out out;
	int n_listed;
};

static void store_listed(struct recorder *r)
{
	struct submit *s = r->submit;

	json_close(&r->out, ']');
	context_execute(s->ctx, SQL(submit_expect), s->number, r->list.p, s->ctx->actor);
	buf_clear(&r->list);
	r->n_listed = 0;
}

static void list_job(void *owner, const struct planned_job *job)
{
	struct recorder *r = owner;
	const struct item *item = job->item;
	uint8_t key[UUID_BYTES], message_sha[SHA_BYTES];

	if (!item_is_new_job(item))
		return;
	if (r->n_listed++ == 0) {
		r->out = (struct json_out){.buf = &r->list};
		json_open(&r->out, NULL, '[');
	}
	sha256(job->message, message_sha);
	job_key(&(struct job){.source = job->source, .id = job->id, .revision = item->revision},
		key);
	json_open(&r->out, NULL, '{');
	rows_put_key(&r->out, "key", key);
	rows_put_key(&r->out, "first_key", item_key(item));
	json_put_int(&r->out, "revision", item->revision);
	rows_put_sha(&r->out, "sha", item->sha);
	rows_put_sha(&r->out, "message_sha", message_sha);
	json_put_str(&r->out, "batch", str_c(item->batch ? item->batch : ""));
	json_put_str(&r->out, "source", job->source);
	json_put_str(&r->out, "id", job->id);
	rows_put_sha(&r->out, "profile_sha", item->profile->sha);
	json_put_optional(&r->out, "recipients", str_c(item->person));
	json_put_str(&r->out, "submission_day", r->submit->day);
	json_close(&r->out, '}');
	if (r->n_listed == JOBS_AT_ONCE)
		store_listed(r);
}

static void expect_jobs(struct submit *s)
{
	struct recorder r = {.submit = s, .list = BUF(LIST_BYTES_MAX)};

	plan_each(s, list_job, &r);
	if (r.n_listed)
		store_listed(&r);
	buf_release(&r.list);
	if (ferror(s->spool))
		context_fail(s->ctx, EXIT_TEMPORARY, "cannot read the temporary file in /tmp");
	context_execute(s->ctx, SQL(submit_update), s->number, "sending");
}

bool record_stores_batch(const struct submit *s)
{
	const struct submit_config *config = s->config;

	if (!config->omits_empty_batch)
		return config->defaults.batch.p && (s->is_whole || s->first || config->has_budget);
	for (const struct item *item = s->first; item; item = item->next)
		if (item_is_new_job(item) && str_eq(str_c(item->batch), config->defaults.batch))
			return true;
	return false;
}

/* Sets the budget. A batch without new jobs is registered too, or the `export --batch` that follows
 * in a nightly script would reject its name. */
static void store_batch(struct submit *s)
{
	const struct submit_config *config = s->config;
	const char *batch = config->defaults.batch.p;
	const char *budget = arena_int(s->arena, config->budget_micro_usd).p;

	if (!record_stores_batch(s))
		return;
	context_execute(s->ctx, SQL(submit_store_batch), batch,
			s->counts->forecast.sets_budget ? budget : NULL, s->ctx->actor);
	invalid_store(s);
}

static bool acts(const struct item *item)
{
	return item->action == ACTION_cancel || item->action == ACTION_stop ||
	       item_is_new_job(item);
}

static bool is_idle(const struct item *item)
{
	return !acts(item);
}

void record_begin(struct submit *s)
{
	if (!s->config->is_dry_run)
		s->early_number = pg_int(context_rows(s->ctx, SQL(submit_begin), "[]"), 0, 0);
}

static void put_lock(struct json_out *o, const uint8_t *first_key, const char *batch)
{
	json_open(o, NULL, '{');
	if (first_key)
		rows_put_key(o, "first_key", first_key);
	json_put_optional(o, "batch", str_c(batch));
	json_close(o, '}');
}

/* The argument of begin_submission(). An id that has never had a job has nothing to lock. */
static const char *list_locks(struct submit *s)
{
	struct buf list = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &list};
	const char *listed = record_stores_batch(s) ? s->config->defaults.batch.p : NULL;

	json_open(&o, NULL, '[');
	put_lock(&o, NULL, listed);
	for (const struct item *item = s->first; item; item = item->next) {
		const char *batch = item_is_new_job(item) ? item->given_batch : item->batch;

		if ((acts(item) || item->is_missing || item->doubt != DOUBT_NONE) &&
		    (item->revision > 0 || item->job_state != JOB_none))
			put_lock(&o, item_key(item), NULL);
		if (item->action >= ACTION_repeat && batch != listed) {
			put_lock(&o, NULL, batch);
			listed = batch;
		}
	}
	for (const struct item *review = s->earlier_reviews; review; review = review->next)
		if (acts(review))
			put_lock(&o, item_key(review), NULL);
	json_close(&o, ']');
	return arena_take(s->arena, &list).p;
}

/* --again does not apply to a job that was released after the command began. */
static void record_submit_again(struct submit *s)
{
	const long long reading_ms = clock_mono_ms() - s->began_mono_ms;

	context_execute(s->ctx, SQL(submit_again), s->config->defaults.batch.p,
			arena_printf(s->arena, "%lld", reading_ms).p);
}

static bool confirms_its_job(const struct item *item)
{
	return item->kind == KIND_valid && item_follows_changes(item) && !item->has_revision &&
	       !item->is_changed && !item_is_new_job(item) && item->job_state != JOB_none &&
	       item->job_state != JOB_erased;
}

/* This holds even if the submission fails, so it need not prolong that transaction. */
static void record_unchanged_rows(struct submit *s)
{
	struct buf keys = BUF(LIST_BYTES_MAX);
	char key[2 * UUID_BYTES + 1];
	int n = 0;

	for (const struct item *item = s->first; item; item = item->next) {
		if (confirms_its_job(item)) {
			hex_text(item_key(item), UUID_BYTES, key);
			buf_printf(&keys, "%c%s", n++ ? ',' : '{', key);
		}
		if (n == JOBS_AT_ONCE || (n && !item->next)) {
			buf_putc(&keys, '}');
			context_execute(s->ctx, SQL(submit_unchanged), keys.p, s->day.p);
			buf_clear(&keys);
			n = 0;
		}
	}
	buf_release(&keys);
}

/* Only the doubts are stored, so that the jobs wait. */
static void refuse_empty_input(struct submit *s)
{
	if (!s->config->is_dry_run) {
		context_script(s->ctx, SQL(begin));
		context_execute(s->ctx, SQL(submit_begin), list_locks(s));
		doubts_record(s);
		context_script(s->ctx, SQL(commit));
	}
	if (!s->config->preview)
		context_fail_with(s->ctx, EXIT_DATA, &s->counts->accident.why);
}

void record_submission(struct submit *s)
{
	const bool is_empty = empty_is_input(s);

	if (!s->config->is_dry_run)
		record_unchanged_rows(s);
	absent_find_other_versions(s);
	absent_add(s);
	if (!(is_empty && s->config->allows_empty))
		emails_suspend_mass_drops(s);
	if (is_empty && !s->config->allows_empty && empty_refuses(s))
		refuse_empty_input(s);
	earlier_reviews_plan(s);
	context_script(s->ctx, SQL(begin));
	if (s->config->is_dry_run) {
		hold_batches(s);
		doubts_forecast(s);
		context_script(s->ctx, SQL(rollback));
		return;
	}
	const struct pg_rows *number = context_rows(s->ctx, SQL(submit_begin), list_locks(s));

	s->number = pg_text(number, 0, 0).p;
	s->has_rival = pg_int(number, 0, 0) != s->early_number + 1;
	if (s->config->again || s->config->has_again_ids)
		record_submit_again(s);
	if (s->has_rival) /* it may have given a job to a row that had nothing to cancel */
		rows_plan_all(s, is_idle, false);
	if (s->has_rival && s->config->is_complete) /* or to an id that the input lacks */
		absent_add(s);
	rows_plan_all(s, acts, true);
	earlier_reviews_plan(s);
	hold_batches(s);
	store_batch(s);
	expect_jobs(s);
	outputs_record(s);
	doubts_record(s);
	s->recorded_mono_ms = clock_mono_ms();
	context_script(s->ctx, SQL(commit));
}

/* It must not die, because messages may be queued. After a failure, the batch looks interrupted
 * until its jobs are stored, which does no harm. */
static bool report(struct submit *s, const char *state, struct err *err)
{
	struct pg **pg = &s->ctx->pg;

	s->recorded_mono_ms = clock_mono_ms();
	if ((*pg || pg_connect(s->config->settings->database_conninfo, "draftmill-submit", pg,
			       err) == ST_OK) &&
	    pg_query(*pg, SQL(submit_update), QUERY_PARAMS(s->number, state), NULL, err) == ST_OK)
		return true;
	pg_free(*pg);
	*pg = NULL;
	return false;
}

void record_sending(struct submit *s)
{
	struct err unused;

	if (s->ctx->pg && clock_mono_ms() - s->recorded_mono_ms >= RENEW_MS)
		report(s, "sending", &unused);
}

void record_end(struct submit *s)
{
	struct err err;

	if (!report(s, s->counts->n_undelivered ? "interrupted" : "sent", &err))
		submit_log(s, NULL, "cannot record that the submission has ended", err.text);
}
