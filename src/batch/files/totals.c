/*
 * batch/files/totals.c - adds up the columns of an export, to recognize its rows of totals.
 *
 * Reports put subtotals between their items and a grand total at the end, and such a row must not
 * become an item of a job. totals_add() reads each row and looks for two signs: a label such as
 * "Total", and an amount that equals the sum of its column so far. It then adds the row's figures
 * to those sums. Either sign can be a coincidence, so groups.c decides what happens to the row.
 */
#include "batch/files/totals.h"

#include "base/format/csv.h"
#include "base/text/text.h"
#include "core/job/content.h"

#include <ctype.h>
#include <math.h>
#include <strings.h>
#include <sys/param.h>

enum { GROUP_SIZE = 1000, LABEL_BYTES_MAX = 100, CURRENCY_LETTERS = 3 };

/* The one figure of a row that is compared with the sums. */
struct amount {
	double value;
	const struct column_sum *column; /* NULL: the row has no figure */
	bool has_separator;		 /* a point or a comma */
};

struct row_summary {
	double figure[TOTALS_COLUMNS_MAX]; /* in the order of totals.column */
	struct amount amount;
	bool has_value;
	bool has_total_word; /* a cell is like "Total" or "Summe:" */
	int n_phrase;	     /* the cells that are like "Grand Total" or "Grand Hotel" */
};

/* The @list is in lowercase. Its first letters are compared first, because every cell gets here. */
static bool is_among(struct str word, const char *const *list)
{
	const char first = (char)(word.n ? tolower((unsigned char)word.p[0]) : 0);

	for (; *list; list++)
		if (**list == first && word.n == strlen(*list) &&
		    strncasecmp(word.p, *list, word.n) == 0)
			return true;
	return false;
}

static const char *const total_words[] = {
	"total",    "totals",	      "subtotal", "summe", "gesamt", "gesamtsumme", "zwischensumme",
	"ergebnis", "gesamtergebnis", "合計",	  "小計",  "総計",   "集計",	    nullptr};

bool is_total_label(struct str cell)
{
	size_t n = 0;

	while (n < cell.n && cell.p[n] != ' ' && cell.p[n] != ':')
		n++;
	cell.n = n;
	return is_among(cell, total_words) ||
	       is_among(cell, (const char *const[]){"grand", nullptr});
}

struct cell_label cell_label(struct str cell)
{
	static const char *const sums[] = {"sum",   "sub-total",    "sous-total",
					   "somme", "teilergebnis", nullptr};
	static const char *const averages[] = {"average",      "averages",   "avg",	"mean",
					       "durchschnitt", "mittelwert", "moyenne", "promedio",
					       "平均",	       nullptr};
	struct cell_label label = {.is_plain = true};

	for (size_t at = 0, n; cell.n <= LABEL_BYTES_MAX && at < cell.n; at += n + 1) {
		n = MIN(strcspn(cell.p + at, " :.()"), cell.n - at);
		const struct str word = {cell.p + at, n};

		if (!n || is_among(word, (const char *const[]){"grand", "overall", nullptr}))
			continue;
		const bool is_average = is_among(word, averages);

		label.may_be_name =
			!is_average && !is_among(word, total_words) && !is_among(word, sums);
		label.is_plain &= !label.may_be_name;
		if (!label.may_be_name && label.kind != LABEL_AVERAGE)
			label.kind = is_average ? LABEL_AVERAGE : LABEL_SUM;
	}
	return label.kind ? label : (struct cell_label){0};
}

