/*
 * base/format/csv.h - reads CSV (RFC 4180) row by row, from a file in any encoding.
 *
 * We do not use libcsv, because it cannot report the row where an unclosed quote began, cannot
 * continue after a bad row, and does not limit row size. These rules supplement the RFC:
 *
 * - A row ends at LF, at CR or both, or at the end of the file. Empty lines are skipped.
 * - Fields are not trimmed, but spaces around their quotes and a final Ctrl-Z are dropped.
 * - Inside quotes, CR, LF and the delimiter are data, and "" is one quote.
 * - A single NUL inside quotes is dropped.
 * - A quote inside an unquoted field is kept, and sets has_stray_quote.
 * - Four errors are fatal, because the start of the next row is then unknown: an unclosed quote,
 *   text after a closing quote, a lone CR below a row that ends with LF, and any other NUL.
 * - A row over the size limit is skipped, but the search for its end has a limit too.
 */
#ifndef BASE_CSV_H
#define BASE_CSV_H

#include "base/core/buf.h"
#include "base/text/decode.h"

#define CTRL_Z "\x1A" /* old DOS and Windows programs end a file with it */

/* It is fatal if a row and the blank lines above it exceed this many times the limit of a row. */
enum { CSV_SOUGHT_ROWS = 16 };

struct csv;

/* A row is valid until the next call to csv_next(). */
struct csv_row {
	int64_t row_no;	  /* from 1, as in a spreadsheet: line breaks in fields do not count */
	struct str text;  /* the fields in order, each followed by a NUL */
	int n_field;	  /* 0 at the end of the file */
	bool is_too_long; /* the row exceeded the limit and was truncated */
	bool has_stray_quote;
	bool has_line_end; /* only the last row may lack one */
};

/* Borrows the file and @encoding, which decode_supports() must accept. */
struct csv *csv_new(FILE *, const char *encoding, char delimiter, size_t row_bytes_max);
void csv_free(struct csv *); /* accepts NULL */

/* From now on, reads ="00042" as 00042. Exports write that so that spreadsheets keep the zeros. */
void csv_unwrap_text(struct csv *);

/* Reads a row. ST_INVALID: the file is malformed. ST_DOWN: it cannot be read. Both are fatal; @err
 * has the reason and row->row_no the location. */
enum status csv_next(struct csv *, struct csv_row *row, struct err *err);

/* Declares the last row blank, so that its bytes count toward the search for the next. */
void csv_ignore_row(struct csv *);

/* Removes and returns the first field of *rest. Initialize *rest to the row's text. */
struct str csv_field(struct str *rest);

/* Returns how many bytes of the file have been read. */
int64_t csv_bytes(const struct csv *);

/* Writes a cell, after a comma unless it is the first of its row. A cell that a spreadsheet would
 * evaluate as a formula gets a leading apostrophe. */
void csv_put_cell(struct buf *out, struct str cell, bool is_first);

#endif
