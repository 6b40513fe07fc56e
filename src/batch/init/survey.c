/*
 * batch/init/survey.c - reads the whole export, first for its columns and then for its jobs.
 *
 * Types are proposed from a sample of each column, but gaps and groups are counted in every row.
 * Memory is bounded: if the ids of a large file do not fit, several passes each take a share.
 */
#include "survey.h"

#include "base/core/digest.h"
#include "base/core/memory.h"
#include "base/format/csv.h"
#include "base/text/text.h"
#include "batch/files/rowfile.h"
#include "batch/files/totals.h"
#include "cells.h"
#include "core/job/content.h"
#include "core/job/recipes.h"
#include "show.h"

#include <strings.h>

enum { COLUMNS_MAX = 1000, CELLS_MAX = 1500, CELL_BYTES_MAX = 500, GROUPS_BYTES_MAX = 256 << 20 };
/* After this many values, the distance between two samples grows with the file. */
enum { CONSECUTIVE_CELLS = 100 };
enum { VALUE_BYTES_MAX = 100, NAME_PART_BYTES_MIN = 3 };

/* ---- one pass over the file ---- */

struct pass {
	struct context *ctx;
	struct table *table;
	bool takes_samples;
	struct rowfile_options options;
	struct rowfile *file;
	struct arena *scratch;	   /* of the current row */
	struct column **column_of; /* each cell of a row; NULL if the table lacks it */
	int last_column;      /* rows have their members in the same order, so search from here */
	struct err row_error; /* of the last invalid row */
	bool needs_answer;
};

/* Returns NULL if the column is new, and there is no room for it. */
static struct column *find_column(struct pass *pass, struct list *list, struct str path)
{
	struct table *table = pass->table;

	for (int i = 0; i < table->n_column; i++) {
		const int at = (pass->last_column + i) % table->n_column;

		if (table->column[at].list == list && str_eq(table->column[at].path, path)) {
			pass->last_column = at;
			return &table->column[at];
		}
	}
	if (table->n_column == COLUMNS_MAX || !pass->takes_samples)
		return nullptr;
	const struct str name = list ? arena_printf(table->a, "%s[]%s%.*s", list->path.p,
						    path.n ? "." : "", STR_ARG(path))
				     : path;

	table->column[table->n_column] = (struct column){
		.path = arena_str(table->a, path),
		.list = list,
		.label = printable(table->a, name),
		.words = text_snake_case(table->a, list && path.n ? path : name),
		.traits = ANY,
		.cell = arena_array(table->a, struct str, CELLS_MAX),
	};
	return &table->column[table->n_column++];
}

static struct list *find_list(struct table *table, struct str path)
{
	struct list *list = str_row(path, table->list, table->n_list);

	if (list || table->n_list == COLUMNS_MAX)
		return list;
	table->list[table->n_list] = (struct list){.path = arena_str(table->a, path)};
	return &table->list[table->n_list++];
}

/* Returns one of 64 bits, which depends on the punctuation and the scripts in @text. */
static uint64_t shape_of(struct str text)
{
	enum { PRIME = 61 };
	uint64_t seen = 0;

	for (size_t i = 0; i < text.n; i++) {
		const unsigned char c = (unsigned char)text.p[i];
		const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
		const bool is_digit = c >= '0' && c <= '9';

		seen |= c >= 0x80 ? 1 : is_letter ? 2 : is_digit ? 4 : UINT64_C(8) << c % PRIME;
	}
	return UINT64_C(1) << seen % PRIME;
}

/* A new shape or number of digits is always sampled, so that one "1,249", "1,20" or list of
 * addresses is not missed. So are the first numbers with a mark, or a typo could outvote them. */
static void sample(struct table *table, struct column *column, struct str text)
{
	const char *mark = strpbrk(text.p, ".,");
	const size_t n_digit = mark			      ? strspn(mark + 1, "0123456789")
			       : str_only(text, "0123456789") ? text.n
							      : 0;
	const uint64_t shape = shape_of(text), length = UINT64_C(1) << (2 * n_digit + !mark) % 64;
	const bool is_early = mark && n_digit && column->n_marked++ < CONSECUTIVE_CELLS;
	const bool is_due = ++column->n_value >= column->next_sampled || is_early;

	if (column->n_cell == CELLS_MAX ||
	    (!is_due && column->shapes & shape && column->lengths & length))
		return;
	column->cell[column->n_cell++] = arena_str(table->a, str_cut(text, CELL_BYTES_MAX));
	column->shapes |= shape;
	column->lengths |= length;
	column->next_sampled = column->n_value + 1 + column->n_value / CONSECUTIVE_CELLS;
}

