/*
 * batch/files/workbook/sheet.c - parses a sheet once, and spools its cells to a temporary file.
 *
 * The XML lists the merges after the rows, and a table is read several times. The spool is much
 * cheaper to read again than the XML, and keeps the rows out of memory.
 */
#include "sheet.h"

#include "base/core/memory.h"
#include "base/os/file.h"
#include "core/job/message.h"

#include <ctype.h>
#include <sys/param.h>

enum { SHEET_COLUMNS_MAX = 16384, ROW_BYTES_MAX = 4 * JOB_BYTES_MAX };
/* Even without text, a row and a cell take about as long as so many bytes. */
enum { ROW_WORK = 400, CELL_WORK = 8 };

/* In the spool, a row is followed by its cells, and each cell by its text. */
struct spooled_row {
	int32_t no, is_hidden;
	uint32_t bytes;
};

struct spooled_cell {
	int32_t column, type;
	uint32_t style, bytes;
	int32_t string_no; /* of a shared string, or -1 */
};

struct place {
	int32_t row, column; /* from 1 and from 0 */
};

struct merge {
	struct place first, last;
};

/* The latest merge that begins in a column. */
struct cover {
	const struct merge *merge;
	struct cell cell;
	struct buf text;
};

struct sheet {
	const struct book *book;
	struct package *package;
	FILE *spool;
	off_t spool_bytes;
	struct buf cells; /* of one row, as they are spooled */
	int n_column;
	bool is_filled[SHEET_COLUMNS_MAX];
	bool has_hidden_rows;
	bool has_results;    /* of formulas, other than 0 */
	struct merge *merge; /* in the order of their first rows */
	size_t n_merge, merge_cap;

	/* While parsing. */
	int64_t rows_left;
	struct spooled_row row;
	struct spooled_cell current;
	struct buf text;
	bool is_shared, has_formula, has_value;

	/* While reading. */
	struct cell *cell; /* these two have one for each column */
	struct cover *cover;
	int n_cover;
	size_t n_begun; /* merges */
	size_t cover_bytes;
};

/* ---- parsing ---- */

/* Reads a column's letters, and removes them from the beginning of @text. */
static bool read_column(struct str *text, int32_t *out)
{
	int32_t column = 0;
	size_t at = 0;

	for (; at < text->n && isalpha((unsigned char)text->p[at]) && column <= SHEET_COLUMNS_MAX;
	     at++)
		column = column * ('Z' - 'A' + 1) + toupper((unsigned char)text->p[at]) - 'A' + 1;
	*text = str_sub(*text, at, text->n);
	*out = column - 1;
	return column && column <= SHEET_COLUMNS_MAX;
}

/* Reads a reference such as "AB12". */
static bool read_place(struct str text, struct place *out)
{
	int32_t column;
	int64_t row;

	if (!read_column(&text, &column) || !str_to_int(text, 1, INT32_MAX, &row))
		return false;
	*out = (struct place){(int32_t)row, column};
	return true;
}

static void open_row(struct sheet *s, const char **attributes)
{
	const struct str given = package_attribute(attributes, "r");
	const struct str height = package_attribute(attributes, "ht");
	int64_t no = (int64_t)s->row.no + 1;

	if (no == INT32_MAX || (given.n && !str_to_int(given, no, INT32_MAX - 1, &no)))
		package_fail(s->package, "its rows are out of order");
	s->row.no = (int32_t)no;
	s->row.is_hidden =
		package_flag(attributes, "hidden") || (height.n && str_only(height, "0."));
	s->current.column = -1;
	buf_clear(&s->cells);
}

static enum cell_type type_named(struct str name)
{
	if (!name.n || str_is(name, "n"))
		return CELL_NUMBER;
	if (str_is(name, "b"))
		return CELL_BOOLEAN;
	if (str_is(name, "e"))
		return CELL_ERROR;
	return str_is(name, "d") ? CELL_ISO_DATE : CELL_TEXT;
}

