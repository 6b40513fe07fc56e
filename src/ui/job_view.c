/*
 * ui/job_view.c - loads a finished job, with its profile version and draft, from the audit trail.
 */
#include "job_view.h"

#include "base/os/log.h"
#include "base/text/text.h"
#include "core/job/kept.h"
#include "core/job/output.h"
#include "core/job/selection.h"
#include "core/job/variables.h"
#include "core/record/decision.h"
#include "format.h"
#include "io/config/profile.h"
#include "long_sources.h"
#include "rendering.h"

static struct answer read_text(struct ui_request *req, const struct job_view *view, struct str body,
			       const struct json *spans)
{
	if (view->profile->schema && body.p)
		return answer_of_json(req->a, view->profile->schema, body);

	struct field *field = arena_array(req->a, struct field, view->profile->n_field);

	for (int i = 0; i < view->profile->n_field; i++) {
		const struct str name = view->profile->field[i];
		const struct json *span = json_get(spans, name.p);

		field[i].name = name;
		if (json_size(span) == 2) {
			field[i].at = json_int(json_item(span, 0));
			field[i].n = json_int(json_item(span, 1));
		}
	}
	return (struct answer){.text = body, .field = field, .n_field = view->profile->n_field};
}

static bool read_row(struct ui_request *req, const char *job_no, const struct json *row,
		     struct job_view *out)
{
	const struct json *stored = json_get(row, "to_load");
	struct err err;

	*out = (struct job_view){.job_no = job_no, .row = row};
	if (!member_str(stored, "payload").p)
		return false;
	out->profile =
		profile_read(req->a, member_str(row, "version"), &(struct diagnostics){.n = 0});
	if (!out->profile || !query_load_job(req->a, stored, out->profile, &out->job, &err)) {
		log_error("ui_job_unreadable", L_STR("job_no", job_no),
			  L_STR("hint", "run the same version of draftmill as the workers"));
		return false;
	}
	out->text = read_text(req, out, member_str(row, "body"), json_get(row, "spans"));
	out->draft = read_text(req, out,
			       member_str(row, job_view_is_edited(out) ? "edited_body" : "body"),
			       json_get(row, "draft_spans"));
	out->draft.calculations = calculations_of_draft(req->a, member_str(row, "draft_checks"),
							member_str(row, "draft_figures"));
	if (!out->text.text.p && kept_has_text(&out->job) && !member_bool(row, "is_review"))
		out->text = out->draft = kept_text(req->a, out->job.kept, out->profile);
	return true;
}

bool job_view_load(struct ui_request *req, const char *job_no, struct job_view *out)
{
	return read_row(req, job_no, request_query(req, SQL(ui_job), job_no), out);
}

bool job_view_load_revision(struct ui_request *req, const char *job_no, struct job_view *out)
{
	return read_row(req, job_no, request_query(req, SQL(ui_revision), job_no), out);
}

struct span job_view_part(const struct answer *text, int i)
{
	if (text->n_field == 0)
		return (struct span){.n = (int64_t)text->text.n};
	return (struct span){.at = text->field[i].at, .n = text->field[i].n};
}

static const char *profile_label(const struct ui_request *req, const struct job_view *view,
				 struct str name)
{
	const struct name_label *label =
		str_row(name, view->profile->label, view->profile->n_label);

	return label ? label->text[req->language].p : nullptr;
}

const char *job_view_label(struct ui_request *req, const struct job_view *view, struct str name)
{
	const char *own = profile_label(req, view, name);

	return own ? own : format_words(req, str_c(translate_name(req, "parts", name.p))).p;
}

const struct json_node *job_view_failed_value(struct arena *a, const struct json_node *root,
					      const struct failed_check *failed)
{
	if (failed->n_span)
		return json_node_at(root, failed->span->at);

	const struct path_matches matches = path_matches_of(a, root, failed->check->field);

	return matches.n ? matches.item->node : root;
}

