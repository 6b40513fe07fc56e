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
static bool put_recipient(struct ui_request *req, struct template_data *out,
			  const struct job_view *view)
{
	if (format_is_document(view->profile))
		return false;

	const struct str own = job_view_variable(view, VARIABLE_EMAIL);
	const struct str to =
		view->profile->send ? email_recipients(req->a, view->profile, &view->job) : own;
	const struct str name =
		!to.p || str_eq(to, own) ? job_view_variable(view, VARIABLE_NAME) : str_c(nullptr);

	template_add_text(out, "to_name", name);
	template_add_text(out, "to_email", to);
	template_add_bool(out, "has_recipient", to.p || name.p);
	return to.p || name.p;
}

static void put_departures(struct layout *l, struct template_data *out, const struct answer *known)
{
	struct template_data *departures = template_add_object(out, "departures");

	l->departures = departures_find(l->req->a, l->view, &l->figures, known);
	template_add_bool(departures, "is_from_standard", known == l->view->job.standard_text);
	template_add_bool(departures, "is_rewritten", l->departures.is_rewritten);
	template_add_int(departures, "n_marked", l->departures.n);
}

void job_view_put_output(struct ui_request *req, const struct job_view *view,
			 struct failed_checks checks, const struct json *findings,
			 const struct answer *known, const struct answer *typed)
{
	struct layout l = {.req = req, .view = view, .figures = checks.figures};
	int n_part;
	const struct str *name = profile_output_parts(view->profile, &n_part);
	struct template_data *output = template_add_object(req->data, "output");
	struct template_data *parts = template_add_list(output, "parts");

	if (view->profile->schema && view->text.text.p)
		l.tree = values_describe(req, view->profile, values_root(&view->text));
	remarks_find(&l, checks, json_get(findings, "open"));
	runs_find_passages(&l, findings);
	if (known && known->text.p && view->text.text.p)
		put_departures(&l, output, known);
	template_add_bool(output, "is_standard",
			  str_is(member_str(json_get(view->row, "written"), "code"), "used"));
	bool has_header = put_recipient(req, output, view);

	template_add_bool(output, "has_text", view->text.text.p != nullptr);
	template_add_bool(output, "is_edited",
			  job_view_is_edited(view) || (view->job.kept && view->job.kept->edit_no));
	template_add_bool(output, "is_long", is_long(view));
	for (int i = 0, written = 0; !view->profile->schema && i < n_part; i++)
		has_header |=
			profile_fixes(view->profile, name[i])
				? runs_put_fixed_part(&l, parts, name[i])
				: runs_put_part(&l, parts, written++, typed ? typed : &view->text);
	if (view->profile->schema)
		output_values_put(&l, output, checks, typed != nullptr);
	template_add_bool(output, "has_header", has_header);
	template_add_bool(output, "has_remarks", l.n_remark > 0);
	template_add_int(output, "n_remarks", l.n_remark);
	template_add_bool(output, "has_several_remarks", l.n_remark > 1);
	remarks_put(&l, output);
	template_add_bool(output, "has_links", sources_put(l.sources, output) > 0 || l.has_items);
	runs_put_figures(&l, output);
}
