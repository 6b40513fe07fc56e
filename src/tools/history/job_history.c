/*
 * tools/history/job_record.c - reads the record of a job from the audit trail.
 */
#include "tools/history/job_record.h"

#include "core/job/output.h"
#include "core/job/variables.h"
#include "core/loop/stop_reason.h"
#include "core/record/row.h"
#include "io/config/profile.h"
#include "io/db/query.h"

enum { SENTENCES_BYTES_MAX = 16 << 10 };
enum { INPUT_BYTES_MAX = 8 * MESSAGE_BYTES_MAX };

/* Maps each stop reason to its description, and to the advice that a setting's name completes. */
static const char *explanations(struct arena *a)
{
	struct buf out = BUF(SENTENCES_BYTES_MAX);
	struct json_out o = {.buf = &out};

	json_open(&o, NULL, '{');
	for (int i = 0; i < N_STOP_REASONS; i++) {
		json_open(&o, stop_reason_names[i], '{');
		json_put_str(&o, "description", str_c(stop_reason_sentence(i, false)));
		json_put_str(&o, "advice", stop_reason_advise(a, i, STR_OF(""), false));
		json_close(&o, '}');
	}
	json_close(&o, '}');
	return arena_take(a, &out).p;
}

/* Implied currencies and zones are left out, because the formatted values show them. */
static void put_input(struct arena *a, const struct profile *profile, const struct job *job,
		      struct buf *out)
{
	struct json_out o = {.buf = out};

	json_open(&o, NULL, '{');
	json_put_str(&o, "task", job->spec.task);
	json_open(&o, "variables", '[');
	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable;
	     v++) {
		if (variable_is_implied(v))
			continue;
		json_open(&o, NULL, '{');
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
static enum status load_input(struct pg *pg, const char *job_no, struct buf *out, struct err *err)
{
	struct arena *a = arena_new();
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
	arena_free(a);
	return status;
}

enum status job_record_read(struct pg *pg, const char *job_no, enum job_record_extent extent,
			    struct json **out, struct err *err)
{
	struct arena *a = arena_new();
	struct buf input = BUF(INPUT_BYTES_MAX);
	enum status status = load_input(pg, job_no, &input, err);
	const char *param[] = {job_no, explanations(a), input.p,
			       extent == WITH_BODIES ? "true" : "false"};

	if (status == ST_OK)
		status = query_json(pg, SQL(show_record), param, 4, out, err);
	buf_release(&input);
	arena_free(a);
	return status;
}
