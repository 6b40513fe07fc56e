/*
 * ui/pages/job.c - the job page: a job's output, the sources of its figures and its audit trail.
 *
 * It renders the same history as `draftmill show`. Its other queries share that snapshot, so the
 * badge vouches for exactly the rows that the page shows.
 */
#include "job.h"

#include "email.h"
#include "io/db/snapshot.h"
#include "tools/export/output_file.h"
#include "tools/history/job_history.h"
#include "ui/download.h"
#include "ui/earlier.h"
#include "ui/long_sources.h"
#include "ui/pages.h"
#include "ui/passages.h"
#include "ui/stakes.h"

enum { RECORD_BYTES_MAX = 256 << 20 }; /* as for `draftmill show` */

/* request_fail() unless @status is ST_OK. Returns whether it is. */
static bool succeeds(struct ui_request *req, enum status status, const struct err *err)
{
	if (status != ST_OK)
		request_fail(req, err);
	return status == ST_OK;
}

static void respond_not_found(struct ui_request *req)
{
	request_error_page(req, HTTP_NOT_FOUND, tr(req, "There is no such job.", nullptr));
}

/* Adds the data of editor.html and editing.html. */
static void put_editor(struct ui_request *req, const char *job_no, const struct answer *typed)
{
	request_put(req, "edit_path", "/job/edit");
	request_put(req, "check_path", "/job/check");
	request_put(req, "here", request_link(req, "/job", "no", job_no));
	template_add_bool(req->data, "editing", typed != nullptr);
	template_add_bool(req->data, "is_held", true);
}

/* The figures are those that were stored, which a newer version might not find again. Returns
 * the format of the job's drafts. */
static enum text_form put_output(struct ui_request *req, const char *job_no,
				 const struct json *page, const struct json *timeline,
				 const struct answer *typed)
{
	const struct json *figures = json_get(page, "figures");
	struct draft_figure *figure = arena_array(req->a, struct draft_figure, json_size(figures));
	const struct json **figure_row =
		arena_array(req->a, const struct json *, json_size(figures));
	struct failed_checks stored = {.figures.figure = figure};
	struct job_view view;

	if (member_bool(page, "is_unchecked") ? !job_view_load_revision(req, job_no, &view)
					      : !job_view_load(req, job_no, &view))
		return TEXT_PLAIN;
	if (member_bool(page, "may_edit"))
		put_editor(req, job_no, typed);
	else if (typed) /* it has stopped being held during this request */
		request_put_typed(req);
	for (size_t i = 0; i < json_size(figures); i++) {
		const struct json *row = json_item(figures, i);
		const struct span span = {member_int(row, "at"), member_int(row, "length")};

		if (span.at < 0 || span.n <= 0 || span_end(span) > (int64_t)view.text.text.n)
			continue;
		figure_row[stored.figures.n] = row;
		figure[stored.figures.n++] = (struct draft_figure){
			.span = span,
			.source = member_str(row, "source"),
			.formula = member_str(row, "formula"),
			.has_failed = str_is(member_str(row, "origin"), "failed")};
	}
	view.figure_row = figure_row;
	request_put(req, "stakes_cause", stakes_cause(req, &view));
	email_put_preview_link(req, &view, request_link(req, "/job", "no", job_no));
	job_view_put_request(req, &view);
	job_view_put_output(req, &view, stored, timeline, nullptr, typed);
	template_add_bool(req->data, "has_tools", view.profile->n_tool > 0);
	return passages_form_of(view.profile);
}

static void put_unfinished_variables(struct ui_request *req, const struct json *variables)
{
	const int n = (int)json_size(variables);
	struct shown_variable *shown = arena_array(req->a, struct shown_variable, n);

	for (int i = 0; i < n; i++) {
		const struct json *one = json_item(variables, (size_t)i);

		shown[i] = (struct shown_variable){
			member_str(one, "name"), member_str(one, "value"),
			member_bool(one, "private"), member_str(one, "formula")};
	}
	if (n)
		job_view_put_variables(req, nullptr, shown, n);
}

static void put_doubts(struct ui_request *req, const char *job_no, const struct json *record)
{
	struct job_view view;

	if (json_size(json_get(record, "doubts")) && job_view_load_revision(req, job_no, &view))
		earlier_put_doubts(req, &view, true);
}

