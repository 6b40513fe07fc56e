/*
 * batch/files/repeats.h - handles CSV columns that have the same heading, for columns.c and
 * jobfile.c.
 */
#ifndef BATCH_FILES_REPEATS_H
#define BATCH_FILES_REPEATS_H

#include "batch/files/rowfile.h"
#include "mapping/input.h"

/* Gives the first column of each heading the name by which the sources know it, so that its id
 * does not depend on how many such columns a file has. */
void repeats_name_first(struct arena *a, const struct layout *, const struct input *);

/* For each source that names a repeated heading, adds a source in @a for each further column. */
void repeats_add_sources(struct arena *a, const struct layout *, struct input *);

/* ST_INVALID: the input would drop a repeated column, or does not say which one it means. */
enum status repeats_check(const struct layout *, const struct input *, struct err *err);

/* Whether the header may lack the column of @b, because it is one of several sources with the same
 * heading, of which this file has fewer. */
bool repeats_may_lack(const struct layout *, const struct input *, const struct binding *b);

/* Whether @column is skipped although another one with its heading is read. */
bool repeats_is_left_out(const struct layout *, const struct csv_column *column);

#endif
