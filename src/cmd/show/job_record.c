/*
 * cmd/show/job_record.c - finds a job by its id or number, and loads its record.
 */
#include "job_record.h"

#include "db/query.h"
#include "ui/job_record.h"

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
	status = job_record_read(pg, job_no.p, out, err);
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
