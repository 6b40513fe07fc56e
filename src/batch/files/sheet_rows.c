/*
 * batch/files/sheet_rows.c - finds the sheet that has the profile's columns, and its header and
 * totals as in a CSV file. It refuses a workbook that leaves open which rows are meant.
 */
#include "sheet_rows.h"

#include "base/core/memory.h"
#include "base/text/text.h"
#include "batch/files/totals.h"
#include "core/check/value.h"
#include "core/job/message.h"
#include "layout.h"
#include "workbook/sheet.h"

#include <sys/param.h>

enum { LIST_BYTES_MAX = 200, SAMPLE_BYTES_MAX = 4 * JOB_BYTES_MAX };

/* What takes long to parse, and does not depend on the profile. */
struct parsed_sheet {
	struct book *book;
	struct sheet *sheet;
	struct str name;
};

struct sheet_rows {
	struct arena *a;
	const struct rowfile_options *options;
	struct layout *layout;
	struct err *err;
	struct book *book;
	struct sheet *sheet;
	bool is_kept;	      /* those two belong to the options' first pass */
	struct sheet_row row; /* that was returned last */
	struct buf cell, text, unformatted, shown;
};

static const struct value_spec any_text = {.type = VARIABLE_STRING};

/* ---- the header ---- */

/* Returns the row like one of a CSV file. It is valid until t->text is written again. */
static struct csv_row as_shown(struct sheet_rows *t, const struct sheet_row *row)
{
	buf_clear(&t->text);
	for (int i = 0; i < row->n_cell; i++) {
		cell_put(&row->cell[i], (struct cell_use){&any_text, .is_unread = true}, &t->text);
		buf_putc(&t->text, '\0');
	}
	return (struct csv_row){row->no, buf_view(&t->text), row->n_cell,
				.is_too_long = t->text.full};
}

/* Sets the header and the columns of @layout, in @a. */
static enum status find_header(struct sheet_rows *t, struct arena *a, struct sheet *sheet,
			       struct layout *layout, struct err *err)
{
	struct csv_row sample[LAYOUT_SAMPLE_ROWS] = {0};
	struct sheet_row row;
	int n = 0;

	sheet_rewind(sheet, LAYOUT_COLUMNS_MAX);
	for (size_t bytes = 0;
	     n < LAYOUT_SAMPLE_ROWS && bytes < SAMPLE_BYTES_MAX && sheet_next(sheet, &row); n++) {
		sample[n] = as_shown(t, &row);
		sample[n].text = arena_str(a, sample[n].text);
		bytes += sample[n].text.n;
	}
	const int at = layout_find_header(sample, n, t->options, layout);
	const bool has_upper = at && sample[at - 1].row_no + 1 == sample[at].row_no;

	return layout_name_columns(a, &sample[at], has_upper ? sample[at - 1].text : STR_OF(""),
				   t->options, layout, err);
}

/* ---- the sheet ---- */

/* Returns how many of the required columns a sheet has, or -1 if it has no header. */
static int score_of(struct sheet_rows *t, const struct worksheet *which)
{
	struct sheet *sheet = sheet_open(t->book, which, LAYOUT_SAMPLE_ROWS);
	struct arena *a = arena_new();
	struct layout layout = {0};
	int score = 0;

	/* A sheet with a faulty header still counts, so that another is not read in its place. */
	if (find_header(t, a, sheet, &layout, nullptr) != ST_OK && !layout.n_column)
		score = -1;
	for (int i = 0; i < t->options->n_required; i++)
		score += layout_has_column(&layout, t->options->expected[i]);
	/* Each heading was compared with every other. */
	package_count(t->book->package, (size_t)layout.n_column * (size_t)layout.n_column);
	arena_free(a);
	sheet_close(sheet);
	return score;
}

