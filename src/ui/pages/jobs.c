/*
 * ui/pages/jobs.c - the jobs page, which searches and filters all jobs, and the CSV downloads.
 */
#include "ui/download.h"
#include "ui/pages.h"

enum { SKIPPED_MAX = 1000000000 };

/* The query parameters that make up a filter; see sql/routines/search.sql. */
static const char *const filter_names[] = {"q",	    "batch",	"status", "reason",   "language",
					   "check", "category", "passed", "decision", NULL};

struct filter {
	const char *json;
	const char *query; /* the same as a query string with its "?", or empty */
};

static struct filter read_filter(struct ui_request *req)
{
	struct buf json = BUF(PAGE_BYTES_MAX);
	struct json_out o = {.buf = &json};
	const char *query = "";

	json_open(&o, NULL, '{');
	for (const char *const *name = filter_names; *name; name++) {
		struct str value = str_c(request_field(req, *name));

		if (strcmp(*name, "q") == 0)
			value = arena_str(req->a, str_trim(value));
		if (strcmp(*name, "batch") == 0)
			value = str_c(request_batch(req, *name));
		if (!value.n)
			continue;
		json_put_str(&o, *name, value);
		query = request_link(req, query, *name, value.p);
	}
	json_close(&o, '}');
	return (struct filter){arena_take(req->a, &json).p, query};
}

static void show_jobs(struct ui_request *req)
{
	const struct filter filter = read_filter(req);
	const struct json *found = request_query(req, SQL(ui_jobs), filter.json,
						 request_number(req, "after", INT64_MAX - 1),
						 request_number(req, "before", INT64_MAX - 1),
						 request_number(req, "skipped", SKIPPED_MAX));
	const struct str exact = member_str(found, "exact");

	if (exact.p) {
		request_redirect(req, request_link(req, "/job", "no", exact.p));
		return;
	}
	request_put_json(req, "found", found);
	request_put_json(req, "filter", request_parse(req, str_c(filter.json)));
	request_put_json(req, "options", request_query(req, SQL(ui_jobs_options), filter.json));
	request_put(req, "query", filter.query);
	request_put(req, "link",
		    *filter.query ? arena_printf(req->a, "/jobs%s&", filter.query).p : "/jobs?");
	json_put_bool(&req->data, "has_own_search", true);
	request_page(req, HTTP_OK, "jobs", tr(req, "Jobs", NULL));
}

static void download_outputs(struct ui_request *req)
{
	const char *batch = request_batch(req, "batch");

	download_csv(req, batch ? batch : "jobs", SQL(export_download_columns),
		     SQL(export_download), read_filter(req).json);
}

static void download_missing(struct ui_request *req)
{
	const char *batch = request_batch(req, "batch");

	download_csv(req, arena_printf(req->a, "%.90s-missing", batch ? batch : "jobs").p,
		     SQL(export_download_missing_columns), SQL(export_download_missing),
		     read_filter(req).json);
}

static void download_comparison(struct ui_request *req)
{
	const char *name = request_batch(req, "name");

	if (request_query(req, SQL(export_find_evaluation), name))
		download_csv(req, name, SQL(export_pairs_columns), SQL(export_pairs), name);
	else
		request_error_page(req, HTTP_NOT_FOUND,
				   tr(req, "No evaluation has this name.", NULL));
}

const struct page jobs_page = {
	.title = "Jobs",
	.route = {{"GET", "/jobs", show_jobs, FOR_OPERATORS},
		  {"GET", "/jobs.csv", download_outputs, FOR_OPERATORS},
		  {"GET", "/jobs-missing.csv", download_missing, FOR_OPERATORS},
		  {"GET", "/compare.csv", download_comparison, FOR_OPERATORS}},
};
