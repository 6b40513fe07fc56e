/*
 * base/format/csv.c - splits decoded text into rows and fields. After the first error, reads return
 * END, so only csv_next() has to test for errors.
 */
#include "base/format/csv.h"
#include "base/core/memory.h"
#include "base/text/regex.h"
#include "base/text/text.h"

#include <pthread.h>

enum { END = -1 }; /* end of file, or an error */

struct csv {
	struct decode *decode;
	struct str ahead; /* decoded but not yet consumed */
	char delimiter;
	int64_t row_no;	    /* of the next byte */
	enum status status; /* once it is not ST_OK, nothing more is read */
	struct err why;
	struct buf text; /* of the row */
	size_t n_sought; /* bytes since the last row that was not ignored, including `ahead` */
	bool is_row_ignored;
	bool has_stray_quote;
	bool has_line_feeds; /* a row has ended with one */
	bool unwraps_text;
};

struct csv *csv_new(FILE *f, const char *encoding, char delimiter, size_t row_bytes_max)
{
	struct csv *c = mem_new(struct csv);

	c->decode = decode_new(f, encoding);
	c->delimiter = delimiter;
	c->row_no = 1;
	buf_init(&c->text, row_bytes_max);
	return c;
}

void csv_unwrap_text(struct csv *c)
{
	c->unwraps_text = true;
}

void csv_ignore_row(struct csv *c)
{
	c->is_row_ignored = true;
}

void csv_free(struct csv *c)
{
	if (!c)
		return;
	decode_free(c->decode);
	buf_release(&c->text);
	free(c);
}

/* ---- bytes ---- */

static void give_up(struct csv *c, enum status status, const char *why)
{
	if (c->status != ST_OK)
		return;
	c->status = err_set(&c->why, status, "%s", why);
}

static void read_ahead(struct csv *c)
{
	const size_t sought_max = CSV_SOUGHT_ROWS * c->text.max;

	if (c->n_sought > sought_max)
		c->status =
			ERR_CODE(&c->why, ST_INVALID, "endless_row",
				 "no row with data ends within %zu MiB; look for a huge cell, a "
				 "quote that is never closed, or blank lines",
				 sought_max >> 20);
	else
		c->status = decode_next(c->decode, &c->ahead, &c->why);
	c->n_sought += c->ahead.n;
}

static int peek(struct csv *c)
{
	if (c->status == ST_OK && c->ahead.n == 0)
		read_ahead(c);
	return c->status != ST_OK || c->ahead.n == 0 ? END : (unsigned char)c->ahead.p[0];
}

/* Adds the decoded bytes up to a NUL or one of @stops to the row. */
static void copy_until(struct csv *c, const char *stops)
{
	const size_t n = peek(c) == END ? 0 : strcspn(c->ahead.p, stops);

	buf_str(&c->text, str_sub(c->ahead, 0, n));
	c->ahead = str_sub(c->ahead, n, c->ahead.n);
}

static int take(struct csv *c)
{
	int byte = peek(c);

	if (byte == END)
		return END;
	c->ahead = str_sub(c->ahead, 1, c->ahead.n);
	if (byte == '\0') {
		give_up(c, ST_INVALID, "found a NUL byte; save the file as CSV in UTF-8");
		err_set_code(&c->why, "not_text");
		return END;
	}
	return byte;
}

/* Salesforce puts a NUL before rich text. Several in a row are a hole in a damaged file. */
static int take_quoted(struct csv *c)
{
	if (peek(c) == '\0')
		c->ahead = str_sub(c->ahead, 1, c->ahead.n);
	return take(c);
}

static bool take_if(struct csv *c, char byte)
{
	return peek(c) == (unsigned char)byte && take(c) != END;
}

/* Where rows end with LF, a lone CR is more likely a line break inside a field. */
static bool take_line_end(struct csv *c)
{
	int64_t n_returns = 0;

	while (take_if(c, '\r'))
		n_returns++;
	if (take_if(c, '\n')) {
		c->has_line_feeds = true;
		c->row_no++;
		return true;
	}
	if (n_returns && c->has_line_feeds && peek(c) != END) {
		give_up(c, ST_INVALID,
			"unquoted carriage return, although the rows above end with a line feed; "
			"remove it, or quote its field");
		return false;
	}
	c->row_no += n_returns;
	return n_returns > 0;
}

/* ---- fields ---- */

/* The opening quote has been consumed. */
static void read_quoted(struct csv *c)
{
	int byte;

	while ((byte = take_quoted(c)) != END && (byte != '"' || take_if(c, '"'))) {
		buf_putc(&c->text, (char)byte);
		copy_until(c, "\"");
	}
	if (byte == END)
		give_up(c, ST_INVALID, "a quote that opens in this row is never closed");
}

static bool is_field_end(const struct csv *c, int byte)
{
	return byte == END || byte == '\r' || byte == '\n' || byte == (unsigned char)c->delimiter;
}

/* Replaces ="00042" by 00042 in the field that begins at @start. */
static void unwrap(struct csv *c, size_t start)
{
	const struct str field = str_sub(buf_view(&c->text), start, c->text.n);

	if (field.n < strlen("=\"\"") || !str_starts(field, "=\"") ||
	    memchr(field.p + 2, '"', field.n - 2) != field.p + field.n - 1)
		return;
	memmove(c->text.p + start, field.p + 2, field.n - 3);
	buf_truncate(&c->text, c->text.n - 3);
}

