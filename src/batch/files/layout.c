/*
 * batch/files/layout.c - reads the first rows of a file with each delimiter, and keeps the
 * reading that looks most like a table.
 */
#include "layout.h"

#include "base/text/text.h"
#include "mapping/input.h"

#include <ctype.h>
#include <stdio.h>
#include <sys/param.h>

#define DELIMITERS ",;\t|" /* in the order of preference */

struct shape {
	int64_t row_no;
	int n_cells;
	int width;		   /* up to the last cell that is not empty */
	int n_filled;		   /* cells that are not empty */
	int n_expected;		   /* cells with a name that the header probably has */
	uint64_t filled, expected; /* a bit for each such cell among the first 64 */
	bool has_value;		   /* a cell looks like a number, a date or an address */
	bool is_prose;		   /* a space follows a delimiter */
};

/* The first rows, as one delimiter splits them. */
struct sample {
	char delimiter;
	char declared; /* by a first line such as "sep=;", which is for Excel; or NUL */
	struct shape row[LAYOUT_SAMPLE_ROWS];
	int n_row;
	int header;    /* an index of `row` */
	int n_fitting; /* rows with the header's columns; 0 if it has only one */
	bool has_broken_quotes, has_multiline_cell;
	bool is_endlessly_blank; /* so other delimiters need not be tried */
};

static bool is_expected(const struct rowfile_options *options, struct str cell)
{
	for (int i = 0; i < options->n_expected; i++)
		if (column_is_alike(options->expected[i], cell))
			return true;
	return false;
}

/* Whether the profile reads the column @no, counted from 1, as one without a heading. */
static bool is_expected_unnamed(const struct rowfile_options *options, int no)
{
	char name[sizeof("Column -2147483648")];

	(void)snprintf(name, sizeof(name), "Column %d", no);
	for (int i = 0; i < options->n_expected; i++)
		if (column_is_in(options->expected[i], str_c(name)))
			return true;
	return false;
}

static struct shape shape_of(const struct csv_row *row, const struct rowfile_options *options)
{
	struct shape shape = {.row_no = row->row_no, .n_cells = row->n_field};
	struct str rest = row->text;

	for (int i = 1; i <= row->n_field && rest.n; i++) {
		shape.is_prose |= i > 1 && str_starts(rest, " ");
		const struct str cell = text_trim(csv_field(&rest));
		const uint64_t bit = i <= UINT64_WIDTH ? UINT64_C(1) << (i - 1) : 0;

		if (bit && (cell.n ? is_expected(options, cell) : is_expected_unnamed(options, i)))
			shape.expected |= bit;
		if (!cell.n)
			continue;
		shape.width = i;
		shape.filled |= bit;
		shape.n_filled++;
		shape.n_expected += is_expected(options, cell);
		shape.has_value |= isdigit((unsigned char)cell.p[0]) || str_has(cell, "@") ||
				   (text_is_currency_sign(text_at(cell, 0)) && cell.n > 1);
	}
	return shape;
}

/* Returns the delimiter that a row such as "sep=;" names, or NUL. Each cell ends with a NUL. */
static char declared_delimiter(const struct csv_row *row, char delimiter)
{
	const size_t at = strlen("sep=");

	if (row->row_no > 1 || row->text.n != at + 2 || !str_starts(row->text, "sep="))
		return '\0';
	return row->text.p[at] ? row->text.p[at] : delimiter;
}

/* A line break in an unquoted cell splits its row in two, and one of those has too few cells. */
bool layout_may_be_shortened(int n_cells, int n_column)
{
	return n_cells >= n_column || 2 * n_cells > n_column + 1;
}

/* Whether @row has the columns of @header. A trailing delimiter is allowed. */
static bool fits(const struct shape *row, const struct shape *header)
{
	return layout_may_be_shortened(row->n_cells, header->width) && row->width <= header->width;
}

/* The number of filled cells in a full row of the table. It disregards the fullest tenth of the
 * rows, which may be ragged. */
static int typical_filled(const struct sample *s)
{
	int typical = 0;

	for (int i = 0; i < s->n_row; i++) {
		int n_as_full = 0;

		for (int k = 0; k < s->n_row; k++)
			n_as_full += s->row[k].n_filled >= s->row[i].n_filled;
		if (n_as_full > MAX(1, s->n_row / 10) || s->n_row == 1)
			typical = MAX(typical, s->row[i].n_filled);
	}
	return typical;
}

/* The row @at is a wide title if a row of names follows soon, and values follow that. Those names
 * must be more, unless the title is a sentence, or has values and a blank line below it. */
static int skip_wide_title(const struct sample *s, int at)
{
	enum { TITLE_ROWS_MAX = 5 };

	const struct shape *title = &s->row[at];

	for (int i = at + 1; i + 1 < s->n_row && i <= at + TITLE_ROWS_MAX; i++) {
		const struct shape *row = &s->row[i], *next = row + 1;
		const bool is_header = !row->has_value && next->has_value;

		if (row->n_filled > title->n_filled)
			return is_header ? i : at;
		if (is_header && row->n_filled == row->n_cells && row->n_cells == next->n_cells &&
		    ((title->is_prose && !row->is_prose) ||
		     (title->has_value && row->row_no > row[-1].row_no + 1)))
			return i;
	}
	return at;
}

