/*
 * batch/submit/preview.c - collects what `submit --preview` prints about one file: its languages,
 * missing columns, example rows, one standard email, and the first rows of each count. The web UI
 * shows this before a batch starts, and words each error by its code.
 */
#include "preview.h"

#include "base/format/csv.h"
#include "core/job/content.h"
#include "core/job/email.h"
#include "core/job/output.h"
#include "core/job/standard.h"
#include "core/job/values.h"
#include "core/job/variables.h"
#include "list.h"
#include "lookup.h"

enum { EXAMPLES_MAX = 20, EXAMPLE_COLUMNS_MAX = 250, INVALID_MAX = 10000, LANGUAGES_MAX = 20 };
enum { SHORT_SHA_DIGITS = 7, CELL_BYTES_MAX = 200 };

struct preview {
	struct arena *arena;
	const struct profile *profile;
	const struct jobfile_line *line; /* the current one */
	bool is_refusal;		 /* it rejects the whole file */
	bool has_seen_columns;
	struct str error, error_code; /* why the file is rejected */
	int64_t title_rows, footer_no;
	struct str summary_rows;
	struct str workbook; /* see describe_workbook() */
	struct json_out *missing, *examples, *invalid, *email, *listed;
	int64_t n_examples, n_invalid, n_emails; /* including those that are left out */
	struct item last;			 /* of those listed */
	struct buf *csv;			 /* may be NULL */
	struct str language[LANGUAGES_MAX];
	int n_language;
	bool has_rows_without_id;
};

struct preview *preview_new(struct run *run)
{
	struct preview *p = arena_alloc(run->arena, sizeof(*p));

	*p = (struct preview){.arena = run->arena,
			      .profile = run->profile,
			      .missing = list_new(run, '['),
			      .examples = list_new(run, '['),
			      .invalid = list_new(run, '['),
			      .email = list_new(run, '['),
			      .listed = list_new(run, '['),
			      .csv = run->options->lists_rows ? run_buf(run) : nullptr};
	return p;
}

/* Columns that are matched by name may lack a variable. Those of an `input` reject the file. */
static void find_missing(struct preview *p, const struct input *input)
{
	for (int i = 0; i < p->profile->n_variable; i++) {
		const struct declaration *declared = &p->profile->variable[i];
		bool is_missing = !declared->value.is_optional && !declared->value.formula.p;

		for (int k = 0; k < input->n_binding; k++)
			is_missing &= !variable_is_under(input->binding[k].name, declared->name);
		if (is_missing)
			json_put_str(p->missing, nullptr, declared->name);
	}
}

/* Returns JSON with all that the upload page needs to ask about the sheet and its hidden rows. */
static struct str describe_workbook(struct arena *a, const struct layout *layout)
{
	struct buf text = BUF(MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, nullptr, '{');
	json_put_str(&o, "sheet", layout->sheet);
	json_put_strs(&o, "sheets", layout->choice, layout->n_choice);
	json_put_int(&o, "n_hidden", layout->n_hidden);
	json_close(&o, '}');
	if (text.full)
		buf_clear(&text);
	return arena_take(a, &text);
}

void preview_line(struct preview *p, enum jobfile_result got, const struct jobfile_line *line)
{
	p->line = line;
	p->is_refusal = got == JOBFILE_REFUSED;
	p->title_rows += line->title_rows;
	p->footer_no = line->footer_no ? line->footer_no : p->footer_no;
	if (line->summary_rows.p)
		p->summary_rows = arena_str(p->arena, line->summary_rows);
	if (line->layout && line->layout->format == FORMAT_WORKBOOK)
		p->workbook = describe_workbook(p->arena, line->layout);
	if (line->input && !p->has_seen_columns)
		find_missing(p, line->input);
	p->has_seen_columns |= line->input != nullptr;
}

struct cell_search {
	struct str name, text;
};

static void match_leaf(void *owner, struct str name, struct str text)
{
	struct cell_search *search = owner;

	if (!search->text.p && variable_is_under(name, search->name))
		search->text = text;
}

/* Returns, in @a, the first value that the current line has for a member or a variable. */
static struct str cell_of(const struct preview *p, struct arena *a, struct str name,
			  bool is_variable)
{
	struct cell_search search = {
		.name = str_is(name, "sources") && !is_variable ? STR_OF("sources.text") : name};
	struct json *message = nullptr;

	if (p->line->text.p && json_read_exact(p->line->text, &message, nullptr) == JSON_OK)
		content_leaves(a, is_variable ? json_get(message, "variables") : message,
			       match_leaf, &search);
	json_free(message);
	return search.text.p ? str_cut(search.text, CELL_BYTES_MAX) : STR_OF("");
}

/* ---- valid rows ---- */

static const char *implied_type(const struct profile *profile, struct str name)
{
	for (int i = 0; i < profile->n_variable; i++)
		if (str_eq(profile->variable[i].value.zone_from, name))
			return "zone";
	return "currency";
}