/* Reads up to the end of the field. */
static void read_plain(struct csv *c)
{
	const char stops[] = {c->delimiter, '\r', '\n', CTRL_Z[0], '\0'};

	while (!is_field_end(c, peek(c))) {
		const int byte = take(c);

		if (byte != CTRL_Z[0] || peek(c) != END)
			buf_putc(&c->text, (char)byte);
		copy_until(c, stops);
	}
}

/* Reads the field that begins at @start, after its opening quote. Spaces may surround it. */
static void read_quoted_field(struct csv *c, size_t start)
{
	const bool is_indented = c->text.n > start;

	buf_truncate(&c->text, start);
	read_quoted(c);
	const bool is_one_line =
		!str_has_any(str_sub(buf_view(&c->text), start, c->text.n), "\r\n");

	while (take_if(c, ' '))
		continue;
	if (take_if(c, CTRL_Z[0]) ? peek(c) == END : is_field_end(c, peek(c)))
		return;
	if (!is_indented || !is_one_line)
		give_up(c, ST_INVALID,
			"text follows a closing quote; close each quote of this row, and double "
			"the quotes inside a field");
	c->has_stray_quote = true; /* it was a plain field that begins with a quotation */
	read_plain(c);
}

static void read_field(struct csv *c)
{
	const size_t start = c->text.n;

	while (take_if(c, ' '))
		buf_putc(&c->text, ' ');
	const bool is_quoted = take_if(c, '"');

	if (is_quoted)
		read_quoted_field(c, start);
	else
		read_plain(c);
	if (c->unwraps_text)
		unwrap(c, start);
	c->has_stray_quote |=
		!is_quoted && str_has(str_sub(buf_view(&c->text), start, c->text.n), "\"");
	buf_putc(&c->text, '\0');
}

enum status csv_next(struct csv *c, struct csv_row *row, struct err *err)
{
	if (!c->is_row_ignored)
		c->n_sought = c->ahead.n;
	c->is_row_ignored = false;
	while (take_line_end(c)) /* skip empty lines */
		;
	*row = (struct csv_row){.row_no = c->row_no};
	buf_clear(&c->text);
	c->has_stray_quote = false;
	if (peek(c) != END) {
		do {
			read_field(c);
			row->n_field++;
		} while (take_if(c, c->delimiter));
		row->has_line_end = take_line_end(c);
	}
	row->text = buf_view(&c->text);
	row->is_too_long = c->text.full;
	row->has_stray_quote = c->has_stray_quote;
	return c->status == ST_OK ? ST_OK : err_copy(err, c->status, &c->why);
}

struct str csv_field(struct str *rest)
{
	size_t n = strnlen(rest->p, rest->n);
	struct str field = str_sub(*rest, 0, n);

	*rest = str_sub(*rest, n + 1, rest->n);
	return field;
}

int64_t csv_bytes(const struct csv *c)
{
	return decode_bytes(c->decode);
}

/* ---- writing ---- */

/* A number such as -1,234.50, -1e-9 or +5 %. */
#define SIGNED_NUMBER                                                                              \
	"[-+](?=[.,]?\\d)(\\d+([ .,]\\d{2,3}(?!\\d))*)?([.,]\\d+)?([eE][-+]?\\d+)?( ?%)?"
/* A country code and further groups, with 7 to 20 digits in all, such as +44 (0)20 7946-0958. */
#define PHONE_NUMBER                                                                               \
	"\\+(?=(\\D*+\\d){7,20}\\D*$)(\\d++|\\(\\d+\\))( ?+[-./]? ?(\\d++|\\(\\d+\\)))*+"

static const struct regex *harmless;

static void compile_harmless(void)
{
	static struct arena *lasting;

	lasting = arena_new();
	harmless = regex_builtin(lasting, "(" SIGNED_NUMBER "|" PHONE_NUMBER ")$");
}

/* Whether a spreadsheet may evaluate the cell. Some also do after a full-width sign. */
static bool is_formula(struct str cell)
{
	enum { NUMBER_BYTES_MAX = 400 }; /* more than any double needs */
	static const char *const signs[] = {"=", "+", "-", "@", "＝", "＋", "－", "＠", nullptr};
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	const char *const *sign = signs;

	cell = str_trim(cell);
	while (*sign && !str_starts(cell, *sign))
		sign++;
	if (!*sign)
		return false;
	pthread_once(&once, compile_harmless);
	return cell.n > NUMBER_BYTES_MAX || !text_is_ascii(cell) ||
	       regex_match(harmless, cell, 0) < 0;
}

void csv_put_cell(struct buf *out, struct str cell, bool is_first)
{
	bool is_quoted = false;

	for (size_t i = 0; i < cell.n; i++)
		is_quoted |= strchr("\",;\t\r\n", cell.p[i]) != nullptr;
	buf_puts(out, is_first ? "" : ",");
	buf_puts(out, is_quoted ? "\"" : "");
	buf_puts(out, is_formula(cell) ? "'" : "");
	for (size_t i = 0; i < cell.n; i++) {
		if (cell.p[i] == '"')
			buf_putc(out, '"');
		buf_putc(out, cell.p[i]);
	}
	buf_puts(out, is_quoted ? "\"" : "");
}