/* Whether the rows @at and @at + 1 are one header, in which each fills the other's gaps. Merged
 * cells become this in CSV: "Name,Regular,,Overtime," above ",Week 1,Week 2,Week 1,Week 2". */
static bool is_split_header(const struct sample *s, int at)
{
	if (at < 0 || at + 2 >= s->n_row)
		return false;
	const struct shape *upper = &s->row[at], *lower = upper + 1, *first = upper + 2;

	return lower->row_no == upper->row_no + 1 && upper->n_filled > 2 &&
	       (upper->filled & ~lower->filled) &&
	       __builtin_popcountll(lower->filled & ~upper->filled) > 1 && !lower->has_value &&
	       first->has_value && first->n_cells >= lower->width;
}

/*
 * The header is the first row that is about as full as the table, unless another row has more of
 * the expected names. Below that row one such name is not enough, because it could be a value.
 */
static int find_header(const struct sample *s)
{
	const int typical = typical_filled(s);
	int full = 0;

	while (full + 1 < s->n_row &&
	       (3 * s->row[full].n_filled < 2 * typical || s->row[full].n_cells < typical))
		full++;
	full = skip_wide_title(s, full);
	int header = full;

	for (int i = 0; i < s->n_row; i++)
		if (s->row[i].n_expected > MAX(s->row[header].n_expected, i > full))
			header = i;
	/* The lower row names the columns, unless the profile knows one by its upper heading. */
	return header + (is_split_header(s, header) &&
			 !(s->row[header].expected & s->row[header + 1].filled));
}

static void read_sample(FILE *file, off_t start, const char *encoding,
			const struct rowfile_options *options, struct sample *s)
{
	if (fseeko(file, start, SEEK_SET) != 0)
		return;
	struct csv *csv = csv_new(file, encoding, s->delimiter, JOB_BYTES_MAX);
	struct csv_row row = {0};
	struct err why = {0};

	while (s->n_row < LAYOUT_SAMPLE_ROWS && csv_next(csv, &row, &why) == ST_OK && row.n_field) {
		s->has_broken_quotes |= row.has_stray_quote;
		s->has_multiline_cell |= str_has(row.text, "\n") || str_has(row.text, "\r");
		if (declared_delimiter(&row, s->delimiter))
			s->declared = declared_delimiter(&row, s->delimiter);
		else if ((s->row[s->n_row] = shape_of(&row, options)).n_filled)
			s->n_row++;
		else
			csv_ignore_row(csv);
	}
	csv_free(csv);
	s->is_endlessly_blank = str_is(str_c(why.code), "endless_row") && !row.is_too_long;
	/* A wrong encoding says nothing about the delimiter. */
	s->has_broken_quotes |= *why.text && strcmp(why.code, "wrong_encoding") != 0;
	s->header = find_header(s);
	for (int i = s->header; i < s->n_row && s->row[s->header].width > 1; i++)
		s->n_fitting += fits(&s->row[i], &s->row[s->header]);
}

/* A wrong delimiter reads the lines of a quoted cell as rows, which may outnumber the real ones. */
static bool explains_lines(const struct sample *s)
{
	return s->has_multiline_cell && !s->has_broken_quotes && s->n_fitting > 1;
}

static bool is_better(const struct sample *a, const struct sample *b)
{
	const struct shape *x = &a->row[a->header], *y = &b->row[b->header];

	if (explains_lines(a) && b->has_broken_quotes)
		return true;
	if (explains_lines(b) && a->has_broken_quotes)
		return false;
	if (x->n_expected != y->n_expected)
		return x->n_expected > y->n_expected;
	return a->n_fitting != b->n_fitting ? a->n_fitting > b->n_fitting : x->width > y->width;
}

bool layout_detect(FILE *file, off_t start, const char *encoding,
		   const struct rowfile_options *options, struct layout *layout)
{
	struct sample best = {0};

	for (const char *d = DELIMITERS; *d && !best.declared; d++) {
		struct sample sample = {.delimiter = *d};

		read_sample(file, start, encoding, options, &sample);
		if (!best.delimiter || is_better(&sample, &best))
			best = sample;
		if (sample.is_endlessly_blank)
			break;
	}
	if (best.declared) {
		best = (struct sample){.delimiter = best.declared};
		read_sample(file, start, encoding, options, &best);
	}
	layout->delimiter = best.delimiter;
	layout->header_no = best.row[best.header].row_no;
	layout->has_split_header = is_split_header(&best, best.header - 1);
	layout->has_title = best.header > layout->has_split_header;
	return best.row[best.header].n_expected || 2 * best.n_fitting > best.n_row;
}