static void open_cell(struct sheet *s, const char **attributes)
{
	const struct str given = package_attribute(attributes, "r");
	const struct str type = package_attribute(attributes, "t");
	const struct str style = package_attribute(attributes, "s");
	struct place place = {.column = s->current.column + 1};
	int64_t style_no = 0;

	if ((given.n && !read_place(given, &place)) || place.column >= SHEET_COLUMNS_MAX)
		package_fail(s->package, "a cell has an invalid reference");
	if (style.n && !str_to_int(style, 0, MAX((int64_t)s->book->n_style - 1, 0), &style_no))
		package_fail(s->package, "a cell's style is missing");
	s->current = (struct spooled_cell){place.column, type_named(type), (uint32_t)style_no,
					   .string_no = -1};
	s->is_shared = str_is(type, "s");
	s->has_formula = s->has_value = false;
	buf_clear(&s->text);
}

/* Only a text can be an empty result. Where a library knows no result, it may also write 0. */
static bool lacks_result(const struct sheet *s, struct str value)
{
	if (!s->has_formula || (s->current.type == CELL_TEXT && s->has_value))
		return false;
	return !value.n || (s->book->is_uncalculated && str_is(value, "0"));
}

static void close_cell(struct sheet *s)
{
	struct spooled_cell *cell = &s->current;
	const bool is_text = cell->type == CELL_TEXT && !s->is_shared;
	struct str value = is_text ? buf_view(&s->text) : str_trim(buf_view(&s->text));
	int64_t string_no;

	if (cell->column < 0) {
		package_fail(s->package, "a row is inside a cell");
		return;
	}
	s->has_results |= s->has_formula && !lacks_result(s, value);
	if (lacks_result(s, value)) {
		cell->type = CELL_NO_RESULT;
	} else if (!value.n) {
		return;
	} else if (s->is_shared) {
		if (!str_to_int(value, 0, (int64_t)s->book->n_string - 1, &string_no)) {
			package_fail(s->package, "a cell's text is missing");
			return;
		}
		cell->string_no = (int32_t)string_no;
		value.n = 0;
	}
	cell->bytes = (uint32_t)value.n;
	buf_put(&s->cells, cell, sizeof(*cell));
	buf_str(&s->cells, value);
	s->n_column = MAX(s->n_column, cell->column + 1);
	s->is_filled[cell->column] = true;
}

static void close_row(struct sheet *s)
{
	if (!s->cells.n)
		return;
	s->row.bytes = (uint32_t)s->cells.n;
	s->has_hidden_rows |= s->row.is_hidden;
	if (s->cells.full)
		package_refuse(s->package, ST_INVALID, "", "a row is over 32 MiB");
	else if (fwrite(&s->row, sizeof(s->row), 1, s->spool) != 1 ||
		 fwrite(s->cells.p, s->cells.n, 1, s->spool) != 1)
		package_fail_temporary(s->package);
	else if (--s->rows_left == 0)
		package_stop(s->package);
}

/* Reads the corners of a range such as "A1:C2". Whole rows are written as "1:2", and whole columns
 * as "A:C", so those get the sheet's edges as their other coordinate. */
static bool read_range(struct str first, struct str last, struct merge *out)
{
	int64_t first_row, last_row;

	if (str_to_int(first, 1, INT32_MAX, &first_row) &&
	    str_to_int(last, 1, INT32_MAX, &last_row)) {
		*out = (struct merge){{(int32_t)first_row, 0},
				      {(int32_t)last_row, SHEET_COLUMNS_MAX - 1}};
		return true;
	}
	if (read_place(first, &out->first) && read_place(last, &out->last))
		return true;
	out->first.row = 1;
	out->last.row = INT32_MAX;
	return read_column(&first, &out->first.column) && !first.n &&
	       read_column(&last, &out->last.column) && !last.n;
}

