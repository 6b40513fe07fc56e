/*
 * batch/files/rowfile.c - opens an export, and reads its rows. layout.c finds the header of a CSV
 * file, array.c the items of a JSON array, and sheet_rows.c the rows of a workbook.
 */
#include "batch/files/rowfile.h"

#include "array.h"
#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/os/gzip.h"
#include "base/text/text.h"
#include "batch/files/totals.h"
#include "copy.h"
#include "core/job/message.h"
#include "core/job/recipes.h"
#include "layout.h"
#include "sheet_rows.h"
#include "workbook/package.h"

#include <ctype.h>
#include <errno.h>
#include <strings.h>
#include <sys/stat.h>

enum { PIECE_BYTES = 64 << 10, MAGIC_BYTES_MAX = 8, NAMED_SUMMARIES_MAX = 20 };

struct rowfile {
	struct arena *arena;
	FILE *given;
	struct copy *piped, *inflated; /* may be NULL */
	FILE *file;		       /* the last of these three, which is read */
	double compression;	       /* bytes of the given file for each byte that is read */
	struct layout layout;
	struct csv *csv;
	struct sheet_rows *sheet;
	struct summaries *summaries;
	struct str above_header; /* the cells of that row of a CSV file */
	off_t workbook_bytes;
	bool unwraps_text, omits_empty_ends;
	const char *encoding;
	off_t start;
	bool ends_well; /* see rowfile_is_whole() */
	int64_t row_no; /* of the last row, or of the error */
	struct buf text, shifted;
	struct buf line_above; /* in JSON Lines */
	bool has_endless_line;

	enum status status; /* anything but ST_OK stops reading */
	struct err why;
	bool is_finished; /* rowfile_next() has reported that error */
};

static enum row_result invalid(struct file_row *row, const char *error, const char *why)
{
	row->error = error;
	return ERR_SET(&row->why, ROW_INVALID, "%s", why);
}

static enum row_result too_large(struct file_row *row)
{
	return invalid(row, dead_names[DEAD_too_large], "over 8 MiB");
}

static enum status io_error(struct rowfile *f)
{
	return err_set(&f->why, ST_DOWN, "%s", strerror(errno));
}

/* ---- pipes and compressed files ---- */

static void make_seekable(struct rowfile *f)
{
	if (ftello(f->file) >= 0)
		return;
	f->piped = copy_open(f->file, false);
	f->file = f->piped->view;
}

static enum status open_gzip(struct rowfile *f)
{
	f->inflated = copy_open(f->file, true);
	f->file = f->inflated->view;
	return ST_OK;
}

/* The error of a copy explains that of its reader, which is @status. A damaged gzip file may yield
 * garbage long before its checksum fails, so some more of it is tested. */
static enum status finish_copies(struct rowfile *f, enum status status)
{
	struct copy *const copies[] = {f->piped, f->inflated};

	if (f->inflated)
		copy_fill(f->inflated,
			  status == ST_OK ? INT64_MAX : f->inflated->n_bytes + SOUGHT_BYTES_MAX);
	for (size_t i = 0; i < ARRAY_LEN(copies); i++) {
		if (!copies[i] || copies[i]->status == ST_OK)
			continue;
		f->row_no = 0;
		return err_copy(&f->why, copies[i]->status, &copies[i]->why);
	}
	if (f->inflated)
		f->compression =
			(double)ftello(f->inflated->source) / ((double)f->inflated->n_bytes + 1);
	return status;
}

static enum status open_workbook(struct rowfile *f, const struct rowfile_options *options)
{
	if (f->piped) { /* a ZIP archive is read from its end */
		copy_fill(f->piped, INT64_MAX);
		if (f->piped->status != ST_OK)
			return f->piped->status;
		f->file = f->piped->temporary;
	}
	f->layout.format = FORMAT_WORKBOOK;
	f->layout.delimiter = ',';
	f->ends_well = true;
	f->workbook_bytes = fseeko(f->file, 0, SEEK_END) == 0 ? ftello(f->file) : 0;
	rewind(f->file);
	f->sheet = sheet_rows_open(f->arena, f->file, options, &f->layout, &f->why);
	return sheet_rows_status(f->sheet);
}