static void put_long_sources(struct ui_request *req, const char *job_no, const struct json *page)
{
	struct job_view view;

	if (json_size(json_get(page, "sources")) && job_view_load_revision(req, job_no, &view) &&
	    sources_are_long(&view.job.spec))
		long_sources_put(req, &view);
}

static void put_entry(struct ui_request *req, enum text_form format, const struct json *entry,
		      struct job_bodies *bodies)
{
	const struct str text = member_str(entry, "text");
	const struct str stop_reason = member_str(entry, "stop_reason");
	const struct json *marks = json_get(entry, "marks");
	struct template_data *item = template_add_item(req->data, "timeline");

	template_add_json(item, "entry", entry);
	job_bodies_put(item, bodies, entry);
	template_add_bool(item, "has_marks", json_size(marks) > 0);
	template_add_bool(item, "has_remarks", json_size(json_get(entry, "remarks")) > 0);
	if (stop_reason.p)
		template_add_chars(item, "explanation", translate_stop_reason(req, stop_reason));
	if (text.p) {
		passages_put_changes(req, item, "changes", format, member_str(entry, "before"),
				     text);
		passages_put_marks(req, item, "excerpt", format, text, marks, true);
		passages_put_marks(req, item, "whole", format, text, marks, false);
	}
}

/* A page's record has no calls, because their bodies can take many megabytes. */
static const char *const left_out[] = {"calls", nullptr};

static struct str record_text(struct ui_request *req, const struct json *record)
{
	struct buf text = BUF(PAGE_BYTES_MAX);
	struct json_out out = {.buf = &text};

	json_open(&out, nullptr, '{');
	json_put_members(&out, record, left_out);
	json_close(&out, '}');
	return arena_take(req->a, &text);
}

/* Errors are those of pg_query(), and then nothing has been added. */
static enum status put_history(struct ui_request *req, const char *job_no,
			       const struct job_history *history, const struct answer *typed,
			       struct err *err)
{
	const struct json *record = history->record, *email = json_get(record, "email");
	const struct str text = record_text(req, record);
	struct json *page;
	const enum status status =
		query_json(req->pg, SQL(ui_job_page), QUERY_PARAMS(job_no, text.p), &page, err);

	if (status != ST_OK)
		return status;
	template_add_members(template_add_object(req->data, "record"), record, left_out);
	template_add_members(req->data, history->all,
			     (const char *[]){"record", "timeline", nullptr});
	request_put_json(req, "page", page);
	if (json_kind(email) == JSON_OBJECT)
		request_put_json(req, "sending",
				 request_query(req, SQL(ui_job_email), job_no,
					       request_json_text(req, email).p));

	const enum text_form format = put_output(req, job_no, page, history->timeline, typed);
	struct job_bodies bodies = job_bodies_begin(req, json_get(record, "calls"));

	put_doubts(req, job_no, record);
	put_long_sources(req, job_no, page);
	put_unfinished_variables(req, json_get(page, "unfinished_variables"));
	for (size_t i = 0; i < json_size(history->timeline); i++)
		put_entry(req, format, json_item(history->timeline, i), &bodies);
	json_free(page);
	return ST_OK;
}

static void put_verification(struct ui_request *req, const struct json *verified)
{
	const struct json *errors = json_get(verified, "errors");
	const int64_t step_no =
		json_size(errors) ? member_int(json_item(errors, 0), "step_no") : ROW_NULL;

	request_put_json(req, "verified", verified);
	request_put(req, "failed_step", step_no == ROW_NULL ? nullptr : format_count(req, step_no));
}

/* A tampered row may keep the record from loading. The page then shows only the errors. */
void job_show(struct ui_request *req, int http_status, const char *job_no,
	      const struct answer *typed)
{
	struct job_history_options options = {.has_bodies = true, .omits_readings = true};
	struct job_history history;
	struct err err;

	if (!str_to_int(str_c(job_no), 1, INT64_MAX, &options.job_no)) {
		respond_not_found(req);
		return;
	}
	if (req->failed)
		return;

	enum status status = job_history_read(req->a, req->pg, &options, &history, &err);
	const bool is_altered = member_int(history.verification, "n_errors") > 0;
	const char *id = member_str(json_get(history.record, "job"), "id").p;

	if (history.record)
		status = put_history(req, job_no, &history, typed, &err);
	if (status != ST_INVALID || !is_altered)
		succeeds(req, status, &err);
	succeeds(req, snapshot_end(req->pg, &err), &err);
	put_verification(req, history.verification);
	if (!is_altered && !history.record)
		respond_not_found(req);
	else
		request_page(req, http_status, "job",
			     id ? id : tr(req, "Job {no}", "no", job_no, nullptr));
	job_history_release(&history);
}

