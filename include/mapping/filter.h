/*
 * mapping/filter.h - decides which rows of an export a profile's `input.filter` keeps.
 *
 * A row is kept if it meets every condition. It is dropped if it fails one, whatever else is wrong
 * with it. Otherwise a cell cannot be compared, and the row is invalid. No message quotes a cell,
 * because a column that only the filter reads must not be stored. Only filter_drops has values,
 * for the person who submits the file.
 *
 * In a group, an empty cell may mean "as in the row above", as an order's status does beside its
 * second item. Or it may be the row's own, as the payment date of an open invoice is. The profile
 * tells which if a variable reads the column, and otherwise the whole export has to. A group is one
 * email, so an opt-out in any of its rows drops them all.
 */
#ifndef MAPPING_FILTER_H
#define MAPPING_FILTER_H

#include "core/job/job.h"
#include "mapping/input.h"

/* Whether @bound is "today", "today - 14" or "today + 30". If so, sets *days unless it is NULL. */
bool filter_bound_is_day(struct str bound, int *days);
/* Whether the predicate has such a bound, so that it compares dates. */
bool filter_counts_days(const struct predicate *);

/* Returns a copy of @input in @a whose filter counts from @today, which is as from job_day(). */
const struct input *filter_on_day(struct arena *a, const struct input *input, struct str today);

/* Returns those of the conditions in @failed that are not bounds on a date. */
uint32_t filter_without_date_bounds(const struct input *, uint32_t failed);

/* If the filter keeps a row only while one of its dates is ahead, as `at_least: today` does,
 * returns that date of the bound job. Of several, it is the latest, and otherwise it is empty.
 * @input must have its variables, and must not be the result of filter_on_day(). */
struct str filter_last_day(const struct input *, const struct job *);

enum filter_verdict { FILTER_KEEP, FILTER_DROP, FILTER_INVALID, FILTER_HIDDEN };

/* What the groups of an export show about the column of each condition. Zero it first. */
struct filter_survey {
	struct column_survey {
		bool has_match;	   /* a cell that is not empty meets the condition */
		bool has_synonym;  /* a cell fails it only as another spelling of a listed word */
		bool varies;	   /* a later row of a group has a value that the first has not */
		bool starts_empty; /* and in one such group, the first row has no value */
		bool is_in_continuation; /* a value is in a row that omits the id or a variable */
	} column[FILTER_CONDITIONS_MAX];
};

/* Adds a row to the survey. @first belongs to its group, and has room for one number more
 * than there are conditions. */
void filter_survey_add(struct filter_survey *, const struct input *, const struct json *row,
		       bool is_first, uint64_t *first);

enum { DROPPED_VALUES_MAX = 30, DROPPED_VALUE_BYTES = 60 };

/* The rows that each column has dropped, by the first condition that they fail. Zero it first. */
struct filter_drops {
	struct column_drops {
		int64_t n_rows;
		struct dropped_value {
			char text[DROPPED_VALUE_BYTES + 1];
			int64_t n_rows;
		} value[DROPPED_VALUES_MAX];
		int n_value; /* one more than the maximum if the column is no category */
	} column[FILTER_CONDITIONS_MAX];
};

/* Returns [{column, rows, values: [{value, rows}], others}] in @a, or absent if no row was dropped.
 * `values` are the most common that failed `one_of` or `none_of`, and `others` counts the remaining
 * rows. A private column has no values, and neither has one with too many different ones. */
struct str filter_drops_json(struct arena *a, const struct input *, struct filter_drops *);

/* Tests one row, or the rows of a group, and sets is_dropped in each. Only a group needs a survey.
 * FILTER_DROP: all rows are dropped. FILTER_HIDDEN: all are hidden, and none opts out. After
 * FILTER_DROP and FILTER_INVALID, *why has a column as its place. */
[[nodiscard]] enum filter_verdict filter_rows(struct arena *scratch, const struct input *,
					      const struct filter_survey *, struct input_row *,
					      int n_row, struct filter_drops *,
					      struct filter_findings *, struct err *why);

/* Whether a row was dropped, but only by conditions that record the sending. */
bool filter_is_only_marked(const struct input *, const struct filter_findings *);

/* Whether @row has the column of a condition, even if its value is null. */
bool filter_finds_column(const struct filter_condition *, const struct json *row);

#endif
