/*
 * batch/files/repeats.c - makes sure that no repeated column is dropped in silence.
 *
 * Jira and others export a list as columns with the same heading, as many as the longest list in
 * that file needs. layout.c numbers them: "Comment (1)", "Comment (2)". The source "Comment" reads
 * them all. Anything else holds one value, and so must name its column by number.
 */
#include "repeats.h"

#include "layout.h"

#include <strings.h>

#define EACH_COLUMN(c, header)                                                                     \
	for (struct csv_column *c = (header)->column; (c) < (header)->column + (header)->n_column; \
	     (c)++)

/* ---- names ---- */

static bool is_same_name(struct str a, struct str b)
{
	return a.n == b.n && strncasecmp(a.p, b.p, a.n) == 0;
}

static bool is_numbered(const struct csv_column *column)
{
	return column->heading.n && !str_eq(column->name, column->heading);
}

/* Whether @name is @heading with a number, such as "Comment (2)". */
static bool is_repeat_of(struct str name, struct str heading)
{
	const struct str suffix = str_sub(name, heading.n, name.n);

	return is_same_name(str_sub(name, 0, heading.n), heading) && str_starts(suffix, " (") &&
	       str_ends(suffix, STR_OF(")")) &&
	       str_only(str_sub(suffix, strlen(" ("), suffix.n - strlen(" ()")), "0123456789");
}

/* Returns the first column that has @name as its heading, or NULL. An exact spelling wins. */
static struct csv_column *first_with_heading(const struct layout *header, struct str name)
{
	EACH_COLUMN(c, header)
		if (str_eq(c->heading, name))
			return c;
	EACH_COLUMN(c, header)
		if (is_same_name(c->heading, name))
			return c;
	return nullptr;
}

/* ---- sources ---- */

/* Returns the position of the source that reads the column @name, or -1. */
static int find_source(const struct input *input, struct str name)
{
	for (int i = 0; i < input->n_binding; i++)
		if (is_same_name(input->binding[i].from, name) &&
		    binding_is_source(&input->binding[i]))
			return i;
	return -1;
}

static bool has_source(const struct input *input, struct str name)
{
	return find_source(input, name) >= 0;
}

/* Whether a source names the heading of @column, without a number. */
static bool is_under_source(const struct layout *header, const struct input *input,
			    const struct csv_column *column)
{
	for (const struct binding *b = input->binding; b < input->binding + input->n_binding; b++)
		if (is_same_name(b->from, column->heading) && binding_is_source(b) &&
		    str_eq(first_with_heading(header, b->from)->heading, column->heading))
			return true;
	return false;
}

void repeats_name_first(struct arena *a, const struct layout *header, const struct input *input)
{
	EACH_COLUMN(c, header) {
		const struct str first = arena_printf(a, "%s (1)", c->heading.p);
		const struct str second = arena_printf(a, "%s (2)", c->heading.p);

		if (str_eq(c->name, first) && is_under_source(header, input, c) &&
		    !input_reads(input, first))
			c->name = c->heading;
		else if (has_source(input, first) && has_source(input, second) &&
			 !layout_has_column(header, first))
			c->name = first;
	}
}

/* A new source follows that of the column before it, or else the one that names the heading. */
static int place_of_source(const struct layout *header, const struct input *input,
			   const struct csv_column *column)
{
	struct str previous = column->heading;

	for (const struct csv_column *c = header->column; c < column; c++)
		if (str_eq(c->heading, column->heading))
			previous = c->name;
	return find_source(input, previous) + 1;
}

void repeats_add_sources(struct arena *a, const struct layout *header, struct input *input)
{
	struct binding *binding =
		arena_array(a, struct binding, input->n_binding + header->n_column);

	for (int i = 0; i < input->n_binding; i++)
		binding[i] = input->binding[i];
	input->binding = binding;
	EACH_COLUMN(c, header) {
		if (!is_numbered(c) || !is_under_source(header, input, c) ||
		    has_source(input, c->name))
			continue;
		const int at = place_of_source(header, input, c);

		for (int i = input->n_binding++; i > at; i--)
			binding[i] = binding[i - 1];
		binding[at] = (struct binding){STR("sources"), .from = arena_str(a, c->name)};
	}
}

