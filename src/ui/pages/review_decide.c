/*
 * ui/pages/review_decide.c - handles decisions, live checks of edits, and undo.
 *
 * The SQL function decide() enforces the rules. The web UI adds two guards against accidents: an
 * override covers only the failures that the reviewer saw, and a reviewer cannot decide twice
 * within half a second. When a form is rejected, the new page preserves what the reviewer typed.
 */
#include "review.h"

#include "base/text.h"
#include "loop/format.h"
#include "loop/output.h"
#include "ui/pages.h"
#include "ui/queue.h"

/* The draft that a decision would release, and its failed checks. */
struct proposal {
	struct answer text;
	struct failed_checks checks;
	const char *fatal_error; /* an error that cannot be overridden, or NULL */
};

enum { EDIT_BYTES_MAX = 2000000 }; /* as in decide() */

static struct proposal read_edit(struct ui_request *req, const struct job_view *view)
{
	struct proposal edit = {.fatal_error = NULL};
	struct str value[FIELDS_MAX];
	int n;
	const struct str *name = format_parts(view->profile, &n);

	for (int i = 0; i < n; i++) {
		const char *typed =
			request_field(req, arena_printf(req->a, "field.%s", name[i].p).p);

		value[i] = str_trim(str_c(typed ? typed : ""));
		if (!edit.fatal_error && text_trim(value[i]).n == 0)
			edit.fatal_error = tr(req, "{part}: This must not be empty.", "part",
					      job_view_label(req, view, name[i]), NULL);
	}
	answer_join(req->a, view->profile, value, &edit.text);
	if (edit.text.text.n > EDIT_BYTES_MAX) {
		edit.fatal_error = tr(req, "The text is longer than 2 MB.", NULL);
		return edit;
	}
	const struct draft_defect defect =
		output_find_defect(req->a, view->profile, &view->job, &edit.text);

	if (!edit.fatal_error)
		edit.fatal_error = defect.sentence[req->language].p;
	edit.checks = failed_checks_of_edit(req->a, view->profile, &view->job, &edit.text);
	if (!edit.fatal_error)
		edit.fatal_error = review_override_refusal(req, edit.checks);
	return edit;
}