static const char *label_of_failure(struct ui_request *req, const struct job_view *view,
				    const struct json_node *root, const struct failed_check *failed)
{
	if (!root)
		return failed->check->field.p ? job_view_label(req, view, failed->check->field)
					      : nullptr;
	if (failed->check == &schema_check) /* its sentence has the path */
		return nullptr;

	const struct value_tree tree = values_describe(req, view->profile, root);
	const struct json_node *node = job_view_failed_value(req->a, root, failed);

	return node->parent ? arena_str(req->a, values_place(&tree, node)).p : nullptr;
}

const char *job_view_check_message(struct ui_request *req, const struct job_view *view,
				   const struct answer *text, const struct failed_check *failed)
{
	const char *label = label_of_failure(req, view, values_root(text), failed);

	return arena_printf(req->a, "%s%s%.*s", label ? label : "", label ? ": " : "",
			    STR_ARG(failed->sentence[req->language]))
		.p;
}

struct failed_checks job_view_list_violations(struct ui_request *req, const struct job_view *view,
					      const struct answer *text,
					      struct failed_checks checks)
{
	const struct json_node *root = values_root(text);

	if (!root || !checks.n)
		return checks;

	const struct schema_violations all =
		schema_violations_of(req->a, view->profile->schema, root);
	struct failed_check *failed = arena_array(req->a, struct failed_check, all.n + checks.n);
	int n = 0;

	for (const struct schema_violation *one = all.violation; n < all.n; one++, n++) {
		failed[n] =
			(struct failed_check){&schema_check, true, .span = &one->span, .n_span = 1};
		for (enum language language = 0; language < N_LANGUAGES; language++)
			failed[n].sentence[language] = catalog_text(req->a, language, one->message);
	}
	for (int i = 0; i < checks.n; i++)
		if (checks.failed[i].check->type != schema_check.type)
			failed[n++] = checks.failed[i];
	checks.failed = failed;
	checks.n = n;
	return checks;
}

enum text_form job_view_format_of(const struct json *row)
{
	if (member_bool(row, "is_typed"))
		return TEXT_TYPED;
	return member_bool(row, "is_markdown") ? TEXT_MARKDOWN : TEXT_PLAIN;
}

/* SQL cannot tell where the words are in the flat text of a typed one. */
void job_view_put_matches(struct ui_request *req, struct template_data *out, const struct json *row)
{
	const struct str body = member_str(row, "body");
	const struct json *marks = json_get(row, "marks");

	if (member_bool(row, "is_typed"))
		marks = request_query(req, SQL(ui_matches_spans),
				      answer_of_json(req->a, nullptr, body).text.p,
				      member_str(row, "pattern").p);
	passages_put_marks(req, out, "excerpt", job_view_format_of(row), body, marks, true);
}

static struct str plain_opening(struct arena *a, const struct json *row)
{
	const struct str text = member_str(row, "opening");

	return str_trim(text.n && member_bool(row, "is_markdown") ? rendering_plain(a, text)
								  : text);
}

static struct str first_line(struct str text)
{
	struct str line = text;

	str_part(&text, "\n", &line);
	return str_trim(line);
}

static struct str shortened(struct arena *a, struct str text, int n_characters)
{
	size_t at = 0;

	while (n_characters-- > 0 && at < text.n)
		text_next(text, &at);
	return at < text.n ? arena_printf(a, "%.*s…", (int)at, text.p) : text;
}

const char *job_view_caption(struct ui_request *req, const char *job_no)
{
	enum { LINE_CHARACTERS_MAX = 60 };
	const struct json *row = request_query(req, SQL(ui_job_caption), job_no);
	const struct str who = member_str(row, "who");
	const struct str line =
		shortened(req->a, first_line(plain_opening(req->a, row)), LINE_CHARACTERS_MAX);

	if (!who.n && !line.n)
		return job_no;
	return arena_printf(req->a, "%.*s%s%.*s", STR_ARG(who), who.n && line.n ? " · " : "",
			    STR_ARG(line))
		.p;
}

