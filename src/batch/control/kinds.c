/*
 * batch/control/kinds.c - counts the rows of each kind, and warns about the standard text.
 *
 * Most exports have columns that no letter needs, such as a customer number. So an ignored value is
 * worth a warning only if it sets rows apart: some rows lack it, it is prose that differs between
 * rows, or it differs from what nearly all rows have. A negative amount is worth one too, because
 * a text that asks for payment is wrong for a credit.
 */
#include "batch/control/kinds.h"

#include "core/job/email.h"
#include "core/job/standard.h"
#include "core/job/variables.h"
#include "core/loop/history.h"

enum { VALUES_MAX = 8, FINDINGS_MAX = 500, EXAMPLE_BYTES_MAX = 80 };
enum { USUAL_PERCENT = 80, PROSE_SPACES = 3 };

struct example {
	struct str text;
	int64_t row_no, n; /* its first row, and how often it occurs */
};

/* The rows that have one problem, or one ignored value. */
struct finding {
	struct str code, name;
	int64_t n_rows, n_values;
	int64_t last_row;		  /* as n_standard + n_model, so that a list counts once */
	struct example value[VALUES_MAX]; /* the first distinct ones */
	int n_value;
	struct finding *next;
};

/* Counts the current row, and returns its finding. NULL: there are too many. */
static struct finding *count_row(struct kinds *k, struct str code, struct str name)
{
	struct finding **at = &k->findings;

	for (int n = 0; *at && !(str_eq((*at)->code, code) && str_eq((*at)->name, name)); n++) {
		if (n == FINDINGS_MAX)
			return nullptr;
		at = &(*at)->next;
	}
	if (!*at) {
		*at = arena_array(k->arena, struct finding, 1);
		(*at)->code = arena_str(k->arena, code);
		(*at)->name = arena_str(k->arena, name);
	}
	(*at)->n_rows += (*at)->last_row != k->n_standard + k->n_model;
	(*at)->last_row = k->n_standard + k->n_model;
	return *at;
}

static void count_value(struct kinds *k, struct finding *f, struct str text, int64_t row_no)
{
	int i = 0;

	while (i < f->n_value && !str_eq(f->value[i].text, text))
		i++;
	f->n_values++;
	if (i == VALUES_MAX)
		return;
	if (i == f->n_value)
		f->value[f->n_value++] = (struct example){arena_str(k->arena, text), row_no, 0};
	f->value[i].n++;
}

/* ---- rows that get the standard text ---- */

static void add_value(struct kinds *k, const char *code, struct str name, struct str text,
		      int64_t row_no)
{
	struct finding *f = count_row(k, str_c(code), name);

	if (f)
		count_value(k, f, text, row_no);
}

static bool is_tested(const struct standard_text *standard, const struct job_variable *v)
{
	for (int i = 0; i < standard->n_when; i++)
		if (variable_is_under(v->typed.name, standard->when[i].variable))
			return true;
	return false;
}

/* In a list, a negative amount is usually a discount. */
static bool is_credit(const struct job_variable *v)
{
	return v->typed.type == VARIABLE_MONEY && v->item < 0 && str_starts(v->typed.exact, "-");
}

static bool is_printed(const struct job_line *line, const struct job_variable *v)
{
	const struct profile *profile = line->profile;
	const struct job *job = &line->job;
	int n;
	const struct str *field = profile_parts(profile, &n);
	bool is_found = email_uses(profile, v->typed.name);

	for (int i = 0; i < n; i++)
		is_found |= template_prints(standard_template(profile, job, field[i]), job, v);
	for (int i = 0; i < profile->n_template; i++)
		is_found |= template_prints(
			output_template(profile, job, profile->template[i].field), job, v);
	return is_found;
}

/* Turns "items[1].price" into "items.price". */
static struct str without_index(struct arena *a, struct str name)
{
	struct str list, index;

	if (!str_has(name, "]") || !str_part(&name, "[", &list) || !str_part(&name, "]", &index))
		return name;
	return arena_printf(a, "%.*s%.*s", STR_ARG(list), (int)name.n, name.n ? name.p : "");
}

static void add_standard(struct kinds *k, struct arena *a, const struct job_line *line,
			 int64_t row_no)
{
	const struct job *job = &line->job;

	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable;
	     v++) {
		if (variable_is_private(v) || !v->typed.value.n ||
		    is_tested(line->profile->standard, v))
			continue;
		if (!is_printed(line, v))
			add_value(k, "ignored", without_index(a, v->typed.name), v->typed.value,
				  row_no);
		else if (is_credit(v))
			add_value(k, "negative", v->typed.name, v->typed.value, row_no);
	}
	if (job->spec.task.p && !line->profile->task.p)
		add_value(k, "ignored", STR_OF("task"), job->spec.task, row_no);
	if (job->spec.n_source)
		add_value(k, "ignored", STR_OF("sources"), job->spec.sources[0].text, row_no);
}

