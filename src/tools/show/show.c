/*
 * tools/show/job_record.c - finds a job by its id or number, and prints its record part by part.
 */
#include "job_record.h"

#include "page.h"

enum status job_record_find(struct pg *pg, const char *name, const char *source, struct json **out,
			    struct err *err)
{
	int64_t number;
	bool is_number = str_to_int(str_c(name), 0, INT64_MAX, &number);
	const char *param[] = {is_number ? name : NULL, name, source};

	return query_json(pg, SQL(show_candidates), param, 3, out, err);
}

enum status job_record_load(struct pg *pg, const char *name, const char *source,
			    enum job_record_extent extent, struct json **out, struct err *err)
{
	struct json *found;
	struct str job_no;
	enum status status = job_record_find(pg, name, source, &found, err);

	if (status != ST_OK)
		return status;
	const struct json *jobs = json_get(found, "jobs");
	*out = found;
	if (json_size(jobs) != 1 || !json_get_str(json_item(jobs, 0), "job_no", &job_no))
		return ST_OK;
	status = job_record_read(pg, job_no.p, extent, out, err);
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

static void put_dead_letter(const struct page *p, const struct json *dead_letter)
{
	terminal_fill(p->term, dead_letter,
		      "*Dead letter {dead_letter_no}: {reason}*\n"
		      "[{detail}\n]"
		      "The message was rejected at {at@}, so there is no output.\n" ERASURE
		      "[  ID            {id}\n]"
		      "[  Source        {source}\n]"
		      "[  Existing job  {first_job_no}\n]");
	if (p->is_full)
		terminal_fill(p->term, dead_letter,
			      "  Message       " KAFKA_POSITION "[, {n_bytes#byte}]\n"
			      "[  SHA-256       {value_sha}\n]"
			      "[  Job's SHA-256 {first_sha}\n]"
			      "[  Event         {event_id}\n]"
			      "[  Published     {sent_at@}\n]");
}

static void put_record(const struct page *p)
{
	const struct json *dead_letters = json_get(p->record, "dead_letters");

	switch (job_record_kind(p->record)) {
	case JOB_RECORD_DEAD_LETTER:
		put_dead_letter(p, json_item(dead_letters, 0));
		break;
	case JOB_RECORD_JOB:
		show_status(p);
		show_output(p);
		show_open_issues(p);
		show_figures(p);
		show_history(p);
		show_job(p);
		if (p->is_full)
			show_details(p);
		break;
	default:
		show_matches(p);
	}
}

void job_record_text(const struct json *record, struct terminal *term)
{
	put_record(&(struct page){term, record, .is_full = false});
}

void job_record_full_text(const struct json *record, struct terminal *term)
{
	put_record(&(struct page){term, record, .is_full = true});
}