/* A number or a currency, but not a date such as 2027-03-04. */
static bool is_figure(struct str word)
{
	return str_only(str_sub(word, str_starts(word, "-"), word.n), "0123456789.,'%$€£¥") ||
	       (word.n == CURRENCY_LETTERS && str_only(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"));
}

bool is_footer(struct str cells)
{
	static const char *const count_words[] = {"rows", "records", "count", "sum", nullptr};
	static const char *const other_words[] = {"grand",     "number", "of",	    "row",
						  "record",    "lines",	 "items",   "due",
						  "balance",   "amount", "entries", "invoices",
						  "customers", "orders", "général", nullptr};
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

struct cell_figure cell_figure(struct str cell)
{
	struct cell_figure figure = {.unit = 1};
	int n_letter = 0;

	for (size_t i = 0; i < cell.n; i++) {
		const unsigned char c = (unsigned char)cell.p[i];

		if (isdigit(c)) {
			figure.is_found = true;
			figure.digits = figure.digits * 10 + (c - '0');
			figure.unit /= figure.mark ? 10 : 1;
		} else if ((c == '.' || c == ',') && text_is_digit(text_at(cell, i + 1))) {
			figure.mark = (char)c;
			figure.unit = 1;
		} else if (c == '/' || (c == '-' && i > 0 && i + 1 < cell.n &&
					isalnum((unsigned char)cell.p[i - 1]))) {
			return (struct cell_figure){0}; /* a date or a code */
		} else if (isalpha(c) && ++n_letter > CURRENCY_LETTERS) {
			return (struct cell_figure){0};
		}
	}
	if (figure.is_found && (str_has_any(cell, "-(") || str_has(cell, "−")))
		figure.digits = -figure.digits;
	return figure;
}

/* Returns the figure in a cell, or 0. A column of any type can reveal a total, so the format is
 * guessed: the last separator is decimal unless three digits follow it. */
static double figure_in(struct str cell)
{
	const struct cell_figure figure = cell_figure(cell);

	return lround(1 / MAX(figure.unit, 1e-9)) == GROUP_SIZE ? figure.digits
								: figure.digits * figure.unit;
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

/* Of two figures in a row, returns the one that is more likely its amount. That is the larger one,
 * except that 35.00 is more likely an amount than 2026. */
static struct amount likelier_amount(struct amount first, struct amount second)
{
	if (first.has_separator != second.has_separator)
		return first.has_separator ? first : second;
	return fabs(second.value) <= fabs(first.value) ? first : second;
}

static void read_cell(struct totals *t, struct str name, struct str cell, struct row_summary *row)
{
	const struct str trimmed = text_trim(cell);
	const double figure = figure_in(cell);
	const struct column_sum *column = figure != 0 ? column_named(t, name) : nullptr;

	row->has_value |= cell.n > 0;
	if (is_total_label(trimmed) && str_has(trimmed, " "))
		row->n_phrase++;
	else if (is_total_label(trimmed))
		row->has_total_word = true;
	if (column) {
		const struct amount candidate = {figure, column, str_has_any(cell, ".,")};

		row->figure[column - t->column] = figure;
		row->amount = likelier_amount(row->amount, candidate);
	}
}

/* A word such as "Total" is a label, but in a row with an id, a phrase may be a name. The Grand
 * Hotel has its name on every row of its group, whereas a label is new. */
static bool has_label(const struct totals *t, const struct row_summary *row, bool has_id)
{
	const bool has_new_phrase = !t->is_group_empty && row->n_phrase > t->n_phrase;

	return row->has_total_word || (has_id ? has_new_phrase : row->n_phrase > 0);
}

static bool is_sum_of_group(struct amount amount)
{
	return amount.column && is_sum(amount.value, amount.column->group);
}

/* A grand total may or may not count the subtotals. With one group, it is only that group's sum. */
static bool is_sum_of_file(const struct totals *t, struct amount amount)
{
	const struct column_sum *column = amount.column;

	return column && t->n_group > 1 &&
	       (is_sum(amount.value, column->file) ||
		is_sum(amount.value, column->file - column->subtotals));
}

static void add_to_sums(struct totals *t, const struct row_summary *row, bool is_subtotal)
{
	for (int i = 0; i < t->n_column; i++) {
		t->column[i].file += row->figure[i];
		t->column[i].group += row->figure[i];
		t->column[i].subtotals += is_subtotal ? row->figure[i] : 0;
	}
	t->is_group_empty = false;
	t->n_phrase = row->n_phrase;
}

struct total_signs totals_add(struct totals *t, const struct json *cells, bool has_id)
{
	struct arena *scratch = arena_new();
	struct row_summary row = {0};
	const struct json *value;
	struct str name;

	for (size_t i = 0; json_member(cells, i, &name, &value); i++)
		read_cell(t, name, content_text(scratch, value), &row);
	arena_free(scratch);

	/* A row with an id and no label is normally an item, which may equal a sum by chance. The
	 * exception is a grand total whose id was filled in from the row above. */
	const bool is_labeled = has_label(t, &row, has_id);
	const bool may_be_total = is_labeled || !has_id;
	const bool may_be_filled_in = !t->is_group_empty && row.amount.has_separator;
	const struct total_signs signs = {.has_value = row.has_value,
					  .has_label = is_labeled,
					  .sums_group = may_be_total && is_sum_of_group(row.amount),
					  .sums_file = (may_be_total || may_be_filled_in) &&
						       is_sum_of_file(t, row.amount)};

	add_to_sums(t, &row, signs.sums_group || signs.sums_file);
	return signs;
}
