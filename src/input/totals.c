/*
 * input/totals.c - adds up the columns of an export, to recognize its rows of totals.
 */
#include "input/totals.h"

#include "base/format/csv.h"
#include "base/text/text.h"
#include "job/content.h"

#include <ctype.h>
#include <math.h>
#include <strings.h>

enum { GROUP_DIGITS = 3, CURRENCY_LETTERS = 3 };

static bool is_among(struct str word, const char *const *list)
{
	for (; *list; list++)
		if (word.n == strlen(*list) && strncasecmp(word.p, *list, word.n) == 0)
			return true;
	return false;
}

static const char *const total_words[] = {"total",  "totals", "subtotal", "summe",
					  "gesamt", "合計",   NULL};

bool is_total_label(struct str cell)
{
	size_t n = 0;

	while (n < cell.n && cell.p[n] != ' ' && cell.p[n] != ':')
		n++;
	cell.n = n;
	return is_among(cell, total_words) || is_among(cell, (const char *const[]){"grand", NULL});
}

/* A number or a currency, but not a date such as 2027-03-04. */
static bool is_figure(struct str word)
{
	return str_only(str_sub(word, str_starts(word, "-"), word.n), "0123456789.,'%$€£¥") ||
	       (word.n == CURRENCY_LETTERS && str_only(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"));
}

bool is_footer(struct str cells)
{
	static const char *const count_words[] = {"rows", "records", "count", "sum", NULL};
	static const char *const other_words[] = {
		"grand",   "number", "of",	"row",	    "record",	 "lines",  "items", "due",
		"balance", "amount", "entries", "invoices", "customers", "orders", NULL};
	bool has_label = false;

	while (cells.n) {
		const struct str cell = csv_field(&cells);

		for (size_t at = 0, n; at < cell.n; at += n + 1) {
			n = strcspn(cell.p + at, " :=()");
			const struct str word = {cell.p + at, n};

			if (is_among(word, total_words) || is_among(word, count_words))
				has_label = true;
			else if (n && !is_among(word, other_words) && !is_figure(word))
				return false;
		}
		if (cell.n && !has_label)
			return false;
	}
	return has_label;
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
