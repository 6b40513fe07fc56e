/*
 * mapping/formats.c - reads the cells of a file in the profile's format and in the other one.
 *
 * An ordinary file confirms its formats within a few rows, and later cells are not looked at.
 */
#include "mapping/formats.h"

#include "core/job/content.h"
#include "core/job/value_doubts.h"
#include "core/job/variables.h"
#include "mapper.h"

#include <stdlib.h>
#include <sys/param.h>

#define DIGITS "0123456789"

enum { MONTHS = 12, YEAR_DIGITS = 4, GROUP_DIGITS = 3, QUOTED_BYTES_MAX = 40 };

/* ---- one cell ---- */

/* These two save parsing in a file that never confirms its format. They return false for a cell
 * that is the same in both formats, and for an ambiguous one if the findings have one already. */

static bool may_date_tell(const struct format_findings *found, struct str format, const char *cell)
{
	char *rest;
	const long first = strtol(cell, &rest, 10);
	const long second = *rest ? strtol(rest + 1, nullptr, 10) : 0;

	if (!*cell || (rest - cell == YEAR_DIGITS && *rest == '-')) /* ISO 8601 */
		return false;
	if (!strchr("dM", format.p[0]) || MIN(first, second) < 1 || MAX(first, second) > MONTHS)
		return true;
	return first != second && !found->ambiguous.p;
}

static bool may_number_tell(const struct format_findings *found, struct str format,
			    const char *cell)
{
	const char *whole = cell + strcspn(cell, DIGITS), *mark = whole + strspn(whole, DIGITS);
	const bool may_group = *whole != '0' && mark - whole <= GROUP_DIGITS && *mark &&
			       memchr(format.p, *mark, format.n) &&
			       strspn(mark + 1, DIGITS) == GROUP_DIGITS &&
			       !strpbrk(mark + 1 + GROUP_DIGITS, DIGITS);

	return strpbrk(cell, ".,") && !(may_group && found->ambiguous.p);
}

struct place {
	struct format_survey *survey;
	struct mapper *m; /* has an input only if that binds the profile's variables */
	const struct input_row *row;
	struct str column;
	const struct declaration *list; /* that the cell is in, or NULL */
	bool seeks_marks;
};

static struct readings readings_of(const struct place *at, const struct value_spec *spec,
				   const struct str format[2], struct str cell)
{
	const struct value_spec date = {VARIABLE_DATE, .zone = STR("UTC"),
					.input_zone = STR("UTC")};
	struct value_context context = {0};

	if (convention_of(spec->format) < DECIMAL_POINT)
		spec = &date;
	else if (at->m->input)
		context.currency = mapper_reference(at->m, spec->currency_from, at->row);
	return convention_read(at->m->a, spec, format, cell, &context);
}

static void add_cell(const struct place *at, const struct value_spec *spec, struct str cell)
{
	const enum convention convention = convention_of(spec->format);
	struct format_findings *found = &at->survey->of[convention];
	struct arena *a = at->m->a;

	if (!(convention >= DECIMAL_POINT ? may_number_tell(found, spec->format, cell.p)
					  : may_date_tell(found, spec->format, cell.p)))
		return;
	const struct str format[2] = {spec->format, convention_other_format(a, spec->format)};
	const struct readings read = readings_of(at, spec, format, cell);
	const struct str quote =
		arena_printf(a, "row %lld has \"%.*s\" in %.*s", (long long)at->row->no,
			     STR_ARG(str_cut(str_trim(cell), QUOTED_BYTES_MAX)),
			     STR_ARG(str_cut(at->column, QUOTED_BYTES_MAX)));

	if (read.only == 0)
		found->is_confirmed = true;
	else if (read.only == 1 && !at->row->is_dropped && !found->invalid.p)
		found->invalid = arena_printf(
			at->survey->arena, "%s, which fits \"%s\" but not the profile's \"%.*s\"",
			quote.p, format[1].p, STR_ARG(spec->format));
	else if (read.is_ambiguous && !found->ambiguous.p)
		found->ambiguous = arena_printf(at->survey->arena,
						"%s, which would be read as %s but may mean %s",
						quote.p, read.value[0].p, read.value[1].p);
}

