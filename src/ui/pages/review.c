/*
 * ui/pages/review.c - the review page. It shows why a job was escalated, its draft, the issues
 * found and the available actions. review_decide.c handles the forms.
 */
#include "review.h"

#include "core/job/kept.h"
#include "email.h"
#include "ui/earlier.h"
#include "ui/format.h"
#include "ui/pages.h"
#include "ui/passages.h"
#include "ui/proposal.h"
#include "ui/queue.h"
#include "ui/stakes.h"

enum { REVISIONS_MAX = 2 };

const char *review_status_text(struct ui_request *req, const struct job_view *view)
{
	const char *verdict = member_str(view->row, "verdict").p;

	if (member_bool(view->row, "is_open"))
		return nullptr;
	if (!verdict)
		return translate_name(req, "closed", member_str(view->row, "closed_message").p);

	const struct str seconds = request_json_text(req, json_get(view->row, "decided_s"));

	return tr(req, translate_name(req, "decided_by", verdict), "who",
		  member_str(view->row, "reviewer").p, "time",
		  format_value(req, "duration", seconds, true).p, nullptr);
}

/* The critique does not apply to a reviewer's edit. */
static const struct json *load_issues(struct ui_request *req, const struct job_view *view)
{
	if (job_view_is_edited(view))
		return nullptr;
	return request_query(req, SQL(review_issues), view->job_no);
}

static bool has_serious_issue(const struct job_view *view, const struct json *issues)
{
	for (size_t i = 0; i < json_size(issues); i++)
		if (job_view_is_serious(view, json_item(issues, i)))
			return true;
	return member_str(view->row, "referral").p ||
	       str_is(member_str(view->row, "stop_reason"), "spot_check_failed");
}

static bool has_new_issue(const struct job_view *view, const struct json *issues)
{
	for (size_t i = 0; i < json_size(issues); i++)
		if (job_view_is_serious(view, json_item(issues, i)) &&
		    !member_bool(json_item(issues, i), "is_overruled"))
			return true;
	return false;
}

bool review_has_serious_issue(struct ui_request *req, const struct job_view *view)
{
	return has_serious_issue(view, review_open_issues(req, view));
}

const struct json *review_open_issues(struct ui_request *req, const struct job_view *view)
{
	return json_get(load_issues(req, view), "open");
}

/* Adds the reviewer's last decision of today, if there is one, and whether it can be undone. */
static bool put_last(struct ui_request *req)
{
	const struct json *last = request_query(req, SQL(review_last_decision), req->reviewer);

	if (!last)
		return false;
	const char *job_no = member_str(last, "job_no").p;
	const bool is_refused = member_str(last, "reason").p;
	const int64_t seconds = member_int(last, "seconds");
	struct template_data *out = template_add_object(req->data, "last");

	template_add_chars(out, "job_no", job_no);
	template_add_chars(out, "verdict", is_refused ? "refused" : member_str(last, "verdict").p);
	template_add_chars(out, "caption", job_view_caption(req, job_no));
	template_add_chars(out, "link", queue_link_to(req, job_no));
	template_add_chars(out, "undo_path", "/undo");
	template_add_bool(out, "may_undo",
			  !is_refused && member_bool(last, "is_ours") && seconds > 0);
	template_add_int(out, "seconds", seconds);
	return true;
}

/* The tools run after the reviewer has moved on, so every page tells of an edit that came back. */
static void put_returned(struct ui_request *req, const char *shown_no)
{
	const struct json *found =
		request_query(req, SQL(review_returned_edit), req->reviewer, shown_no);

	if (!found)
		return;

	struct template_data *returned = template_add_object(req->data, "returned");

	template_add_chars(returned, "caption", job_view_caption(req, json_str(found).p));
	template_add_chars(returned, "link", queue_link_to(req, json_str(found).p));
}

