/*
 * core/check/figure/cells.c - finds the CSV and TSV rows in a source, which may also have prose.
 *
 * The scanner would read "Jan,100,200" as one number, and miss the sign in "Jan;-100". So the
 * delimiters become '|', as in a Markdown table. Tabs and semicolons are never part of a number. A
 * comma is a delimiter only if its line shows that by itself, or continues a table.
 */
#include "known.h"

#include "base/text/text.h"

#include <ctype.h>

#define DIGITS "0123456789"

enum { GROUP_DIGITS = 3 };

struct table {
	int n_comma;	 /* in each row; 0 outside a table */
	bool has_header; /* so a line with another number of commas is not a row */
};

struct comma {
	struct str left, right; /* the cells on both sides */
	bool is_first;
};

/* Returns the offset of the first comma from @at that is not in quotes, or the line's length. */
static size_t cell_end(struct str line, size_t at)
{
	for (bool is_quoted = false; at < line.n && (is_quoted || line.p[at] != ','); at++)
		is_quoted ^= line.p[at] == '"';
	return at;
}

/* Moves to the next comma of a line, or returns false. Start with a zeroed struct. */
static bool next_comma(struct str line, struct comma *c)
{
	c->is_first = !c->right.p;
	c->left = c->is_first ? str_sub(line, 0, cell_end(line, 0)) : c->right;

	const size_t at = (size_t)(c->left.p - line.p) + c->left.n + 1;

	if (at > line.n)
		return false;
	c->right = (struct str){line.p + at, cell_end(line, at) - at};
	return true;
}

static size_t leading_digits(struct str cell)
{
	size_t n = 0;

	while (n < cell.n && isdigit((unsigned char)cell.p[n]))
		n++;
	return n;
}

/* Returns what comes before the digits at the end of a cell. */
static struct str before_digits(struct str cell)
{
	while (cell.n > 0 && isdigit((unsigned char)cell.p[cell.n - 1]))
		cell.n--;
	return cell;
}

static bool is_between_digits(const struct comma *c)
{
	return before_digits(c->left).n < c->left.n && leading_digits(c->right) > 0;
}

/* Whether neither prose nor a number has such a comma: "Jan,100", "2026-03,4200" or "1,5,7". */
static bool is_surely_delimiter(const struct comma *c)
{
	const size_t n_after = leading_digits(c->right);

	if (!is_between_digits(c))
		return c->right.n > 0;
	if (!str_only(c->left, DIGITS "-/."))
		return false;
	return c->is_first ? c->left.n > GROUP_DIGITS && n_after > GROUP_DIGITS
			   : n_after != GROUP_DIGITS && c->left.n != 2;
}

/* Whether the comma is in a number of a sentence, or in an amount such as "$118,500.00". */
static bool is_in_number(const struct comma *c, bool continues_number)
{
	const struct str before = before_digits(c->left);
	const bool is_group =
		leading_digits(c->right) == GROUP_DIGITS && c->left.n - before.n <= GROUP_DIGITS;

	if (!is_between_digits(c))
		return false;
	if (is_group && ((continues_number && before.n == 0) ||
			 text_is_among(text_ending_at(before, before.n), "$€£¥￥₹₩")))
		return true;
	return str_ends(before, STR_OF(" ")) &&
	       (!str_only(c->right, DIGITS ".%") || str_ends(c->right, STR_OF(".")));
}

/* Decides whether commas separate the cells of a line, and updates the table that it is in. */
static bool is_row(struct table *table, struct str line)
{
	bool is_sure = false, is_prose = str_has_any(line, ";\t|");
	int n_comma = 0;

	for (struct comma c = {0}; next_comma(line, &c); n_comma++) {
		is_sure |= is_surely_delimiter(&c);
		is_prose |= str_starts(c.right, " ") ||
			    (is_between_digits(&c) && leading_digits(c.right) <= GROUP_DIGITS &&
			     str_count(c.left, ' ') > 1);
	}
	if (n_comma > 0 && n_comma == table->n_comma && (table->has_header || !is_prose))
		return true;
	if (n_comma > 0 && table->has_header && str_has_any(line, DIGITS))
		return false;
	*table = (struct table){0};
	if (is_sure && !is_prose)
		*table = (struct table){n_comma, !str_has_any(line, DIGITS)};
	return table->n_comma > 0;
}

struct str cells_separated(struct arena *a, struct str text)
{
	char *out = (char *)arena_str(a, text).p;
	struct table table = {0};

	for (struct str rest = text, line; str_part(&rest, "\n", &line);) {
		bool is_joined = false;

		line = str_trim(line);
		for (size_t i = 0; i + 1 < line.n; i++)
			if (line.p[i + 1] == '-' && (line.p[i] == '\t' || line.p[i] == ';'))
				out[line.p + i - text.p] = '|';
		if (!is_row(&table, line))
			continue;
		for (struct comma c = {0}; next_comma(line, &c);) {
			is_joined = is_in_number(&c, is_joined);
			if (!is_joined)
				out[c.right.p - 1 - text.p] = '|';
		}
	}
	return (struct str){out, text.n};
}

/* Returns the first byte from @at on, in the direction of @step, that does not just pad a cell. */
static char neighbor(struct str text, int64_t at, int step)
{
	for (; at >= 0 && at < (int64_t)text.n; at += step)
		if (!strchr(" \"\r", text.p[at]))
			return text.p[at];
	return '\n';
}

bool is_whole_cell(struct str text, struct span span)
{
	const char ends[] = {neighbor(text, span.at - 1, -1), neighbor(text, span_end(span), 1), 0};

	return str_only(str_c(ends), CELL_DELIMITERS "\n") && strcmp(ends, "\n\n") != 0;
}