static bool is_in_template(const struct job_line *line, const struct job_variable *value)
{
	const struct profile *profile = line->profile;

	for (int i = 0; value && i < profile->n_template; i++)
		if (template_prints(
			    output_template(profile, &line->job, profile->template[i].field),
			    &line->job, value))
			return true;
	return value && email_uses(profile, value->typed.name);
}

static void put_variable(struct json_out *o, const struct job_line *line, struct str name)
{
	const struct declaration *list, *declared = declarations_find(line->profile, name, &list);
	const struct job_variable *value = variables_find(&line->job, name, list ? 0 : -1);
	const char *type = line->profile->n_variable ? "ignored" : "string";

	if (declared && declared->is_implied)
		type = implied_type(line->profile, declared->name);
	else if (declared)
		type = declared->n_member ? "list" : variable_type_names[declared->value.type];
	json_put_str(o, "type", str_c(type));
	json_put_bool(o, "private",
		      declared && declared->value.is_private && !declared->is_implied);
	json_put_bool(o, "in_template", is_in_template(line, value));
	json_put_str(o, "formatted",
		     value ? str_cut(value->typed.value, CELL_BYTES_MAX) : str_c(nullptr));
}

/* Whether a variable reads the column of a member, such as the id. It is then listed only once. */
static bool is_read_by_variable(const struct input *input, const struct binding *member)
{
	for (int i = 0; i < input->n_binding; i++)
		if (input->binding[i].kind != BINDING_MEMBER &&
		    str_eq(input->binding[i].from, member->from))
			return true;
	return false;
}

static void put_column(struct preview *p, struct json_out *o, const struct job_line *line,
		       const struct binding *b)
{
	const bool is_typed = str_is(b->name, "id") || str_is(b->name, "language");
	const struct input *input = p->line->input;
	struct arena *a = arena_new();
	bool is_id = false; /* which may have several columns */

	for (const struct binding *m = input->binding; m < input->binding + input->n_binding; m++)
		is_id |= m->kind == BINDING_MEMBER && str_is(m->name, "id") &&
			 str_eq(m->from, b->from);
	json_open(o, nullptr, '{');
	json_put_str(o, "column", str_cut(b->from, CELL_BYTES_MAX));
	json_put_str(o, "cell", cell_of(p, a, b->name, b->kind != BINDING_MEMBER));
	if (b->kind == BINDING_MEMBER)
		json_put_str(o, "type", is_typed ? b->name : STR_OF("field"));
	else
		put_variable(o, line, b->name);
	json_put_bool(o, "is_also_id", is_id && b->kind != BINDING_MEMBER);
	json_put_bool(o, "is_item", b->kind == BINDING_ITEM);
	json_close(o, '}');
	arena_free(a);
}

void preview_valid(struct preview *p, const struct job_line *line)
{
	const struct str language = line->job.spec.language_code;
	const struct input *input = p->line->input;
	struct json_out *o = p->examples;

	p->has_rows_without_id |= line->is_id_made;
	if (language.p && p->n_language < LANGUAGES_MAX &&
	    !str_row(language, p->language, p->n_language))
		p->language[p->n_language++] = arena_str(p->arena, language);
	if (!input || p->n_examples++ >= EXAMPLES_MAX)
		return;
	json_open(o, nullptr, '{');
	json_put_int(o, "row", p->line->row_no);
	json_put_int(o, "rows", p->line->n_rows);
	json_put_str(o, "language", language);
	json_open(o, "columns", '[');
	for (int i = 0; i < input->n_binding && i < EXAMPLE_COLUMNS_MAX; i++) {
		const struct binding *b = &input->binding[i];

		if (b->kind == BINDING_MEMBER && is_read_by_variable(input, b))
			continue;
		if (b->kind != BINDING_ITEM || !b->declaration->is_implied) /* it is listed once */
			put_column(p, o, line, b);
	}
	json_close(o, ']');
	json_close(o, '}');
}

void preview_kind(struct preview *p, const struct kinds *kinds, const struct item *item,
		  const struct job_line *line)
{
	const bool is_standard = standard_is_used(&line->job);

	preview_list(p, is_standard ? "standard" : "model",
		     is_standard ? kinds->n_standard : kinds->n_model, item);
	if (!is_standard || item->plan.action != ACTION_write || p->n_emails++)
		return;
	const struct answer output =
		output_render(p->arena, line->profile, &line->job, line->job.standard_text);
	struct email email = {.text = answer_readable(p->arena, &output)};
	struct json_out *o = p->email;

	if (line->profile->send &&
	    !email_compose(p->arena, line->profile, &line->job, &output, &email, &(struct err){0}))
		return;
	json_open(o, nullptr, '{');
	json_put_str(o, "id", line->job.id);
	json_put_str(o, "from_name", email.from_name);
	json_put_str(o, "from_address", email.from_address);
	json_put_strs(o, "to", email.to, email.n_to);
	json_put_str(o, "subject", email.subject);
	json_put_str(o, "text", email.text);
	json_put_str(o, "format", str_c(output_format_names[line->profile->format]));
	json_put_str(o, "language", line->job.spec.language_code);
	json_close(o, '}');
}

