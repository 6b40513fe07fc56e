/*
 * base/csv.h - reads CSV (RFC 4180) row by row, from a file in any encoding.
 *
 * We do not use libcsv: it cannot tell in which line an open quote began, cannot go on after a bad
 * row, and has no limit for the size of a row. Where the RFC is silent, these rules hold:
 *
 * - A row ends with CRLF, with LF, or with the file. Empty lines are skipped.
 * - Fields are not trimmed. Inside quotes, CR, LF and the delimiter are text, and "" is one quote.
 * - A quote inside an unquoted field is kept, and sets has_stray_quote.
 * - Four errors end the reading, because the start of the next row is then unknown: an unclosed
 *   quote, text after a closing quote, a CR without LF outside quotes, and a NUL.
 */
#ifndef BASE_CSV_H
#define BASE_CSV_H

#include "base/buf.h"
#include "base/decode.h"

struct csv;

/* A row is valid until the next call of csv_next(). */
struct csv_row {
	int64_t line_no;  /* the line of the row's start or of the error, counted from 1 */
	struct str text;  /* the fields in order, each followed by a NUL */
	int n_field;	  /* 0 at the end of the file */
	bool is_too_long; /* the row passed the limit, and its text is cut */
	bool has_stray_quote;
};

/* Borrows the file and @encoding, which decode_supports() must accept. */
struct csv *csv_new(FILE *, const char *encoding, char delimiter, size_t row_bytes_max);
void csv_free(struct csv *); /* NULL is fine */

/* Reads a row. ST_INVALID: the file is malformed. ST_DOWN: it cannot be read. Both are final;
 * @err gives the reason and row->line_no the location. */
enum status csv_next(struct csv *, struct csv_row *row, struct err *err) MUST_CHECK;

/* Takes the first field off *rest, which starts as a row's text. */
struct str csv_field(struct str *rest);

/* Returns how many bytes of the file have been read. */
int64_t csv_bytes(const struct csv *);

#endif