/* Recognizes binary formats by their first bytes, because a pipe has no name. */
static enum status open_binary(struct rowfile *f, const struct rowfile_options *options)
{
	static const struct {
		const char *magic, *code, *error;
	} formats[] = {
		{GZIP_MAGIC, nullptr, nullptr},
		{ZIP_MAGIC, nullptr, nullptr},
		{"\xD0\xCF\x11\xE0", "workbook",
		 "it is an .xls file, or is encrypted; open it, and save it as .xlsx without a "
		 "password"},
		{"%PDF-", "not_a_table", "it is a PDF file; " SEE_DOCUMENTS},
		{"\x28\xB5\x2F\xFD", "", "it is compressed with zstd; decompress it, or use gzip"},
		{"\3757zXZ", "", "it is compressed with xz; decompress it, or use gzip"},
		{"BZh91AY", "", "it is compressed with bzip2; decompress it, or use gzip"},
		{"PAR1\x15", "", "it is a Parquet file; convert it to CSV or JSON Lines"},
	};
	const int first = ungetc(getc(f->file), f->file);
	char head[MAGIC_BYTES_MAX];

	for (size_t i = 0; i < ARRAY_LEN(formats); i++) {
		/* JSON Lines stop here, so they are read from a pipe as they arrive. */
		if (first != (unsigned char)formats[i].magic[0])
			continue;
		make_seekable(f);
		const size_t n = fread(head, 1, sizeof(head), f->file);

		if (fseeko(f->file, -(off_t)n, SEEK_CUR) != 0)
			return io_error(f);
		if (!str_starts((struct str){head, n}, formats[i].magic))
			continue;
		if (formats[i].error)
			return ERR_CODE(&f->why, ST_INVALID, formats[i].code, "%s",
					formats[i].error);
		return first == ZIP_MAGIC[0] ? open_workbook(f, options) : open_gzip(f);
	}
	return ST_OK;
}

/* ---- the format ---- */

/* Ignores a final ".gz". */
static bool ends_with(const char *name, const char *ending)
{
	size_t n = strlen(name), n_ending = strlen(ending);

	if (n >= strlen(".gz") && strcasecmp(name + n - strlen(".gz"), ".gz") == 0)
		n -= strlen(".gz");
	return n >= n_ending && strncasecmp(name + n - n_ending, ending, n_ending) == 0;
}

/* Such a name alone proves nothing, because spreadsheets save tables as .txt. */
static bool is_named_like_text(const char *path)
{
	static const char *const endings[] = {".txt",	   ".md",     ".markdown", ".rst", ".adoc",
					      ".vtt",	   ".srt",    ".html",	   ".xml", ".eml",
					      "changelog", "changes", "news"};

	for (size_t i = 0; i < ARRAY_LEN(endings); i++)
		if (ends_with(path, endings[i]))
			return true;
	return false;
}

static struct str trim_line(struct str text)
{
	return str_trim(str_sub(text, 0, text.n - str_ends(text, STR_OF(CTRL_Z))));
}

static struct str without_padding(struct str text)
{
	return trim_line(str_starts(text, UTF8_BOM) ? str_sub(text, strlen(UTF8_BOM), text.n)
						    : text);
}

static bool is_indented_object(struct str head)
{
	return str_starts(head, "{\n") || str_starts(head, "{\r\n");
}

/* Reads enough to tell the format. Only a file that is one indented object is needed whole. */
static struct str read_start(struct rowfile *f)
{
	struct buf text = BUF(PAYLOAD_BYTES_MAX);
	char piece[PIECE_BYTES];

	for (size_t n; (n = fread(piece, 1, sizeof(piece), f->file)) > 0;) {
		buf_put(&text, piece, n);
		if (text.n >= (is_indented_object(without_padding(buf_view(&text)))
				       ? JOB_BYTES_MAX + MESSAGE_BYTES_MAX
				       : MESSAGE_BYTES_MAX))
			break;
	}
	return arena_take(f->arena, &text);
}

/* Only the content counts, because an upload has no reliable name, unless the name says JSON. */
static enum status detect_format(struct rowfile *f, const char *path)
{
	const struct str start = read_start(f), head = without_padding(start);
	const bool is_named_json =
		ends_with(path, ".jsonl") || ends_with(path, ".ndjson") || ends_with(path, ".json");
	struct json *object = nullptr;
	struct err why = {.text = "over 8 MiB"};

