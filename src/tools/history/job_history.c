/*
 * tools/history/job_history.c - finds a job, verifies it, and reads it from the audit trail.
 */
#include "tools/history/job_history.h"

#include "core/job/output.h"
#include "core/job/variables.h"
#include "core/loop/stop_reason.h"
#include "core/record/row.h"
#include "io/config/profile.h"
#include "io/db/query.h"
#include "io/db/verify.h"
#include "revision/approval.h"

enum { INPUT_BYTES_MAX = 4 * PAYLOAD_BYTES_MAX };
enum { VERIFIED_JOBS_MAX = 10 }; /* of one id, which may have thousands of revisions */

/* Implied currencies and zones are left out, because the formatted values show them. */
static void put_input(struct arena *a, const struct profile *profile, const struct job *job,
		      struct buf *out)
{
	struct json_out o = {.buf = out};

	json_open(&o, nullptr, '{');
	json_put_str(&o, "task", job->spec.task);
	json_open(&o, "variables", '[');
	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable;
	     v++) {
		if (variable_is_implied(v))
			continue;
		json_open(&o, nullptr, '{');
		json_put_str(&o, "name", v->typed.name);
		json_put_str(&o, "value", v->typed.value);
		json_put_bool(&o, "private", variable_is_private(v));
		json_put_optional(&o, "formula", variable_formula(v));
		json_close(&o, '}');
	}
	json_close(&o, ']');
	json_open(&o, "fixed_fields", '{');
	for (int i = 0; i < profile->n_output_field; i++) {
		const struct str name = profile->output_field[i];

		if (profile_fixes(profile, name))
			json_put_pair(&o, name, output_frame(a, profile, job, name).after);
	}
	json_close(&o, '}');
	json_close(&o, '}');
}

/* Writes the member `input`, or nothing if the job is erased or damaged. */
static enum status load_input(struct arena *a, struct pg *pg, const char *job_no, struct buf *out,
			      struct err *err)
{
	struct job_row row;
	struct str profile_json;
	struct job job;
	struct err unused;
	const enum status status = query_job(pg, job_no, a, &row, &profile_json, err);

	if (profile_json.p) {
		const struct profile *profile =
			profile_read(a, profile_json, &(struct diagnostics){.n = 0});

		if (profile && job_load(a, &row, profile, &job, &unused))
			put_input(a, profile, &job, out);
	}
	return status;
}

/* @stop is the result of the query history_stop. Returns NULL if the job has not ended. */
static const char *explain(struct arena *a, const struct json *stop)
{
	const enum stop_reason reason = stop_reason_read(member_str(stop, "stop_reason"));
	const struct json *failures = json_get(stop, "failures");
	struct buf names = BUF(SIZE_MAX / 2);

	if (reason == STOP_NONE)
		return nullptr;
	for (size_t i = 0; i < json_size(failures); i++)
		stop_reason_add_check(&names, member_str(json_item(failures, i), "name"),
				      member_bool(json_item(failures, i), "is_tool"), false);
	return stop_reason_explain(a, reason, arena_take(a, &names), member_str(stop, "cap"), false)
		.p;
}

static enum status read_job(struct arena *a, struct pg *pg, const char *job_no,
			    const struct job_history_options *options, struct job_history *h,
			    struct err *err)
{
	struct buf input = BUF(INPUT_BYTES_MAX);
	struct json *stop = nullptr;
	enum status status = load_input(a, pg, job_no, &input, err);

	if (status == ST_OK)
		status = query_json(pg, SQL(history_stop), &job_no, 1, &stop, err);

	const char *param[] = {job_no, explain(a, stop), input.p,
			       options->has_bodies ? "true" : "false",
			       options->omits_readings ? "true" : "false"};

	if (status == ST_OK)
		status = query_json(pg, SQL(history_read), param, 5, &h->all, err);
	if (json_kind(json_get(json_get(h->all, "record"), "job")) == JSON_OBJECT) {
		h->record = json_get(h->all, "record");
		h->timeline = json_get(h->all, "timeline");
	}
	json_free(stop);
	buf_release(&input);
	return status;
}

static enum status find_matches(struct pg *pg, const struct job_history_options *options,
				struct job_history *h, struct err *err)
{
	const char *name = options->name;
	int64_t number;
	const bool is_number = str_to_int(str_c(name), 0, INT64_MAX, &number);
	const enum status status = query_json(
		pg, SQL(history_matches),
		QUERY_PARAMS(is_number ? name : nullptr, name, options->source), &h->matches, err);

	if (status != ST_OK)
		return status;
	return query_json(pg, SQL(history_skipped_rows), &name, 1, &h->skipped, err);
}

enum status job_history_read(struct arena *a, struct pg *pg,
			     const struct job_history_options *options, struct job_history *out,
			     struct err *err)
{
	struct verify_scope scope = {.job_no = options->job_no,
				     .job = options->name,
				     .source = options->source,
				     .n_newest = VERIFIED_JOBS_MAX,
				     .check_approval = approval_verify};
	const char *job_no = options->name ? nullptr : arena_int(a, options->job_no).p;

	*out = (struct job_history){0};

	enum status status = options->name ? find_matches(pg, options, out, err) : ST_OK;
	const struct json *jobs = json_get(out->matches, "jobs");

	if (json_size(jobs) == 1) {
		job_no = member_str(json_item(jobs, 0), "job_no").p;
		/* Verification knows only ids and numbers. */
		if (!str_is(member_str(json_item(jobs, 0), "id"), options->name))
			scope.job = job_no;
	}
	if (status == ST_OK)
		status = verify_run(pg, &scope, &out->verification, err);
	if (status == ST_OK && job_no)
		status = read_job(a, pg, job_no, options, out, err);
	return status;
}

void job_history_release(struct job_history *history)
{
	json_free(history->matches);
	json_free(history->skipped);
	json_free(history->verification);
	json_free(history->all);
}
