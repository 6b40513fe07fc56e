/*
 * cmd/init/preview.c - reads the export with the profile so far, to count its jobs and show one.
 */
#include "cmd/init/init.h"

#include "base/os/file.h"
#include "base/text/text.h"

#include <sys/param.h>

struct census preview_count(struct init *init)
{
	struct profiles *profiles = project_load(init);
	const struct census census = census_take(init->a, profiles, init->path, init->n_row);

	profiles_free(profiles);
	return census;
}

/* Returns the column's type and its values in @job. Those of a list are separated by bars. */
static const char *describe(struct arena *a, const struct column *c, const struct job_spec *job)
{
	const struct str name = variable_name(a, c);
	struct buf values = BUF(FILE_BYTES_MAX);
	const char *type = variable_type_names[c->spec.type];

	if (c->traits & RECIPIENT) {
		type = variable_type_names[VARIABLE_EMAIL];
		buf_puts(&values, "(private, so not sent)");
	}
	for (const struct variable *v = NULL; (v = job_spec_next_leaf(job, name, v));)
		buf_printf(&values, "%s%.*s", values.n ? " | " : "", STR_ARG(v->value));
	const struct str text = text_normalize(a, arena_take(a, &values));

	return arena_printf(a, "%-8s  %s", type, text.n ? printable(a, text) : "(no value)").p;
}

void preview_job(struct init *init)
{
	struct profiles *profiles = project_load(init);
	const struct census census = census_take(init->a, profiles, init->path, 1);
	int width = 0;

	if (census.n_job)
		printf("\nThe model will see row %lld like this:\n\n",
		       (long long)census.first_row_no);
	else if (census.n_reason)
		printf("\nNo row is valid; %s\n\n", printable(init->a, census.reason[0]));
	else
		printf("\nNo row is kept, so these are only the types:\n\n");
	for_columns(c, init, VISIBLE | RECIPIENT | SOURCE)
		width = MAX(width, display_width(c->label));
	for_columns(c, init, VISIBLE | RECIPIENT | SOURCE)
		show_line(init, c, c->label, width,
			  c->traits & SOURCE ? "source    (the whole text)"
					     : describe(init->a, c, &census.first));
	if (init->is_interactive)
		putchar('\n');
	profiles_free(profiles);
}
