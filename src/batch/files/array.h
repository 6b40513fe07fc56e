/*
 * batch/files/array.h - finds the rows of an export that is one JSON array of objects, for
 * rowfile.c.
 *
 * The array is the whole file, or else the only list of objects in an envelope, as in
 * {"tickets": [...], "count": 2}. An object is no envelope if it has a key that a row or a job
 * message would have, unless the items of one list have the id and fit better. Only one item is in
 * memory at a time.
 */
#ifndef BATCH_FILES_ARRAY_H
#define BATCH_FILES_ARRAY_H

#include "base/core/buf.h"
#include "base/format/csv.h"
#include "batch/files/rowfile.h"
#include "core/job/message.h"

#include <stdio.h>
#include <sys/types.h>

/* As in CSV, a file is refused if no row ends within this many bytes. */
enum { SOUGHT_BYTES_MAX = CSV_SOUGHT_ROWS * JOB_BYTES_MAX };

/* Sets that error, also for JSON Lines, and returns ST_INVALID. */
enum status array_refuse_endless(struct err *err);

/* Whether a file that begins with the line @head may be such an export. */
bool array_may_begin(const struct buf *head, const struct rowfile_options *);

/* Reads a seekable file from its current position, and sets *start to the offset after the array's
 * bracket, or to -1 if the file is something else. The caller checks ferror().
 *
 * ST_INVALID: the array is truncated or malformed, an envelope has several, or a row is endless. */
enum status array_find(FILE *, const struct rowfile_options *, off_t *start, struct err *err);

/* Copies the next item to @out, which may become full. ROW_READ, ROW_END, or ROW_REFUSED if the
 * file is malformed here. */
enum row_result array_next(FILE *, bool is_first, struct buf *out);

#endif