/* Adds the output with its remarks, and the ways in which it can be approved. */
static void put_output(struct ui_request *req, const struct job_view *view,
		       const struct answer *known, const struct answer *typed)
{
	const struct json *standing = load_issues(req, view);
	const struct json *issues = json_get(standing, "open");
	const struct failed_checks checks = job_view_check(req, view);
	const char *refusal = proposal_override_refusal(req, checks);
	const bool is_serious = has_serious_issue(view, issues);
	const bool needs_override = is_serious || checks.n > 0;
	const bool may_approve = view->text.text.p && !refusal;

	job_view_put_output(req, view, checks, standing, known, typed);
	request_put_json(req, "standing", standing);
	request_put(req, "skipped", checks.skipped.p);
	request_put(req, "override_refusal", refusal);
	template_add_bool(req->data, "has_new_issue", has_new_issue(view, issues));
	template_add_bool(req->data, "has_failed", checks.n > 0);
	template_add_bool(req->data, "is_clean", may_approve && !needs_override);
	template_add_bool(req->data, "may_override", may_approve && needs_override);
	template_add_text(
		req->data, "approval_override",
		str_trim(arena_printf(req->a, "%s %s",
				      proposal_override_token(req, checks, view->text.text),
				      is_serious ? SERIOUS_ISSUES : "")));
}

/* Adds what the loop and a @request have changed. Returns the text that was sent back, if any. */
static struct answer put_changes(struct ui_request *req, const struct job_view *view,
				 const struct json *request)
{
	const char *revised_no = member_str(request, "revised_no").p;
	struct job_view revised = {0};

	if (revised_no && job_view_load_revision(req, revised_no, &revised))
		passages_put_brief_changes(req, req->data, "requested_changes",
					   passages_form_of(view->profile),
					   answer_body(&revised.text), answer_body(&view->draft));
	template_add_bool(req->data, "is_unrevised",
			  revised.text.text.n > 0 &&
				  str_eq(answer_body(&revised.text), answer_body(&view->draft)));
	earlier_put_loop_changes(req, view, revised.text.text.p != nullptr);
	return revised.text;
}

static const char *reason_text(struct ui_request *req, const struct job_view *view)
{
	const struct stakes_cause stored = stakes_cause_read(json_get(view->row, "stakes_cause"));
	/* An approval settles a doubtful date, whatever else has sent the job to review. */
	const char *cause = stakes_doubts_date(stored) ? stakes_state_cause(req, view, stored)
						       : stakes_cause(req, view);
	const struct str reason = member_str(view->row, "stop_reason");
	const struct json *who = str_is(reason, "no_progress")
					 ? request_query(req, SQL(review_requester), view->job_no)
					 : nullptr;
	const char *text = who ? translate_name(req, "no_progress_for", json_str(who).p)
			       : translate_stop_reason(req, reason);

	return cause ? join_sentences(req, text, cause) : text;
}

/* Adds why the job was escalated, who sent it to review, and who started a later round. */
static void put_reason(struct ui_request *req, const struct job_view *view,
		       const struct json *request)
{
	const struct kept *kept = view->job.kept;
	const bool is_stale = member_bool(request, "is_stale_approval");

	request_put(req, "reason",
		    is_stale ? translate_stop_reason(req, STR_OF("needs_approval"))
			     : reason_text(req, view));
	request_put_json(req, "last_error",
			 request_query(req, SQL(review_last_error), view->job_no));
	if (kept && kept->sent_to_review_by.p && !view->job.returned_for.p) {
		request_put_json(req, "sent_by",
				 request_query(req, SQL(review_sent_by), view->job_no,
					       arena_str(req->a, kept->sent_to_review_by).p));
		request_put_json(req, "rejection",
				 request_query(req, SQL(review_rejection), view->job_no));
		template_add_text(req->data, "sent_note", kept->review_note);
	}
	if (request && !is_stale)
		request_put_json(req, "request", request);
}

static void put_open(struct ui_request *req, const struct job_view *view, bool is_editing)
{
	const bool has_doubts = earlier_put_doubts(req, view, false);

	template_add_bool(req->data, "has_doubt_ended", view->job.returned_for.p && !has_doubts);
	template_add_bool(req->data, "is_open", true);
	template_add_bool(req->data, "editing", is_editing);
	template_add_bool(req->data, "is_held", member_bool(view->row, "is_held"));
	request_put(req, "edit_path", "/decide");
	request_put(req, "check_path", "/check");
	template_add_bool(req->data, "may_revise",
			  member_int(view->row, "n_revisions") < REVISIONS_MAX);
	request_put(req, "position", queue_position(req, view->job_no));
	/* Without this field, closing the editor would only open a rejected edit again. */
	request_put(req, "here",
		    request_link(req, queue_link_to(req, view->job_no), "is_closed",
				 is_editing && view->profile->n_tool > 0 ? "yes" : nullptr));
}