/* JSON has null for everyone until the first person opts out. */
static bool is_unused_opt_out(const struct pass *pass, struct str path)
{
	return pass->takes_samples && pass->table->n_row < CONSECUTIVE_CELLS &&
	       is_about_consent(pass->scratch, path);
}

/* The search for null markers is slow, so it is not repeated in a column that has none. */
static bool is_null(const struct pass *pass, struct column *column, struct str text)
{
	if (!text.n)
		return true;
	if (!(pass->takes_samples || column->has_null_markers) || !content_is_null(text))
		return false;
	column->has_null_markers = true;
	return true;
}

/* A NUL must follow @text or its trailing spaces, and it must last until the next row. */
static void read_scalar(struct pass *pass, struct column *column, struct str text, bool is_number)
{
	text = text_trim(text);
	const bool is_na = str_is(text, "NA");

	column->n_na += is_na && pass->takes_samples;
	if (is_null(pass, column, text) && !(is_na && column->traits & HAS_NA_CODE))
		return;
	column->current = column->current.p ? column->current : text;
	column->has_json_numbers |= is_number;
	if (pass->takes_samples)
		sample(pass->table, column, text);
}

/* This spares a CSV row the detour through JSON, which costs more than reading it. */
static void read_cells(struct pass *pass, struct str cells)
{
	const struct layout *layout = rowfile_layout(pass->file);

	for (int i = 0; i < layout->n_column && cells.n; i++) {
		const struct str cell = csv_field(&cells);

		if (pass->column_of[i])
			read_scalar(pass, pass->column_of[i], cell, false);
	}
}

/* A list within a list is left out, because no variable can hold it. */
static void read_value(struct pass *pass, struct list *list, struct str path,
		       const struct json *value)
{
	const enum json_kind kind = json_kind(value);
	const struct json *member;
	struct column *column;
	struct str key;

	if (kind == JSON_OBJECT) {
		for (size_t i = 0; json_member(value, i, &key, &member); i++)
			read_value(pass, list, content_path(pass->scratch, path, key), member);
	} else if (kind == JSON_ARRAY) {
		if (list || !(list = find_list(pass->table, path)))
			return;
		list->n_item += pass->takes_samples ? (int64_t)json_size(value) : 0;
		for (size_t i = 0; i < json_size(value); i++)
			read_value(pass, list, STR_OF(""), json_item(value, i));
	} else if (kind == JSON_NULL) {
		if (!list && is_unused_opt_out(pass, path))
			find_column(pass, list, path);
	} else if ((column = find_column(pass, list, path))) {
		read_scalar(pass, column, content_text(pass->scratch, value),
			    kind == JSON_INT || kind == JSON_DOUBLE);
	}
}

static void begin_pass(struct pass *pass)
{
	pass->options.encoding = pass->table->encoding.p;
	pass->options.sheet = pass->table->sheet;
	pass->options.hidden_rows = pass->table->hidden_rows;
	pass->options.is_export = pass->options.omits_empty_cells = true;
	pass->options.first_pass = &pass->table->first_pass;
	pass->options.expected = pass->table->row_key;
	pass->options.n_expected = pass->table->n_row_key;
	pass->options.id = pass->table->n_row_key ? pass->table->row_key[0] : str_c(nullptr);
	pass->file = rowfile_open(pass->table->path, &pass->options);
	const struct layout *layout = rowfile_layout(pass->file);

	pass->column_of = arena_array(pass->table->a, struct column *, layout->n_column);
	for (int i = 0; i < layout->n_column; i++)
		pass->column_of[i] = find_column(pass, nullptr, layout->column[i].name);
}

static void end_pass(struct pass *pass)
{
	rowfile_close(pass->file);
	arena_free(pass->scratch);
}

