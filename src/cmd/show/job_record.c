/*
 * cmd/show/job_record.c - finds a job by its id or number, and loads its record.
 */
#include "job_record.h"

#include "config/profile.h"
#include "db/query.h"
#include "loop/stop_reason.h"
#include "loop/variables.h"

enum { NUMBER_BYTES_MAX = 64, SENTENCES_BYTES_MAX = 16 << 10 };
enum { INPUT_BYTES_MAX = 8 * MESSAGE_BYTES_MAX };

static void put_sentences(struct buf *out)
{
	struct json_out o = {.buf = out};

	json_open(&o, NULL, '{');
	for (int i = 0; i < N_STOP_REASONS; i++)
		json_put_str(&o, stop_reason_names[i], str_c(stop_reason_sentence(i, false)));
	json_close(&o, '}');
}

/* Implied currencies and zones are left out, because the formatted values show them. */
static void put_input(const struct job *job, struct buf *out)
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
		json_close(&o, '}');
	}
	json_close(&o, ']');
	json_close(&o, '}');
}

/* Writes the task and the formatted variables. Writes nothing if the job is erased or damaged. */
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
			put_input(&job, out);
	}
	arena_free(a);
	return status;
}

static enum status load_job(struct pg *pg, struct str job_no, struct json **out, struct err *err)
{
	struct buf number = BUF(NUMBER_BYTES_MAX), sentences = BUF(SENTENCES_BYTES_MAX);
	struct buf input = BUF(INPUT_BYTES_MAX);

	buf_str(&number, job_no);
	put_sentences(&sentences);
	enum status status = load_input(pg, number.p, &input, err);
	const char *param[] = {number.p, sentences.p, input.p, STOP_ADVICE};

	if (status == ST_OK)
		status = query_json(pg, SQL(show_record), param, 4, out, err);
	buf_release(&input);
	buf_release(&number);
	buf_release(&sentences);
	return status;
}

enum status job_record_load(struct pg *pg, const char *name, const char *source, struct json **out,
			    struct err *err)
{
	int64_t number;
	bool is_number = str_to_int(str_c(name), 0, INT64_MAX, &number);
	const char *param[] = {is_number ? name : NULL, name, source};
	struct json *found;
	struct str job_no;
	enum status status = query_json(pg, SQL(show_candidates), param, 3, &found, err);

	if (status != ST_OK)
		return status;
	const struct json *jobs = json_get(found, "jobs");
	*out = found;
	if (json_size(jobs) != 1 || !json_get_str(json_item(jobs, 0), "job_no", &job_no))
		return ST_OK;
	status = load_job(pg, job_no, out, err);
	json_free(found);
	return status;
}

enum job_record job_record_kind(const struct json *record)
{
	size_t n_job = json_size(json_get(record, "jobs"));
	size_t n_dead_letter = json_size(json_get(record, "dead_letters"));

	if (json_get(record, "job"))
		return JOB_RECORD_JOB;
	if (n_job + n_dead_letter == 0)
		return JOB_RECORD_NONE;
	return n_job == 0 && n_dead_letter == 1 ? JOB_RECORD_DEAD_LETTER : JOB_RECORD_SEVERAL;
}
