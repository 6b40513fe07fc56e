/*
 * ui/output_values.c - lays out a typed output as labeled values with their remarks, and its form.
 */
#include "layout.h"

#include "base/json/readable.h"
#include "core/job/output.h"
#include "form.h"
#include "items.h"

/* A path repeats the keys of all ancestors, so a longer one stays out of the page if it can. */
enum { PATH_BYTES_MAX = 300 };

/* Adds a note, unless the last one says the same there. */
static void add_note(struct notes *all, struct note note)
{
	const struct note last = all->n ? all->note[all->n - 1] : (struct note){0};

	if (note.node &&
	    !(last.node == note.node && last.no == note.no && str_eq(last.message, note.message)))
		all->note[all->n++] = note;
}

/* Returns a note for each remark. If @text is in a form, the failures and unconfirmed figures in
 * its @checks take the place of the draft's. */
static struct notes find_notes(const struct layout *l, const struct answer *text,
			       const struct failed_checks *checks)
{
	const struct json_node *root = values_root(text), *own = values_root(&l->view->text);
	const int n_failed = checks ? checks->n : 0, n_figure = checks ? checks->figures.n : 0;
	struct notes all = {arena_array(l->req->a, struct note,
					l->n_flag + n_failed * CHECK_SPANS_MAX + n_figure),
			    0};

	for (const struct flag *flag = l->flag; flag < l->flag + l->n_flag; flag++) {
		const struct remark *r = flag->remark;
		const struct json_node *node = json_node_at(own, flag->span.at);

		if (r->issue || !checks)
			add_note(&all,
				 (struct note){root == own ? node : values_counterpart(node, root),
					       r->no, remark_tone(r),
					       r->failed ? r->failed->sentence[l->req->language]
							 : str_c(nullptr),
					       r->issue});
	}
	for (int i = 0; i < n_failed; i++) {
		const struct failed_check *failed = &checks->failed[i];
		struct note note = {job_view_failed_value(l->req->a, root, failed), .tone = "bad",
				    .message = failed->sentence[l->req->language]};

		add_note(&all, note);
		for (int k = 1; k < failed->n_span; k++) {
			note.node = json_node_at(root, failed->span[k].at);
			add_note(&all, note);
		}
	}
	for (int i = 0; i < n_figure; i++) {
		const struct draft_figure *figure = &checks->figures.figure[i];
		const char *words = arena_str(l->req->a, span_text(text->text, figure->span)).p;

		if (!figure->needs_confirmation)
			continue;
		const char *message =
			figure->is_misplaced
				? tr(l->req, "Confirm {figure}, which is not on the cited page.",
				     "figure", words, nullptr)
				: tr(l->req, "Confirm {figure}, which is not in the job’s data.",
				     "figure", words, nullptr);

		add_note(&all, (struct note){json_node_at(root, figure->span.at), .tone = "warn",
					     .message = str_c(message)});
	}
	return all;
}

void job_view_put_form(struct ui_request *req, const struct job_view *view,
		       const struct json *issues, const struct answer *text,
		       struct failed_checks checks)
{
	struct layout l = {.req = req, .view = view};

	if (json_size(issues))
		remarks_find(&l, job_view_check(req, view), issues);
	form_put(req, req->data, view, text, find_notes(&l, text, &checks));
}

/* The part of a container or an empty string is never shown, but its pins and omissions are. */
static void put_pins_only(struct layout *l, struct template_data *out)
{
	struct template_data *runs = template_add_list(out, "runs");

	runs_put_pins(l, template_add_object(runs, nullptr), span_end(l->part) - 1);
	runs_put_omissions(l, runs, span_end(l->part));
}

static void put_value(struct layout *l, struct template_data *out, struct notes notes,
		      const struct json_node *node)
{
	const int i = (int)(node - l->tree.root);
	const bool is_quoted = json_needs_quotes(l->req->a, node);
	const bool is_markdown = l->view->profile->format == OUTPUT_MARKDOWN && !is_quoted &&
				 l->tree.described[i].role == VALUE_PROSE;
	const bool has_passage = items_at(l->view, node).nodes.quote == node;
	struct template_data *value = template_add_item(out, "values");

	l->has_items |= has_passage;
	runs_begin_part(l, i);
	template_add_text(value, "field",
			  has_passage || node->path.n <= PATH_BYTES_MAX ? node->path : STR_OF(""));
	template_add_text(value, "label", values_label(&l->tree, node));
	template_add_bool(value, "is_root", !node->parent);
	template_add_bool(value, "is_item", node->parent && !node->key.p);
	template_add_bool(value, "is_group", node->n_child > 0);
	template_add_bool(value, "has_passage", has_passage);
	values_put_notes(value, notes, node, 1);
	template_add_chars(value, "placeholder", values_placeholder(l->req, node));
	template_add_bool(value, "is_quoted", is_quoted);
	if (!node->text.n || node->kind == JSON_NULL)
		put_pins_only(l, value);
	else if (!is_markdown || !runs_put_markdown(l, value, (struct frame){.before.n = 0}))
		runs_put(l, value, node->span);
	JSON_FOR_CHILDREN(child, node)
		put_value(l, out, notes, child);
	if (node->n_child)
		template_add_bool(template_add_item(out, "values"), "is_end", true);
}

/* A template can print any value, so the members that have one are shown again, as released. */
static void put_templated(const struct layout *l, struct template_data *out)
{
	const struct profile *profile = l->view->profile;
	struct ui_request *req = l->req;
	const struct answer output = output_render(req->a, profile, &l->view->job, &l->view->text);

	for (int i = 0; i < profile->n_template; i++) {
		const struct str key = profile->template[i].field;
		const struct json_node *member = json_node_get(values_root(&output), key);

		if (!member)
			continue;

		struct template_data *item = template_add_item(out, "templated");

		template_add_chars(item, "label", job_view_label(req, l->view, key));
		template_add_text(item, "rendered", member->text);
	}
}

void output_values_put(struct layout *l, struct template_data *out, struct failed_checks checks,
		       bool has_form)
{
	const struct job_view *view = l->view;
	const struct answer text = l->tree.root ? view->text : form_blank(l->req, view->profile);

	if (l->tree.root)
		put_value(l, out, find_notes(l, &text, nullptr), l->tree.root);
	if (l->tree.root && view->profile->n_template)
		put_templated(l, out);
	if (!has_form)
		form_put(l->req, out, view, &text, find_notes(l, &text, &checks));
}
