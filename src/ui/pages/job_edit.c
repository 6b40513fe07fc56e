/*
 * ui/pages/job_edit.c - handles the editor of a held output, with the rules of ui/proposal.h.
 *
 * An edit becomes the job's next revision (batch/rerun/revise.h). The text of a held job never
 * changes, so a form is up to date exactly as long as its job is held.
 */
#include "job.h"

#include "batch/rerun/revise.h"
#include "io/config/settings.h"
#include "ui/proposal.h"

/* Like job_view_load(), but the held text is the draft that an edit is checked against. Returns
 * false if the job is not held. With @lock, it stays held until the transaction ends. */
static bool load_held(struct ui_request *req, bool lock, struct job_view *view,
		      struct pending_text *pending)
{
	struct err err;

	if (req->failed)
		return false;
	if (pending_text_read(req->a, req->pg, nullptr, view->job_no, lock, pending, &err) !=
	    ST_OK) {
		request_fail(req, &err);
		return false;
	}
	if (!pending->current.profile || !pending->is_held)
		return false;
	view->profile = pending->current.profile;
	view->job = pending->current.job;
	view->text = view->draft = pending->current.text;
	return true;
}

/* Responds and returns false unless the form names a job that can be read. */
static bool load_form(struct ui_request *req, struct job_view *view)
{
	if (job_view_load(req, request_number(req, "job_no", INT64_MAX), view))
		return true;
	request_bad_form(req);
	return false;
}

static const char *why_not_held(struct ui_request *req, const struct job_view *view)
{
	const struct json *why = request_query(req, SQL(ui_job_not_held), view->job_no);

	return tr(req, translate_name(req, "not_held", why ? member_str(why, "code").p : "other"),
		  "who", member_str(why, "who").p, nullptr);
}

const char *job_edit_obstacle(struct ui_request *req, struct job_view *view)
{
	struct pending_text pending;

	return load_held(req, false, view, &pending) ? nullptr : why_not_held(req, view);
}

void job_check_post(struct ui_request *req)
{
	struct job_view view;
	struct pending_text pending;

	if (!load_form(req, &view))
		return;
	if (load_held(req, false, &view, &pending)) {
		const struct proposal edit = proposal_read(req, &view);

		proposal_put_verdict(req, &view, &edit);
	} else {
		request_put(req, "taken", why_not_held(req, &view));
	}
	request_fragment(req, HTTP_OK, "checked");
}

static void run_script(struct ui_request *req, const char *sql)
{
	struct err err;

	if (!req->failed && pg_script(req->pg, sql, &err) != ST_OK)
		request_fail(req, &err);
}

/* Returns the new revision's number. Otherwise it returns NULL, and sets *refusal unless the job is
 * no longer held. */
static const char *store(struct ui_request *req, struct job_view *view, const struct proposal *edit,
			 const char **refusal)
{
	const struct text_change change = {.cause = KEPT_BY_edit,
					   .actor = str_c(req->reviewer),
					   .text = edit->text,
					   .override = proposal_override_json(req, edit)};
	struct pending_text pending;
	struct decision_refusal why;
	int64_t job_no;
	struct err err;

	if (!load_held(req, true, view, &pending))
		return nullptr;

	struct kept *kept = revision_plan_change(req->a, &pending.current, pending.is_held, &change,
						 pending.login, &why);

	if (!kept) {
		*refusal = translate_name(req, "refusals", why.reason.p);
		return nullptr;
	}
	const int rank = settings_topic_rank(req->ui->setup.settings, pending.row.topic);
	const enum status status =
		pending_text_store(req->a, req->pg, &pending, kept, rank, &job_no, &err);

	if (status == ST_OK)
		return arena_int(req->a, job_no).p;
	if (status == ST_INVALID)
		*refusal = translate_error(req, err.code, err.text);
	else
		request_fail(req, &err);
	return nullptr;
}

/* Returns the revision that the same form has already made, or NULL. */
static const char *find_saved(struct ui_request *req, const struct job_view *view,
			      const struct proposal *edit)
{
	const struct json *found =
		request_query(req, SQL(ui_job_next_edit), view->job_no, req->reviewer);
	struct job_view next;

	return found && job_view_load_revision(req, json_str(found).p, &next) &&
			       str_eq(answer_body(&next.text), answer_body(&edit->text))
		       ? next.job_no
		       : nullptr;
}

const char *job_edit(struct ui_request *req, job_show_fn *show,
		     const char *(*also)(struct ui_request *))
{
	const bool is_check = proposal_is_check(req);
	const char *refusal = nullptr, *saved = nullptr;
	struct job_view view;
	struct pending_text pending;

	if (!load_form(req, &view))
		return nullptr;

	const bool was_held = load_held(req, false, &view, &pending);
	const struct proposal edit = proposal_read(req, &view);

	if (was_held && !is_check && !str_eq(answer_body(&edit.text), answer_body(&view.text)))
		refusal = proposal_refusal(req, &edit);
	else if (was_held && !is_check && also)
		refusal = tr(req, "Nothing was saved, because you have not changed the output.",
			     nullptr);
	else if (was_held && !is_check)
		return view.job_no;
	if (was_held && !is_check && !refusal) {
		run_script(req, SQL(begin));
		saved = store(req, &view, &edit, &refusal);
		if (saved && also && (refusal = also(req)))
			saved = nullptr;
		run_script(req, saved ? SQL(commit) : SQL(rollback));
	}
	if (refusal || (was_held && is_check)) {
		request_put(req, "notice", refusal);
		proposal_put_verdict(req, &view, &edit);
		show(req, refusal ? HTTP_UNPROCESSABLE : HTTP_OK, view.job_no, &edit.text);
	} else if (!saved && !(saved = find_saved(req, &view, &edit))) {
		request_put(req, "notice",
			    join_sentences(req, tr(req, "Your edit was not saved.", nullptr),
					   why_not_held(req, &view)));
		request_put_typed(req);
		show(req, HTTP_CONFLICT, view.job_no, nullptr);
	}
	return saved;
}

void job_edit_post(struct ui_request *req)
{
	const char *saved = job_edit(req, job_show, nullptr);

	if (saved)
		request_redirect(req, request_link(req, "/job", "no", saved));
}