/* ---- rows that a model writes ---- */

static struct str why_check_fails(struct arena *a, const struct job_line *line, struct str name)
{
	const struct history history = {.arena = a, .profile = line->profile, .job = &line->job};
	struct draft draft = draft_of_answer(line->job.standard_text);

	history_check_draft(&history, &draft);
	for (int i = 0; i < draft.n_result; i++)
		if (str_eq(draft.result[i].check->name, name) && draft.result[i].detail.p)
			return draft.result[i].detail;
	return STR_OF("a figure in the standard text is not supported by the row's data");
}

static void add_model(struct kinds *k, struct arena *a, const struct job_line *line, int64_t row_no)
{
	struct str name = line->job.standard, code;

	if (!str_part(&name, ":", &code) || str_is(code, "condition"))
		return;
	if (str_is(code, "language"))
		name = job_spec_language_code(&line->job.spec);

	struct finding *f = count_row(k, code, name.p ? name : STR_OF(""));

	if (f && !f->n_value)
		count_value(k, f,
			    str_is(code, "check") ? why_check_fails(a, line, name) : STR_OF(""),
			    row_no);
}

void kinds_add(struct kinds *k, const struct job_line *line, int64_t row_no)
{
	const bool is_standard = standard_is_used(&line->job);

	k->n_standard += is_standard;
	k->n_model += !is_standard;
	if (!line->job.standard.p)
		return;

	struct arena *scratch = arena_new();

	k->has_standard = true;
	(is_standard ? add_standard : add_model)(k, scratch, line, row_no);
	arena_free(scratch);
}

/* ---- the result ---- */

static bool is_prose(struct str text)
{
	int n_spaces = 0;

	for (size_t i = 0; i < text.n; i++)
		n_spaces += text.p[i] == ' ';
	return n_spaces >= PROSE_SPACES || text.n > EXAMPLE_BYTES_MAX / 2;
}

struct warning {
	struct str code, usual;
	int64_t n_rows; /* 0: the finding needs no warning */
	const struct example *example;
};

static struct warning warning_of(const struct kinds *k, const struct finding *f)
{
	const struct warning all = {f->code, .n_rows = f->n_rows, .example = f->value};
	const struct example *usual = f->value;

	if (!str_is(f->code, "ignored") || f->n_rows < k->n_standard)
		return all;
	for (int i = 0; i < f->n_value; i++)
		usual = f->value[i].n > usual->n ? &f->value[i] : usual;
	if (f->n_values == f->n_rows && 100 * usual->n >= USUAL_PERCENT * f->n_rows)
		return (struct warning){STR_OF("unusual"), usual->text, f->n_rows - usual->n,
					&f->value[usual == f->value]};
	for (int i = 0; i < f->n_value && f->n_value > 1; i++)
		if (is_prose(f->value[i].text))
			return all;
	return (struct warning){.n_rows = 0};
}

static struct str shortened(struct arena *a, struct str text)
{
	if (text.n <= EXAMPLE_BYTES_MAX)
		return text;
	return arena_printf(a, "%.*s...", STR_ARG(str_cut(text, EXAMPLE_BYTES_MAX)));
}

struct str kinds_json(const struct kinds *k)
{
	struct buf text = BUF(TERMINAL_BYTES_MAX);
	struct json_out o = {.buf = &text};

	if (!k->has_standard)
		return str_c(nullptr);
	json_open(&o, nullptr, '{');
	json_put_int(&o, "standard", k->n_standard);
	json_put_int(&o, "model", k->n_model);
	json_open(&o, "warnings", '[');
	for (const struct finding *f = k->findings; f; f = f->next) {
		const struct warning w = warning_of(k, f);

		if (!w.n_rows)
			continue;
		json_open(&o, nullptr, '{');
		json_put_str(&o, "code", w.code);
		json_put_str(&o, "name", f->name);
		json_put_int(&o, "rows", w.n_rows);
		json_put_int(&o, "row", w.example->row_no);
		json_put_str(&o, "detail",
			     str_is(w.code, "check") ? w.example->text
						     : shortened(k->arena, w.example->text));
		json_put_optional(&o, "usual", shortened(k->arena, w.usual));
		json_close(&o, '}');
	}
	json_close(&o, ']');
	json_open(&o, "unused", '[');
	for (const struct finding *f = k->findings; f; f = f->next)
		if (!warning_of(k, f).n_rows)
			json_put_str(&o, nullptr, f->name);
	json_close(&o, ']');
	json_close(&o, '}');
	return arena_take(k->arena, &text);
}