/* ---- amounts and dates without a format ---- */

struct column_mark {
	const struct declaration *declaration, *list;
	char mark; /* a single decimal point outweighs all commas; 0: no cell shows one */
	bool has_lone_point, has_lone_comma;
	bool needs_order;
	struct date_readings dates; /* what any of its cells shows */
	struct column_mark *next;
};

static bool is_date(const struct declaration *d)
{
	return d->value.type == VARIABLE_DATE || d->value.type == VARIABLE_DATETIME;
}

static bool lacks_format(const struct declaration *d)
{
	for (int i = 0; i < d->n_member; i++)
		if (lacks_format(&d->member[i]))
			return true;
	return (d->value.type == VARIABLE_MONEY || is_date(d)) && !d->value.format.p &&
	       !d->value.formula.p && !d->value.is_minor_units;
}

bool format_survey_needs_marks(const struct profile *profile)
{
	for (int i = 0; profile && i < profile->n_variable; i++)
		if (lacks_format(&profile->variable[i]))
			return true;
	return false;
}

static void add_date(struct column_mark *column, struct str cell)
{
	const struct date_readings read = value_date_readings(cell);

	column->needs_order |= value_may_need_date_order(cell);
	column->dates.is_day_first |= read.is_day_first;
	column->dates.is_month_first |= read.is_month_first;
	column->dates.is_ambiguous |= read.is_ambiguous;
}

static void add_mark(const struct place *at, const struct declaration *d, struct str cell)
{
	struct column_mark *column = at->survey->marks;

	while (column && column->declaration != d)
		column = column->next;
	if (!column) {
		column = arena_alloc(at->survey->arena, sizeof(*column));
		*column = (struct column_mark){d, at->list, .next = at->survey->marks};
		at->survey->marks = column;
	}
	if (is_date(d)) {
		add_date(column, cell);
		return;
	}
	const char mark = value_decimal_mark(cell);

	column->has_lone_point |= !mark && value_may_have_lone_point(cell);
	column->has_lone_comma |= !mark && value_may_have_lone_comma(cell);
	if (mark && column->mark != '.')
		column->mark = mark;
}

/* Returns NULL if the column shows both orders, or none although a cell is ambiguous. */
static const char *order_of(const struct column_mark *c)
{
	if (c->dates.is_day_first != c->dates.is_month_first)
		return c->dates.is_day_first ? "dmy" : "mdy";
	return c->needs_order && !c->dates.is_day_first && !c->dates.is_ambiguous ? "dmy" : nullptr;
}

void format_survey_end_marks(struct format_survey *survey)
{
	struct str *mark = arena_array(survey->arena, struct str, JOB_VARIABLES_MAX);
	struct str *order = arena_array(survey->arena, struct str, JOB_VARIABLES_MAX);
	int n_mark = 0, n_order = 0;

	for (const struct column_mark *c = survey->marks; c && n_mark + n_order < JOB_VARIABLES_MAX;
	     c = c->next) {
		const struct str own = c->declaration->name;
		const struct str name =
			arena_printf(survey->arena, "%s%s%s", c->list ? c->list->name.p : "",
				     c->list && own.n ? "." : "", own.p);

		if (c->mark && (c->has_lone_point || (c->has_lone_comma && c->mark == ',')))
			mark[n_mark++] = arena_printf(survey->arena, "%s=%c", name.p, c->mark);
		else if (order_of(c))
			order[n_order++] =
				arena_printf(survey->arena, "%s=%s", name.p, order_of(c));
	}
	survey->decimal_marks = (struct texts){mark, n_mark};
	survey->date_orders = (struct texts){order, n_order};
}

struct str format_survey_mark(const struct format_survey *survey, struct arena *a,
			      struct str message)
{
	if (survey->decimal_marks.n &&
	    (value_may_have_lone_point(message) || value_may_have_lone_comma(message)))
		message = value_doubts_with_member(a, message, MARKS_MEMBER, survey->decimal_marks);
	if (survey->date_orders.n && value_may_need_date_order(message))
		message = value_doubts_with_member(a, message, ORDERS_MEMBER, survey->date_orders);
	return message;
}

/* ---- rows ---- */

