/*
 * ui/output.c - lays out an output: its recipient, its fields inside their templates or its values,
 * and its remarks, sources and figures.
 */
#include "layout.h"

#include "core/job/email.h"
#include "core/job/kept.h"
#include "core/loop/format.h"

enum { LONG_BYTES = 2500, LONG_LINES = 20, LONG_VALUES = 40 };

/* Whether the text is likely to be higher than a screen. Markdown has many short lines. */
static bool is_long(const struct job_view *view)
{
	return view->text.text.n > LONG_BYTES || view->text.n_field > LONG_VALUES ||
	       (view->profile->format == OUTPUT_MARKDOWN &&
		str_count(view->text.text, '\n') > LONG_LINES);
}

/* Returns whether there is one. With `send`, the email may go to others than the job's customer. */
static bool put_recipient(struct ui_request *req, const struct job_view *view)
{
	if (format_is_document(view->profile))
		return false;

	const struct str own = job_view_variable(view, VARIABLE_EMAIL);
	const struct str to =
		view->profile->send ? email_recipients(req->a, view->profile, &view->job) : own;
	const struct str name =
		!to.p || str_eq(to, own) ? job_view_variable(view, VARIABLE_NAME) : str_c(nullptr);

	json_put_str(&req->data, "to_name", name);
	json_put_str(&req->data, "to_email", to);
	json_put_bool(&req->data, "has_recipient", to.p || name.p);
	return to.p || name.p;
}

static void put_departures(struct layout *l, const struct answer *known)
{
	struct json_out *out = &l->req->data;

	l->departures = departures_find(l->req->a, l->view, &l->figures, known);
	json_open(out, "departures", '{');
	json_put_bool(out, "is_from_standard", known == l->view->job.standard_text);
	json_put_bool(out, "is_rewritten", l->departures.is_rewritten);
	json_put_int(out, "n_marked", l->departures.n);
	json_close(out, '}');
}

void job_view_put_output(struct ui_request *req, const struct job_view *view,
			 struct failed_checks checks, const struct json *findings,
			 const struct answer *known, const struct answer *typed)
{
	struct layout l = {.req = req, .view = view, .figures = checks.figures};
	int n_part;
	const struct str *name = profile_output_parts(view->profile, &n_part);

	if (view->profile->schema && view->text.text.p)
		l.tree = values_describe(req, view->profile, values_root(&view->text));
	remarks_find(&l, checks, json_get(findings, "open"));
	runs_find_passages(&l, findings);
	json_open(&req->data, "output", '{');
	if (known && known->text.p && view->text.text.p)
		put_departures(&l, known);
	json_put_bool(&req->data, "is_standard",
		      str_is(member_str(json_get(view->row, "written"), "code"), "used"));
	bool has_header = put_recipient(req, view);

	json_put_bool(&req->data, "has_text", view->text.text.p != nullptr);
	json_put_bool(&req->data, "is_edited",
		      job_view_is_edited(view) || (view->job.kept && view->job.kept->edit_no));
	json_put_bool(&req->data, "is_long", is_long(view));
	json_open(&req->data, "parts", '[');
	for (int i = 0, written = 0; !view->profile->schema && i < n_part; i++)
		has_header |= profile_fixes(view->profile, name[i])
				      ? runs_put_fixed_part(&l, name[i])
				      : runs_put_part(&l, written++, typed ? typed : &view->text);
	json_close(&req->data, ']');
	if (view->profile->schema)
		output_values_put(&l, checks, typed != nullptr);
	json_put_bool(&req->data, "has_header", has_header);
	json_put_bool(&req->data, "has_remarks", l.n_remark > 0);
	json_put_int(&req->data, "n_remarks", l.n_remark);
	json_put_bool(&req->data, "has_several_remarks", l.n_remark > 1);
	remarks_put(&l);
	json_put_bool(&req->data, "has_links", sources_put(l.sources) > 0 || l.has_items);
	runs_put_figures(&l);
	json_close(&req->data, '}');
}
