/*
 * ui/pages/sample.c - the pages on which people score outputs from 1 to 5: the spot check of a
 * batch, and the daily sample. They never show the critic's opinion, because it would bias the
 * score, and they offer no way to skip an output.
 */
#include "ui/job_view.h"

#include "base/text/text.h"
#include "email.h"
#include "ui/pages.h"

enum { SCORE_MAX = 5, NOTE_CHARACTERS_MAX = 10000 };

/* Returns the progress of the spot check that the field `batch` names, or else of today's sample.
 * Returns NULL if the batch has no spot check. */
static const struct json *load_sample(struct ui_request *req)
{
	const char *batch = request_batch(req, "batch");

	if (batch)
		return request_query(req, SQL(sample_spot_check), req->reviewer, batch);
	return request_query(req, SQL(sample_today), req->reviewer, req->reads,
			     request_number(req, "job_no", INT64_MAX));
}

/* Returns NULL for the daily sample, and for a user who cannot open the batch page. */
static const char *batch_link(struct ui_request *req)
{
	const char *batch = request_batch(req, "batch");

	return batch && req->is_operator ? request_link(req, "/batch", "name", batch) : NULL;
}

/* A defect has withdrawn the output, so it cannot be undone. */
static bool put_last(struct ui_request *req, const struct json *sample)
{
	const char *job_no = member_str(sample, "last_job_no").p;
	const bool is_defect = member_bool(sample, "is_last_defect");

	if (!job_no)
		return false;
	json_open(&req->data, "last", '{');
	request_put(req, "job_no", job_no);
	request_put(req, "verdict", is_defect ? "defect" : "score");
	request_put(req, "caption", job_view_caption(req, job_no));
	request_put(req, "undo_path", "/score");
	json_put_bool(&req->data, "may_undo", !is_defect);
	json_close(&req->data, '}');
	return true;
}

/* The page that shows the next output, which is @job_no if that is not NULL. */
static const char *scoring_link(struct ui_request *req, const char *job_no)
{
	const char *batch = request_batch(req, "batch");

	return batch ? request_link(req, "/spot-check", "batch", batch)
		     : request_link(req, "/sample", "job_no", job_no);
}

static bool put_next_output(struct ui_request *req, const struct json *waiting)
{
	struct job_view view;

	for (size_t i = 0; i < json_size(waiting); i++) {
		const char *drawn_no = json_str(json_item(waiting, i)).p;
		const struct json *shown = request_query(req, SQL(sample_current_output), drawn_no);

		if (!shown || !job_view_load(req, json_str(shown).p, &view))
			continue;
		const struct failed_checks none = {.figures = job_view_check(req, &view).figures};

		json_put_bool(&req->data, "is_held", member_bool(view.row, "is_held"));
		email_put_preview_link(req, &view, scoring_link(req, drawn_no));
		view.job_no = drawn_no; /* which gets the score */
		job_view_put_request(req, &view);
		job_view_put_context(req, &view);
		job_view_put_output(req, &view, none, NULL, NULL);
		return true;
	}
	return false;
}

static void sample_get(struct ui_request *req)
{
	const char *batch = request_batch(req, "batch");
	const struct json *sample = load_sample(req);
	const bool has_last = put_last(req, sample);
	const bool has_output = put_next_output(req, json_get(sample, "waiting"));

	if (batch_link(req))
		req->page = &batches_page;
	request_put_json(req, "sample", sample);
	request_put(req, "only_batch", batch);
	request_put(req, "batch_link", batch_link(req));
	json_put_bool(&req->data, "has_actions", has_output || has_last);
	request_page(req, batch && !sample ? HTTP_NOT_FOUND : HTTP_OK, "sample",
		     batch ? tr(req, "Spot check", NULL) : tr(req, "Daily sample", NULL));
}

static void spot_check_get(struct ui_request *req)
{
	if (request_batch(req, "batch")) {
		sample_get(req);
		return;
	}
	request_put_json(req, "checks",
			 request_query_params(req, SQL(sample_open_spot_checks), NULL, 0));
	request_page(req, HTTP_OK, "spot_checks", tr(req, "Spot checks", NULL));
}

/* The next output, which is @job_no if that is not NULL, or the result. */
static void redirect_to_next(struct ui_request *req, const char *job_no)
{
	const bool is_done = batch_link(req) && !json_size(json_get(load_sample(req), "waiting"));

	request_redirect(req, is_done ? batch_link(req) : scoring_link(req, job_no));
}

static void undo_score(struct ui_request *req)
{
	const char *job_no = request_number(req, "undo", INT64_MAX);

	if (!job_no)
		request_bad_form(req);
	else if (request_query(req, SQL(sample_undo), job_no, req->reviewer))
		redirect_to_next(req, job_no);
	else
		request_error_page(req, HTTP_CONFLICT,
				   tr(req, "This score cannot be undone.", NULL));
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
		redirect_to_next(req, NULL);
	else
		request_error_page(req, HTTP_CONFLICT,
				   refusal ? refusal
					   : tr(req, "This output can no longer be scored.", NULL));
}

const struct page sample_page = {
	.section = &review_page,
	.route = {{"GET", "/spot-check", spot_check_get, FOR_EVERYONE},
		  {"GET", "/sample", sample_get, FOR_EVERYONE},
		  {"POST", "/score", score_post, FOR_EVERYONE}},
};
