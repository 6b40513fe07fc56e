/*
 * tools/eval/file/preflight.c - finds the mistakes in --expect and in the labels before any call is
 * paid for: a path that no output has, a column that a profile names or the file lacks, and a label
 * that nothing can match.
 */
#include "eval.h"

#include "allowed.h"
#include "base/text/suggest.h"
#include "core/job/output.h"
#include "core/job/stakes.h"
#include "core/job/standard.h"
#include "mapping/input.h"

enum { LABELS_PRINTED_MAX = 20, QUOTED_BYTES_MAX = 60 };

/* ---- the profiles ---- */

static bool is_same_column(struct str named, struct str label)
{
	const struct str prefix = STR("variables.");

	if (str_starts(named, prefix.p))
		named = str_sub(named, prefix.n, named.n);
	if (str_starts(label, prefix.p))
		label = str_sub(label, prefix.n, label.n);
	return named.p && (column_is_alike(named, label) || column_is_in(named, label));
}

/* A placeholder with the name of its own field stands for the draft. */
static bool templates_name(const struct field_template *template, int n, struct str column)
{
	struct placeholder p;

	for (const struct field_template *t = template; n && t < template + n; t++)
		for (int i = 0; i < t->text.n; i++)
			for (struct str rest = t->text.translation[i].text;
			     placeholder_next(&rest, &p);)
				if (!str_eq(p.name, t->field) && is_same_column(p.name, column))
					return true;
	return false;
}

/* Without declarations, each column is a variable, which these keys of a profile can name. */
static bool names_variable(const struct profile *p, struct str column)
{
	const struct standard_text *standard =
		p->standard ? p->standard : &(struct standard_text){0};
	bool is_named = is_same_column(p->data_subject, column) ||
			templates_name(p->template, p->n_template, column) ||
			templates_name(standard->draft, standard->n_draft, column);
	struct str name;

	for (int i = 0; i < p->n_check; i++)
		for (int k = 0; (name = check_variable(&p->check[i], k)).p; k++)
			is_named |= is_same_column(name, column);
	for (int i = 0; i < p->n_stakes_rule; i++)
		is_named |= is_same_column(p->stakes_rule[i].variable, column);
	for (int i = 0; i < standard->n_when; i++)
		is_named |= is_same_column(standard->when[i].variable, column);
	return is_named;
}

/* A declared variable may have the name of the labels' column, and be read from another. */
static bool names_column(struct arena *a, const struct profile *profile, struct str column)
{
	const struct input input = input_with_variables(
		a, profile->input ? profile->input : &(struct input){0}, profile);

	for (int i = 0; i < input.n_binding; i++)
		if (is_same_column(input.binding[i].from, column))
			return true;
	for (int i = 0; i < input.n_filter; i++)
		if (is_same_column(input.filter[i].column, column))
			return true;
	return !profile->n_variable && names_variable(profile, column);
}

/* Lists what the top level of an output has. */
static struct str members_of(struct arena *a, const struct profile *profile)
{
	struct buf list = BUF(SCHEMA_BYTES_MAX);
	int n;
	const struct str *part = profile_output_parts(profile, &n);

	for (int i = 0; i < (profile->schema ? profile->schema->n_member : n); i++) {
		buf_puts(&list, i ? ", " : "; they have ");
		buf_str(&list, profile->schema ? profile->schema->member[i].name : part[i]);
	}
	return arena_take(a, &list);
}

static void check_profile(struct context *ctx, const struct label_column *c,
			  const struct profile *profile)
{
	if (!profile_has_path(profile, c->path))
		context_fail(ctx, EXIT_USAGE, "--expect: the outputs of %s have no \"%s\"%s",
			     profile->name.p, c->expect.path.p, members_of(ctx->a, profile).p);
	if (names_column(ctx->a, profile, c->expect.column))
		context_fail(
			ctx, EXIT_USAGE,
			"--expect: the profile %s reads the column \"%s\", but no model may see "
			"a label; remove it from the profile, or keep the labels in another "
			"column",
			profile->name.p, c->expect.column.p);
}

void preflight_profiles(struct eval *e)
{
	for (int i = 0; i < e->options->n_expect; i++) {
		struct label_column *c = &e->column[i];

		c->expect = e->options->expect[i];

		/* As in jq, a path may begin with a period, which alone is the whole output. */
		const struct str path = c->expect.path;

		if (!json_path_read(e->ctx->a, str_sub(path, path.p[0] == '.', path.n), &c->path))
			context_fail(e->ctx, EXIT_USAGE,
				     "--expect: \"%s\" is not a path, such as size.width or tags[]",
				     path.p);
		for (int k = 0; k < e->options->n_profile; k++)
			check_profile(e->ctx, c, e->profile[k]);
	}
}