	if (ferror(f->file) || fseeko(f->file, -(off_t)start.n, SEEK_CUR) != 0)
		return io_error(f);
	if (head.n <= JOB_BYTES_MAX && str_has(head, "\n") &&
	    json_read_exact(head, &object, &why) == JSON_OK)
		f->layout.format = FORMAT_ONE_OBJECT;
	else if (is_indented_object(head))
		return ERR_CODE(&f->why, ST_INVALID, "not_a_table",
				"it is neither JSON Lines nor a single row (%s); " SEE_OTHER_JSON,
				why.text);
	else
		f->layout.format =
			is_named_json || str_starts(head, "{") ? FORMAT_JSON_LINES : FORMAT_CSV;
	json_free(object);
	return ST_OK;
}

/* ---- JSON ---- */

/* Reads the first line that is not blank, and puts it back, because a pipe cannot seek. */
static bool may_be_array(struct rowfile *f, const struct rowfile_options *options)
{
	bool has_text = false;

	for (int c; f->text.n < MESSAGE_BYTES_MAX && (c = getc_unlocked(f->file)) != EOF;) {
		buf_putc(&f->text, (char)c);
		if (c == '\n' && has_text)
			break;
		has_text |= isgraph(c) != 0;
	}
	const bool may_be = array_may_begin(&f->text, options);

	for (size_t i = f->text.n; i-- > 0;)
		if (ungetc((unsigned char)f->text.p[i], f->file) == EOF) /* glibc has no limit */
			BUG("out of memory");
	buf_clear(&f->text);
	return may_be;
}

/* Sets the format if the file is a JSON array. */
static enum status open_array(struct rowfile *f, const struct rowfile_options *options)
{
	if (ftello(f->file) < 0 && !may_be_array(f, options))
		return ST_OK;
	make_seekable(f);
	const off_t before = ftello(f->file);
	off_t start;
	const enum status status = array_find(f->file, options, &start, &f->why);

	if (ferror(f->file) || fseeko(f->file, start < 0 ? before : start, SEEK_SET) != 0)
		return io_error(f);
	if (start >= 0)
		f->layout.format = FORMAT_JSON_ARRAY;
	return status;
}

static enum row_result next_item(struct rowfile *f, struct file_row *row)
{
	const enum row_result result = array_next(f->file, f->row_no++ == 0, &f->text);

	if (result == ROW_REFUSED)
		f->status = ferror(f->file) ? io_error(f)
					    : err_set(&f->why, ST_INVALID,
						      "the file has changed while it was read");
	f->ends_well = result == ROW_END;
	if (result != ROW_READ)
		return result;
	if (f->text.full)
		return too_large(row);
	row->text = buf_view(&f->text);
	return ROW_READ;
}

static bool is_object(struct str text)
{
	struct json *value = nullptr;
	const enum json_error error = json_read_exact(text, &value, nullptr);
	const bool is = error == JSON_DUPLICATE_KEY || json_kind(value) == JSON_OBJECT;

	json_free(value);
	return is;
}

/* A CR may also be white space inside a line, so it ends one only between two objects. */
static bool ends_line(struct rowfile *f, int c)
{
	if (c == '{' && str_ends(buf_view(&f->text), STR_OF("\r")) &&
	    str_ends(str_trim(buf_view(&f->text)), STR_OF("}")))
		return ungetc(c, f->file) != EOF;
	return c == '\n';
}

static enum row_result next_line(struct rowfile *f, struct file_row *row)
{
	const bool is_one = f->layout.format == FORMAT_ONE_OBJECT;
	const struct buf spare = f->line_above;
	struct str text;
	int64_t n_sought = 0;
	int c = 0;

