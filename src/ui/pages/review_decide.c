/*
 * ui/pages/review_decide.c - handles decisions, live checks of edits, and undo.
 *
 * The SQL function decide() and record/decision.c enforce the rules. The web UI adds two guards
 * against accidents: an override or a confirmation covers only what the reviewer saw, and nobody
 * can decide twice within half a second. When a form is rejected, the new page preserves what the
 * reviewer typed.
 */
#include "review.h"

#include "base/text/text.h"
#include "job/anchor.h"
#include "job/output.h"
#include "loop/format.h"
#include "record/decision.h"
#include "ui/pages.h"
#include "ui/queue.h"

/* The draft that a decision would release, and its failed checks. */
struct proposal {
	struct answer text;
	struct failed_checks checks;
	const struct str
		*added; /* the distinct figures that need confirmation, as they are written */
	int n_added;
	bool has_serious_issue;
	const char *fatal_error; /* an error that cannot be overridden, or NULL */
};

enum { EDIT_BYTES_MAX = 2000000 }; /* as in decide() */
enum { ADDED_FIGURES_MAX = 1000, CONFIRMATION_BYTES = 8 };

static void find_added(struct ui_request *req, struct proposal *edit)
{
	const struct draft_figures *all = &edit->checks.figures;
	struct str *added = arena_array(req->a, struct str, all->n);

	for (int i = 0; i < all->n && edit->n_added <= ADDED_FIGURES_MAX; i++) {
		const struct str text = span_text(edit->text.text, all->figure[i].span);

		if (all->figure[i].needs_confirmation && !str_row(text, added, edit->n_added))
			added[edit->n_added++] = text;
	}
	edit->added = added;
	if (edit->n_added > ADDED_FIGURES_MAX && !edit->fatal_error)
		edit->fatal_error = tr(
			req, "An edit can add at most 1,000 amounts, percentages and dates.", NULL);
}

/* Returns the value of the `confirm` field that confirms exactly the figures of this edit. */
static const char *confirmation_token(struct ui_request *req, const struct proposal *edit)
{
	struct buf words = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < edit->n_added; i++) {
		uint8_t sha[SHA_BYTES];

		sha256(edit->added[i], sha);
		buf_puts(&words, words.n ? " " : "");
		buf_hex(&words, sha, CONFIRMATION_BYTES);
	}
	return arena_take(req->a, &words).p;
}

/* Whether the form's @field has each word of @token. */
static bool has_token(struct ui_request *req, const char *field, const char *token)
{
	const struct str given = str_c(request_field(req, field));
	struct str needed = str_c(token), word;

	while (needed.n && str_part(&needed, " ", &word)) {
		if (str_find(given, word, 0) < 0)
			return false;
	}
	return true;
}

static bool has_override(struct ui_request *req, const struct proposal *p)
{
	return has_token(req, "override", review_override_token(req, p->checks, p->text.text)) &&
	       (!p->has_serious_issue || has_token(req, "override", SERIOUS_ISSUES));
}

static bool has_confirmation(struct ui_request *req, const struct proposal *p)
{
	return has_token(req, "confirm", confirmation_token(req, p));
}

/* @value has the text of each field. */
static struct proposal check_edit(struct ui_request *req, const struct job_view *view,
				  struct str *value)
{
	struct proposal edit = {.fatal_error = NULL};
	int n;
	const struct str *name = profile_parts(view->profile, &n);

	for (int i = 0; i < n; i++) {
		value[i] = str_trim(value[i]);
		if (!edit.fatal_error && text_trim(value[i]).n == 0)
			edit.fatal_error = tr(req, "{part} must not be empty.", "part",
					      job_view_label(req, view, name[i]), NULL);
	}
	answer_join(req->a, view->profile, value, &edit.text);
	if (edit.text.text.n > EDIT_BYTES_MAX) {
		edit.fatal_error = tr(req, "The output is longer than 2 MB.", NULL);
		return edit;
	}
	const struct draft_defect defect =
		output_find_defect(req->a, view->profile, &view->job, &edit.text);

	if (!edit.fatal_error && defect.field.p)
		edit.fatal_error = catalog_text(req->a, req->language, defect.message).p;
	edit.checks =
		failed_checks_of_edit(req->a, view->profile, &view->job, &view->draft, &edit.text);
	if (!edit.fatal_error)
		edit.fatal_error = review_override_refusal(req, edit.checks);
	find_added(req, &edit);
	return edit;
}

static struct proposal read_edit(struct ui_request *req, const struct job_view *view)
{
	struct str value[FIELDS_MAX];
	int n;
	const struct str *name = profile_parts(view->profile, &n);

	for (int i = 0; i < n; i++) {
		const char *typed =
			request_field(req, arena_printf(req->a, "field.%s", name[i].p).p);

		value[i] = str_c(typed ? typed : "");
	}
	return check_edit(req, view, value);
}

static void put_question(struct ui_request *req, const struct proposal *edit)
{
	json_open(&req->data, "question", '{');
	request_put(req, "confirm", confirmation_token(req, edit));
	json_put_bool(&req->data, "is_confirmed", has_confirmation(req, edit));
	json_put_int(&req->data, "n_added", edit->n_added);
	json_put_strs(&req->data, "added", edit->added, edit->n_added);
	json_close(&req->data, '}');
}

