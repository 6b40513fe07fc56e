/*
 * ui/pages/source.c - shows a long source one part at a time, with its excerpts marked.
 */
#include "core/check/citations.h"
#include "ui/long_sources.h"
#include "ui/pages.h"

#include <string.h>

enum { PART_BYTES = 40000, LEAD_BYTES = 200 };

static int64_t number_of(struct ui_request *req, const char *name)
{
	int64_t n;

	return str_to_int(str_c(request_field(req, name)), 0, INT32_MAX, &n) ? n : 0;
}

/* Returns where the part begins: shortly before the words `q`, on a `page`, or `at` an offset. */
static int64_t find_start(struct ui_request *req, const struct source *source)
{
	const char *words = request_field(req, "q");
	const int64_t page = number_of(req, "page"), at = number_of(req, "at");

	if (words) {
		const struct str rest =
			arena_str(req->a, str_sub(source->text, (size_t)number_of(req, "from"),
						  source->text.n));
		const char *found = strcasestr(rest.p, words);

		if (!found)
			return -1;

		const int64_t found_at = (int64_t)(source->text.n - rest.n) + (found - rest.p);

		template_add_int(req->data, "next_from", found_at + 1);
		return long_sources_cut(source->text, found_at - LEAD_BYTES);
	}
	return page ? source_pages(source, page, page).at : long_sources_cut(source->text, at);
}

static void source_get(struct ui_request *req)
{
	const int64_t no = number_of(req, "no");
	struct job_view view;

	if (!job_view_load_revision(req, request_number(req, "job", INT64_MAX), &view) || no < 1 ||
	    no > view.job.spec.n_source) {
		request_error_page(req, HTTP_NOT_FOUND, tr(req, "There is no such page.", nullptr));
		return;
	}
	const struct source *source = &view.job.spec.sources[no - 1];
	const int64_t found = find_start(req, source), at = found < 0 ? 0 : found;
	const int64_t end = long_sources_cut(source->text, at + PART_BYTES);

	request_put(req, "job_no", view.job_no);
	request_put(req, "q", request_field(req, "q"));
	template_add_int(req->data, "no", no);
	template_add_text(req->data, "source_title", source->title);
	template_add_bool(req->data, "is_missing", found < 0);
	template_add_bool(req->data, "has_pages", source_has_pages(source));
	template_add_bool(req->data, "has_excerpts", source->n_excerpt > 0);
	template_add_int(req->data, "at", at);
	template_add_int(req->data, "previous_at", at > PART_BYTES ? at - PART_BYTES : 0);
	template_add_int(req->data, "next_at", end < (int64_t)source->text.n ? end : 0);
	long_sources_put_pieces(req->data, &(struct page_marks){.source = source},
				span_between(at, end));
	request_page(req, HTTP_OK, "source", tr(req, "Source: {id}", "id", source->id.p, nullptr));
}

const struct page source_page = {
	.section = &review_page,
	.route = {{"GET", "/source", source_get, FOR_EVERYONE}},
};