bool repeats_may_lack(const struct layout *header, const struct input *input,
		      const struct binding *b)
{
	if (!binding_is_source(b))
		return false;
	EACH_COLUMN(c, header)
		if (is_numbered(c) &&
		    (is_same_name(b->from, c->heading) || is_repeat_of(b->from, c->heading)) &&
		    has_source(input, c->name))
			return true;
	return false;
}

/* ---- what cannot be read ---- */

/* Checks the column @from, which has to supply a single value. */
static enum status check_single(const struct layout *header, struct str from, struct err *err)
{
	const struct csv_column *named = first_with_heading(header, from);
	const bool is_missing = !layout_has_column(header, from);

	EACH_COLUMN(c, header) {
		const bool is_meant = named ? str_eq(c->heading, named->heading)
					    : is_missing && column_is_in(from, c->heading);

		if (is_meant && is_numbered(c))
			return ERR_CODE(
				err, ST_INVALID, "repeated_column",
				"several columns are named \"%s\"; rename all but one, or choose "
				"one in the profile, as in \"%s (1)\"",
				c->heading.p, c->heading.p);
		if (is_missing && c->is_skipped && !is_numbered(c) &&
		    is_repeat_of(from, c->heading))
			return ERR_CODE(
				err, ST_INVALID, "repeated_column",
				"the profile reads \"%s\", but only one column is named \"%s\"; "
				"add its number in the header, or correct the profile",
				from.p, c->heading.p);
	}
	return ST_OK;
}

/* Whether the profile reads all columns of this heading up to @column, and none from there on, as
 * if it was written for a file that had no more. Reading only the first one is a choice. */
static bool is_surplus(const struct layout *header, const struct csv_column *column)
{
	int n_read = 0;

	EACH_COLUMN(c, header) {
		if (!str_eq(c->heading, column->heading))
			continue;
		if (c < column ? c->is_skipped : !c->is_skipped)
			return false;
		n_read += !c->is_skipped;
	}
	return n_read > 1;
}

#define SURPLUS "column %d is one more \"%s\" than the profile reads; rename it to skip it, or "

static enum status reject_surplus(const struct layout *header, const struct input *input,
				  const struct csv_column *column, struct err *err)
{
	const struct str first = first_with_heading(header, column->heading)->name;
	const int number = (int)(column - header->column) + 1;

	if (has_source(input, first))
		return ERR_CODE(err, ST_INVALID, "repeated_column",
				SURPLUS "add \"%s\" to input.sources, which reads them all", number,
				column->heading.p, column->heading.p);
	/* A longer id would give everyone a second output, so that is not suggested. */
	return ERR_CODE(err, ST_INVALID, "repeated_column",
			SURPLUS "add a variable or a filter for \"%s\"", number, column->heading.p,
			column->name.p);
}

enum status repeats_check(const struct layout *header, const struct input *input, struct err *err)
{
	for (const struct binding *b = input->binding; b < input->binding + input->n_binding; b++)
		if (!binding_is_source(b) && check_single(header, b->from, err) != ST_OK)
			return ST_INVALID;
	for (int i = 0; i < input->n_filter; i++)
		if (check_single(header, input->filter[i].column, err) != ST_OK)
			return ST_INVALID;
	EACH_COLUMN(c, header)
		if (is_numbered(c) && is_surplus(header, c))
			return reject_surplus(header, input, c, err);
	return ST_OK;
}

bool repeats_is_left_out(const struct layout *header, const struct csv_column *column)
{
	if (!column->is_skipped || !is_numbered(column))
		return false;
	EACH_COLUMN(c, header)
		if (!c->is_skipped && str_eq(c->heading, column->heading))
			return true;
	return false;
}