static void refuse_sheets(struct sheet_rows *t, const char *code, const char *problem)
{
	struct buf list = BUF(LIST_BYTES_MAX);
	struct err why;

	for (int i = 0; i < t->layout->n_choice && !list.full; i++)
		buf_printf(&list, "%s\"%s\"", i ? ", " : "", t->layout->choice[i].p);
	(void)err_set(&why, ST_INVALID, "%s; set input.sheet in the profile to one of %s%s",
		      problem, buf_view(&list).p, list.full ? " and others" : "");
	package_refuse(t->book->package, ST_INVALID, code, why.text);
	buf_release(&list);
}

/* Lists the visible sheets that have the most of the required columns as the layout's choices. */
static void list_choices(struct sheet_rows *t)
{
	struct layout *layout = t->layout;
	int n_visible = 0, best = 0;

	layout->choice = arena_array(t->a, struct str, t->book->n_sheet);
	for (int i = 0; i < t->book->n_sheet; i++)
		n_visible += !t->book->sheet[i].is_hidden;
	for (const struct worksheet *w = t->book->sheet; w < t->book->sheet + t->book->n_sheet;
	     w++) {
		const int score = w->is_hidden ? -1 : n_visible > 1 ? score_of(t, w) : 0;

		layout->n_choice = score > best ? 0 : layout->n_choice;
		best = MAX(best, score);
		if (score == best)
			layout->choice[layout->n_choice++] = w->name;
	}
	layout->has_other_sheets = n_visible > 1;
}

/* As in a spreadsheet, the case of a name does not matter. */
static const struct worksheet *sheet_named(struct sheet_rows *t, struct str name)
{
	const struct worksheet *exact = str_row(name, t->book->sheet, t->book->n_sheet);
	const struct str folded = text_fold(t->a, name);

	for (int i = 0; !exact && i < t->book->n_sheet; i++)
		if (str_eq(text_fold(t->a, t->book->sheet[i].name), folded))
			return &t->book->sheet[i];
	return exact;
}

/* Returns NULL after refusing the workbook. */
static const struct worksheet *choose_sheet(struct sheet_rows *t)
{
	const struct str named = t->options->sheet;
	const struct worksheet *found = named.p ? sheet_named(t, named) : nullptr;

	if (found)
		return found;
	list_choices(t);
	if (!t->layout->n_choice)
		package_refuse(t->book->package, ST_INVALID, "",
			       "its visible sheets are empty; expected a header row");
	else if (named.p)
		refuse_sheets(t, "no_such_sheet",
			      arena_printf(t->a, "it has no sheet \"%s\"", named.p).p);
	else if (t->layout->n_choice > 1)
		refuse_sheets(t, "several_sheets", "several of its sheets could be meant");
	else
		return sheet_named(t, t->layout->choice[0]);
	return nullptr;
}

/* ---- totals and hidden rows ---- */

static bool next_below_header(struct sheet_rows *t, struct sheet_row *row)
{
	while (sheet_next(t->sheet, row))
		if (row->no > t->layout->header_no)
			return !t->layout->footer_no || row->no < t->layout->footer_no;
	return false;
}

/* Most rows fail with their first value, so the others need not be written. */
static bool is_total(struct sheet_rows *t, struct sheet_row row)
{
	const int n_cell = row.n_cell;

	for (row.n_cell = 1; cell_is_blank(&row.cell[row.n_cell - 1]);)
		row.n_cell++;
	if (!is_footer(as_shown(t, &row).text))
		return false;
	row.n_cell = n_cell;
	return is_footer(as_shown(t, &row).text);
}

/* This first pass also refuses a table that is too large, before any of its rows is returned. */
static void find_footer(struct sheet_rows *t)
{
	struct sheet_row row;
	int64_t footer_no = 0;
	size_t names_bytes = 0;

	for (int i = 0; i < t->layout->n_column; i++)
		names_bytes += t->layout->column[i].name.n;
	sheet_rows_rewind(t);
	while (next_below_header(t, &row)) {
		/* put_row() repeats the names, which is less work than a value of that size. */
		package_count(t->book->package, names_bytes / 4);
		footer_no = !is_total(t, row) ? 0 : footer_no ? footer_no : row.no;
	}
	t->layout->footer_no = footer_no;
}