struct str job_view_variable(const struct job_view *view, enum variable_type type)
{
	for (int i = 0; i < view->job.n_variable; i++)
		if (view->job.variable[i].typed.type == type)
			return view->job.variable[i].typed.value;
	return str_c(nullptr);
}

bool job_view_is_subject(struct str field)
{
	return str_is(field, "subject") || str_is(field, "title");
}

bool job_view_is_edited(const struct job_view *view)
{
	return str_is(member_str(view->row, "verdict"), "edit");
}

bool job_view_is_serious(const struct job_view *view, const struct json *issue)
{
	return member_int(issue, "severity") >= view->profile->severity_threshold ||
	       json_size(json_get(issue, "objections")) > 0;
}

struct failed_checks job_view_check(struct ui_request *req, const struct job_view *view)
{
	if (!view->text.text.p)
		return (struct failed_checks){.n = 0};
	if (!job_view_is_edited(view))
		return job_view_list_violations(
			req, view, &view->draft,
			failed_checks_of(req->a, view->profile, &view->job, &view->draft));

	const struct json *override = json_get(view->row, "override");
	struct failed_checks checks =
		failed_checks_of_edit(req->a, view->profile, &view->job, &view->draft, &view->text);

	for (size_t i = 0; i < json_size(override); i++)
		checks.figures.is_confirmed |=
			str_is(json_str(json_item(override, i)), CONFIRMED_FIGURES);
	return job_view_list_violations(req, view, &view->text, checks);
}

static struct str find_subject(struct arena *a, const struct job_view *view)
{
	int n;
	const struct str *name = profile_output_parts(view->profile, &n);
	const struct json_node *root = values_root(&view->text);

	for (int i = 0; root && i < root->size; i++)
		if (root[i].kind == JSON_STRING && job_view_is_subject(root[i].path))
			return root[i].text;
	for (int i = 0; view->text.text.p && i < n; i++)
		if (job_view_is_subject(name[i]))
			return profile_fixes(view->profile, name[i])
				       ? output_frame(a, view->profile, &view->job, name[i]).after
				       : answer_part(&view->text, name[i]);
	return str_c(nullptr);
}

void job_view_put_heading(struct ui_request *req, struct template_data *out, const struct json *row)
{
	enum { CHARACTERS_MAX = 200 };
	struct job_view view;
	struct str rest = plain_opening(req->a, row), heading = member_str(row, "subject");

	if (member_bool(row, "lacks_fixed_subject") &&
	    job_view_load(req, member_str(row, "no").p, &view)) {
		heading = find_subject(req->a, &view);
	} else {
		const struct str line = first_line(rest);

		if (!heading.p)
			heading = line;
		if (str_eq(heading, line))
			rest = str_trim(str_sub(rest, line.n, rest.n));
	}
	template_add_text(out, "heading", shortened(req->a, heading, CHARACTERS_MAX));
	template_add_text(out, "beginning", shortened(req->a, rest, CHARACTERS_MAX));
}

enum { WORD_BYTES_MAX = 20 }; /* a longer value may wrap in its cell */

static struct str label_of(struct ui_request *req, const struct job_view *view, struct str name)
{
	const char *label = view ? profile_label(req, view, name) : nullptr;

	return label ? str_c(label) : format_words(req, name);
}

/* The parts of a name such as "invoices[0].total". `list` is absent if it names no item. */
struct list_path {
	struct str list, member;
	int64_t item;
};

static struct list_path list_path_of(struct str name)
{
	struct list_path path = {.item = 0};
	struct str index;

	if (!str_has(name, "]") || !str_part(&name, "[", &path.list) ||
	    !str_part(&name, "]", &index) || !str_to_int(index, 0, INT32_MAX, &path.item))
		return (struct list_path){.item = 0};
	path.member = str_sub(name, str_starts(name, "."), name.n);
	return path;
}

