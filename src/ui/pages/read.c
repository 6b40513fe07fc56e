/*
 * ui/pages/read.c - the page on which people read a batch, which is how its spot check is done.
 *
 * It shows an example of each standard text, then the drawn texts of the model, and then the
 * result. An operator can go on through the texts that were not drawn. Each text is either fine or
 * has a defect, which goes to review unless an operator edits or withdraws it on the spot.
 *
 * The position is in the database. The field `part` only says that a reading is under way, in the
 * `sample` or `beyond` it, and `did` what became of a defect. See
 * sql/routines/batches/spot_checks.sql.
 */
#include "job.h"
#include "sample.h"
#include "ui/pages.h"

#define FINE "4"
#define DEFECT "2"

static bool is_beyond(struct ui_request *req)
{
	return req->is_operator && str_is(str_c(request_field(req, "part")), "beyond");
}

/* The link to the next text, which is that of job @drawn_no if it is unread. */
static const char *next_link(struct ui_request *req, const char *drawn_no)
{
	const char *link = request_link(req, "/read", "batch", request_batch(req, "batch"));

	link = request_link(req, link, "part", is_beyond(req) ? "beyond" : "sample");
	return request_link(req, link, "drawn_no", drawn_no);
}

/* ---- the page ---- */

/* Adds the first text in @waiting that can be read, and returns false if there is none. If it is
 * the form's, the editor opens with *typed, which becomes NULL. */
static bool put_text(struct ui_request *req, const struct json *waiting,
		     const struct answer **typed)
{
	for (size_t i = 0; i < json_size(waiting); i++) {
		const struct json *item = json_item(waiting, i);
		const char *drawn_no = member_str(item, "job_no").p;
		const struct json *text = request_query(req, SQL(read_text), drawn_no);
		struct job_view view;

		if (!text || !job_view_load(req, member_str(text, "shown_no").p, &view))
			continue;
		const bool is_held =
			member_bool(view.row, "is_held") && !member_bool(text, "is_gone");
		const bool may_edit =
			is_held && req->is_operator && member_int(item, "n_jobs") <= 0;
		const bool is_editing = may_edit && *typed &&
					str_is(str_c(request_field(req, "job_no")), view.job_no);

		request_put_json(req, "item", item);
		request_put_json(req, "shown", text);
		request_put(req, "edit_path", may_edit ? "/read/edit" : nullptr);
		request_put(req, "check_path", "/job/check");
		request_put(req, "here", next_link(req, drawn_no));
		template_add_bool(req->data, "editing", is_editing);
		template_add_bool(req->data, "is_held", is_held);
		sample_put_output(req, &view, next_link(req, drawn_no),
				  is_editing ? *typed : nullptr);
		*typed = is_editing ? nullptr : *typed;
		return true;
	}
	return false;
}

/* Responds with the next text, or the result. The signature is that of job_show(). */
static void show(struct ui_request *req, int status, const char *job_no, const struct answer *typed)
{
	const char *batch = request_batch(req, "batch");
	const struct json *known =
		request_query(req, SQL(read_batch), batch, request_field(req, "part"));
	const struct json *progress = request_query(req, SQL(read_progress), req->reviewer, batch,
						    request_number(req, "drawn_no", INT64_MAX));
	const struct json *undrawn = nullptr;
	bool has_text = false;

	(void)job_no;
	if (!known) {
		request_error_page(req, HTTP_NOT_FOUND,
				   tr(req, "There is no such batch.", nullptr));
		return;
	}
	if (!member_bool(known, "is_outdated"))
		has_text = put_text(req, json_get(progress, "waiting"), &typed);
	if (!has_text && req->is_operator && member_int(progress, "n_beyond") > 0)
		undrawn = request_query(req, SQL(read_beyond), batch,
					member_str(progress, "beyond_no").p);
	if (undrawn && is_beyond(req))
		has_text = put_text(req, undrawn, &typed);
	if (!has_text)
		request_put_json(req, "check",
				 request_query(req, SQL(ui_batch_spot_check), batch, nullptr));
	if (!has_text && req->is_operator)
		request_put_json(req, "start", request_query(req, SQL(ui_batch_targets), batch));
	if (typed)
		request_put_typed(req);
	if (req->is_operator)
		req->page = &batches_page;
	request_put_json(req, "this", known);
	request_put_json(req, "progress", progress);
	request_put_json(req, "undrawn", undrawn);
	request_put(req, "did", request_field(req, "did"));
	request_put(req, "only_batch", batch);
	request_put(req, "part", is_beyond(req) ? "beyond" : "sample");
	template_add_bool(req->data, "has_actions",
			  sample_put_last(req, progress, "/read") || has_text);
	request_page(req, status, "read", tr(req, "Read {batch}", "batch", batch, nullptr));
}