void review_show(struct ui_request *req, int status, const struct job_view *view,
		 const struct answer *typed, const char *notice)
{
	if (!member_bool(view->row, "is_review")) {
		request_error_page(req, HTTP_NOT_FOUND,
				   tr(req, "There is no such review.", nullptr));
		return;
	}
	const char *closed = review_status_text(req, view);
	const struct str verdict = member_str(view->row, "verdict");

	if (closed)
		notice = notice ? join_sentences(req, closed, notice) : closed;
	request_put(req, "next",
		    request_link(req, queue_link_after(req, view->job_no), "since",
				 member_str(view->row, "now").p));
	if (closed || !typed)
		request_put_typed(req);
	if (!view->profile) {
		request_page(req, status, "error",
			     closed ? notice
				    : tr(req, "This version of draftmill cannot read the job.",
					 nullptr));
		return;
	}
	request_put(req, "notice", notice);
	request_put(req, "notice_tone", status == HTTP_OK ? "info" : "warn");
	template_add_bool(req->data, "may_withdraw",
			  req->is_operator && member_bool(view->row, "is_final") &&
				  (str_is(verdict, "approve") || str_is(verdict, "edit")));
	template_add_bool(req->data, "has_filters", queue_put_filter(req));
	template_add_bool(req->data, "has_actions", true);
	request_put_json(req, "review", view->row);
	if (!closed) {
		put_open(req, view, typed != nullptr);
		request_put_json(req, "later_batches",
				 request_query(req, SQL(review_later_batches), view->job_no));
	}
	put_last(req);
	put_returned(req, view->job_no);

	const struct json *request =
		view->job.round > 0 ? request_query(req, SQL(review_change_request), view->job_no)
				    : nullptr;
	const struct answer sent_back = put_changes(req, view, request);

	put_reason(req, view, request);
	put_output(req, view, view->job.standard_text ? view->job.standard_text : &sent_back,
		   typed);
	earlier_put(req, view);
	email_put_preview_link(req, view, queue_link_to(req, view->job_no));
	job_view_put_request(req, view);
	job_view_put_context(req, view);
	request_page(req, status, "review", tr(req, "Review: {id}", "id", view->job.id.p, nullptr));
}

static void show_empty_queue(struct ui_request *req)
{
	const bool has_last = put_last(req);

	put_returned(req, nullptr);
	template_add_bool(req->data, "has_actions", has_last);
	template_add_bool(req->data, "has_filters", queue_put_filter(req));
	request_put_json(req, "n_decided",
			 request_query(req, SQL(review_count_decided), req->reviewer));
	request_page(req, HTTP_OK, "review", tr(req, "Review", nullptr));
}

static void next_review_get(struct ui_request *req)
{
	const char *after = queue_resume(req, request_number(req, "after", INT64_MAX));
	struct job_view view;

	queue_remember_filter(req);
	/* Another reviewer may decide the review between the two queries. */
	while ((after = queue_next(req, after))) {
		job_view_load(req, after, &view);
		if (!view.row || member_bool(view.row, "is_open")) {
			review_open(req, &view);
			return;
		}
	}
	show_empty_queue(req);
}

static void review_get(struct ui_request *req)
{
	const char *job_no = req->exchange->path + strlen("/review/");
	struct job_view view;
	struct span span;

	if (!str_to_int(str_c(job_no), 0, INT64_MAX, &(int64_t){0}))
		job_no = nullptr;
	if (job_view_load(req, job_no, &view) && member_bool(view.row, "is_open") &&
	    str_to_int(str_c(request_field(req, "delete")), 0, INT32_MAX, &span.at) &&
	    str_to_int(str_c(request_field(req, "length")), 1, (int64_t)view.text.text.n - span.at,
		       &span.n))
		review_delete_sentence(req, &view, span);
	else
		review_open(req, &view);
}

const struct page review_page = {
	.title = "Review",
	.count_waiting = queue_waiting,
	.route = {{"GET", "/review", next_review_get, FOR_EVERYONE},
		  {"GET", "/review/*", review_get, FOR_EVERYONE},
		  {"POST", "/decide", review_decide_post, FOR_EVERYONE},
		  {"POST", "/check", review_check_post, FOR_EVERYONE},
		  {"POST", "/undo", review_undo_post, FOR_EVERYONE}},
};