	if (f->has_endless_line)
		return ROW_END;
	f->line_above = f->text;
	f->text = spare;
	do {
		buf_clear(&f->text);
		while (n_sought++ <= SOUGHT_BYTES_MAX && (c = getc_unlocked(f->file)) != EOF &&
		       (is_one || !ends_line(f, c)))
			buf_putc(&f->text, (char)c);
		text = ++f->row_no == 1 ? without_padding(buf_view(&f->text))
					: trim_line(buf_view(&f->text));
	} while (c != EOF && text.n == 0 && !f->text.full && n_sought <= SOUGHT_BYTES_MAX);
	if (ferror(f->file)) {
		f->status = io_error(f);
		return ROW_IO_ERROR;
	}
	f->has_endless_line = c != EOF && n_sought > SOUGHT_BYTES_MAX;
	if (f->has_endless_line) { /* no refusal, because the rows above may have been sent */
		row->error = dead_names[DEAD_too_large];
		return ERR_SET(&row->why, ROW_INVALID,
			       "no row with data ends within %d MiB, so the rest is not read",
			       SOUGHT_BYTES_MAX >> 20);
	}
	if (f->text.full)
		return too_large(row);
	row->text = text;
	if (!text.n)
		f->ends_well = is_object(trim_line(buf_view(&f->line_above)));
	return text.n || (is_one && f->row_no == 1) ? ROW_READ : ROW_END;
}

/* Makes a copy complete, so that no row of a truncated file is sent, but stops where it is refused.
 * The other formats are read to their end when they are opened, too. */
static enum status pass_over_lines(struct rowfile *f)
{
	struct file_row row;

	while (f->status == ST_OK && next_line(f, &row) != ROW_END)
		continue;
	if (f->has_endless_line)
		return array_refuse_endless(&f->why);
	rowfile_rewind(f);
	return f->status;
}

/* ---- CSV ---- */

static enum status next_cells(struct rowfile *f, struct csv_row *cells)
{
	const enum status status = csv_next(f->csv, cells, &f->why);

	f->row_no = cells->row_no;
	return status;
}

/* Begins again, and reads up to and including the header. */
static enum status read_header(struct rowfile *f, struct csv_row *header)
{
	enum status status = fseeko(f->file, f->start, SEEK_SET) == 0 ? ST_OK : io_error(f);

	csv_free(f->csv);
	f->csv = csv_new(f->file, f->encoding, f->layout.delimiter, JOB_BYTES_MAX);
	if (f->unwraps_text)
		csv_unwrap_text(f->csv);
	f->above_header = STR_OF("");
	while (status == ST_OK && (status = next_cells(f, header)) == ST_OK && header->n_field &&
	       header->row_no < f->layout.header_no)
		if (header->row_no + 1 == f->layout.header_no && !header->is_too_long)
			f->above_header = arena_str(f->arena, header->text);
	return status;
}

/* Spreadsheets write rows of bare delimiters, and editors leave lines of spaces. */
static bool is_blank(const struct csv_row *cells)
{
	for (struct str rest = cells->text; rest.n;)
		if (text_trim(trim_line(csv_field(&rest))).n)
			return false;
	return !cells->is_too_long && !cells->has_stray_quote;
}

enum { COMPARED_COLUMNS = 200 };

/* How the rows of a file end. */
struct endings {
	int64_t n_full, n_short;
	bool has_other; /* an empty last cell, too many cells, or far too few */
	/* For each of the first columns, the kinds of cells in full rows and in short ones. */
	uint8_t kinds[2][COMPARED_COLUMNS];
};

static uint8_t kind_of(struct str cell)
{
	enum { FIGURE = 1, ADDRESS = 2, WORDS = 4 };

	if (!(cell = str_trim(cell)).n)
		return 0;
	if (str_has(cell, "@"))
		return ADDRESS;
	return str_only(cell, "0123456789.,:/+-()% $€£¥") ? FIGURE : WORDS;
}

static void count_ending(struct endings *seen, const struct csv_row *cells, int n_column)
{
	seen->n_full += cells->n_field == n_column;
	seen->n_short += cells->n_field < n_column;
	seen->has_other |= cells->text.n < 2 || !cells->text.p[cells->text.n - 2] ||
			   cells->n_field > n_column ||
			   !layout_may_be_shortened(cells->n_field, n_column);
	struct str rest = cells->text;

	for (int i = 0; !seen->has_other && rest.n && i < COMPARED_COLUMNS; i++)
		seen->kinds[cells->n_field < n_column][i] |= kind_of(csv_field(&rest));
}

/* A short row may lack any of its cells. They are the last ones only if the file leaves those out
 * as a habit: it never writes an empty last cell, short rows are common beside full ones, and both
 * have the same kinds of values in each column. */