struct str job_view_variable_label(struct ui_request *req, const struct job_view *view,
				   struct str name)
{
	const struct list_path path = list_path_of(name);

	if (!path.list.p)
		return name.n ? label_of(req, view, name) : name;
	return arena_printf(req->a, "%.*s #%lld%s%.*s", STR_ARG(label_of(req, view, path.list)),
			    (long long)path.item + 1, path.member.n ? ", " : "",
			    STR_ARG(label_of(req, view, path.member)));
}

/* The public or the private values of one list. */
struct list_table {
	const struct shown_variable *value[JOB_VARIABLES_MAX];
	struct list_path path[JOB_VARIABLES_MAX];
	int column_of[JOB_VARIABLES_MAX];
	struct str column[JOB_VARIABLES_MAX];
	int n_value, n_column;
};

static void add_to_table(struct list_table *t, const struct shown_variable *variable)
{
	const struct list_path path = list_path_of(variable->name);
	int column = 0;

	while (column < t->n_column && !str_eq(t->column[column], path.member))
		column++;
	if (column == t->n_column)
		t->column[t->n_column++] = path.member;
	t->value[t->n_value] = variable;
	t->path[t->n_value] = path;
	t->column_of[t->n_value++] = column;
}

/* Adds the row of the item that value @first belongs to, and returns the next item's first. */
static int put_item(struct template_data *out, const struct list_table *t, int first)
{
	int end = first;
	struct template_data *item = template_add_item(out, "items");

	while (end < t->n_value && t->path[end].item == t->path[first].item)
		end++;
	template_add_int(item, "no", t->path[first].item + 1);
	for (int column = 0; column < t->n_column; column++) {
		int i = first;

		while (i < end && t->column_of[i] != column)
			i++;
		const struct str value = i < end ? t->value[i]->value : str_c(nullptr);
		struct template_data *cell = template_add_item(item, "cells");

		template_add_text(cell, "value", value);
		template_add_bool(cell, "is_word",
				  value.n <= WORD_BYTES_MAX && !str_has(value, " "));
	}
	return end;
}

static void put_table(struct ui_request *req, const struct job_view *view,
		      const struct list_table *t)
{
	struct template_data *table = template_add_item(req->data, "lists");
	struct template_data *columns = template_add_list(table, "columns");

	template_add_text(table, "label", label_of(req, view, t->path[0].list));
	template_add_bool(table, "is_private", t->value[0]->is_private);
	for (int i = 0; i < t->n_column && (t->n_column > 1 || t->column[0].n); i++)
		template_add_text(columns, nullptr, label_of(req, view, t->column[i]));
	for (int i = 0; i < t->n_value;)
		i = put_item(table, t, i);
}

static void put_lists(struct ui_request *req, const struct job_view *view,
		      const struct shown_variable *variable, int n)
{
	bool *is_done = arena_array(req->a, bool, n);
	struct list_table *t = arena_array(req->a, struct list_table, 1);

	for (int first = 0; first < n; first++) {
		const struct str list = list_path_of(variable[first].name).list;

		if (!list.p || is_done[first])
			continue;
		t->n_value = t->n_column = 0;
		for (int i = first; i < n && t->n_value < JOB_VARIABLES_MAX; i++) {
			const struct str own = list_path_of(variable[i].name).list;

			if (!own.p || !str_eq(own, list) ||
			    variable[i].is_private != variable[first].is_private)
				continue;
			is_done[i] = true;
			add_to_table(t, &variable[i]);
		}
		put_table(req, view, t);
	}
}

