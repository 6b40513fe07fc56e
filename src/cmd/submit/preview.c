/*
 * cmd/submit/preview.c - collects what `submit --preview` prints about one CSV file: its languages,
 * missing columns, example rows and invalid rows. The web UI shows this before a batch starts, and
 * words each error by its code.
 */
#include "submit.h"

#include "cmd/shared/columns.h"
#include "job/output.h"
#include "job/variables.h"

enum { EXAMPLES_MAX = 20, EXAMPLE_COLUMNS_MAX = 250, INVALID_MAX = 10000, LANGUAGES_MAX = 20 };
enum { SHORT_SHA_DIGITS = 7, CELL_BYTES_MAX = 200, LIST_BYTES_MAX = 32 << 20 };

/* A JSON array without its brackets. */
struct list {
	struct buf text;
	struct json_out out;
	int n;
};

struct preview {
	struct arena *arena;
	const struct columns *columns; /* NULL: the whole file is rejected */
	struct str error, error_code;  /* the reason for that */
	struct str version;	       /* of the profile, abbreviated */
	struct list missing, examples, invalid;
	struct str language[LANGUAGES_MAX];
	int n_language;
	bool has_rows_without_id;
};

static void list_init(struct list *list)
{
	*list = (struct list){.text = BUF(LIST_BYTES_MAX), .out.buf = &list->text};
}

struct preview *preview_new(struct arena *a)
{
	struct preview *p = arena_array(a, struct preview, 1);

	p->arena = a;
	list_init(&p->missing);
	list_init(&p->examples);
	list_init(&p->invalid);
	return p;
}

void preview_header(struct preview *p, const struct jobfile *jobs, const struct profile *profile)
{
	p->columns = jobfile_header(jobs);
	p->version = str_cut(arena_hex(p->arena, profile->sha, SHA_BYTES), SHORT_SHA_DIGITS);
	for (int i = 0; p->columns && i < profile->n_variable; i++) {
		const struct declaration *declared = &profile->variable[i];
		bool is_missing = !declared->value.is_optional && !declared->is_implied;

		for (int k = 0; k < p->columns->n_target; k++)
			is_missing &=
				!variable_is_under(p->columns->target[k].name, declared->name);
		if (is_missing)
			json_put_str(&p->missing.out, NULL, declared->name);
	}
}

static struct str cell_of(const struct preview *p, const struct target *column)
{
	return str_cut(p->columns->field[column->field], CELL_BYTES_MAX);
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
	return false;
}

static void put_variable(struct json_out *o, const struct job_line *line, struct str name)
{
	const struct declaration *list, *declared = declarations_find(line->profile, name, &list);
	const struct job_variable *value = variables_find(&line->job, name, -1);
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
		     value ? str_cut(value->typed.value, CELL_BYTES_MAX) : str_c(NULL));
}

void preview_valid(struct preview *p, int64_t row_no, const struct job_line *line)
{
	const struct str language = line->job.spec.language_code;
	struct json_out *o = &p->examples.out;

	p->has_rows_without_id |= line->is_id_made;
	if (language.p && p->n_language < LANGUAGES_MAX &&
	    !str_row(language, p->language, p->n_language))
		p->language[p->n_language++] = arena_str(p->arena, language);
	if (!p->columns || p->examples.n++ >= EXAMPLES_MAX)
		return;
	json_open(o, NULL, '{');
	json_put_int(o, "row", row_no);
	json_put_str(o, "language", language);
	json_open(o, "columns", '[');
	for (int i = 0; i < p->columns->n_target && i < EXAMPLE_COLUMNS_MAX; i++) {
		const struct target *column = &p->columns->target[i];
		const bool is_typed =
			str_is(column->name, "id") || str_is(column->name, "language");

		json_open(o, NULL, '{');
		json_put_str(o, "column", str_cut(column->name, CELL_BYTES_MAX));
		json_put_str(o, "cell", cell_of(p, column));
		if (column->is_member)
			json_put_str(o, "type", is_typed ? column->name : STR_OF("field"));
		else
			put_variable(o, line, column->name);
		json_close(o, '}');
	}
	json_close(o, ']');
	json_close(o, '}');
}

/* ---- invalid rows ---- */

/* The place of an error about one column is a member of the job, or "variables.NAME". */
static void put_problem(struct preview *p, struct json_out *o, const struct err *why)
{
	static const char variables[] = "variables.";
	struct str name = err_place(why);

	json_put_str(o, "code", str_c(*why->code ? why->code : NULL));
	json_put_str(o, "problem", str_c(name.n ? err_problem(why) : why->text));
	if (!name.n)
		return;
	if (str_starts(name, variables))
		name = str_sub(name, strlen(variables), name.n);
	json_put_str(o, "column", name);
	for (int i = 0; i < p->columns->n_target; i++) {
		if (variable_is_named(p->columns->target[i].name, name)) {
			json_put_str(o, "cell", cell_of(p, &p->columns->target[i]));
			return;
		}
	}
}

void preview_invalid(struct preview *p, int64_t row_no, const struct err *why,
		     int64_t same_id_row_no)
{
	struct json_out *o = &p->invalid.out;

	if (!p->columns) {
		p->error = arena_printf(p->arena, "line %lld: %s", (long long)row_no,
					err_problem(why));
		if (*why->code)
			p->error_code = arena_str(p->arena, str_c(why->code));
		return;
	}
	if (p->invalid.n++ >= INVALID_MAX)
		return;
	json_open(o, NULL, '{');
	json_put_int(o, "row", row_no);
	if (same_id_row_no) {
		json_put_str(o, "column", STR_OF("id"));
		json_put_int(o, "same_id_row", same_id_row_no);
	} else {
		put_problem(p, o, why);
	}
	json_close(o, '}');
}

/* ---- the result ---- */

static void put_list(struct json_out *o, const char *key, const struct list *list)
{
	json_open(o, key, '[');
	buf_str(o->buf, buf_view(&list->text));
	json_close(o, ']');
}

void preview_put(const struct preview *p, struct json_out *o)
{
	json_put_str(o, "profile_version", p->version);
	json_put_str(o, "file_error", p->error);
	json_put_str(o, "file_error_code", p->error_code);
	json_put_strs(o, "languages", p->language, p->n_language);
	json_put_bool(o, "has_rows_without_id", p->has_rows_without_id);
	put_list(o, "missing_columns", &p->missing);
	put_list(o, "examples", &p->examples);
	put_list(o, "invalid_rows", &p->invalid);
}

void preview_release(struct preview *p)
{
	buf_release(&p->missing.text);
	buf_release(&p->examples.text);
	buf_release(&p->invalid.text);
}