/* Adds the data of verdict.html. A box stays checked while it covers what the page shows. */
static void put_verdict(struct ui_request *req, const struct job_view *view,
			const struct proposal *edit)
{
	json_open(&req->data, "checked", '{');
	json_put_bool(&req->data, "has_errors", edit->fatal_error || edit->checks.n > 0);
	json_put_int(&req->data, "n_failed", edit->checks.n);
	json_put_int(&req->data, "n_checks", view->profile->n_check + view->job.spec.n_check);
	if (!edit->fatal_error)
		request_put(req, "override",
			    review_override_token(req, edit->checks, edit->text.text));
	json_put_bool(&req->data, "is_overridden", has_override(req, edit));
	if (!edit->fatal_error && edit->n_added > 0)
		put_question(req, edit);
	json_open(&req->data, "errors", '[');
	for (int i = 0; i < edit->checks.n; i++)
		request_put(req, NULL, job_view_check_message(req, view, &edit->checks.failed[i]));
	if (edit->fatal_error)
		request_put(req, NULL, edit->fatal_error);
	json_close(&req->data, ']');
	json_close(&req->data, '}');
}

/* Of the whitespace before and after @cut, the one with more line breaks remains. */
static struct str without(struct arena *a, struct str text, struct span cut)
{
	const struct str head = str_sub(text, 0, (size_t)cut.at);
	const struct str tail = str_sub(text, (size_t)span_end(cut), text.n);
	const struct str before = str_trim(head), after = str_trim(tail);
	struct str gap = str_sub(head, (size_t)span_end(span_of(head, before)), head.n);
	const struct str other = str_sub(tail, 0, (size_t)span_of(tail, after).at);

	if (str_count(other, '\n') > str_count(gap, '\n'))
		gap = other;
	return arena_printf(a, "%.*s%.*s%.*s", STR_ARG(before), STR_ARG(gap), STR_ARG(after));
}

void review_delete_sentence(struct ui_request *req, const struct job_view *view, struct span span)
{
	const struct span sentence = anchor_sentence(view->text.text, span);
	struct str value[FIELDS_MAX];
	int n;

	profile_parts(view->profile, &n);
	for (int i = 0; i < n; i++) {
		const struct span part = job_view_part(&view->text, i);
		const struct span cut = span_overlap(sentence, part);

		value[i] = span_text(view->text.text, part);
		if (cut.n > 0)
			value[i] =
				without(req->a, value[i], (struct span){cut.at - part.at, cut.n});
	}
	const struct proposal edit = check_edit(req, view, value);

	put_verdict(req, view, &edit);
	review_show(req, HTTP_OK, view, &edit.text, NULL);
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

/* Returns the names of what the decision overrides or confirms, separated by commas. */
static const char *override_names(struct ui_request *req, const struct proposal *p)
{
	const struct failed_checks checks = p->checks;
	struct buf names = BUF(PAGE_BYTES_MAX);

	buf_puts(&names, p->has_serious_issue ? SERIOUS_ISSUES : "");
	for (int i = 0; i < checks.n; i++) {
		if (checks.failed[i].hard)
			buf_printf(&names, "%s%.*s", names.n ? "," : "",
				   STR_ARG(checks.failed[i].check->name));
	}
	if (p->n_added > 0)
		buf_printf(&names, "%s" CONFIRMED_FIGURES, names.n ? "," : "");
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
			     override_names(req, p), request_field(req, "decision_id"));
}

/* Responds to a form that recorded no decision, preserving what the reviewer typed. */
static void reject_form(struct ui_request *req, int status, struct job_view *view,
			const struct proposal *edit, const char *why)
{
	job_view_load(req, view->job_no, view); /* it may have been decided by now */
	if (!member_bool(view->row, "is_open")) {
		review_show(req, HTTP_CONFLICT, view, NULL,
			    edit ? tr(req, "Your edit was not saved.", NULL)
				 : tr(req, "Your decision was not saved.", NULL));
		return;
	}
	if (edit && view->profile)
		put_verdict(req, view, edit);
	review_show(req, status, view, edit ? &edit->text : NULL, why);
}

/* Moves on to the next review if @stored, the result of store(), is a decision that stands. */
static void respond(struct ui_request *req, struct job_view *view, const struct proposal *edit,
		    const struct json *stored)
{
	const char *reason = member_str(stored, "reason").p;

	if (!stored)
		reject_form(req, HTTP_TOO_MANY_REQUESTS, view, edit,
			    translate_name(req, "refusals", "double_submit"));
	else if (reason)
		reject_form(req, HTTP_UNPROCESSABLE, view, edit,
			    translate_name(req, "refusals", reason));
	else if (str_is(member_str(stored, "state"), "undone"))
		reject_form(req, HTTP_CONFLICT, view, edit,
			    translate_name(req, "refusals", "id_in_use"));
	else
		request_redirect(req, queue_link_after(req, queue_resume(req, view->job_no)));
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

	if (edit) {
		p = read_edit(req, &view);
	} else if (verdict == APPROVE) {
		p.checks = job_view_check(req, &view);
		p.has_serious_issue = review_has_serious_issue(req, &view);
	}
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
	if (!has_confirmation(req, &p)) {
		reject_form(req, HTTP_UNPROCESSABLE, &view, edit,
			    translate_name(req, "refusals", "unconfirmed_figures"));
		return;
	}
	respond(req, &view, edit, store(req, &view, &p, verdict == EDIT));
}

void review_undo_post(struct ui_request *req)
{
	const char *job_no = request_number(req, "undo", INT64_MAX);
	const struct json *undone = request_query(req, SQL(review_undo), job_no, req->reviewer);
	struct job_view view;

	if (str_is(member_str(undone, "state"), "undone")) {
		request_redirect(req, queue_link_to(req, job_no));
	} else {
		const bool is_not_owner =
			!undone || str_is(member_str(undone, "reason"), "not_owner");

		job_view_load(req, job_no, &view);
		review_show(req, HTTP_CONFLICT, &view, NULL,
			    translate_name(req, "refusals",
					   is_not_owner ? "not_owner" : "undo_expired"));
	}
}
