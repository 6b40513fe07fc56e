/*
 * input/totals.c - adds up the columns of an export, to recognize its rows of totals.
 */
#include "input/totals.h"

#include "base/text/text.h"
#include "job/content.h"

#include <ctype.h>
#include <math.h>
#include <strings.h>

enum { GROUP_DIGITS = 3, CURRENCY_LETTERS = 3 };

bool is_total_label(struct str cell)
{
	static const char *const labels[] = {"total", "totals", "subtotal", "grand",
					     "summe", "gesamt", "合計",	    NULL};
	size_t n = 0;

	while (n < cell.n && cell.p[n] != ' ' && cell.p[n] != ':')
		n++;
	for (const char *const *label = labels; *label; label++)
		if (n == strlen(*label) && strncasecmp(cell.p, *label, n) == 0)
			return true;
	return false;
}

/* Returns the figure in a cell, or 0. A column of any type can reveal a total, so the format is
 * guessed: the last separator is decimal unless three digits follow it. */
static double figure_in(struct str cell)
{
	double digits = 0, scale = 1;
	int n_letter = 0, n_decimal = -1;

	for (size_t i = 0; i < cell.n; i++) {
		const unsigned char c = (unsigned char)cell.p[i];

		if (isdigit(c)) {
			digits = digits * 10 + (c - '0');
			n_decimal += n_decimal >= 0;
		} else if ((c == '.' || c == ',') && text_is_digit(text_at(cell, i + 1))) {
			n_decimal = 0;
		} else if (c == '/' || (c == '-' && i > 0 && i + 1 < cell.n &&
					isalnum((unsigned char)cell.p[i - 1]))) {
			return 0; /* a date or a code */
		}
		n_letter += isalpha(c) != 0;
	}
	for (int i = 0; n_decimal != GROUP_DIGITS && i < n_decimal; i++)
		scale *= 10;
	if (n_letter > CURRENCY_LETTERS)
		return 0;
	return (str_has_any(cell, "-(") || str_has(cell, "−") ? -digits : digits) / scale;
}

/* A spreadsheet adds before it rounds, so its total may be a cent or two off. */
static bool is_sum(double figure, double sum)
{
	const double tolerance = 0.025;

	return fabs(figure - sum) < tolerance;
}

/* Returns NULL if the column is new, and there is no room for it. */
static struct column_sum *column_named(struct totals *t, struct str name)
{
	struct column_sum *column = str_row(name, t->column, t->n_column);

	if (column || t->n_column == TOTALS_COLUMNS_MAX)
		return column;
	t->column[t->n_column].name = arena_str(t->arena, name);
	return &t->column[t->n_column++];
}

void totals_begin_group(struct totals *t)
{
	t->n_group++;
	t->is_group_empty = true;
	for (int i = 0; i < t->n_column; i++)
		t->column[i].group = 0;
}

struct total_signs totals_add(struct totals *t, const struct json *row, bool has_id)
{
	struct arena *scratch = arena_new();
	struct total_signs signs = {0};
	double figure[TOTALS_COLUMNS_MAX] = {0}, largest = 0;
	bool has_amount = false;
	int n_phrase = 0;
	const struct json *value;
	struct str name;

	for (size_t i = 0; json_member(row, i, &name, &value); i++) {
		const struct str cell = content_text(scratch, value);
		const double own = figure_in(cell);
		const struct column_sum *sum = own != 0 ? column_named(t, name) : NULL;

		signs.has_value |= cell.n > 0;
		if (cell.n && is_total_label(text_trim(cell))) {
			n_phrase += str_has(text_trim(cell), " ");
			signs.has_label |= !has_id || !str_has(text_trim(cell), " ");
		}
		if (!sum)
			continue;
		figure[sum - t->column] = own;
		const bool has_mark = str_has_any(cell, ".,");

		/* 35.00 is more likely the row's amount than 2026. */
		if (has_mark == has_amount ? fabs(own) <= largest : !has_mark)
			continue;
		has_amount = has_mark;
		largest = fabs(own);
		signs.sums_group = is_sum(own, sum->group);
		signs.sums_file = t->n_group > 1 && (is_sum(own, sum->file) ||
						     is_sum(own, sum->file - sum->subtotals));
	}
	/* The Grand Hotel has its name on every row, whereas a label is new. */
	signs.has_label |= !t->is_group_empty && n_phrase > t->n_phrase;
	if (has_id && !signs.has_label) {
		signs.sums_group = false;
		signs.sums_file &= has_amount && !t->is_group_empty;
	}
	t->is_group_empty = false;
	t->n_phrase = n_phrase;
	for (int i = 0; i < t->n_column; i++) {
		t->column[i].file += figure[i];
		t->column[i].group += figure[i];
		t->column[i].subtotals += signs.sums_group || signs.sums_file ? figure[i] : 0;
	}
	arena_free(scratch);
	return signs;
}