void kinds_put_counts(int64_t n_standard, int64_t n_model, struct terminal *term)
{
	buf_number(&term->text, n_standard);
	terminal_printf(term, " %s the standard text, and a model writes ",
			n_standard == 1 ? "row gets" : "rows get");
	buf_number(&term->text, n_model);
	terminal_printf(term, ".\n");
}

#define IF_IT_MATTERS "\n  If that matters, test it in standard_text.when, or print it.\n"

static const char *template_of(const struct json *warning)
{
	static const char *const members[] = {"task", "sources", nullptr};
	const struct str code = member_str(warning, "code");

	if (str_is(code, "check"))
		return "the standard text fails the check {name} in {rows,#row}, such as row "
		       "{row}: {detail}\n  A model writes those. Reword it, or change the check.\n";
	if (str_is(code, "language"))
		return "there is no standard text in the language of {rows,#row}, such as row "
		       "{row}.\n  A model writes those. Add the key `{name}` to each field of "
		       "standard_text.draft.\n";
	if (str_is(code, "instructions"))
		return "the standard text cannot follow the task or constraints of {rows,#row}, "
		       "such as row {row}.\n  A model writes those.\n";
	if (str_is(code, "value"))
		return "the standard text cannot be filled in for {rows,#row}, such as row {row}[: "
		       "{name} is missing or not safe to print].\n  A model writes those.\n";
	if (str_is(code, "negative"))
		return "the standard text prints a negative {name} in {rows,#row}, such as row "
		       "{row}: {detail}\n  If its words do not fit a credit, test it in "
		       "standard_text.when.\n";
	if (str_among(member_str(warning, "name"), members) >= 0)
		return "the standard text ignores the {name} of {rows,#row}, such as row {row}: "
		       "\"{detail}\"\n  If that matters, mark such rows with a variable, and test "
		       "it in standard_text.when.\n";
	if (str_is(code, "unusual"))
		return "the standard text ignores {name}, which is not \"{usual}\" in {rows,#row}, "
		       "such as row {row}: \"{detail}\"" IF_IT_MATTERS;
	return "the standard text ignores {name} in {rows,#row}, such as row {row}: "
	       "\"{detail}\"" IF_IT_MATTERS;
}

void kinds_warn(const struct kinds *k, struct context *ctx)
{
	struct terminal term = TERMINAL(false);
	struct json *result;

	if (!k->has_standard || json_read(kinds_json(k), &result, nullptr) != JSON_OK)
		return;
	const struct json *warnings = json_get(result, "warnings"),
			  *unused = json_get(result, "unused");

	for (size_t i = 0; i < json_size(warnings); i++) {
		terminal_printf(&term, "warning: ");
		terminal_fill(&term, json_item(warnings, i), template_of(json_item(warnings, i)));
	}
	for (size_t i = 0; i < json_size(unused); i++)
		terminal_fill(&term, json_item(unused, i),
			      i ? ", {}" : "note: in every row, the standard text ignores {}");
	terminal_printf(&term, "%s", json_size(unused) ? "\n" : "");
	if (term.text.n)
		context_note(ctx, "%.*s", STR_ARG(str_trim(buf_view(&term.text))));
	buf_release(&term.text);
	json_free(result);
}

struct str kinds_explain(struct arena *a, struct str standard)
{
	struct str name = standard, code;

	if (str_is(standard, STANDARD_USED))
		return STR_OF("from the standard text");
	if (str_is(standard, STANDARD_REVISED))
		return STR_OF("by a model, and a person's work on it is kept");
	if (str_is(standard, "instructions"))
		return STR_OF("by a model, because the row has its own task or constraints");
	if (str_is(standard, "language"))
		return STR_OF("by a model, because there is no standard text in its language");
	if (!str_part(&name, ":", &code) || !name.n)
		return STR_OF("by a model, because the standard text cannot be filled in");
	if (str_is(code, "check"))
		return arena_printf(a, "by a model, because the standard text fails the check %.*s",
				    STR_ARG(name));
	return arena_printf(a, "by a model, because %.*s %s", STR_ARG(name),
			    str_is(code, "value") ? "is missing or not safe to print"
						  : "does not meet standard_text.when");
}
