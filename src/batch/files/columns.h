/*
 * batch/files/columns.h - decides which columns of a file are read, for jobfile.c.
 */
#ifndef BATCH_FILES_COLUMNS_H
#define BATCH_FILES_COLUMNS_H

#include "batch/files/rowfile.h"
#include "mapping/input.h"

/* The functions accept a @profile that is NULL, and allocate their results in @a. */

/* Returns the options with which the profile's files are read. */
struct rowfile_options columns_options(struct arena *a, const struct profile *, enum row_format);

/* Returns how a JSON object is read by a profile that describes its input. */
struct input columns_of_object(struct arena *a, const struct profile *, const struct json *object);

/* Sets *out to how the rows under a CSV header are read, and marks the other columns as skipped.
 * ST_INVALID: the header is ambiguous, or lacks a column that the profile's `input` requires. The
 * second error has the code "missing_column", and that column as its place. */
enum status columns_of_header(struct arena *a, const struct profile *, const struct layout *,
			      struct input *out, struct err *err);

/* Returns what the user should know about the file's layout and columns. It may be empty. */
struct str columns_describe(struct arena *a, const struct profile *, const struct layout *,
			    const struct input *, int64_t n_hidden);

/* ST_INVALID: the row shows that a column is not what its name suggests. */
enum status columns_check_row(const struct profile *, const struct input *, const struct json *row,
			      struct err *err);
/* ST_INVALID: a column that becomes part of the job has a number that Excel has rounded. */
enum status columns_check_digits(const struct profile *, const struct input *,
				 const struct json *row, struct err *err);

#endif