void preview_list(struct preview *p, const char *count, int64_t n, const struct item *item)
{
	struct json_out *o = p->listed;

	p->last = *item;
	if (p->csv) {
		buf_printf(p->csv, "\r\n%s,%.0lld", count, (long long)item->row.row_no);
		csv_put_cell(p->csv, str_c(item->row.id), false);
		csv_put_cell(p->csv, str_c(item->row.name), false);
		csv_put_cell(p->csv, str_c(item->row.detail), false);
	}
	if (n > PREVIEW_LISTED_MAX)
		return;
	json_open(o, nullptr, '{');
	json_put_str(o, "count", str_c(count));
	json_put_int(o, "row", item->row.row_no);
	json_put_str(o, "id", str_c(item->row.id));
	json_put_str(o, "name", str_c(item->row.name));
	json_put_str(o, "detail", str_c(item->row.detail));
	json_put_optional(o, "own_id", str_c(item->plan.own_id));
	json_put_optional(o, "job_batch", str_c(item->plan.job_batch));
	json_put_bool(o, "is_filtered",
		      item->row.kind == KIND_filtered || strstr(count, "filtered"));
	json_put_bool(o, "needs_again",
		      item->plan.needs_again || item_needs_again_id(item) ||
			      (item->plan.own_id && item->plan.action == ACTION_skip));
	json_put_bool(o, "ends_list", n == PREVIEW_LISTED_MAX);
	json_close(o, '}');
}

/* ---- invalid rows ---- */

static void put_problem(struct preview *p, struct json_out *o, const struct err *why)
{
	bool is_variable;
	const struct str name = lookup_place(why, &is_variable);

	json_put_str(o, "code", str_c(*why->code ? why->code : nullptr));
	json_put_str(o, "problem", str_c(name.n ? err_problem(why) : why->text));
	if (!name.n)
		return;

	const struct binding *b = lookup_binding(p->line->input, name, is_variable);
	struct arena *a = arena_new();

	json_put_str(o, "column", b ? b->from : name);
	if (b || !is_variable || !p->line->input)
		json_put_str(o, "cell", cell_of(p, a, name, is_variable));
	arena_free(a);
}

static void note_refusal(struct preview *p, const struct err *why)
{
	if (strcmp(why->code, "missing_column") == 0)
		json_put_str(p->missing, nullptr, err_place(why));
	if (p->error.p)
		return;
	p->error = p->line->row_no ? arena_printf(p->arena, "row %lld: %s",
						  (long long)p->line->row_no, err_problem(why))
				   : arena_str(p->arena, str_c(err_problem(why)));
	if (*why->code)
		p->error_code = arena_str(p->arena, str_c(why->code));
}

void preview_invalid(struct preview *p, const struct err *why, int64_t same_id_row_no)
{
	const struct binding *id = lookup_binding(p->line->input, STR_OF("id"), false);
	struct json_out *o = p->invalid;

	if (p->is_refusal) {
		note_refusal(p, why);
		return;
	}
	if (p->n_invalid++ >= INVALID_MAX)
		return;
	json_open(o, nullptr, '{');
	json_put_int(o, "row", p->line->row_no);
	json_put_str(o, "id", str_c(p->last.row.id));
	json_put_str(o, "name", str_c(p->last.row.name));
	if (same_id_row_no) {
		json_put_str(o, "column", id ? id->from : STR_OF("id"));
		json_put_int(o, "same_id_row", same_id_row_no);
	} else {
		put_problem(p, o, why);
	}
	json_close(o, '}');
}

/* ---- the result ---- */

void preview_put(const struct preview *p, struct json_out *o)
{
	json_put_str(o, "profile_version",
		     str_cut(arena_hex(p->arena, p->profile->sha, SHA_BYTES), SHORT_SHA_DIGITS));
	json_put_bool(o, "profile_holds", p->profile->hold);
	json_put_int(o, "title_rows", p->title_rows);
	json_put_int(o, "footer_row", p->footer_no);
	json_put_optional(o, "summary_rows", p->summary_rows);
	if (p->workbook.n)
		json_put_raw(o, "workbook", p->workbook);
	json_put_str(o, "file_error", p->error);
	json_put_str(o, "file_error_code", p->error_code);
	json_put_strs(o, "languages", p->language, p->n_language);
	json_put_bool(o, "has_rows_without_id", p->has_rows_without_id);
	json_put_raw(o, "missing_columns", str_c(list_end(p->missing)));
	json_put_raw(o, "examples", str_c(list_end(p->examples)));
	json_put_raw(o, "invalid_rows", str_c(list_end(p->invalid)));
	json_put_raw(o, "standard_email", str_c(list_end(p->email)));
	json_put_raw(o, "listed", str_c(list_end(p->listed)));
}

struct str preview_rows(const struct preview *p)
{
	if (!p->csv)
		return str_c(nullptr);
	return arena_printf(p->arena, "count,row,id,name,detail%s\r\n", buf_view(p->csv).p);
}