void job_view_put_variables(struct ui_request *req, const struct job_view *view,
			    const struct shown_variable *variable, int n)
{
	int n_private = 0;

	for (int i = 0; i < n; i++) {
		n_private += variable[i].is_private;
		if (list_path_of(variable[i].name).list.p)
			continue;

		struct template_data *item = template_add_item(req->data, "variables");

		template_add_text(item, "label", label_of(req, view, variable[i].name));
		template_add_text(item, "value", variable[i].value);
		template_add_bool(item, "is_private", variable[i].is_private);
		template_add_text(item, "formula", variable[i].formula);
	}
	put_lists(req, view, variable, n);
	template_add_bool(req->data, "has_variables", n > n_private);
	template_add_bool(req->data, "has_private_variables", n_private > 0);
}

/* If a variable kept the job from the standard text, moves it to the front. Adds its value as
 * `deciding_value`, unless it is private. */
static void promote_deciding_variable(struct ui_request *req, const struct job_view *view,
				      struct shown_variable *shown, int n)
{
	const struct json *written = json_get(view->row, "written");
	const struct str code = member_str(written, "code");

	if (!str_is(code, "condition") && !str_is(code, "value"))
		return;
	for (int i = 0; i < n; i++) {
		const struct shown_variable one = shown[i];

		if (!str_eq(one.name, member_str(written, "name")) || list_path_of(one.name).list.p)
			continue;
		memmove(shown + 1, shown, (size_t)i * sizeof(*shown));
		shown[0] = one;
		if (!one.is_private)
			template_add_text(req->data, "deciding_value", one.value);
	}
}

void job_view_put_request(struct ui_request *req, const struct job_view *view)
{
	const struct job *job = &view->job;
	struct shown_variable *shown = arena_array(req->a, struct shown_variable, job->n_variable);
	int n_shown = 0;

	req->is_markdown = view->profile->format == OUTPUT_MARKDOWN;
	template_add_text(req->data, "job_id", job->id);
	template_add_text(req->data, "customer", job_view_variable(view, VARIABLE_NAME));
	template_add_text(req->data, "subject", find_subject(req->a, view));
	request_put(req, "job_no", view->job_no);
	request_put_form_id(req);
	template_add_text(req->data, "task", job->spec.task);
	template_add_text(req->data, "text_lang",
			  job->spec.language_code.p ? job->spec.language_code : str_c("en"));
	/* An implied currency or zone is left out, because the formatted values show it. */
	for (int i = 0; i < job->n_variable; i++) {
		const struct job_variable *one = &job->variable[i];

		if (!variable_is_implied(one))
			shown[n_shown++] = (struct shown_variable){
				one->typed.name, one->typed.value, variable_is_private(one),
				variable_formula(one)};
	}
	promote_deciding_variable(req, view, shown, n_shown);
	job_view_put_variables(req, view, shown, n_shown);
}

void job_view_put_context(struct ui_request *req, const struct job_view *view)
{
	enum { SHORT_SOURCE_BYTES = 2000 };
	const struct job_spec *spec = &view->job.spec;
	struct template_data *constraints = template_add_list(req->data, "constraints");

	template_add_bool(req->data, "has_constraints",
			  view->profile->n_constraint + spec->n_constraint > 0);
	for (int i = 0; i < view->profile->n_constraint; i++) {
		const struct str text = localized_text(&view->profile->constraint[i], spec->locale);

		if (text.p)
			template_add_text(constraints, nullptr, text);
	}
	for (int i = 0; i < spec->n_constraint; i++)
		template_add_text(constraints, nullptr, spec->constraint[i]);
	if (sources_are_long(spec)) {
		long_sources_put(req, view);
		return;
	}
	for (int i = 0; i < spec->n_source; i++) {
		struct template_data *item = template_add_item(req->data, "sources");

		template_add_text(item, "id", spec->sources[i].id);
		template_add_text(item, "title", spec->sources[i].title);
		template_add_text(item, "text", spec->sources[i].text);
		template_add_bool(item, "is_short", spec->sources[i].text.n < SHORT_SOURCE_BYTES);
	}
}
