/*
 * batch/rerun/chunk.c - turns the jobs of one chunk into their next revisions.
 *
 * Each job's message is read again under the rerun's profile version, and keeps what
 * revision/revision.h allows. A job that already has that version is left alone, unless another
 * pass through the loop could end its review. So is a released output that passes its checks.
 */
#include "chunk.h"

#include "base/os/clock.h"
#include "core/job/meaning.h"
#include "io/db/query.h"

/* The columns of rerun_targets that follow those of the job. */
enum { STATE, IS_FIRST_REVIEW, HAS_NEW_EDIT, VERSION, CURRENT_TEXT, NEXT_REVISION };

struct target {
	struct job_row old;
	struct str state; /* as in rerun_targets() */
	bool is_first_review, has_new_edit;
	struct str current_text;
	int64_t next_revision;
};

void rerun_put_revision(struct arena *a, struct json_out *o, int64_t old_no,
			const struct job_row *row, const uint8_t sha[SHA_BYTES], int rank)
{
	uint8_t meaning[SHA_BYTES];

	meaning_sha(row->payload, row->formatted_values, meaning);
	json_open(o, nullptr, '{');
	json_put_str(o, "meaning_sha", arena_hex(a, meaning, SHA_BYTES));
	json_put_int(o, "old_no", old_no);
	json_put_raw(o, "job", str_c(job_row_json(a, row)));
	json_put_str(o, "sha", arena_hex(a, sha, SHA_BYTES));
	json_put_int(o, "rank", rank);
	json_close(o, '}');
}

/* The record's headers may have carried the old job's source and id. */
static struct str next_message(const struct chunk *c, struct arena *a, const struct target *t)
{
	const struct job_row *old = &t->old;
	static const char *const keys[] = {"revision", "id",	    "source",
					   "replaces", KEPT_MEMBER, nullptr};
	const struct str values[] = {arena_int(a, t->next_revision), json_quote(a, old->id),
				     json_quote(a, old->source), str_c(nullptr), str_c(nullptr)};

	const struct str message = message_with_members(a, old->payload, keys, values);

	if (!c->names_source)
		return message;
	/* The old batch, its hold and the deadline have ended with the release. */
	return message_with_members(a, message,
				    (const char *const[]){"batch", "hold", "not_after", nullptr},
				    (const struct str[]){json_quote(a, c->batch), {0}, {0}});
}

/* Returns false if the rerun's profile rejects the job, or needs a batch in which to hold it. */
static bool reread_job(const struct chunk *c, struct arena *a, const struct target *t,
		       struct job_line *line, struct err *why)
{
	if (!job_line_reread(a, c->profiles, &t->old, str_c(nullptr), next_message(c, a, t),
			     str_c(nullptr), line, why))
		return false;
	if (c->names_source)
		return line->profile->once_per == ONCE_PER_CHANGE ||
		       ERR_SET(why, false, "its profile no longer has `once_per: change`");
	return t->old.batch.p || job_settle_hold(&line->job, line->profile, why) == DEAD_NONE;
}

static bool will_be_held(const struct chunk *c, const struct job_line *line)
{
	return !c->is_released && (c->is_on_hold || line->profile->hold);
}

/* Returns false for a late email without a hold, which would be sent unseen with its old dates. */
static bool may_leave_review(const struct chunk *c, struct arena *a, const struct job_row *old,
			     const struct job_line *line, struct err *why)
{
	const struct str today = job_day(a, clock_unix_ms(), c->client->settings->time_zone);
	const struct str day =
		old->today.p ? old->today : job_day(a, old->at_ms, c->client->settings->time_zone);

	if (!line->profile->send || will_be_held(c, line) || !job_line_is_late(day, today))
		return true;
	return ERR_SET(why, false,
		       "this email is for %.*s, so it may be out of date; review it, or reject it "
		       "and write it for today with `submit --again` in a new batch",
		       STR_ARG(day));
}

static void add_revision(struct chunk *c, struct arena *a, const struct job_row *old,
			 const struct job_line *line)
{
	struct job_row row = job_line_row(a, line, c->next_no++, old);

	row.source = old->source; /* a CloudEvent's envelope may name another */
	row.attributes = old->attributes;
	row.traceparent = old->traceparent;
	row.held = will_be_held(c, line);
	if (old->trace_id.p)
		job_row_begin_trace(a, &row);
	job_row_seal(&row);
	rerun_put_revision(a, &c->revisions, old->job_no, &row, line->sha,
			   settings_topic_rank(c->client->settings, old->topic));
}

static void reject_job(struct chunk *c, const struct job_row *old, const char *why)
{
	if (c->client->rejected)
		c->client->rejected(old->id, why);
	c->forecast.count[COUNT_invalid]++;
}