static bool is_open(const struct format_survey *survey, const struct declaration *d)
{
	for (int i = 0; i < d->n_member; i++)
		if (is_open(survey, &d->member[i]))
			return true;
	const enum convention convention = convention_of(d->value.format);

	return convention != N_CONVENTIONS && !survey->of[convention].is_confirmed;
}

bool format_survey_is_open(struct format_survey *survey)
{
	const struct profile *profile = survey->profile;

	for (; profile && survey->n_settled < profile->n_variable; survey->n_settled++)
		if (is_open(survey, &profile->variable[survey->n_settled]))
			return true;
	return false;
}

/* Adds the value that @object has at @path, or @object itself if that is empty. */
static void add_value(const struct place *at, const struct declaration *d,
		      const struct json *object, struct str path)
{
	if (at->seeks_marks ? !lacks_format(d) : !is_open(at->survey, d))
		return;
	const struct json *value = mapper_value(at->m, object, path);
	const struct json *list = d->n_member ? mapper_list(at->m, value) : nullptr;
	struct place inside = *at;

	inside.list = d;
	if (!d->n_member && json_kind(value) == JSON_STRING) {
		if (at->seeks_marks)
			add_mark(at, d, json_str(value));
		else
			add_cell(at, &d->value, json_str(value));
	}
	for (size_t i = 0; i < json_size(list); i++)
		for (const struct declaration *member = d->member; member < d->member + d->n_member;
		     member++)
			add_value(&inside, member, json_item(list, i),
				  at->m->input && member->from.p ? member->from : member->name);
}

static void add_row(struct place at, const struct input *input)
{
	const struct profile *profile = at.survey->profile;
	const struct input *bound = at.m->input;
	const struct json *object = at.row->object;

	if (!input && json_get(object, "specversion")) /* a CloudEvent */
		object = json_get(object, "data");
	const struct binding *chooser = input ? input_member(input, "profile") : nullptr;
	const struct json *name = chooser ? mapper_value(at.m, object, chooser->from) : nullptr;
	const struct str named = content_text(at.m->a, input ? name : json_get(object, "profile"));

	if (named.n && !str_eq(named, profile->name))
		return; /* that profile has its own formats */
	for (int i = 0; bound && i < bound->n_binding; i++) {
		at.column = bound->binding[i].from;
		at.list = bound->binding[i].list;
		if (bound->binding[i].declaration)
			add_value(&at, bound->binding[i].declaration, object, at.column);
	}
	for (int i = 0; !bound && i < profile->n_variable; i++) {
		at.column = profile->variable[i].name;
		add_value(&at, &profile->variable[i],
			  input ? object : json_get(object, "variables"), at.column);
	}
}

void format_survey_add(struct format_survey *survey, struct arena *scratch,
		       const struct input *input, const struct input_row *row, int n_row)
{
	if (!format_survey_is_open(survey))
		return;
	struct mapper m = {scratch, profile_describes_input(survey->profile) ? input : nullptr,
			   .row = row};

	for (int i = 0; i < n_row; i++)
		add_row((struct place){survey, &m, .row = &row[i]}, input);
	mapper_release(&m);
}

void format_survey_add_marks(struct format_survey *survey, struct arena *scratch,
			     const struct input *input, const struct json *row)
{
	const struct input_row own = {.object = row};
	struct mapper m = {scratch, profile_describes_input(survey->profile) ? input : nullptr,
			   .row = &own};

	add_row((struct place){survey, &m, .row = &own, .seeks_marks = true}, input);
	mapper_release(&m);
}

enum status format_survey_check(const struct format_survey *survey, struct str file_name,
				struct err *err)
{
	for (const struct format_findings *f = survey->of; f < survey->of + N_CONVENTIONS; f++)
		if (f->invalid.p && f->ambiguous.p && !f->is_confirmed)
			return ERR_CODE(
				err, ST_INVALID, "other_format",
				"the file %.*s seems to be in another format: %s, and %s; "
				"correct the first cell if it is a typo, and change the profile's "
				"`format` only if the second reading is right",
				STR_ARG(str_cut(file_name, 2 * QUOTED_BYTES_MAX)), f->invalid.p,
				f->ambiguous.p);
	return ST_OK;
}