static bool omits_empty_ends(const struct endings *seen)
{
	enum { FULL_PER_SHORT_MAX = 3 };

	for (int i = 0; i < COMPARED_COLUMNS; i++)
		if (seen->kinds[0][i] && seen->kinds[1][i] &&
		    seen->kinds[0][i] != seen->kinds[1][i])
			return false;
	return !seen->has_other && seen->n_full && seen->n_short > 1 &&
	       seen->n_full <= FULL_PER_SHORT_MAX * seen->n_short;
}

/* Reads the rows below the header, and finds the footer and how the rows end. */
static enum status pass_over_rows(struct rowfile *f, struct first_pass *found)
{
	struct endings endings = {0};
	struct csv_row cells;
	enum status status;

	while ((status = next_cells(f, &cells)) == ST_OK && cells.n_field) {
		if (is_blank(&cells)) {
			csv_ignore_row(f->csv);
			continue;
		}
		if (cells.is_too_long || !is_footer(cells.text))
			found->footer_no = 0;
		else if (!found->footer_no)
			found->footer_no = cells.row_no;
		if (!found->footer_no)
			count_ending(&endings, &cells, f->layout.n_column);
	}
	found->omits_empty_ends = omits_empty_ends(&endings);
	return status;
}

/* Hashes all that pass_over_rows() depends on. */
static void name_pass(const struct rowfile *f, const struct stat *file, uint8_t key[SHA_BYTES])
{
	struct digest *digest = digest_begin("first pass");

	digest_int(digest, (int64_t)file->st_dev);
	digest_int(digest, (int64_t)file->st_ino);
	digest_int(digest, file->st_size);
	digest_int(digest, file->st_ctim.tv_sec);
	digest_int(digest, file->st_ctim.tv_nsec);
	digest_bytes(digest, str_c(f->encoding));
	digest_int(digest, f->layout.delimiter);
	digest_int(digest, f->layout.header_no);
	digest_int(digest, f->unwraps_text);
	digest_end(digest, key);
}

/* Takes the findings from @kept if they still hold, and otherwise renews it. It may be NULL. */
static enum status make_first_pass(struct rowfile *f, struct first_pass *kept)
{
	struct first_pass found = {0};
	enum status status = ST_OK;
	struct stat file;

	if (fstat(fileno(f->given), &file) != 0)
		return io_error(f);
	name_pass(f, &file, found.key);
	if (kept && memcmp(kept->key, found.key, SHA_BYTES) == 0)
		found = *kept;
	else
		status = pass_over_rows(f, &found);
	if (kept && status == ST_OK)
		*kept = found;
	f->layout.footer_no = found.footer_no;
	f->omits_empty_ends = found.omits_empty_ends;
	return status;
}

/* Finds the layout, and reads all rows once, in f->encoding. */
static enum status survey_csv(struct rowfile *f, const char *path,
			      const struct rowfile_options *options)
{
	struct csv_row cells = {0};

	f->layout = (struct layout){.format = FORMAT_CSV};
	f->why = (struct err){0};
	f->ends_well = true;
	const bool is_table = layout_detect(f->file, f->start, f->encoding, options, &f->layout);

	if (!is_table && options->format == FORMAT_DETECTED && is_named_like_text(path))
		return ERR_CODE(&f->why, ST_INVALID, "not_a_table",
				"it looks like a document, not a table; " SEE_DOCUMENTS
				", or rename it to .csv if it is a table");
	enum status status = read_header(f, &cells);

	if (status == ST_OK)
		status = layout_name_columns(f->arena, &cells, f->above_header, options, &f->layout,
					     &f->why);
	return status == ST_OK ? make_first_pass(f, options->first_pass) : status;
}

/* Unicode is tried first, because the test for another encoding would read an endless row. */
static enum status open_csv(struct rowfile *f, const char *path,
			    const struct rowfile_options *options)
{
	const char *unicode = f->encoding = decode_detect(f->file, nullptr);
	enum status status = survey_csv(f, path, options);
	struct csv_row header;

	if (options->encoding && !str_is(str_c(f->why.code), "endless_row")) {
		if (fseeko(f->file, f->start, SEEK_SET) != 0)
			return io_error(f);
		f->encoding = decode_detect(f->file, options->encoding);
	}
	if (strcmp(f->encoding, unicode) != 0) {
		f->row_no = 0;
		status = survey_csv(f, path, options);
	}
	return status == ST_OK ? read_header(f, &header) : status;
}