/* Replaces a job, unless it should be left alone. */
static void plan_job(struct chunk *c, struct arena *a, const struct target *t)
{
	int64_t *count = c->forecast.count;
	struct job_line line;
	struct err why;

	if (!reread_job(c, a, t, &line, &why)) {
		reject_job(c, &t->old, why.text);
		return;
	}
	const bool is_current = memcmp(t->old.profile_sha, line.profile->sha, SHA_BYTES) == 0;

	if (is_current && !t->is_first_review)
		return;
	if (str_is(t->state, "deferred")) {
		if (c->next_no)
			json_put_int(&c->deferred, nullptr, t->old.job_no);
		return;
	}
	if (str_is(t->state, "started") || str_is(t->state, "decided")) {
		count[str_is(t->state, "started") ? COUNT_started : COUNT_overtaken]++;
		return;
	}
	const struct current_text before = current_text_read(a, c->profiles, t->current_text);

	/* Whoever started from scratch has agreed to discard only the edits up to then. */
	if (t->current_text.p)
		revision_plan(a, &before, t->has_new_edit ? KEPT_BY_rerun : c->cause, c->rerun_no,
			      line.profile, &line.job);

	const struct loop_output first = forecast_first_step(a, &line);
	const bool is_held = str_is(t->state, "held");

	if (is_current && forecast_opens_review(&first)) { /* it would only return to its review */
		if (!c->names_batch && before.standing.has_open_objection)
			reject_job(c, &t->old,
				   "the refiner has disputed or questioned a passage, "
				   "so a reviewer must decide");
		return;
	}
	if (str_is(t->state, "review") && !forecast_opens_review(&first) &&
	    !may_leave_review(c, a, &t->old, &line, &why)) {
		reject_job(c, &t->old, why.text);
		return;
	}
	if (c->next_no)
		add_revision(c, a, &t->old, &line);
	count[is_held ? COUNT_held : str_is(t->state, "review") ? COUNT_reviews : COUNT_waiting]++;
	/* A waiting job without a text would have made its calls anyway. */
	if (before.text.text.p || str_is(t->state, "review"))
		forecast_add(&c->forecast, &before, &line, &first, is_held);
}

/* Gives a released output a new revision, unless it passes. */
static void plan_output(struct chunk *c, struct arena *a, const struct target *t)
{
	int64_t *count = c->forecast.count;
	struct job_line line;
	struct err why;

	if (str_is(t->state, "outdated")) {
		count[COUNT_outdated]++;
		return;
	}
	if (!reread_job(c, a, t, &line, &why)) {
		reject_job(c, &t->old, why.text);
		return;
	}
	const struct current_text before = current_text_read(a, c->profiles, t->current_text);

	if (memcmp(t->old.profile_sha, line.profile->sha, SHA_BYTES) == 0 ||
	    forecast_passes(a, &before, &line)) {
		count[COUNT_passed]++;
		return;
	}
	revision_plan(a, &before, KEPT_BY_rerun, c->rerun_no, line.profile, &line.job);

	const struct loop_output first = forecast_first_step(a, &line);

	if (c->next_no)
		add_revision(c, a, &t->old, &line);
	count[COUNT_released]++;
	forecast_add(&c->forecast, &before, &line, &first, true);
}

/* These come first, because a job's text may have the version of a later row. If one cannot be
 * read, its jobs are rejected. */
static void load_old_versions(struct chunk *c, const struct pg_rows *rows)
{
	for (int i = 0; i < pg_n(rows); i++) {
		const struct str version = pg_text(rows, i, job_table.n_column + VERSION);
		const struct profile *unused;

		if (!version.p)
			continue;
		struct arena *a = arena_new();

		(void)!profiles_pinned(c->profiles, query_job_row(a, rows, i).profile_sha, version,
				       &unused, nullptr);
		arena_free(a);
	}
}

enum status chunk_plan(struct chunk *c, const char *numbers, struct err *err)
{
	const int after = job_table.n_column;
	struct pg_rows *rows;
	const enum status status =
		c->names_source ? query_jobs(c->client->pg, SQL(rerun_output_targets),
					     QUERY_PARAMS(numbers), &rows, err)
				: query_jobs(c->client->pg, SQL(rerun_targets),
					     QUERY_PARAMS(c->request, numbers), &rows, err);

	load_old_versions(c, rows);
	for (int i = 0; i < pg_n(rows); i++) {
		struct arena *a = arena_new();
		const struct target target = {
			.old = query_job_row(a, rows, i),
			.state = pg_text(rows, i, after + STATE),
			.is_first_review = pg_bool(rows, i, after + IS_FIRST_REVIEW),
			.has_new_edit = pg_bool(rows, i, after + HAS_NEW_EDIT),
			.current_text = pg_text(rows, i, after + CURRENT_TEXT),
			.next_revision = pg_int(rows, i, after + NEXT_REVISION)};

		if (c->names_source)
			plan_output(c, a, &target);
		else
			plan_job(c, a, &target);
		arena_free(a);
	}
	pg_rows_free(rows);
	return status;
}