static void add_merge(struct sheet *s, struct str range)
{
	struct merge merge;
	struct str first;

	if (!str_part(&range, ":", &first) || !range.p)
		return; /* a single cell */
	if (!read_range(first, range, &merge) || merge.last.row < merge.first.row ||
	    merge.last.column < merge.first.column) {
		package_fail(s->package, "a merged cell has an invalid reference");
		return;
	}
	mem_grow(s->merge, s->n_merge, s->merge_cap);
	s->merge[s->n_merge++] = merge;
	package_check_memory(s->package, (s->n_merge + 1) * sizeof(merge));
}

static void open_element(void *owner, const char *element, const char **attributes)
{
	struct sheet *s = owner;

	if (strcmp(element, "c") == 0) {
		open_cell(s, attributes);
	} else if (strcmp(element, "v") == 0 || strcmp(element, "t") == 0) {
		s->has_value = true;
		package_take_text(s->package, &s->text);
	} else if (strcmp(element, "is") == 0) {
		buf_clear(&s->text); /* some programs write the text in `v` too */
	} else if (strcmp(element, "f") == 0) {
		s->has_formula = true;
	} else if (strcmp(element, "row") == 0) {
		open_row(s, attributes);
	} else if (strcmp(element, "mergeCell") == 0) {
		add_merge(s, package_attribute(attributes, "ref"));
	}
}

static void close_element(void *owner, const char *element)
{
	if (strcmp(element, "c") == 0)
		close_cell(owner);
	else if (strcmp(element, "row") == 0)
		close_row(owner);
}

static int by_first_row(const void *a, const void *b)
{
	return ((const struct merge *)a)->first.row - ((const struct merge *)b)->first.row;
}

struct sheet *sheet_open(const struct book *book, const struct worksheet *which, int64_t rows_max)
{
	struct sheet *s = mem_new(struct sheet);

	*s = (struct sheet){book, book->package, file_temporary(), .rows_left = rows_max};
	buf_init(&s->cells, ROW_BYTES_MAX);
	buf_init(&s->text, JOB_BYTES_MAX);
	if (!s->spool)
		package_fail_temporary(s->package);
	package_read(s->package, which->part, (struct part_reader){open_element, close_element, s});
	if (s->spool && fflush(s->spool) != 0)
		package_fail_temporary(s->package);
	s->spool_bytes = s->spool ? ftello(s->spool) : 0;
	if (s->n_merge)
		qsort(s->merge, s->n_merge, sizeof(*s->merge), by_first_row);
	s->n_cover = s->n_column + 1;
	s->cell = mem_must(calloc((size_t)s->n_cover, sizeof(*s->cell)));
	s->cover = mem_must(calloc((size_t)s->n_cover, sizeof(*s->cover)));
	for (int i = 0; i < s->n_cover; i++)
		buf_init(&s->cover[i].text, INT32_MAX);
	sheet_rewind(s, s->n_column);
	return s;
}

void sheet_close(struct sheet *s)
{
	if (!s)
		return;
	if (s->spool)
		(void)fclose(s->spool);
	for (int i = 0; i < s->n_cover; i++)
		buf_release(&s->cover[i].text);
	buf_release(&s->cells);
	buf_release(&s->text);
	free(s->merge);
	free(s->cell);
	free(s->cover);
	free(s);
}

/* ---- reading ---- */

void sheet_rewind(struct sheet *s, int n_column)
{
	s->n_column = MIN(s->n_cover - 1, n_column);
	s->n_begun = 0;
	for (int i = 0; i < s->n_cover; i++)
		s->cover[i].merge = nullptr;
	if (s->spool)
		rewind(s->spool);
}