/* Writes the cells from the one at @first on, which is negative if some are missing on the left.
 * If it @fills, those missing on the right are empty. Returns the surplus cells, in which each
 * empty one is a NUL. */
static struct str put_cells(const struct layout *layout, struct str cells, int first, bool fills,
			    struct buf *out)
{
	struct json_out o = {.buf = out};

	for (; first > 0; first--)
		csv_field(&cells);
	buf_clear(out);
	json_open(&o, nullptr, '{');
	for (int i = -first; i < layout->n_column && (cells.n || fills); i++) {
		const struct str cell = csv_field(&cells);

		if (!layout->column[i].is_skipped)
			json_put_pair(&o, layout->column[i].name, cell);
	}
	json_close(&o, '}');
	return cells;
}

static enum row_result next_row(struct rowfile *f, struct file_row *row)
{
	struct csv_row cells;

	while ((f->status = next_cells(f, &cells)) == ST_OK && cells.n_field && is_blank(&cells))
		continue;
	if (f->status != ST_OK || cells.n_field == 0 ||
	    (f->layout.footer_no && cells.row_no >= f->layout.footer_no))
		return ROW_END;

	const int n_surplus = cells.n_field - f->layout.n_column;
	/* Without a line end, the file may have been cut off in this row. */
	const bool fills = f->omits_empty_ends && cells.has_line_end;
	const struct str surplus = put_cells(&f->layout, cells.text, 0, fills, &f->text);
	const bool is_ragged =
		n_surplus < 0 ? !fills : !is_blank(&(struct csv_row){.text = surplus});

	f->ends_well = n_surplus >= 0 || cells.has_line_end;
	row->text = buf_view(&f->text);
	if (is_ragged) {
		put_cells(&f->layout, cells.text, n_surplus, false, &f->shifted);
		row->shifted = buf_view(&f->shifted);
	}
	if (cells.has_stray_quote)
		return invalid(row, "stray_quote",
			       "a quote in a field that does not begin with one; "
			       "quote the field and double the quotes in it");
	if (cells.is_too_long || f->text.full)
		return too_large(row);
	if (!is_ragged) {
		row->cells = cells.text;
		return ROW_READ;
	}
	row->error = "ragged";
	return ERR_CODE(&row->why, ROW_INVALID, "ragged_row", "%d fields, but the header has %d",
			cells.n_field, f->layout.n_column);
}

/* ---- all formats ---- */

static enum row_result next_of_sheet(struct rowfile *f, struct file_row *row)
{
	const bool has_row = sheet_rows_next(f->sheet, row);

	f->status = sheet_rows_status(f->sheet);
	f->row_no = row->no;
	if (!has_row)
		return ROW_END;
	return row->text.p ? ROW_READ : too_large(row);
}

/* Returns whether the row is a total or an average, and then lists it in the layout. */
static bool skips_summary(struct rowfile *f, const struct file_row *row)
{
	struct layout *layout = &f->layout;

	if (f->sheet ? !sheet_rows_is_summary(f->sheet, f->summaries)
		     : !summaries_add(f->summaries, row->cells, false))
		return false;
	if (++layout->n_summary == 1)
		layout->summary_rows = arena_int(f->arena, row->no);
	else if (layout->n_summary <= NAMED_SUMMARIES_MAX)
		layout->summary_rows = arena_printf(f->arena, "%s, %lld", layout->summary_rows.p,
						    (long long)row->no);
	else if (layout->n_summary == NAMED_SUMMARIES_MAX + 1)
		layout->summary_rows = arena_printf(f->arena, "%s, …", layout->summary_rows.p);
	return true;
}

static enum row_result next_of_table(struct rowfile *f, struct file_row *row)
{
	for (;; *row = (struct file_row){.follows_summary = true}) {
		const enum row_result result = f->sheet ? next_of_sheet(f, row) : next_row(f, row);

		row->no = f->row_no;
		if (result != ROW_READ || f->status != ST_OK || !skips_summary(f, row))
			return result;
	}
}

