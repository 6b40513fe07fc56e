/*
 * batch/init/cells.c - tests a column's sample with the parser that jobs will go through.
 */
#include "cells.h"

#include <sys/param.h>

enum { TOLERANCE = 10 };

const struct value_spec any_date = {VARIABLE_DATE, .zone = STR("UTC"), .input_zone = STR("UTC")};
const struct value_spec any_time = {VARIABLE_DATETIME, .zone = STR("UTC"),
				    .input_zone = STR("UTC")};

bool has_digit(struct str text)
{
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] >= '0' && text.p[i] <= '9')
			return true;
	return false;
}

struct str cell_value(struct arena *a, struct value_spec spec, struct str text, bool is_json_number)
{
	/* This stands in for a currency that each row has. */
	const struct value_context context = {.currency = STR("USD"),
					      .is_json_number = is_json_number};
	struct variable v = {0};

	if (!value_read(a, &spec, text, &context, &v, nullptr))
		return str_c(nullptr);
	return v.exact.p ? v.exact : v.value;
}

bool cell_is_valid(struct value_spec spec, struct str text, bool is_json_number)
{
	struct arena *scratch = arena_new();
	const bool result = cell_value(scratch, spec, text, is_json_number).p;

	arena_free(scratch);
	return result;
}

/* ---- any test ---- */

static bool is_nearly_all(const struct column *column, int n)
{
	return n > 0 && n >= column->n_cell - (column->n_cell + TOLERANCE / 2) / TOLERANCE;
}

bool column_holds(const struct column *column, bool (*is_match)(struct str))
{
	int n = column->n_cell;

	for (int i = 0; i < column->n_cell && is_nearly_all(column, n); i++)
		n -= !is_match(column->cell[i]);
	return is_nearly_all(column, n);
}

struct str column_first_match(const struct column *column, bool (*is_match)(struct str))
{
	for (int i = 0; i < column->n_cell; i++)
		if (is_match(column->cell[i]))
			return column->cell[i];
	return str_c(nullptr);
}

bool column_has_any(const struct column *column, bool (*is_match)(struct str))
{
	return column_first_match(column, is_match).p;
}

/* The members of a list count only if the row itself has no such column. */
int find_candidates(struct table *table, bool (*is_match)(struct str))
{
	int n = 0;

	columns_clear(table, CANDIDATE);
	for (int in_list = 0; in_list <= 1 && !n; in_list++) {
		for_columns(c, table, ANY) {
			if ((c->list != nullptr) == in_list && column_holds(c, is_match)) {
				c->traits |= CANDIDATE;
				n++;
			}
		}
	}
	return n;
}

/* ---- types ---- */

/* Returns how many cells are valid, or 0 unless most are. Updates the column's best fit. */
static int count_leniently(const struct column *column, struct value_spec spec)
{
	struct best_fit fit = {0};

	for (const struct str *cell = column->cell; cell < column->cell + column->n_cell; cell++)
		if (cell_is_valid(spec, *cell, column->has_json_numbers))
			fit.n_valid++;
		else if (!fit.misfit.p)
			fit.misfit = *cell;
	if (fit.n_valid > column->best_fit->n_valid)
		*column->best_fit = fit;
	return 2 * fit.n_valid > column->n_cell ? fit.n_valid : 0;
}

int count_valid(const struct column *column, struct value_spec spec, struct str format)
{
	int n = column->n_cell;

	spec.format = format;
	if (column->best_fit)
		return count_leniently(column, spec);
	for (int i = 0; i < column->n_cell && is_nearly_all(column, n); i++)
		n -= !cell_is_valid(spec, column->cell[i], column->has_json_numbers);
	return is_nearly_all(column, n) ? n : 0;
}

/* Returns how many cells fit an option's answer or are typos in the other format. Returns 0 unless
 * nearly all do, if more contradict the answer than confirm it, or if it would shrink a 1,200. */
static int count_with_typos(const struct column *column, struct value_spec spec)
{
	const bool is_number = spec.type < VARIABLE_DATE;
	const bool *is_given = &column->is_given[is_number ? DECIMAL_POINT : DAY_FIRST];
	const int answer = is_given[1];
	int n = 0, lead = 0;

	if (!is_given[answer] || !column->format[1].p)
		return 0;
	struct value_spec other = spec;

	spec.format = column->format[answer];
	other.format = column->format[!answer];
	for (int i = 0; i < column->n_cell; i++) {
		const bool fits = cell_is_valid(spec, column->cell[i], column->has_json_numbers);
		const bool fits_other =
			cell_is_valid(other, column->cell[i], column->has_json_numbers);

		if (is_number && fits && fits_other && str_has(column->cell[i], answer ? "," : "."))
			return 0;
		n += fits || fits_other;
		lead += fits - fits_other;
	}
	return lead >= 0 && is_nearly_all(column, n) ? n : 0;
}

int count_either(const struct column *column, struct value_spec spec)
{
	const int n_first = count_valid(column, spec, column->format[0]);

	if (n_first == column->n_cell)
		return n_first;
	const int n_second = column->format[1].p ? count_valid(column, spec, column->format[1]) : 0;
	const int n_with_typos = count_with_typos(column, spec);

	return MAX(n_with_typos, MAX(n_first, n_second));
}