/* Sets each column's current value. Invalid rows are skipped, because `try` reports them. */
static bool next_row(struct pass *pass)
{
	static const char *const questions[] = {"wrong_encoding", "several_sheets", "no_such_sheet",
						"hidden_rows", nullptr};
	struct table *table = pass->table;
	struct file_row row;
	enum row_result result;

	while ((result = rowfile_next(pass->file, &row)) == ROW_READ || result == ROW_INVALID) {
		struct json *object = nullptr;

		if (row.is_hidden)
			continue;
		if (result == ROW_INVALID ||
		    (!row.cells.p && json_read_exact(row.text, &object, &row.why) != JSON_OK)) {
			pass->row_error = row.why;
			continue;
		}
		arena_free(pass->scratch);
		pass->scratch = arena_new();
		for_columns(c, table, ANY)
			c->current = str_c(nullptr);
		if (row.cells.p)
			read_cells(pass, row.cells);
		else if (json_kind(object) == JSON_OBJECT)
			read_value(pass, nullptr, STR_OF(""), object);
		json_free(object);
		return true;
	}
	pass->needs_answer =
		result == ROW_REFUSED && str_among(str_c(row.why.code), questions) >= 0;
	if (result != ROW_END && !pass->needs_answer)
		context_fail(pass->ctx, EXIT_DATA, "%s: %s", table->path,
			     printable(table->a, str_c(row.why.text)));
	return false;
}

