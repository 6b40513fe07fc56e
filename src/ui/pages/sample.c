/*
 * ui/pages/sample.c - the page on which people score the daily sample from 1 to 5, and the list of
 * open spot checks. It never shows the critic's opinion of the final text, because that would bias
 * the score, and it offers no way to skip an output.
 */
#include "sample.h"

#include "base/text/text.h"
#include "email.h"
#include "ui/earlier.h"
#include "ui/pages.h"

enum { SCORE_MAX = 5, NOTE_CHARACTERS_MAX = 10000 };

bool sample_put_last(struct ui_request *req, const struct json *sample, const char *undo_path)
{
	const char *job_no = member_str(sample, "last_job_no").p;
	const bool is_defect = member_bool(sample, "is_last_defect");

	if (!job_no)
		return false;

	struct template_data *last = template_add_object(req->data, "last");

	template_add_chars(last, "job_no", job_no);
	template_add_chars(last, "verdict", is_defect ? "defect" : "score");
	template_add_chars(last, "caption", job_view_caption(req, job_no));
	template_add_chars(last, "undo_path", undo_path);
	template_add_bool(last, "may_undo", !is_defect);
	return true;
}

void sample_put_output(struct ui_request *req, const struct job_view *view, const char *here,
		       const struct answer *typed)
{
	const struct failed_checks none = {.figures = job_view_check(req, view).figures};

	request_put_json(req, "email_state", request_query(req, SQL(sample_email), view->job_no));
	email_put_preview_link(req, view, here);
	job_view_put_request(req, view);
	job_view_put_context(req, view);
	job_view_put_output(req, view, none, nullptr, view->job.standard_text, typed);
	earlier_put_loop_changes(req, view, false);
}

static void sample_get(struct ui_request *req)
{
	const struct json *sample = request_query(req, SQL(sample_today), req->reviewer, req->reads,
						  request_number(req, "job_no", INT64_MAX));
	const struct json *waiting = json_get(sample, "waiting");
	const bool has_last = sample_put_last(req, sample, "/score");
	bool has_output = false;
	struct job_view view;

	for (size_t i = 0; i < json_size(waiting) && !has_output; i++)
		has_output = job_view_load(req, json_str(json_item(waiting, i)).p, &view);
	if (has_output)
		sample_put_output(req, &view, request_link(req, "/sample", "job_no", view.job_no),
				  nullptr);
	request_put_json(req, "sample", sample);
	template_add_bool(req->data, "has_actions", has_output || has_last);
	request_page(req, HTTP_OK, "sample", tr(req, "Daily sample", nullptr));
}

static void spot_check_get(struct ui_request *req)
{
	request_put_json(req, "checks",
			 request_query_params(req, SQL(sample_open_spot_checks), nullptr, 0));
	request_page(req, HTTP_OK, "spot_checks", tr(req, "Spot checks", nullptr));
}

static void undo_score(struct ui_request *req)
{
	const char *job_no = request_number(req, "undo", INT64_MAX);

	if (!job_no)
		request_bad_form(req);
	else if (request_query(req, SQL(sample_undo), job_no, req->reviewer))
		request_redirect(req, request_link(req, "/sample", "job_no", job_no));
	else
		request_error_page(req, HTTP_CONFLICT,
				   tr(req, "This score cannot be undone.", nullptr));
}

static void score_post(struct ui_request *req)
{
	const char *job_no = request_number(req, "job_no", INT64_MAX);
	const char *id = request_uuid(req, "decision_id");
	const char *score = request_number(req, "score", SCORE_MAX);
	const char *note = request_field(req, "note"), *refusal;

	if (request_field(req, "undo"))
		undo_score(req);
	else if (!job_no || !id || !score || strcmp(score, "0") == 0 ||
		 text_code_points(str_c(note)) > NOTE_CHARACTERS_MAX)
		request_bad_form(req);
	else if (request_try(req, &refusal, SQL(sample_score), job_no, id, req->reviewer, score,
			     note))
		request_redirect(req, "/sample");
	else
		request_error_page(
			req, HTTP_CONFLICT,
			refusal ? refusal
				: tr(req, "This output can no longer be scored.", nullptr));
}

const struct page sample_page = {
	.section = &review_page,
	.route = {{"GET", "/spot-check", spot_check_get, FOR_EVERYONE},
		  {"GET", "/sample", sample_get, FOR_EVERYONE},
		  {"POST", "/score", score_post, FOR_EVERYONE}},
};
