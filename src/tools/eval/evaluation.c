/*
 * tools/eval/evaluation.c - binds a sample of stored jobs to the profile under test, and stores the
 * results as evaluation jobs. Their rows are complete and sealed, like those that intake stores.
 */
#include "tools/eval/evaluation.h"

#include "core/job/kept.h"
#include "io/config/job_line.h"
#include "io/db/profile_store.h"
#include "io/db/query.h"

/* The columns of eval_start. */
enum { NAME, BASELINE_NO, JOB_NO };

enum { NUMBERS_BYTES_MAX = 4 << 20 }; /* of the largest sample */

struct starter {
	struct pg *pg;
	struct profiles *profiles;
	const struct evaluation_request *request;
	struct evaluation *evaluation;
	const struct profile *stored; /* the version that was stored last */
};

/* Stores the evaluation job for row @i of the sample, or counts it as rejected. */
static enum status add_job(struct starter *s, struct arena *a, const struct pg_rows *sample, int i,
			   struct err *err)
{
	static const char *const keys[] = {"id",	"profile",   "revision", "replaces",
					   "not_after", KEPT_MEMBER, nullptr};
	struct evaluation *evaluation = s->evaluation;
	const char *baseline_no = pg_text(sample, i, BASELINE_NO).p;
	const struct str values[] = {arena_printf(a, "\"%s/%s\"", evaluation->batch, baseline_no),
				     json_quote(a, str_c(s->request->profile)),
				     str_c(nullptr),
				     str_c(nullptr),
				     str_c(nullptr),
				     str_c(nullptr)};
	struct job_row baseline = {.job_no = 0};
	struct str profile_json;
	struct job_line line;
	struct err why;
	enum status status = query_job(s->pg, baseline_no, a, &baseline, &profile_json, err);

	if (status != ST_OK)
		return status;
	if (!job_line_reread(a, s->profiles, &baseline, profile_json,
			     message_with_members(a, baseline.payload, keys, values),
			     baseline.today, &line, &why)) {
		if (evaluation->n_rejected++ == 0)
			(void)err_set(&evaluation->rejection, ST_INVALID, "%.*s: %s",
				      STR_ARG(baseline.id), why.text);
		return ST_OK;
	}
	if (line.profile != s->stored &&
	    (status = profile_store(s->pg, line.profile, s->request->actor, err)) != ST_OK)
		return status;
	s->stored = line.profile;
	evaluation->n_jobs++;

	struct job_row row = job_line_row(a, &line, pg_int(sample, i, JOB_NO), &baseline);

	row.baseline_no = baseline.job_no;
	row.source = row.batch = str_c(evaluation->batch);
	row.data_subject = baseline.data_subject;
	row.held = false;
	if (baseline.trace_id.p)
		job_row_begin_trace(a, &row);
	job_row_seal(&row);
	return pg_query(s->pg, SQL(eval_add_job),
			QUERY_PARAMS(job_row_json(a, &row), arena_hex(a, line.sha, SHA_BYTES).p),
			nullptr, err);
}

static enum status find_missing(struct starter *s, struct arena *a, const struct pg_rows *sample,
				struct err *err)
{
	const struct profile *profile =
		profiles_named(s->profiles, str_c(s->request->profile), err);
	struct buf jobs = BUF(NUMBERS_BYTES_MAX);
	struct pg_rows *rows = nullptr;

	if (!profile)
		return ST_OK; /* The rejection says so. */
	for (int i = 0; i < pg_n(sample); i++)
		buf_printf(&jobs, "%c%s", i ? ',' : '{', pg_text(sample, i, BASELINE_NO).p);
	buf_putc(&jobs, '}');

	const enum status status = pg_query(s->pg, SQL(eval_missing_variables),
					    QUERY_PARAMS(profile->json.p, jobs.p), &rows, err);

	if (status == ST_OK)
		s->evaluation->missing_variables = arena_str(a, pg_text(rows, 0, 0));
	pg_rows_free(rows);
	buf_release(&jobs);
	return status;
}

static enum status add_sample(struct starter *s, struct arena *a, struct err *err)
{
	const struct evaluation_request *request = s->request;
	const char *const param[] = {request->baseline, request->profile,
				     arena_int(a, request->n_sample).p,
				     arena_int(a, request->budget_micro_usd).p, request->actor};
	struct pg_rows *sample = nullptr;
	enum status status = pg_query(s->pg, SQL(eval_start), param, 5, &sample, err);

	if (pg_n(sample))
		s->evaluation->batch = arena_str(a, pg_text(sample, 0, NAME)).p;
	for (int i = 0; i < pg_n(sample) && status == ST_OK; i++) {
		struct arena *scratch = arena_new();

		status = add_job(s, scratch, sample, i, err);
		arena_free(scratch);
	}
	if (status == ST_OK && s->evaluation->n_rejected && !s->evaluation->n_jobs)
		status = find_missing(s, a, sample, err);
	pg_rows_free(sample);
	if (status != ST_OK)
		return status;

	const char *const rejected[] = {s->evaluation->batch,
					arena_printf(a, "%d", s->evaluation->n_rejected).p};

	return pg_query(s->pg, SQL(eval_note_rejected), rejected, 2, nullptr, err);
}

enum status evaluation_start(struct arena *a, struct pg *pg, struct profiles *profiles,
			     const struct evaluation_request *request, struct evaluation *out,
			     struct err *err)
{
	struct starter s = {.pg = pg, .profiles = profiles, .request = request, .evaluation = out};
	struct err unused;

	*out = (struct evaluation){.batch = nullptr};
	enum status status = pg_query(pg, SQL(begin), nullptr, 0, nullptr, err);

	if (status == ST_OK)
		status = add_sample(&s, a, err);
	if (status == ST_OK && out->n_jobs > 0)
		return pg_query(pg, SQL(commit), nullptr, 0, nullptr, err);
	out->batch = nullptr;
	out->is_refused = status != ST_OK && pg_was_refused(pg);
	if (pg_query(pg, SQL(rollback), nullptr, 0, nullptr, status == ST_OK ? err : &unused) !=
	    ST_OK)
		return ST_DOWN;
	return status;
}