static bool is_two_letters(struct str text)
{
	return text.n == 2 && str_only(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ");
}

/* Elsewhere NA is a null marker, as it is next to the NO of an opt-out. */
static void find_na_codes(struct table *table)
{
	for_columns(c, table, ANY) {
		const bool has_codes = c->n_cell ? column_holds(c, is_two_letters)
						 : column_is_called(c, "country region");

		if (!c->n_na || !has_codes || is_about_consent(table->a, c->path))
			continue;
		c->traits |= HAS_NA_CODE;
		c->n_value += c->n_na - 1;
		sample(table, c, STR_OF("NA"));
	}
}

static void note_workbook(struct table *table, const struct layout *layout)
{
	table->is_workbook = layout->format == FORMAT_WORKBOOK;
	table->n_hidden = layout->n_hidden;
	table->n_sheets = layout->sheet.p ? 0 : layout->n_choice;
	table->sheets = arena_array(table->a, struct str, table->n_sheets);
	for (int i = 0; i < table->n_sheets; i++)
		table->sheets[i] = arena_str(table->a, layout->choice[i]);
}

/* "Week 1" under "Overtime" becomes the variable overtime_week_1. */
static void note_heading(struct arena *a, struct column *column, const struct csv_column *read)
{
	column->heading = arena_str(a, read->heading);
	if (read->needs_group)
		column->words = text_snake_case(
			a, arena_printf(a, "%s %s", read->group.p, read->heading.p));
}

bool survey_columns(struct context *ctx, struct table *table)
{
	struct pass pass = {.ctx = ctx, .table = table, .takes_samples = true};

	table->column = arena_array(table->a, struct column, COLUMNS_MAX);
	table->list = arena_array(table->a, struct list, COLUMNS_MAX);
	table->n_column = table->n_list = 0;
	begin_pass(&pass);
	const struct layout *layout = rowfile_layout(pass.file);

	for (int i = 0; i < layout->n_column; i++)
		if (pass.column_of[i])
			note_heading(table->a, pass.column_of[i], &layout->column[i]);
	table->delimiter = layout->delimiter;
	table->has_title = layout->has_title;
	note_workbook(table, layout);
	for (table->n_row = 0; next_row(&pass);)
		table->n_row++;
	table->summary_rows =
		layout->n_summary ? printable(table->a, layout->summary_rows) : nullptr;
	end_pass(&pass);
	find_na_codes(table);
	if (!pass.needs_answer && !table->n_row && table->n_hidden)
		context_fail(ctx, EXIT_DATA, "%s: all rows are hidden; show some", table->path);
	if (!pass.needs_answer && (!table->n_row || !table->n_column))
		context_fail(ctx, EXIT_DATA, "%s: no row can be read: %s; " SEE_CONVERTING,
			     table->path,
			     *pass.row_error.text ? printable(table->a, str_c(pass.row_error.text))
			     : table->is_workbook ? "expected rows below a header"
						  : "expected CSV with a header, or JSON Lines");
	return !pass.needs_answer;
}

bool survey_list_of_id(struct context *ctx, struct table *table)
{
	const struct table whole = *table;
	const struct column *id = column_with(table, ID);

	if (!id || !id->list || !id->path.n || table->n_row > 1 || table->n_row_key)
		return false;
	table->row_key = arena_array(table->a, struct str, table->n_column + 1);
	table->row_key[table->n_row_key++] = id->path;
	for_columns(c, table, ANY)
		if (c->list == id->list)
			table->row_key[table->n_row_key++] = c->path;
	survey_columns(ctx, table);
	int n_missing = 0;

	for_columns(chosen, &whole, ID) {
		n_missing++;
		for_columns(c, table, ANY)
			if (chosen->list == id->list && !c->list && str_eq(c->path, chosen->path)) {
				c->traits |= ID;
				n_missing--;
			}
	}
	if (!n_missing && !str_row(id->list->path, table->list, table->n_list))
		return true;
	*table = whole;
	return false;
}

/* ---- jobs ---- */

/* A hash table of ids. Each has the hash of its first value in every column, or 0. */
struct groups {
	uint64_t *key; /* 0 in a free slot */
	uint32_t *value;
	size_t n_slot;
};

static uint32_t hash_of(struct str text)
{
	const uint32_t hash = str_hash(text);

	return hash ? hash : 1;
}

/* Whether a row without an id is a line item of the row above. A heading or a footer instead
 * begins in the first column, has a label, or has only figures. */
static bool is_line_item(const struct table *table)
{
	bool has_text = false;

	for_columns(c, table, ANY) {
		if (!c->current.p)
			continue;
		if (c == table->column || c->traits & (ID | RECIPIENT) ||
		    is_total_label(c->current))
			return false;
		has_text |= !str_only(c->current, "0123456789.,-() $€£¥");
	}
	return has_text;
}

/* Returns a hash of the row's id, or 0 if it has none. Without ID columns, every row is a job. */
static uint64_t key_of(const struct table *table, int64_t row_no)
{
	struct digest *digest = digest_begin("id");
	uint8_t sha[SHA_BYTES];
	bool has_id = true;
	uint64_t key;

	if (!column_with(table, ID))
		digest_int(digest, row_no);
	for_columns(c, table, ID) {
		has_id = has_id && c->current.p;
		digest_bytes(digest, c->current);
	}
	digest_end(digest, sha);
	memcpy(&key, sha, sizeof(key));
	return has_id ? key : 0;
}

static void count(struct tally *tally, bool is_first_of_id)
{
	tally->n_row++;
	tally->n_id += is_first_of_id;
}

/* This needs no format, so it works before the column has a type. */
static enum sign sign_of(struct str number)
{
	if (!str_has_any(number, "123456789"))
		return ZERO;
	if (!str_has(number, "-"))
		return str_has(number, "(") || str_has(number, "−") ? NEGATIVE : POSITIVE;
	if (str_has(number, "e-") || str_has(number, "E-")) /* as in 2.8e-14 */
		return str_starts(number, "-") ? NEGATIVE : POSITIVE;
	return NEGATIVE;
}

/* A filter ignores case, so the values do, too. */
static void count_value(struct table *table, struct column *c, bool is_first_of_id)
{
	const struct str text = c->current;
	int i = 0;

	count(&c->filled, is_first_of_id);
	if (has_digit(text))
		count(&c->sign[sign_of(text)], is_first_of_id);
	if (c->n_distinct > VALUES_MAX)
		return;
	while (i < c->n_distinct && (c->value[i].text.n != text.n ||
				     strncasecmp(c->value[i].text.p, text.p, text.n) != 0))
		i++;
	if (i == VALUES_MAX || text.n > VALUE_BYTES_MAX) {
		c->n_distinct = VALUES_MAX + 1;
		return;
	}
	if (i == c->n_distinct)
		c->value[c->n_distinct++] = (struct tally){.text = arena_str(table->a, text)};
	count(&c->value[i], is_first_of_id);
}

/* "Ann Baker" is evidently a name next to abaker@example.com. */
static void compare_with_address(struct arena *a, struct column *c, struct str address)
{
	struct str mailbox, word;

	if (!str_part(&address, "@", &mailbox) || c->n_compared == CONSECUTIVE_CELLS)
		return;
	c->n_compared++;
	mailbox = text_lower(a, mailbox);
	for (struct str rest = text_snake_case(a, str_cut(c->current, VALUE_BYTES_MAX));
	     str_part(&rest, "_", &word);)
		if (word.n >= NAME_PART_BYTES_MIN && str_find(mailbox, word, 0) >= 0) {
			c->n_in_address++;
			return;
		}
}

static const char *current_id(const struct table *table)
{
	struct str id = STR_OF("");

	for_columns(c, table, ID)
		id = arena_printf(table->a, "%s%s%.*s", id.p, id.n ? ", " : "",
				  STR_ARG(c->current));
	return printable(table->a, str_cut(id, VALUE_BYTES_MAX));
}

static void add_to_group(struct table *table, struct groups *groups, uint64_t key, bool has_id)
{
	const struct column *recipient = column_with(table, RECIPIENT);
	size_t slot = (key >> 32) % groups->n_slot;

	while (groups->key[slot] && groups->key[slot] != key)
		slot = (slot + 1) % groups->n_slot;
	if (has_id && groups->key[slot] && !table->repeated_id)
		table->repeated_id = current_id(table);
	groups->key[slot] = key;
	for_columns(c, table, ANY) {
		uint32_t *first = &groups->value[slot * (size_t)table->n_column +
						 (size_t)(c - table->column)];
		const uint32_t hash = c->current.p ? hash_of(c->current) : 0;

		if (hash && (!has_id || (*first && *first != hash)))
			c->traits |= VARIES;
		if (hash)
			count_value(table, c, !*first);
		if (hash && recipient && c->traits & VISIBLE)
			compare_with_address(table->a, c, recipient->current);
		c->n_row_gap += !hash;
		*first = *first ? *first : hash;
	}
	table->n_job_row++;
	table->n_continuation_row += !has_id;
}

/* A job without a recipient is rejected, so its gaps must not make other variables optional. */
static void count_jobs(struct table *table, const struct groups *groups)
{
	const struct column *recipient = column_with(table, RECIPIENT);

	for (size_t slot = 0; slot < groups->n_slot; slot++) {
		const uint32_t *first = &groups->value[slot * (size_t)table->n_column];

		if (!groups->key[slot])
			continue;
		table->n_id++;
		if (recipient && !first[recipient - table->column])
			continue;
		for_columns(c, table, ANY)
			c->n_job_gap += !first[c - table->column];
	}
}

void survey_jobs(struct context *ctx, struct table *table)
{
	const size_t n_slot = 2 * (size_t)table->n_row;
	const size_t values_bytes = (size_t)table->n_column * sizeof(uint32_t);
	const size_t n_pass = 1 + n_slot * (sizeof(uint64_t) + values_bytes) / GROUPS_BYTES_MAX;

	table->n_id = table->n_job_row = table->n_continuation_row = 0;
	table->repeated_id = nullptr;
	columns_clear(table, VARIES);
	for_columns(c, table, ANY) {
		c->n_row_gap = c->n_job_gap = 0;
		c->n_distinct = c->n_compared = c->n_in_address = 0;
		c->filled = c->sign[POSITIVE] = c->sign[ZERO] = c->sign[NEGATIVE] =
			(struct tally){0};
	}
	for (size_t share = 0; share < n_pass; share++) {
		struct groups groups = {.n_slot = n_slot / n_pass};
		struct pass pass = {.ctx = ctx, .table = table};
		uint64_t key = 0;

		groups.key = mem_must(calloc(groups.n_slot, sizeof(uint64_t)));
		groups.value = mem_must(calloc(groups.n_slot, values_bytes));
		begin_pass(&pass);
		for (int64_t row_no = 0; row_no < table->n_row && next_row(&pass); row_no++) {
			const uint64_t own_key = key_of(table, row_no);

			if (own_key || !table->has_continuation_rows || !is_line_item(table))
				key = own_key;
			if (key && key % n_pass == share)
				add_to_group(table, &groups, key, own_key != 0);
		}
		end_pass(&pass);
		count_jobs(table, &groups);
		free(groups.key);
		free(groups.value);
	}
}
