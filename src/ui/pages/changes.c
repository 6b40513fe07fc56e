/*
 * ui/pages/changes.c - lists the texts of a batch that a fix has changed, with their differences.
 */
#include "ui/pages.h"

#include "ui/job_view.h"

#define JOBS_EXAMINED_MAX "50000" /* for one page */

static void changes_get(struct ui_request *req)
{
	const char *from = request_number(req, "from", INT64_MAX);
	const struct json *list = request_query(req, SQL(ui_changes), request_batch(req, "batch"),
						from, JOBS_EXAMINED_MAX);
	const struct json *jobs = json_get(list, "jobs");

	if (!list) {
		request_error_page(req, HTTP_NOT_FOUND,
				   tr(req, "There is no such batch.", nullptr));
		return;
	}
	request_put(req, "from", from);
	request_put_json(req, "list", list);
	for (size_t i = 0; i < json_size(jobs); i++) {
		const struct json *job = json_item(jobs, i);
		struct template_data *item = template_add_item(req->data, "changed");

		template_add_json(item, "job", job);
		template_add_text(item, "text_lang", member_str(job, "language"));
		passages_put_changes(req, item, "changes", job_view_format_of(job),
				     member_str(job, "before"), member_str(job, "after"));
	}
	request_page(req, HTTP_OK, "changes", tr(req, "Changed drafts", nullptr));
}

const struct page changes_page = {
	.section = &batches_page,
	.route = {{"GET", "/changes", changes_get, FOR_OPERATORS}},
};
