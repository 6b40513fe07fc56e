/*
 * batch/files/groups.h - collects rows by their id, and makes one job of each group, for
 * jobfile.c.
 *
 * A group becomes a job only if it is known to be complete. The rows wait in a temporary file, so
 * memory grows by about 50 bytes for each row and 100 for each group, however wide the rows are.
 */
#ifndef BATCH_FILES_GROUPS_H
#define BATCH_FILES_GROUPS_H

#include "batch/files/jobfile.h"
#include "mapping/filter.h"
#include "mapping/formats.h"

struct groups;

/* All arguments are borrowed. There is one survey for each path. */
struct groups *groups_new(const struct input *, const char *const *path, struct filter_drops *,
			  struct format_survey *);
void groups_free(struct groups *); /* accepts NULL */

/* Adds the next row of the file at index @file. @object is its parsed text. */
void groups_add(struct groups *, int file, const struct file_row *, const struct json *object);

/* Rejects the groups to which a CSV row that cannot be read seems to belong. */
void groups_add_unreadable(struct groups *, int file, const struct file_row *);

/* Rejects all groups, because rows of unknown ids are missing. */
void groups_give_up(struct groups *);
/* A total was skipped, so the next row, which may be a footnote, continues no group. */
void groups_interrupt(struct groups *);

/* Sets the `identity` and the `content` of a line that is no job from its rows, in @a. */
void groups_identify(struct arena *a, const struct input_row *, int n_row, struct jobfile_line *);

/* After the last row, returns each group in the order of its first row. The line is in @a. */
enum jobfile_result groups_next(struct groups *, struct arena *a, struct jobfile_line *out);

/* Returns the id in row->unformatted, in @a, or the absent string. */
struct str groups_unformatted_id(struct arena *a, const struct input *, const struct file_row *);

#endif
