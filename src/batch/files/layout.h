/*
 * batch/files/layout.h - finds the delimiter of a CSV file, and the header of any table.
 */
#ifndef BATCH_FILES_LAYOUT_H
#define BATCH_FILES_LAYOUT_H

#include "base/core/arena.h"
#include "base/format/csv.h"
#include "batch/files/rowfile.h"

enum { LAYOUT_SAMPLE_ROWS = 60, LAYOUT_COLUMNS_MAX = 5000 };

/* Sets the delimiter, header_no and has_title from the rows that follow the offset @start. It
 * cannot fail: reading the file with that layout reports the errors. Returns whether the file
 * looks like a table: its header has an expected name, or most rows have the same columns. */
bool layout_detect(FILE *, off_t start, const char *encoding, const struct rowfile_options *,
		   struct layout *);

/* The same for the first @n rows of a sheet, which are not blank. Returns the header's index. */
int layout_find_header(const struct csv_row *row, int n, const struct rowfile_options *,
		       struct layout *);

/* Whether a row with so few cells may only have left out its empty last ones. */
bool layout_may_be_shortened(int n_cells, int n_column);

/* Sets the columns, in @a. A heading that is merely like an expected name gets that name.
 * @upper has the cells of the row directly above the header, and may be empty.
 * ST_INVALID: there is no header, or it is malformed. */
enum status layout_name_columns(struct arena *a, const struct csv_row *header, struct str upper,
				const struct rowfile_options *, struct layout *, struct err *err);

/* Whether @column, as a profile names it, is one of the columns or a part of one. */
bool layout_has_column(const struct layout *, struct str column);

#endif