/* ---- the labels ---- */

[[noreturn]] static void refuse_missing_column(struct eval *e, struct str column)
{
	const struct json *row = context_keep(e->ctx, row_object(e, e->row[0])), *value;
	struct suggest meant = {.wanted = column};
	struct str key;

	for (size_t i = 0; json_kind(row) == JSON_OBJECT && json_member(row, i, &key, &value); i++)
		suggest_offer(&meant, key);
	context_fail(e->ctx, EXIT_USAGE, "--expect: %s has no column \"%s\"%s%.*s%s", e->input_name,
		     column.p, meant.best.p ? "; did you mean \"" : "", STR_ARG(meant.best),
		     meant.best.p ? "\"?" : "");
}

static bool is_spreadsheet_error(struct str text)
{
	static const char *const errors[] = {"#N/A",   "#REF!", "#VALUE!",	     "#DIV/0!",
					     "#NAME?", "#NUM!", CELL_WITHOUT_RESULT, nullptr};

	return str_among(text, errors) >= 0;
}

static const char *conflict_in_group(struct eval *e, struct arena *a, const struct eval_row *row,
				     int column, const struct comparable *label)
{
	while ((row = row->next_in_group)) {
		const struct comparable *other = labels_of_one(e, a, row)[column];

		if (other && !label_matches(a, label, other, str_c(nullptr), nullptr) &&
		    !str_eq(label->folded, other->folded))
			return arena_printf(a, "differs from that of row %lld in the same group",
					    (long long)row->no)
				.p;
	}
	return nullptr;
}

struct checking {
	int64_t n_printed, n_wrong;
};

static void report(struct eval *e, struct checking *checking, const struct eval_row *row,
		   const char *what, struct str why)
{
	if (checking->n_printed++ < LABELS_PRINTED_MAX)
		terminal_error(e->input_name, row->no, what, why.p);
}

/* If another profile allows the label, then its absence is a fault of this one, and is scored. */
static void check_label(struct eval *e, struct arena *a, const struct eval_row *row, int column,
			const struct comparable *label, struct checking *checking)
{
	const struct label_column *c = &e->column[column];
	const char *why = is_spreadsheet_error(label->text)
				  ? "is the error of a formula"
				  : conflict_in_group(e, a, row, column, label);
	const struct profile *objector = nullptr;
	bool is_allowed = false;

	for (int i = 0; i < e->options->n_profile && (objector || !why); i++) {
		const char *objection = label_objection(a, e->profile[i], c->path, label);

		is_allowed |= !objection;
		objector = objection ? e->profile[i] : objector;
		why = objection ? objection : why;
	}
	if (!why)
		return;

	const struct str sentence =
		arena_printf(a, "%s: \"%.*s\" %s", c->expect.column.p,
			     STR_ARG(str_cut(label->text, QUOTED_BYTES_MAX)), why);

	checking->n_wrong += !is_allowed;
	if (is_allowed && objector)
		report(e, checking, row, "warning",
		       arena_printf(a, "%s, so %s cannot get it right", sentence.p,
				    objector->name.p));
	else
		report(e, checking, row, "invalid label", sentence);
}

static bool has_valid_job(const struct eval *e, const struct eval_row *row)
{
	for (int i = 0; i < e->options->n_profile; i++)
		if (row->job[i].state == JOB_VALID)
			return true;
	return false;
}

void preflight_labels(struct eval *e)
{
	struct checking checking = {0};

	for (int i = 0; i < e->options->n_expect; i++)
		if (!e->column[i].is_found)
			refuse_missing_column(e, e->column[i].expect.column);
	for (int64_t r = 0; r < e->n_row; r++) {
		struct eval_row *row = e->row[r];

		if (!has_valid_job(e, row))
			continue;

		struct arena *a = arena_new();
		const struct comparable **label = labels_of(e, a, row);

		for (int i = 0; i < e->options->n_expect; i++) {
			if (label[i])
				check_label(e, a, row, i, label[i], &checking);
			row->is_labelled |= label[i] != nullptr;
		}
		e->n_labelled += row->is_labelled;
		arena_free(a);
	}
	if (checking.n_wrong)
		context_fail(e->ctx, EXIT_DATA,
			     "%lld label%s cannot be used, so nothing was run; correct or "
			     "clear %s",
			     (long long)checking.n_wrong, plural(checking.n_wrong),
			     checking.n_wrong == 1 ? "it" : "them");
}
