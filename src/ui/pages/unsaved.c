/*
 * ui/pages/unsaved.c - tells the script what has become of a job for which the browser keeps text.
 *
 * The text never reaches the server. The script names the job, and the `action` of the form in
 * which it was typed. Without one, the text is another person's, and only an erasure matters.
 * `is_sent` means that its page was submitted, so that the author's own act has used it.
 */
#include "job.h"
#include "review.h"
#include "ui/pages.h"

enum { KEEP = 204, FORGET = 205 }; /* No Content, and Reset Content */

/* Returns why the form can no longer be submitted, or NULL if it can. */
static const char *find_obstacle(struct ui_request *req, struct job_view *view, struct str action,
				 const struct json *since)
{
	const char *withdrawer = member_str(since, "withdrawn_by").p;
	const char *reader = member_str(since, "read_by").p;

	if (str_is(action, "decide"))
		return review_status_text(req, view);
	if (withdrawer)
		return tr(req, translate_name(req, "not_held", member_str(since, "withdrawal").p),
			  "who", withdrawer, nullptr);
	if (reader)
		return tr(req, "{who} has already read this output.", "who", reader, nullptr);
	return str_is(action, "edit") && req->is_operator ? job_edit_obstacle(req, view) : nullptr;
}

static void unsaved_get(struct ui_request *req)
{
	const char *job_no = request_number(req, "job_no", INT64_MAX);
	const struct str action = str_c(request_field(req, "action"));
	const char *sender = request_field(req, "is_sent") ? req->reviewer : nullptr;
	struct job_view view;

	job_view_load(req, job_no, &view);
	const bool is_erased = view.row && !member_str(json_get(view.row, "to_load"), "payload").p;

	/* A job that this person may no longer read could have been erased. */
	req->exchange->status = is_erased || (action.p && !view.row) ? FORGET : KEEP;
	if (req->exchange->status == FORGET || !action.p)
		return;
	const struct json *since = request_query(req, SQL(ui_unsaved), job_no, sender, action.p,
						 request_number(req, "drawn_no", INT64_MAX));

	if (member_bool(since, "is_final") ||
	    (sender && str_is(action, "edit") && req->is_operator &&
	     request_query(req, SQL(ui_job_next_edit), job_no, sender))) {
		req->exchange->status = FORGET;
		return;
	}
	const char *obstacle = member_bool(since, "has_acted")
				       ? nullptr
				       : find_obstacle(req, &view, action, since);

	if (!obstacle)
		return;
	request_put(req, "caption", job_view_caption(req, job_no));
	request_put(req, "obstacle", obstacle);
	request_fragment(req, HTTP_OK, "unsaved");
}

const struct page unsaved_page = {.route = {{"GET", "/unsaved", unsaved_get, FOR_EVERYONE}}};
