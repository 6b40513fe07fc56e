/*
 * ui/pages/jobs.c - the jobs page, which searches and filters all jobs, and the CSV downloads.
 */
#include "jobs.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "ui/download.h"
#include "ui/job_view.h"
#include "ui/pages.h"

enum { SKIPPED_MAX = 1000000000, WORDS_BYTES_MAX = 800 };

/* The query parameters that make up a filter; see sql/routines/ui/search.sql. */
static const char *const filter_names[] = {"q",	     "batch",	 "status", "reason",   "language",
					   "check",  "category", "passed", "decision", "email",
					   "text",   "kind",	 "since",  "figure",   "profile",
					   "critic", "reviewed", nullptr};

struct filter jobs_filter(struct ui_request *req)
{
	struct buf json = BUF(PAGE_BYTES_MAX);
	struct json_out o = {.buf = &json};
	const char *query = "";
	/* The page shows the words, so a cut is no secret. Its form allows fewer. */
	const struct str words = arena_str(
		req->a, str_cut(text_trim(str_c(request_field(req, "text"))), WORDS_BYTES_MAX));
	const bool has_words = words.n && request_batch(req, "batch");
	struct str *values = arena_array(req->a, struct str, ARRAY_LEN(filter_names));

	json_open(&o, nullptr, '{');
	for (const char *const *name = filter_names; *name; name++) {
		struct str value = str_c(request_field(req, *name));

		if (strcmp(*name, "q") == 0)
			value = arena_str(req->a, str_trim(value));
		if (strcmp(*name, "batch") == 0)
			value = str_c(request_batch(req, *name));
		if (strcmp(*name, "since") == 0)
			value = str_c(request_date(req, *name));
		if (strcmp(*name, "text") == 0)
			value = has_words ? words : str_c(nullptr);
		if (!value.n)
			continue;
		values[name - filter_names] = value;
		json_put_str(&o, *name, value);
		query = request_link(req, query, *name, value.p);
	}
	json_close(&o, '}');
	return (struct filter){arena_take(req->a, &json).p, query, has_words ? words.p : nullptr,
			       values};
}

void jobs_put_filter(struct ui_request *req, const struct filter *filter)
{
	struct template_data *members = template_add_object(req->data, "filter");

	request_put(req, "query", filter->query);
	for (int i = 0; filter_names[i]; i++) {
		if (!filter->value[i].n)
			continue;

		struct template_data *field = template_add_item(req->data, "filter_fields");

		template_add_chars(field, "name", filter_names[i]);
		template_add_text(field, "value", filter->value[i]);
		template_add_text(members, filter_names[i], filter->value[i]);
	}
}

/* Adds `rows`: each job, with an excerpt if its text was searched. */
static void put_rows(struct ui_request *req, const struct json *jobs)
{
	for (size_t i = 0; i < json_size(jobs); i++) {
		const struct json *job = json_item(jobs, i);
		struct template_data *row = template_add_item(req->data, "rows");

		template_add_json(row, "job", job);
		job_view_put_heading(req, row, job);
		if (member_str(job, "body").p)
			job_view_put_matches(req, row, job);
	}
}

static void show_jobs(struct ui_request *req)
{
	const struct filter filter = jobs_filter(req);
	const char *skipped = request_number(req, "skipped", SKIPPED_MAX);
	const struct json *found =
		filter.words ? request_query(req, SQL(ui_jobs_by_text), filter.json, skipped)
			     : request_query(req, SQL(ui_jobs), filter.json,
					     request_number(req, "after", INT64_MAX - 1),
					     request_number(req, "before", INT64_MAX - 1), skipped);
	const struct str exact = member_str(found, "exact");
	const struct json *rows = request_query(req, SQL(ui_jobs_skipped_rows), filter.json);

	if (exact.p && !rows) {
		request_redirect(req, request_link(req, "/job", "no", exact.p));
		return;
	}
	request_put_json(req, "found", rows && !member_bool(found, "has_jobs") ? nullptr : found);
	request_put_json(req, "skipped_rows", rows);
	put_rows(req, json_get(found, "jobs"));
	jobs_put_filter(req, &filter);
	request_put_json(req, "options", request_query(req, SQL(ui_jobs_options), filter.json));
	request_put(req, "link",
		    *filter.query ? arena_printf(req->a, "/jobs%s&", filter.query).p : "/jobs?");
	template_add_bool(req->data, "has_own_search", true);
	request_page(req, HTTP_OK, "jobs", tr(req, "Jobs", nullptr));
}

static void download_outputs(struct ui_request *req)
{
	const char *batch = request_batch(req, "batch");

	download_csv(req, download_name(req->a, batch ? batch : "jobs", ""), batch,
		     SQL(export_download_columns), SQL(export_download), jobs_filter(req).json);
}

static void download_missing(struct ui_request *req)
{
	const char *batch = request_batch(req, "batch");

	download_csv(req, download_name(req->a, batch ? batch : "jobs", "-missing"), batch,
		     SQL(export_download_missing_columns), SQL(export_download_missing),
		     jobs_filter(req).json);
}

static void download_held(struct ui_request *req)
{
	const char *batch = request_batch(req, "batch");

	download_to_read(req, download_name(req->a, batch ? batch : "jobs", "-held"), batch,
			 jobs_filter(req).json);
}

static void download_comparison(struct ui_request *req)
{
	const char *name = request_batch(req, "name");

	if (request_query(req, SQL(export_find_evaluation), name))
		download_csv(req, download_name(req->a, name, ""), name, SQL(export_pairs_columns),
			     SQL(export_pairs), name);
	else
		request_error_page(req, HTTP_NOT_FOUND,
				   tr(req, "No evaluation has this name.", nullptr));
}

const struct page jobs_page = {
	.title = "Jobs",
	.route = {{"GET", "/jobs", show_jobs, FOR_OPERATORS},
		  {"GET", "/jobs.csv", download_outputs, FOR_OPERATORS},
		  {"GET", "/jobs-missing.csv", download_missing, FOR_OPERATORS},
		  {"GET", "/jobs-held.csv", download_held, FOR_OPERATORS},
		  {"GET", "/compare.csv", download_comparison, FOR_OPERATORS}},
};