int layout_find_header(const struct csv_row *row, int n, const struct rowfile_options *options,
		       struct layout *layout)
{
	struct sample sample = {.n_row = n};

	for (int i = 0; i < n; i++)
		sample.row[i] = shape_of(&row[i], options);
	const int header = find_header(&sample);

	layout->header_no = sample.row[header].row_no;
	layout->has_split_header = is_split_header(&sample, header - 1);
	layout->has_title = header > layout->has_split_header;
	return header;
}

/* ---- the columns ---- */

/* A repeated heading names none of its columns, so that a profile cannot read the wrong one. */
static struct str unique_name(struct arena *a, const struct layout *layout, int at)
{
	const struct str heading = layout->column[at].heading;
	int n_same = 0, n_before = 0;

	if (!heading.n)
		return arena_printf(a, "Column %d", at + 1);
	for (int i = 0; i < layout->n_column; i++) {
		n_same += str_eq(layout->column[i].heading, heading);
		n_before += i < at && str_eq(layout->column[i].heading, heading);
	}
	return n_same > 1 ? arena_printf(a, "%s (%d)", heading.p, n_before + 1) : heading;
}

/* Gives the heading @name to the only column that is like it, unless that is expected as it is. */
static void adopt_name(struct arena *a, const struct rowfile_options *options, struct str name,
		       struct layout *layout)
{
	struct csv_column *alike = nullptr;

	for (struct csv_column *c = layout->column; c < layout->column + layout->n_column; c++) {
		const bool is_alike = column_is_alike(name, c->heading);

		if (column_is_in(name, c->heading) || (is_alike && alike))
			return;
		alike = is_alike ? c : alike;
	}
	for (int i = 0; alike && i < options->n_expected; i++)
		if (column_is_in(options->expected[i], alike->heading))
			return;
	if (alike)
		alike->heading = arena_str(a, name);
}

/* Reads the row above the header, in which a heading also covers the empty cells to its right. In
 * a split header, a column without a heading of its own takes the one directly above it. */
static void read_upper_row(struct arena *a, struct str upper, int n,
			   const struct rowfile_options *options, struct layout *layout)
{
	struct str group = STR("");

	for (int i = 0; i < n; i++) {
		struct csv_column *c = &layout->column[i];
		const struct str cell = text_trim(csv_field(&upper));
		bool is_taken = false;

		c->group = group = cell.n ? arena_str(a, cell) : group;
		if (!layout->has_split_header || !cell.n || c->heading.n)
			continue;
		for (int k = 0; k < n; k++)
			is_taken |= str_eq(layout->column[k].heading, cell);
		if (!is_taken && !is_expected_unnamed(options, i + 1)) {
			c->heading = group;
			layout->n_column = MAX(layout->n_column, i + 1);
		}
	}
}

/* A title also stands above the header, but it does not tell equal headings apart. */
static bool is_told_apart(const struct layout *layout, const struct csv_column *column)
{
	for (const struct csv_column *c = layout->column; c < layout->column + layout->n_column;
	     c++)
		if (str_eq(c->heading, column->heading) && !str_eq(c->group, column->group))
			return column->heading.n && column->group.n;
	return false;
}

enum status layout_name_columns(struct arena *a, const struct csv_row *header, struct str upper,
				const struct rowfile_options *options, struct layout *layout,
				struct err *err)
{
	struct str rest = header->text;

	if (header->is_too_long || header->has_stray_quote)
		return err_set(err, ST_INVALID, "the header %s",
			       header->is_too_long ? "is over 8 MiB"
						   : "has a quote inside an unquoted name");
	if (header->n_field > LAYOUT_COLUMNS_MAX)
		return err_set(err, ST_INVALID,
			       "the header has %d columns, but at most %d are allowed",
			       header->n_field, LAYOUT_COLUMNS_MAX);
	layout->column = arena_array(a, struct csv_column, header->n_field);
	for (int i = 0; i < header->n_field; i++) {
		layout->column[i].heading = arena_str(a, text_trim(csv_field(&rest)));
		if (layout->column[i].heading.n) /* a trailing delimiter adds no column */
			layout->n_column = i + 1;
	}
	if (layout->n_column == 0)
		return err_set(err, ST_INVALID, "the file is empty; expected a header row");
	read_upper_row(a, upper, header->n_field, options, layout);
	for (int i = 0; i < options->n_expected; i++)
		adopt_name(a, options, options->expected[i], layout);
	for (int i = 0; i < layout->n_column; i++) {
		layout->column[i].name = unique_name(a, layout, i);
		layout->column[i].needs_group = is_told_apart(layout, &layout->column[i]);
		if (str_row(layout->column[i].name, layout->column, i))
			return err_set(err, ST_INVALID, "the header names \"%s\" twice; rename one",
				       layout->column[i].name.p);
	}
	return ST_OK;
}

bool layout_has_column(const struct layout *layout, struct str column)
{
	for (int i = 0; i < layout->n_column; i++)
		if (column_is_in(column, layout->column[i].name))
			return true;
	return false;
}