/* Adds the data of verdict.html. */
static void put_verdict(struct ui_request *req, const struct job_view *view,
			const struct proposal *edit)
{
	json_put_bool(&req->data, "checked", true);
	json_put_bool(&req->data, "has_new_failed", edit->fatal_error || edit->checks.n > 0);
	request_put(req, "fatal_error", edit->fatal_error);
	if (!edit->fatal_error)
		request_put(req, "new_override",
			    review_override_token(req, edit->checks, edit->text.text));
	json_open(&req->data, "new_failed", '[');
	for (int i = 0; i < edit->checks.n; i++) {
		json_open(&req->data, NULL, '{');
		request_put(req, "message",
			    job_view_check_message(req, view, &edit->checks.failed[i]));
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

void review_check_post(struct ui_request *req)
{
	struct job_view view;
	const bool is_readable =
		job_view_load(req, request_number(req, "job_no", INT64_MAX), &view);

	if (!member_bool(view.row, "is_review")) {
		request_bad_form(req);
		return;
	}
	if (is_readable) {
		const struct proposal edit = read_edit(req, &view);

		put_verdict(req, &view, &edit);
	}
	request_put(req, "taken", review_status_text(req, &view));
	request_fragment(req, HTTP_OK, "verdict");
}

static bool has_override(struct ui_request *req, const struct proposal *p)
{
	const struct str given = str_c(request_field(req, "override"));
	struct str needed = str_c(review_override_token(req, p->checks, p->text.text)), word;

	while (needed.n && str_part(&needed, " ", &word)) {
		if (str_find(given, word, 0) < 0)
			return false;
	}
	return true;
}

/* Returns the names of the failed hard checks, separated by commas. */
static const char *failed_names(struct ui_request *req, struct failed_checks checks)
{
	struct buf names = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < checks.n; i++) {
		if (checks.failed[i].hard)
			buf_printf(&names, "%s%.*s", names.n ? "," : "",
				   STR_ARG(checks.failed[i].check->name));
	}
	return arena_take(req->a, &names).p;
}

static const char *fields_json(struct ui_request *req, const struct answer *text)
{
	struct buf json = BUF(PAGE_BYTES_MAX);
	struct json_out out = {.buf = &json};

	json_open(&out, NULL, '{');
	for (int i = 0; i < text->n_field; i++)
		json_put_pair(&out, text->field[i].name, field_text(&text->field[i], text->text));
	json_close(&out, '}');
	return arena_take(req->a, &json).p;
}

/* Returns the row of v_decision, or NULL if the reviewer has just decided another review. */
static const struct json *store(struct ui_request *req, const struct job_view *view,
				const struct proposal *p, bool is_edit)
{
	const bool has_fields = p->text.n_field > 0;

	return request_query(req, SQL(review_decide), view->job_no, request_field(req, "verdict"),
			     member_str(view->row, "draft_sha256").p, req->reviewer,
			     request_field(req, "note"),
			     is_edit && !has_fields ? p->text.text.p : NULL,
			     is_edit && has_fields ? fields_json(req, &p->text) : NULL,
			     failed_names(req, p->checks), request_field(req, "decision_id"));
}

/* Responds to a form that recorded no decision, preserving what the reviewer typed. */
static void reject_form(struct ui_request *req, int status, struct job_view *view,
			const struct proposal *edit, const char *why)
{
	job_view_load(req, view->job_no, view); /* it may have been decided by now */
	const char *status_text = view->row ? review_status_text(req, view) : NULL;

	if (status_text) {
		review_show_next(req, HTTP_CONFLICT, view->job_no,
				 join_sentences(req, status_text,
						tr(req, "Your decision was not taken.", NULL)));
		return;
	}
	if (edit && view->profile)
		put_verdict(req, view, edit);
	review_show(req, status, view, edit ? &edit->text : NULL, why);
}

void review_decide_post(struct ui_request *req)
{
	enum { APPROVE, EDIT, CHECK };
	static const char *const verdicts[] = {"approve", "edit",   "check",
					       "reject",  "revise", NULL};
	const int verdict = str_among(str_c(request_field(req, "verdict")), verdicts);
	struct job_view view;
	const bool is_readable =
		job_view_load(req, request_number(req, "job_no", INT64_MAX), &view);

	if (verdict < 0 || !request_uuid(req, "decision_id") ||
	    !member_bool(view.row, "is_review")) {
		request_bad_form(req);
		return;
	}
	if (!is_readable ||
	    !str_is(member_str(view.row, "draft_no"), request_field(req, "draft_no"))) {
		reject_form(req, HTTP_CONFLICT, &view, NULL,
			    translate_name(req, "refusals", "text_mismatch"));
		return;
	}
	struct proposal p = {.text = view.text};
	const struct proposal *edit = verdict == EDIT || verdict == CHECK ? &p : NULL;

	if (edit)
		p = read_edit(req, &view);
	else if (verdict == APPROVE && view.text.text.p)
		p.checks = failed_checks_of(req->a, view.profile, &view.job, &view.text);
	if (verdict == CHECK) {
		reject_form(req, HTTP_OK, &view, edit, NULL);
		return;
	}
	const char *refusal = review_override_refusal(req, p.checks);

	if (refusal || p.fatal_error || !has_override(req, &p)) {
		reject_form(req, HTTP_UNPROCESSABLE, &view, edit,
			    refusal ? refusal : translate_name(req, "refusals", "failed_check"));
		return;
	}

	const struct json *stored = store(req, &view, &p, verdict == EDIT);
	const char *reason = member_str(stored, "reason").p;

	if (!stored)
		reject_form(req, HTTP_TOO_MANY_REQUESTS, &view, edit,
			    translate_name(req, "refusals", "double_submit"));
	else if (reason)
		reject_form(req, HTTP_UNPROCESSABLE, &view, edit,
			    translate_name(req, "refusals", reason));
	else if (str_is(member_str(stored, "state"), "undone"))
		reject_form(req, HTTP_CONFLICT, &view, edit,
			    translate_name(req, "refusals", "id_in_use"));
	else
		request_redirect(req, queue_link_after(req, queue_resume(req, view.job_no)));
}

void review_undo_post(struct ui_request *req)
{
	const char *job_no = request_number(req, "undo", INT64_MAX);
	const struct json *undone = request_query(req, SQL(review_undo), job_no, req->reviewer);
	struct job_view view;

	if (str_is(member_str(undone, "state"), "undone")) {
		request_redirect(req, queue_link_to(req, job_no));
	} else if (!undone && sample_undo(req, job_no)) {
		request_redirect(req, request_link(req, "/sample", "job_no", job_no));
	} else {
		const bool is_not_owner =
			!undone || str_is(member_str(undone, "reason"), "not_owner");

		job_view_load(req, job_no, &view);
		review_show(req, HTTP_CONFLICT, &view, NULL,
			    translate_name(req, "refusals",
					   is_not_owner ? "not_owner" : "undo_expired"));
	}
}