static void job_get(struct ui_request *req)
{
	job_show(req, HTTP_OK, request_field(req, "no"), nullptr);
}

static void respond_with_record(struct ui_request *req, const struct json *record)
{
	struct buf text = BUF(RECORD_BYTES_MAX);

	json_print(record, &text);
	if (text.full)
		request_fail_too_large(req, "the job is too large; read v_call");
	req->exchange->status = HTTP_OK;
	req->exchange->type = "application/json";
	req->exchange->body = arena_take(req->a, &text);
}

static void download_get(struct ui_request *req)
{
	const char *job_no = request_field(req, "no");
	struct job_history_options options = {.has_bodies = true};
	struct job_history history = {0};
	struct err err;

	if (str_to_int(str_c(job_no), 1, INT64_MAX, &options.job_no)) {
		succeeds(req, job_history_read(req->a, req->pg, &options, &history, &err), &err);
		succeeds(req, snapshot_end(req->pg, &err), &err);
	}
	if (history.record) {
		download_log(req, member_str(json_get(history.record, "job"), "batch").p, job_no);
		respond_with_record(req, history.record);
	} else {
		respond_not_found(req);
	}
	job_history_release(&history);
}

/* Like `export --dir`, this has only outputs that are released, intact and not withdrawn. */
static void file_get(struct ui_request *req)
{
	const char *job_no = request_number(req, "no", INT64_MAX);
	const struct json *output = job_no ? request_query(req, SQL(export_file), job_no) : nullptr;

	if (!output) {
		request_error_page(req, HTTP_NOT_FOUND,
				   tr(req, "This job has no output to download.", nullptr));
		return;
	}
	const struct output_file file =
		output_file_of(req->a, output, str_is(str_c(request_field(req, "format")), "html"));

	download_log(req, member_str(output, "batch").p, job_no);
	req->exchange->status = HTTP_OK;
	req->exchange->type = file.media_type;
	req->exchange->file_name = file.name;
	req->exchange->body = file.content;
}

static void withdraw_post(struct ui_request *req)
{
	const char *job_no = request_number(req, "no", INT64_MAX);
	const char *note = request_field(req, "note"), *refusal = nullptr;
	struct str found = {nullptr, 0};

	if (!job_no) {
		request_bad_form(req);
		return;
	}
	if (!str_trim(str_c(note)).n) {
		refusal =
			tr(req, "Give a reason for the withdrawal. Nothing was changed.", nullptr);
	} else {
		const struct json *result = request_try(req, &refusal, SQL(withdraw_output), job_no,
							req->reviewer, note);

		found = result ? json_str(result) : found;
	}
	if (str_is(found, "held") || str_is(found, "released") || str_is(found, "canceled")) {
		request_redirect(req, request_link(req, "/job", "no", job_no));
		return;
	}
	request_put(req, "notice",
		    found.p ? translate_name(req, "not_withdrawn", found.p) : refusal);
	request_put_typed(req);
	job_show(req, found.p ? HTTP_CONFLICT : HTTP_BAD_REQUEST, job_no, nullptr);
}

static void retry_post(struct ui_request *req)
{
	const char *job_no = request_number(req, "no", INT64_MAX);

	if (!job_no) {
		request_bad_form(req);
		return;
	}
	const char *refusal = email_retry(req, nullptr, job_no);

	request_put(req, "notice", refusal);
	if (refusal)
		job_show(req, HTTP_CONFLICT, job_no, nullptr);
	else
		request_redirect(req, request_link(req, "/job", "no", job_no));
}

const struct page job_page = {
	.section = &jobs_page,
	.route = {{"GET", "/job", job_get, FOR_OPERATORS},
		  {"GET", "/job.json", download_get, FOR_OPERATORS},
		  {"GET", "/job/output", file_get, FOR_OPERATORS},
		  {"POST", "/job/edit", job_edit_post, FOR_OPERATORS},
		  {"POST", "/job/check", job_check_post, FOR_OPERATORS},
		  {"POST", "/job/retry", retry_post, FOR_OPERATORS},
		  {"POST", "/withdraw", withdraw_post, FOR_OPERATORS}},
};
