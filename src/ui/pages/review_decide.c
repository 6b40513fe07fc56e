/*
 * ui/pages/review_decide.c - handles decisions, live checks of edits, and undo.
 *
 * The SQL function decide() and record/decision.c enforce the rules. The web UI adds guards
 * against accidents: those of ui/proposal.h, and that nobody can decide twice within half a second.
 * When a form is rejected, the new page preserves what the reviewer typed.
 */
#include "review.h"

#include "core/job/anchor.h"
#include "core/job/values.h"
#include "ui/pages.h"
#include "ui/proposal.h"
#include "ui/queue.h"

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

static struct proposal with_issues(struct ui_request *req, const struct job_view *view,
				   struct proposal edit)
{
	edit.issues = review_open_issues(req, view);
	if (!edit.fatal_error)
		edit.unchanged = job_view_unchanged_issues(req, view, edit.issues, &edit.text);
	if (edit.has_tools)
		edit.rejected = request_query(req, SQL(review_rejected_edit), view->job_no);
	if (edit.rejected) {
		/* An edit that came through SQL or Kafka may be spaced or ordered differently. */
		const struct str body = str_trim(member_str(edit.rejected, "text"));
		const struct answer rejected =
			view->profile->schema ? answer_of_json(req->a, view->profile->schema, body)
					      : (struct answer){.text = body};

		edit.is_rejected = str_eq(answer_body(&rejected), answer_body(&edit.text));
	}
	return edit;
}

void review_open(struct ui_request *req, const struct job_view *view)
{
	const struct json *revoked =
		view->profile && member_bool(view->row, "is_open")
			? request_query(req, SQL(review_revoked), view->job_no, req->reviewer)
			: nullptr;
	const char *editor = member_str(revoked, "editor").p;
	const char *why =
		editor ? tr(req,
			    "The edit by {who} was not approved, because a tool did not pass it.",
			    "who", editor, nullptr)
		       : translate_code(req, "refusals", member_str(revoked, "reason").p);
	struct str value[FIELDS_MAX] = {member_str(revoked, "text")};

	if (!value[0].p || request_field(req, "is_closed")) {
		review_show(req, HTTP_OK, view, nullptr, why);
		return;
	}
	for (int i = 0; i < view->profile->n_field; i++)
		value[i] = member_str(json_get(revoked, "fields"), view->profile->field[i].p);

	const struct proposal edit = with_issues(req, view, proposal_of_edit(req, view, value));

	proposal_put_verdict(req, view, &edit);
	review_show(req, HTTP_OK, view, &edit.text, why);
}

struct deletion {
	const struct answer *text;
	struct span sentence;
};

static struct str delete_in_part(struct arena *a, const void *deletion, struct str text, int no)
{
	const struct deletion *d = deletion;

	if (no < 0)
		return text;

	const struct span part = {job_view_part(d->text, no).at, (int64_t)text.n};
	const struct span cut = span_overlap(d->sentence, part);

	return cut.n > 0 ? str_trim(without(a, text, (struct span){cut.at - part.at, cut.n}))
			 : text;
}

void review_delete_sentence(struct ui_request *req, const struct job_view *view, struct span span)
{
	const struct deletion deletion = {&view->text, anchor_sentence(view->text.text, span)};
	const struct answer rest =
		answer_edit_parts(req->a, &view->text, delete_in_part, &deletion);
	const struct texts parts = answer_split(req->a, view->profile, &rest);
	struct str value[FIELDS_MAX];

	for (int i = 0; i < parts.n; i++)
		value[i] = parts.text[i];

	const struct proposal edit = with_issues(req, view, proposal_of_edit(req, view, value));

	proposal_put_verdict(req, view, &edit);
	review_show(req, HTTP_OK, view, &edit.text, nullptr);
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
		const struct proposal edit = with_issues(req, &view, proposal_read(req, &view));

		proposal_put_verdict(req, &view, &edit);
	}
	request_put(req, "taken", review_status_text(req, &view));
	request_fragment(req, HTTP_OK, "checked");
}

static const char *fields_json(struct ui_request *req, const struct answer *text)
{
	struct buf json = BUF(PAGE_BYTES_MAX);
	struct json_out out = {.buf = &json};

	json_open(&out, nullptr, '{');
	for (int i = 0; i < text->n_field; i++)
		json_put_pair(&out, text->field[i].name, field_text(&text->field[i], text->text));
	json_close(&out, '}');
	return arena_take(req->a, &json).p;
}

/* Returns the row of v_decision, or NULL if the reviewer has just decided another review. */
static const struct json *store(struct ui_request *req, const struct job_view *view,
				const struct proposal *p, bool is_edit)
{
	const bool has_fields = view->profile->n_field > 0;

	return request_query(req, SQL(review_decide), view->job_no, request_field(req, "verdict"),
			     member_str(view->row, "draft_sha256").p, req->reviewer,
			     request_field(req, "note"),
			     is_edit && !has_fields ? answer_body(&p->text).p : nullptr,
			     is_edit && has_fields ? fields_json(req, &p->text) : nullptr,
			     proposal_override_json(req, p).p, request_field(req, "decision_id"));
}

/* Responds to a form that recorded no decision, preserving what the reviewer typed. */
static void reject_form(struct ui_request *req, int status, struct job_view *view,
			const struct proposal *edit, const char *why)
{
	job_view_load(req, view->job_no, view); /* it may have been decided by now */
	if (!member_bool(view->row, "is_open")) {
		review_show(req, HTTP_CONFLICT, view, nullptr,
			    edit ? tr(req, "Your edit was not saved.", nullptr)
				 : tr(req, "Your decision was not saved.", nullptr));
		return;
	}
	if (edit && view->profile)
		proposal_put_verdict(req, view, edit);
	review_show(req, status, view, edit ? &edit->text : nullptr, why);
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
					       "reject",  "revise", nullptr};
	const int verdict = proposal_is_check(req)
				    ? CHECK
				    : str_among(str_c(request_field(req, "verdict")), verdicts);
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
		reject_form(req, HTTP_CONFLICT, &view, nullptr,
			    translate_name(req, "refusals", "text_mismatch"));
		return;
	}
	struct proposal p = {.text = view.text};
	const struct proposal *edit = verdict == EDIT || verdict == CHECK ? &p : nullptr;

	if (edit) {
		p = with_issues(req, &view, proposal_read(req, &view));
	} else if (verdict == APPROVE) {
		p.checks = job_view_check(req, &view);
		p.has_serious_issue = review_has_serious_issue(req, &view);
	}
	if (verdict == CHECK) {
		reject_form(req, HTTP_OK, &view, edit, nullptr);
		return;
	}
	const char *refusal = proposal_refusal(req, &p);

	if (refusal)
		reject_form(req, HTTP_UNPROCESSABLE, &view, edit, refusal);
	else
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
		review_show(req, HTTP_CONFLICT, &view, nullptr,
			    translate_name(req, "refusals",
					   is_not_owner ? "not_owner" : "undo_expired"));
	}
}