static void read_get(struct ui_request *req)
{
	show(req, HTTP_OK, nullptr, nullptr);
}

/* ---- the forms ---- */

/* Stores the form's @score. Returns NULL, or why it was refused. */
static const char *add_score(struct ui_request *req, const char *score)
{
	const char *drawn_no = request_number(req, "drawn_no", INT64_MAX);
	const char *id = request_uuid(req, "decision_id"), *refusal = nullptr;

	if (is_beyond(req) && request_field(req, "is_undrawn"))
		request_query(req, SQL(read_add), drawn_no);
	if (id && request_try(req, &refusal, SQL(sample_score), drawn_no, id, req->reviewer, score,
			      request_field(req, "note")))
		return nullptr;
	return refusal ? refusal : tr(req, "This output can no longer be scored.", nullptr);
}

/* Whether the text's id has got another revision or round since the form was shown. */
static bool has_changed(struct ui_request *req)
{
	const struct json *text =
		request_query(req, SQL(read_text), request_number(req, "drawn_no", INT64_MAX));

	return !str_eq(member_str(text, "newest_no"), str_c(request_field(req, "newest_no"))) ||
	       !str_eq(member_str(text, "shown_no"), str_c(request_field(req, "job_no")));
}

/* A defect sends a held output to review, but withdraws a released one for good. */
static bool is_released_since(struct ui_request *req)
{
	struct job_view view;

	return request_field(req, "was_held") &&
	       job_view_load(req, request_number(req, "job_no", INT64_MAX), &view) &&
	       !member_bool(view.row, "is_held");
}

static void read_post(struct ui_request *req)
{
	const char *undone = request_number(req, "undo", INT64_MAX), *refusal = nullptr;
	const struct str verdict = str_c(request_field(req, "verdict"));
	const bool withdraws = req->is_operator && str_is(verdict, "withdraw");
	const char *did = withdraws ? "withdrawn" : request_field(req, "defect_is");

	if (undone) {
		if (!request_query(req, SQL(sample_undo), undone, req->reviewer))
			refusal = tr(req, "This score cannot be undone.", nullptr);
	} else if ((withdraws || str_is(verdict, "fine")) && has_changed(req)) {
		refusal = tr(req, "Nothing was saved, because that output has changed.", nullptr);
	} else if (str_is(verdict, "fine")) {
		refusal = add_score(req, FINE);
	} else if ((withdraws || str_is(verdict, "defect")) && is_released_since(req)) {
		refusal = tr(req, "Nothing was saved, because the batch has been released since.",
			     nullptr);
	} else if (withdraws || str_is(verdict, "defect")) {
		refusal = add_score(req, DEFECT);
		if (withdraws && !refusal)
			request_try(req, &refusal, SQL(withdraw_output),
				    request_number(req, "job_no", INT64_MAX), req->reviewer,
				    request_field(req, "note"));
	} else {
		request_bad_form(req);
		return;
	}
	if (!refusal) {
		request_redirect(req, request_link(req, next_link(req, undone), "did", did));
		return;
	}
	request_put(req, "notice", refusal);
	request_put_typed(req);
	show(req, HTTP_CONFLICT, nullptr, nullptr);
}

static const char *add_defect(struct ui_request *req)
{
	return add_score(req, DEFECT);
}

/* An edit is stored with the defect that it fixes, so it cannot hide one from the bound. */
static void edit_post(struct ui_request *req)
{
	if (job_edit(req, show, add_defect))
		request_redirect(req, request_link(req, next_link(req, nullptr), "did", "edited"));
}

const struct page read_page = {
	.section = &review_page,
	.route = {{"GET", "/read", read_get, FOR_EVERYONE},
		  {"POST", "/read", read_post, FOR_EVERYONE},
		  {"POST", "/read/edit", edit_post, FOR_OPERATORS}},
};
