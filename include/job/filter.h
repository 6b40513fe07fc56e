/*
 * job/filter.h - decides which rows of an export a profile's `input.filter` keeps.
 *
 * A row is kept if it meets every condition. It is dropped if it fails one, whatever else is wrong
 * with it. Otherwise a cell cannot be compared, and the row is invalid. No message quotes a cell,
 * because a column that only the filter reads must not be stored.
 *
 * In a group, an empty cell may mean "as in the row above", as an order's status does beside its
 * second item. Or it may be the row's own, as the payment date of an open invoice is. The profile
 * tells which if a variable reads the column, and otherwise the whole export has to.
 */
#ifndef JOB_FILTER_H
#define JOB_FILTER_H

#include "job/input.h"

enum filter_verdict { FILTER_KEEP, FILTER_DROP, FILTER_INVALID };

/* What the groups of an export show about the column of each condition. Zero it first. */
struct filter_survey {
	struct column_survey {
		bool has_match;	   /* a cell that is not empty meets the condition */
		bool varies;	   /* a later row of a group has a value that the first has not */
		bool starts_empty; /* and in one such group, the first row has no value */
		bool is_in_continuation; /* a value is in a row that omits the id or a variable */
	} column[FILTER_CONDITIONS_MAX];
};

/* Adds a row to the survey. @first belongs to its group, and has room for one number more
 * than there are conditions. */
void filter_survey_add(struct filter_survey *, const struct input *, const struct json *row,
		       bool is_first, uint64_t *first);

/* Tests one row, or the rows of a group, and sets is_dropped in each. Only a group needs a survey.
 * FILTER_DROP: all rows are dropped. Unless it keeps some, *why has a column as its place. */
enum filter_verdict filter_rows(struct arena *scratch, const struct input *,
				const struct filter_survey *, struct input_row *, int n_row,
				struct err *why) MUST_CHECK;

/* Whether @row has the column of a condition, even if its value is null. */
bool filter_finds_column(const struct filter_condition *, const struct json *row);

#endif