static void put_range(struct buf *list, int64_t first, int64_t last)
{
	if (first && !list->full)
		buf_printf(list, first == last ? "%s%lld" : "%s%lld to %lld", list->n ? ", " : "",
			   (long long)first, (long long)last);
}

static void check_hidden_rows(struct sheet_rows *t)
{
	struct buf list = BUF(LIST_BYTES_MAX);
	struct sheet_row row;
	int64_t first = 0, last = 0;
	struct err why;

	sheet_rows_rewind(t);
	while (next_below_header(t, &row)) {
		if (!row.is_hidden)
			continue;
		t->layout->n_hidden++;
		if (row.no > last + 1) {
			put_range(&list, first, last);
			first = row.no;
		}
		last = row.no;
	}
	put_range(&list, first, last);
	(void)err_set(
		&why, ST_INVALID,
		"the sheet \"%s\" has hidden rows (%s%s); show them, or set input.hidden_rows in "
		"the profile to read or skip",
		t->layout->sheet.p, buf_view(&list).p, list.full ? " and more" : "");
	if (first && t->options->hidden_rows == HIDDEN_ROWS_UNSTATED)
		package_refuse(t->book->package, ST_INVALID, "hidden_rows", why.text);
	buf_release(&list);
}

/* ---- the table ---- */

static void parse_sheet(struct sheet_rows *t, FILE *file)
{
	struct first_pass *kept = t->options->first_pass;

	t->book = book_open(file, t->err);
	const struct worksheet *which = choose_sheet(t);

	if (!which)
		return;
	t->layout->sheet = which->name;
	t->sheet = sheet_open(t->book, which, INT64_MAX);
	const int n = sheet_filled_columns(t->sheet);

	if (n > LAYOUT_COLUMNS_MAX)
		package_refuse(
			t->book->package, ST_INVALID, "",
			arena_printf(
				t->a,
				"the sheet has values in %d columns, but at most %d are allowed", n,
				LAYOUT_COLUMNS_MAX)
				.p);
	t->is_kept = kept && sheet_rows_status(t) == ST_OK;
	if (t->is_kept) {
		kept->sheet = mem_new(struct parsed_sheet);
		*kept->sheet = (struct parsed_sheet){t->book, t->sheet, which->name};
	}
}

static void reuse_sheet(struct sheet_rows *t, const struct parsed_sheet *parsed)
{
	t->book = parsed->book;
	t->sheet = parsed->sheet;
	t->layout->sheet = parsed->name;
	t->is_kept = true;
	package_restart(t->book->package, t->err);
}

void first_pass_release(struct first_pass *kept)
{
	if (kept->sheet) {
		sheet_close(kept->sheet->sheet);
		book_close(kept->sheet->book);
	}
	free(kept->sheet);
	*kept = (struct first_pass){0};
}

struct sheet_rows *sheet_rows_open(struct arena *a, FILE *file,
				   const struct rowfile_options *options, struct layout *layout,
				   struct err *err)
{
	struct sheet_rows *t = mem_new(struct sheet_rows);
	struct err why;

	*t = (struct sheet_rows){a, options, layout, .err = err};
	buf_init(&t->cell, 2 * JOB_BYTES_MAX);
	buf_init(&t->text, 2 * JOB_BYTES_MAX);
	buf_init(&t->unformatted, 2 * JOB_BYTES_MAX);
	buf_init(&t->shown, 8 * JOB_BYTES_MAX);
	if (options->first_pass && options->first_pass->sheet)
		reuse_sheet(t, options->first_pass->sheet);
	else
		parse_sheet(t, file);
	if (sheet_rows_status(t) != ST_OK)
		return t;
	if (find_header(t, a, t->sheet, layout, &why) != ST_OK)
		package_refuse(t->book->package, ST_INVALID, "", why.text);
	find_footer(t);
	if (sheet_has_hidden_rows(t->sheet))
		check_hidden_rows(t);
	sheet_rows_rewind(t);
	return t;
}

void sheet_rows_close(struct sheet_rows *t)
{
	if (!t)
		return;
	if (!t->is_kept) {
		sheet_close(t->sheet);
		book_close(t->book);
	}
	buf_release(&t->cell);
	buf_release(&t->text);
	buf_release(&t->unformatted);
	buf_release(&t->shown);
	free(t);
}