static bool read_cells(struct sheet *s)
{
	const struct book *book = s->book;
	struct spooled_cell cell;

	buf_clear(&s->cells);
	if (fread(&s->row, sizeof(s->row), 1, s->spool) != 1 ||
	    !buf_reserve(&s->cells, s->row.bytes) ||
	    fread(s->cells.p, s->row.bytes, 1, s->spool) != 1) {
		if (ferror(s->spool))
			package_fail_temporary(s->package);
		return false;
	}
	memset(s->cell, 0, (size_t)s->n_column * sizeof(*s->cell));
	for (size_t at = 0; at < s->row.bytes; at += sizeof(cell) + cell.bytes) {
		memcpy(&cell, s->cells.p + at, sizeof(cell));
		const struct str text =
			cell.string_no >= 0
				? book_string(book, (size_t)cell.string_no)
				: (struct str){s->cells.p + at + sizeof(cell), cell.bytes};

		if (cell.type == CELL_NO_RESULT && text.n && s->has_results)
			cell.type =
				CELL_NUMBER; /* this library did calculate, so its 0 is a result */
		if (cell.column < s->n_column && (text.n || cell.type == CELL_NO_RESULT))
			s->cell[cell.column] = (struct cell){
				cell.type, text, book->n_style ? book->style[cell.style] : nullptr,
				.is_1904 = book->is_1904};
	}
	return true;
}

/* Keeps the values of the merges that begin in this row, or in empty rows above it. */
static void begin_merges(struct sheet *s)
{
	for (; s->n_begun < s->n_merge && s->merge[s->n_begun].first.row <= s->row.no &&
	       package_status(s->package) == ST_OK;
	     s->n_begun++) {
		const struct merge *merge = &s->merge[s->n_begun];

		if (merge->first.column >= s->n_column)
			continue;
		struct cover *cover = &s->cover[merge->first.column];

		cover->merge = merge;
		cover->cell = merge->first.row == s->row.no ? s->cell[merge->first.column]
							    : (struct cell){.type = CELL_EMPTY};
		s->cover_bytes -= cover->text.cap;
		buf_clear(&cover->text);
		buf_str(&cover->text, cover->cell.text);
		s->cover_bytes += cover->text.cap;
		package_check_memory(s->package, s->cover_bytes);
		package_count(s->package, cover->text.n);
		cover->cell.text = buf_view(&cover->text);
		cover->cell.is_merged = merge->last.row > merge->first.row;
	}
}

/* Counts a cell as work, and returns whether it has a value. */
static bool count_cell(struct sheet *s, const struct cell *cell)
{
	if (cell->type == CELL_EMPTY)
		return false;
	package_count(s->package, cell_work(cell));
	return package_status(s->package) == ST_OK && !cell_is_blank(cell);
}

/* Covered cells may still have values, which nobody sees. Returns whether the row has its own. */
static bool apply_merges(struct sheet *s)
{
	bool has_own = false;

	for (int i = 0; i < s->n_column; i++) {
		const struct merge *merge = s->cover[i].merge;

		if (!merge || merge->last.row < s->row.no) {
			has_own |= count_cell(s, &s->cell[i]);
			continue;
		}
		s->cell[i] = s->cover[i].cell;
		has_own |= count_cell(s, &s->cell[i]) && merge->first.row == s->row.no;
		while (i < MIN(merge->last.column, s->n_column - 1))
			s->cell[++i] = (struct cell){.type = CELL_EMPTY};
	}
	return has_own;
}

bool sheet_next(struct sheet *s, struct sheet_row *out)
{
	while (package_status(s->package) == ST_OK && read_cells(s)) {
		package_count(s->package, ROW_WORK + CELL_WORK * (size_t)s->n_column);
		begin_merges(s);
		*out = (struct sheet_row){s->row.no, s->row.is_hidden, s->cell, s->n_column};
		if (apply_merges(s))
			return package_status(s->package) == ST_OK;
	}
	return false;
}

int sheet_filled_columns(const struct sheet *s)
{
	int n = 0;

	for (int i = 0; i < SHEET_COLUMNS_MAX; i++)
		n += s->is_filled[i];
	return n;
}

bool sheet_has_hidden_rows(const struct sheet *s)
{
	return s->has_hidden_rows;
}

double sheet_progress(const struct sheet *s)
{
	return s->spool_bytes ? (double)ftello(s->spool) / (double)s->spool_bytes : 1;
}
