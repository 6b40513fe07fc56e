/*
 * ui/pages/review.c - the review page. It shows why a job was escalated, its draft, the issues
 * found and the available actions. review_decide.c handles the forms.
 */
#include "review.h"

#include "ui/pages.h"
#include "ui/queue.h"

enum { REVISIONS_MAX = 2, OVERRIDE_BYTES = 12 };

/* clang-format off */
static const char *const keys[] = {
	"a", "approve",
	"⇧ a", "approve although a check is red",
	"e", "edit",
	"b", "send back to the writer",
	"r", "reject",
	"s", "skip",
	"u", "undo the last one",
	"Ctrl ↵", "save or send what you wrote",
	"Esc", "leave without saving; what you wrote is kept",
	"?", "these keys",
	NULL,
};
/* clang-format on */

const char *review_status_text(struct ui_request *req, const struct job_view *view)
{
	const char *verdict = member_str(view->row, "verdict").p;

	if (member_bool(view->row, "is_open"))
		return NULL;
	if (!verdict)
		return translate_name(req, "closed", member_str(view->row, "closed_message").p);
	return tr(req, translate_name(req, "decided_by", verdict), "who",
		  member_str(view->row, "reviewer").p, "text", job_view_caption(req, view->job_no),
		  NULL);
}

const char *review_override_refusal(struct ui_request *req, struct failed_checks checks)
{
	for (int i = 0; i < checks.n; i++)
		if (checks.failed[i].hard && !checks.failed[i].check->overridable)
			return translate_name(req, "refusals", "override_forbidden");
	return NULL;
}

/* Each failure is hashed together with the text that it flags. An override by check name alone
 * would also cover a forbidden term that the reviewer has not seen. */
const char *review_override_token(struct ui_request *req, struct failed_checks checks,
				  struct str text)
{
	struct buf words = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < checks.n; i++) {
		const struct failed_check *failed = &checks.failed[i];
		uint8_t sha[SHA_BYTES];

		if (!failed->hard)
			continue;
		struct digest *digest = digest_begin("draftmill/ui_consent/1");
		digest_bytes(digest, failed->check->name);
		digest_bytes(digest, failed->sentence[LANG_EN]);
		for (int k = 0; k < failed->n_span; k++)
			digest_bytes(digest, span_text(text, failed->span[k]));
		digest_end(digest, sha);
		buf_puts(&words, words.n ? " " : "");
		buf_hex(&words, sha, OVERRIDE_BYTES);
	}
	return arena_take(req->a, &words).p;
}

/* Adds the reviewer's last decision of today, and whether it can still be undone. */
static void put_last(struct ui_request *req)
{
	const struct json *last = request_query(req, SQL(review_last_decision), req->reviewer);

	if (!last)
		return;
	const char *job_no = member_str(last, "job_no").p;
	const bool is_refused = member_str(last, "reason").p;
	const char *verdict = is_refused ? "refused" : member_str(last, "verdict").p;
	const int64_t seconds = member_int(last, "seconds");

	json_open(&req->data, "last", '{');
	request_put(req, "last_job_no", job_no);
	request_put(req, "last_did", translate_name(req, "did", verdict));
	request_put(req, "last_text", job_view_caption(req, job_no));
	request_put(req, "last_link", queue_link_to(req, job_no));
	request_put(req, "afterwards", translate_name(req, "afterwards", verdict));
	json_put_bool(&req->data, "accepted", !is_refused);
	json_put_bool(&req->data, "undo",
		      !is_refused && member_bool(last, "is_ours") && seconds > 0);
	json_put_int(&req->data, "seconds", seconds);
	json_close(&req->data, '}');
}

/* Adds the data that the page shows whether or not there is a review. */
static void put_frame(struct ui_request *req, const char *notice)
{
	const int64_t n_other_languages = queue_size(req).n_other_languages;

	request_put(req, "notice", notice);
	request_put(req, "only_batch", request_field(req, "batch"));
	if (n_other_languages > 0)
		request_put(req, "foreign",
			    tr(req, "{n} more in languages that your browser does not ask for", "n",
			       format_count(req, n_other_languages), NULL));
	request_put_keys(req, keys);
	put_last(req);
}

static void put_issues(struct ui_request *req, const struct job_view *view,
		       const struct answer *typed)
{
	const bool has_text = view->text.text.p;
	const struct json *issues = review_put_history(req, view);
	struct failed_checks checks = {.n = 0};

	if (has_text && str_is(member_str(view->row, "verdict"), "edit"))
		checks = failed_checks_of_edit(req->a, view->profile, &view->job, &view->text);
	else if (has_text)
		checks = failed_checks_of(req->a, view->profile, &view->job, &view->text);
	job_view_put_output(req, view, checks, issues, typed);
	request_put(req, "override", review_override_token(req, checks, view->text.text));
	request_put(req, "skipped", checks.skipped.p);
	json_put_bool(&req->data, "has_failed", checks.n > 0);
	request_put(req, "override_refusal", review_override_refusal(req, checks));
	json_put_bool(&req->data, "to_fix", checks.n > 0 || !has_text);
	json_put_bool(&req->data, "has_issues", json_size(issues) > 0);
	/* After a spot check, the critique belongs to the previous round. */
	if (has_text && checks.n == 0 && json_size(issues) == 0 &&
	    !str_is(member_str(view->row, "stop_reason"), "spot_check_failed"))
		request_put(req, "nothing",
			    issues ? tr(req, "No check failed, and the critic names nothing.", NULL)
				   : tr(req, "No check failed. No critic has judged it.", NULL));
}

