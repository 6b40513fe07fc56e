/*
 * batch/init/preview.c - reads the export with the profile so far, to count its jobs and show
 * one.
 */
#include "preview.h"

#include "base/os/file.h"
#include "base/text/text.h"
#include "core/job/variables.h"
#include "guess.h"
#include "mapping/input.h"
#include "show.h"

#include <stdio.h>
#include <sys/param.h>

/* Whether the two paths are the same, or one continues into the other. */
static bool overlap(struct str one, struct str other)
{
	return column_is_in(one, other) || column_is_in(other, one);
}

/* This covers all members of a source, because an object without `text` is its own text. */
static bool may_read(struct arena *a, const struct binding *b, const struct column *c)
{
	const struct declaration *list = b->declaration;

	if (!overlap(b->from, column_path(a, c)))
		return false;
	if (!c->list || !c->path.n || !list || !list->n_member)
		return true;
	for (const struct declaration *d = list->member; d < list->member + list->n_member; d++)
		if (overlap(d->from.p ? d->from : d->name, c->path))
			return true;
	return false;
}

/* A job message loses only the variables that its profile does not declare, if it declares any. */
static bool is_kept_in_message(const struct profile *profile, struct str path)
{
	if (!profile->n_variable || !str_starts(path, "variables."))
		return true;
	for (int i = 0; i < profile->n_variable; i++)
		if (overlap(profile->variable[i].name, str_sub(path, strlen("variables."), path.n)))
			return true;
	return false;
}

/* In JSON, a profile can read more than the user chose: the title of a source, an item's own
 * currency, or a key that differs only in case. */
static void mark_read_columns(struct table *table, const struct profile *profile, bool has_messages)
{
	const struct input input = input_with_variables(table->a, profile->input, profile);

	for_columns(c, table, ANY) {
		const bool is_label =
			c->list && (str_is(c->path, "id") || str_is(c->path, "title") ||
				    str_is(c->path, "first_page"));

		for (const struct binding *b = input.binding; b < input.binding + input.n_binding;
		     b++)
			if (may_read(table->a, b, c))
				c->traits |= is_label && binding_is_source(b) ? NAMES_SOURCE
									      : MAY_BE_READ;
		if (has_messages && is_kept_in_message(profile, column_path(table->a, c)))
			c->traits |= MAY_BE_READ;
	}
}

struct census preview_count(struct project *project)
{
	struct table *table = project->plan->table;
	struct profiles *profiles = project_load(project);
	const struct census census =
		census_take(table->a, profiles, table->path, &table->first_pass, table->n_row);

	if (!table->delimiter)
		mark_read_columns(table, profiles_at(profiles, 0), census.has_messages);
	profiles_free(profiles);
	return census;
}

/* Returns the column's type and its values in @job. Those of a list are separated by bars. */
static const char *describe(struct arena *a, const struct column *c, const struct job_spec *job)
{
	const struct str name = variable_name(a, c);
	struct buf values = BUF(FILE_BYTES_MAX);
	const char *type = variable_type_names[column_spec(c).type];

	if (c->traits & RECIPIENT) {
		type = variable_type_names[VARIABLE_EMAIL];
		buf_puts(&values, "(private, so not sent)");
	}
	for (const struct variable *v = nullptr; (v = job_spec_next_leaf(job, name, v));)
		buf_printf(&values, "%s%.*s", values.n ? " | " : "", STR_ARG(v->value));
	const struct str text = text_normalize(a, arena_take(a, &values));

	return arena_printf(a, "%-8s  %s", type, text.n ? printable(a, text) : "(no value)").p;
}

void preview_job(struct project *project)
{
	struct table *table = project->plan->table;
	struct profiles *profiles = project_load(project);
	const struct census census =
		census_take(table->a, profiles, table->path, &table->first_pass, 1);
	int width = 0;

	if (census.n_job)
		printf("\nThe model will see row %lld like this:\n\n",
		       (long long)census.first_row_no);
	else if (census.n_reason)
		printf("\nNo row is valid; row %lld: %s\n\n", census.reason_row_no[0],
		       printable(table->a, census.reason[0]));
	else
		printf("\nNo row is kept, so these are only the types:\n\n");
	for_columns(c, table, VISIBLE | RECIPIENT | SOURCE)
		width = MAX(width, display_width(c->label));
	for_columns(c, table, VISIBLE | RECIPIENT | SOURCE)
		show_line(table, c, c->label, width,
			  c->traits & SOURCE ? "source    (the whole text)"
					     : describe(table->a, c, &census.first));
	for_columns(c, table, VISIBLE)
		if (c->warnings.p && column_spec(c).type != VARIABLE_STRING)
			printf("\n%s", c->warnings.p);
	profiles_free(profiles);
}
