/*
 * tools/export/export.h - writes rows as JSON lines, or as CSV that Excel opens.
 *
 * A row is a JSON object, usually with an "id". In CSV each of its members is a column, and so is
 * each member of its objects "fields" and "variables". A row with fields has no "text" cell.
 *
 * The columns of a typed output follow from its schema. A nested object has a column for each
 * member, such as size.width. If the schema allows more than they can hold, "text" has the JSON.
 *
 * Rows are spooled to an unnamed temporary file, because the header depends on all of them.
 */
#ifndef TOOLS_EXPORT_EXPORT_H
#define TOOLS_EXPORT_EXPORT_H

#include "base/core/err.h"

#include <stdio.h>

enum export_format { EXPORT_CSV, EXPORT_JSONL };

struct export; /* the rows of one export */

struct export *export_new(enum export_format);
void export_free(struct export *); /* NULL is fine */

/* Copies the row. @schema is the JSON Schema of a typed output, and otherwise absent. Errors are
 * deferred to export_write(). */
void export_add(struct export *, struct str json, struct str schema);
int64_t export_count(const struct export *);

/* Writes all rows so far, and flushes. ST_DOWN: the output is not complete. */
enum status export_write(struct export *, FILE *out, struct err *err);

/* For a caller that streams CSV. It adds only enough rows to name all columns, writes the header,
 * and then writes each row itself. ST_DOWN: too many columns, or a row is not JSON. */
enum status export_write_header(struct export *, FILE *out, struct err *err);
enum status export_write_row(const struct export *, struct str json, FILE *out, struct err *err);

#endif