static void put_decision(struct ui_request *req, const struct job_view *view)
{
	json_put_str(&req->data, "their_note", member_str(view->row, "note"));
	if (member_bool(view->row, "is_final"))
		request_put(req, "consequence",
			    translate_name(req, "afterwards", member_str(view->row, "verdict").p));
}

static const char *escalation_text(struct ui_request *req, const struct job_view *view)
{
	const char *field = member_str(view->row, "stakes_field").p;

	if (!field)
		return translate_stop_reason(req, member_str(view->row, "stop_reason"));
	return tr(req, "It passed, but the value of “{field}” requires a review.", "field", field,
		  NULL);
}

void review_show(struct ui_request *req, int status, const struct job_view *view,
		 const struct answer *typed, const char *notice)
{
	if (!member_bool(view->row, "is_review")) {
		request_error_page(req, HTTP_NOT_FOUND, tr(req, "There is no such case.", NULL));
		return;
	}
	const char *status_text = review_status_text(req, view);
	const char *now = member_str(view->row, "now").p;

	request_put(req, "next",
		    request_link(req, queue_link_after(req, view->job_no), "since", now));
	if (!typed)
		request_put_typed(req);
	if (!view->profile) {
		const char *why =
			status_text
				? status_text
				: tr(req, "This version of the desk cannot read the case.", NULL);

		request_page(req, status, "error", notice ? join_sentences(req, notice, why) : why);
		return;
	}
	const char *position =
		status_text ? tr(req, "Closed", NULL) : queue_position(req, view->job_no);

	put_frame(req, notice);
	request_put(req, "position", position);
	request_put(req, "reason", status_text ? status_text : escalation_text(req, view));
	request_put(req, "here", queue_link_to(req, view->job_no));
	request_put(req, "since", now);
	json_put_str(&req->data, "draft_no", member_str(view->row, "draft_no"));
	json_put_str(&req->data, "not_after", member_str(view->row, "not_after"));
	json_put_bool(&req->data, "open", !status_text);
	json_put_bool(&req->data, "editing", typed != NULL);
	json_put_bool(&req->data, "may_revise",
		      member_int(view->row, "n_revisions") < REVISIONS_MAX);
	job_view_put_request(req, view);
	put_issues(req, view, typed);
	put_decision(req, view);
	request_page(req, status, "review",
		     arena_printf(req->a, "%s · %s", position, view->job.id.p).p);
}

void review_show_next(struct ui_request *req, int status, const char *after, const char *notice)
{
	struct job_view view;

	/* Another reviewer may decide the review between the two queries. */
	while ((after = queue_next(req, after))) {
		job_view_load(req, after, &view);
		if (!view.row || member_bool(view.row, "is_open")) {
			if (notice)
				notice = join_sentences(req, notice,
							tr(req, "Here is the next case.", NULL));
			review_show(req, status, &view, NULL, notice);
			return;
		}
	}
	const struct json *n = request_query(req, SQL(review_count_decided), req->reviewer);

	put_frame(req, notice);
	request_put_typed(req);
	request_put(req, "done_text",
		    tr(req, "You decided {n} today.", "n", format_count(req, n ? json_int(n) : 0),
		       NULL));
	request_page(req, status, "review", tr(req, "Nothing waits for you.", NULL));
}

static void next_review_get(struct ui_request *req)
{
	review_show_next(req, HTTP_OK, queue_resume(req, request_number(req, "after", INT64_MAX)),
			 NULL);
}

static void review_get(struct ui_request *req)
{
	const char *job_no = req->exchange->path + strlen("/review/");
	struct job_view view;

	job_view_load(req, str_to_int(str_c(job_no), 0, INT64_MAX, &(int64_t){0}) ? job_no : NULL,
		      &view);
	review_show(req, HTTP_OK, &view, NULL, NULL);
}

const struct page review_page = {
	.title = "Cases",
	.count_waiting = queue_waiting,
	.route[0] = {.method = "GET", .path = "/", .handle = next_review_get},
	.route[1] = {.method = "GET", .path = "/review/", .handle = review_get, .is_prefix = true},
	.route[2] = {.method = "POST", .path = "/decide", .handle = review_decide_post},
	.route[3] = {.method = "POST", .path = "/check", .handle = review_check_post},
	.route[4] = {.method = "POST", .path = "/undo", .handle = review_undo_post},
};