static enum status open_file(struct rowfile *f, const char *path,
			     const struct rowfile_options *options)
{
	const bool is_stdin = strcmp(path, "-") == 0;

	f->file = f->given = is_stdin ? stdin : fopen(path, "re");
	if (!f->file)
		return io_error(f);
	if (options->format == FORMAT_DETECTED && ends_with(path, ".sarif"))
		return ERR_CODE(
			&f->why, ST_INVALID, "not_a_table",
			"it is a scanner's report; to make a job of each finding, " SEE_SARIF);
	if (is_stdin && f->layout.format == FORMAT_DETECTED)
		f->layout.format = FORMAT_JSON_LINES;
	enum status status = open_binary(f, options);

	if (f->sheet)
		return status;
	if (status == ST_OK && (f->layout.format == FORMAT_DETECTED ||
				f->layout.format == FORMAT_CSV || options->is_reread))
		make_seekable(f);
	if (status == ST_OK && f->layout.format != FORMAT_CSV)
		status = open_array(f, options);
	f->start = ftello(f->file);
	if (status == ST_OK && f->layout.format == FORMAT_DETECTED)
		status = detect_format(f, path);
	if (status != ST_OK || f->layout.format == FORMAT_JSON_ARRAY)
		return status;
	if (f->layout.format == FORMAT_CSV)
		return open_csv(f, path, options);
	return f->piped || f->inflated ? pass_over_lines(f) : ST_OK;
}

struct rowfile *rowfile_open(const char *path, const struct rowfile_options *options)
{
	struct rowfile *f = mem_new(struct rowfile);

	f->arena = arena_new();
	f->layout.format = options->format;
	f->unwraps_text = options->is_export;
	f->compression = 1;
	f->summaries = summaries_new();
	buf_init(&f->text, 2 * JOB_BYTES_MAX);
	buf_init(&f->shifted, 2 * JOB_BYTES_MAX);
	buf_init(&f->line_above, 2 * JOB_BYTES_MAX);
	f->status = finish_copies(f, open_file(f, path, options));
	if (f->status != ST_OK)
		f->layout.footer_no = f->layout.n_column = 0;
	return f;
}

void rowfile_close(struct rowfile *f)
{
	if (!f)
		return;
	free(f->summaries);
	csv_free(f->csv);
	sheet_rows_close(f->sheet);
	copy_close(f->inflated);
	copy_close(f->piped);
	if (f->given && f->given != stdin)
		(void)fclose(f->given);
	arena_free(f->arena);
	buf_release(&f->text);
	buf_release(&f->shifted);
	buf_release(&f->line_above);
	free(f);
}

enum row_result rowfile_next(struct rowfile *f, struct file_row *out)
{
	enum row_result result = ROW_END;

	*out = (struct file_row){0};
	if (f->status == ST_OK && f->layout.format == FORMAT_JSON_ARRAY)
		result = next_item(f, out);
	else if (f->status == ST_OK)
		result = f->sheet || f->csv ? next_of_table(f, out) : next_line(f, out);
	out->no = f->row_no;
	if (f->status == ST_OK || f->is_finished)
		return result;
	f->is_finished = true;
	out->why = f->why;
	out->error = f->status == ST_DOWN ? "unread" : "refused";
	return f->status == ST_DOWN ? ROW_IO_ERROR : ROW_REFUSED;
}

void rowfile_rewind(struct rowfile *f)
{
	struct csv_row header;

	f->is_finished = false;
	if (f->status != ST_OK)
		return;
	f->row_no = f->layout.n_summary = 0;
	f->layout.summary_rows = str_c(nullptr);
	free(f->summaries);
	f->summaries = summaries_new();
	f->has_endless_line = false;
	buf_clear(&f->text);
	if (f->csv)
		f->status = read_header(f, &header);
	else if (f->sheet)
		sheet_rows_rewind(f->sheet);
	else if (fseeko(f->file, f->start, SEEK_SET) != 0)
		f->status = io_error(f);
}

bool rowfile_can_rewind(const struct rowfile *f)
{
	return f->start >= 0;
}

bool rowfile_is_whole(const struct rowfile *f)
{
	return f->status == ST_OK && f->ends_well;
}

const struct layout *rowfile_layout(const struct rowfile *f)
{
	return &f->layout;
}

int64_t rowfile_bytes(const struct rowfile *f)
{
	if (f->sheet)
		return (int64_t)((double)f->workbook_bytes * sheet_rows_progress(f->sheet));
	const int64_t n = f->csv ? csv_bytes(f->csv) : f->file ? ftello(f->file) : 0;

	return (int64_t)((double)n * f->compression);
}