enum status sheet_rows_status(const struct sheet_rows *t)
{
	return package_status(t->book->package);
}

/* Returns the row as a JSON object in @out, or absent if it is too large. */
static struct str put_row(struct sheet_rows *t, const struct sheet_row *row,
			  bool ids_are_unformatted, struct buf *out)
{
	struct json_out o = {.buf = out};
	bool is_whole = true;

	buf_clear(out);
	json_open(&o, nullptr, '{');
	for (int i = 0; i < t->layout->n_column; i++) {
		const struct csv_column *column = &t->layout->column[i];
		struct cell cell = row->cell[i];

		if (column->is_skipped ||
		    (cell.type == CELL_EMPTY && t->options->omits_empty_cells))
			continue;
		if (ids_are_unformatted && column->use.is_id)
			cell.format = nullptr;
		buf_clear(&t->cell);
		cell_put(&cell, column->use, &t->cell);
		is_whole &= !t->cell.full;
		json_put_pair(&o, column->name, buf_view(&t->cell));
	}
	json_close(&o, '}');
	return is_whole && !out->full ? buf_view(out) : str_c(nullptr);
}

static bool has_formatted_id(const struct sheet_rows *t, const struct sheet_row *row)
{
	for (int i = 0; i < t->layout->n_column; i++)
		if (t->layout->column[i].use.is_id && cell_is_code(&row->cell[i]))
			return true;
	return false;
}

/* Returns what file_row.shown describes, or absent if that is too large. */
static struct str put_shown_dates(struct sheet_rows *t, const struct sheet_row *row)
{
	const struct cell_use as_displayed = {&any_text, .omits_hidden_parts = true};

	buf_clear(&t->shown);
	for (int i = 0; i < t->layout->n_column; i++) {
		const struct csv_column *column = &t->layout->column[i];

		if (column->is_skipped || !cell_hides_date(&row->cell[i], column->use))
			continue;
		buf_printf(&t->shown, "%.*s%c", STR_ARG(column->name), '\0');
		cell_put(&row->cell[i], column->use, &t->shown);
		buf_putc(&t->shown, '\0');
		cell_put(&row->cell[i], as_displayed, &t->shown);
		buf_putc(&t->shown, '\0');
	}
	return t->shown.full ? str_c(nullptr) : buf_view(&t->shown);
}

bool sheet_rows_next(struct sheet_rows *t, struct file_row *out)
{
	struct sheet_row row;

	if (!next_below_header(t, &row))
		return false;
	t->row = row;
	out->no = row.no;
	out->is_hidden = row.is_hidden && t->options->hidden_rows == HIDDEN_ROWS_SKIP;
	out->shown = put_shown_dates(t, &row);
	out->text = t->shown.full ? str_c(nullptr) : put_row(t, &row, false, &t->text);
	if (has_formatted_id(t, &row))
		out->unformatted = put_row(t, &row, true, &t->unformatted);
	return true;
}

/* The stored values are added up, because formatting every cell of every row would be slow. */
bool sheet_rows_is_summary(struct sheet_rows *t, struct summaries *summaries)
{
	buf_clear(&t->cell);
	for (const struct cell *c = t->row.cell; c < t->row.cell + t->row.n_cell; c++) {
		buf_str(&t->cell,
			c->type == CELL_NO_RESULT ? STR_OF(CELL_WITHOUT_RESULT) : c->text);
		buf_putc(&t->cell, '\0');
	}
	return !t->cell.full && summaries_add(summaries, buf_view(&t->cell), t->row.is_hidden);
}

void sheet_rows_rewind(struct sheet_rows *t)
{
	if (sheet_rows_status(t) == ST_OK) /* each pass has the whole limit */
		package_restart(t->book->package, t->err);
	sheet_rewind(t->sheet, t->layout->n_column);
}

double sheet_rows_progress(const struct sheet_rows *t)
{
	return t->sheet ? sheet_progress(t->sheet) : 1;
}
