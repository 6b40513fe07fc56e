/*
 * ui/pages/sample.c - the sample page, where reviewers score today's passed outputs from 1 to 5.
 * The page never shows the critic's score, because it would bias them.
 */
#include "ui/job_view.h"

#include "base/text.h"
#include "ui/pages.h"

enum { SCORE_MAX = 5, NOTE_CHARACTERS_MAX = 10000 };

/* clang-format off */
static const char *const keys[] = {
	"1–5", "score",
	"n", "write a note",
	"Esc", "leave the note",
	"u", "undo the last score from 3 to 5",
	"?", "these keys",
	NULL,
};
/* clang-format on */

static int64_t sample_waiting(struct ui_request *req)
{
	const struct json *n = request_query(req, SQL(sample_count_waiting), req->reviewer);

	return n ? json_int(n) : 0;
}

/* A defect has withdrawn the output, so it cannot be undone. */
static void put_last(struct ui_request *req, const struct json *today)
{
	const char *job_no = member_str(today, "last").p;
	const bool is_defect = member_bool(today, "is_last_defect");

	json_open(&req->data, "last", '{');
	request_put(req, "last_job_no", job_no);
	request_put(req, "last_did", translate_name(req, "did", is_defect ? "defect" : "score"));
	request_put(req, "last_text", job_view_caption(req, job_no));
	json_put_bool(&req->data, "accepted", true);
	json_put_bool(&req->data, "undo", !is_defect);
	json_close(&req->data, '}');
}

static void sample_get(struct ui_request *req)
{
	const struct json *today = request_query(req, SQL(sample_today), req->reviewer, req->reads,
						 request_number(req, "job_no", INT64_MAX));
	const struct json *waiting = json_get(today, "waiting");
	const int64_t n_scored = member_int(today, "n_scored");
	struct job_view view;

	request_put_keys(req, keys);
	if (n_scored > 0)
		put_last(req, today);
	for (size_t i = 0; i < json_size(waiting); i++) {
		if (!job_view_load(req, json_str(json_item(waiting, i)).p, &view))
			continue;
		const char *position =
			tr(req, "{n} of {total}", "n", format_count(req, n_scored + 1), "total",
			   format_count(req, member_int(today, "n")), NULL);

		request_put(req, "position", position);
		job_view_put_request(req, &view);
		job_view_put_output(req, &view, (struct failed_checks){.n = 0}, NULL, NULL);
		request_page(req, HTTP_OK, "sample",
			     arena_printf(req->a, "%s · %s", position, view.job.id.p).p);
		return;
	}
	if (n_scored > 0)
		request_put(req, "done_text",
			    tr(req, "You scored {n}, with {mean} of 5 on average.", "n",
			       format_count(req, n_scored), "mean", member_str(today, "mean").p,
			       NULL));
	request_page(req, HTTP_OK, "sample",
		     n_scored > 0 ? tr(req, "Today's sample is done.", NULL)
				  : tr(req, "There is nothing to score today.", NULL));
}

static void score_post(struct ui_request *req)
{
	const char *job_no = request_number(req, "job_no", INT64_MAX);
	const char *id = request_uuid(req, "decision_id");
	const char *score = request_number(req, "score", SCORE_MAX);
	const char *note = request_field(req, "note");

	if (!job_no || !id || !score || strcmp(score, "0") == 0 ||
	    text_code_points(str_c(note)) > NOTE_CHARACTERS_MAX)
		request_bad_form(req);
	else if (request_query(req, SQL(sample_score), job_no, id, req->reviewer, score, note))
		request_redirect(req, "/sample");
	else
		request_error_page(req, HTTP_CONFLICT,
				   tr(req, "This output can no longer be scored.", NULL));
}

bool sample_undo(struct ui_request *req, const char *job_no)
{
	return request_query(req, SQL(sample_undo), job_no, req->reviewer);
}

const struct page sample_page = {
	.title = "Sample",
	.count_waiting = sample_waiting,
	.route[0] = {.method = "GET", .path = "/sample", .handle = sample_get},
	.route[1] = {.method = "POST", .path = "/score", .handle = score_post},
};
