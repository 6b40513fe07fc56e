/*
 * tools/report/spending.h - what the models cost, for `draftmill report` and the web UI.
 */
#ifndef TOOLS_REPORT_SPENDING_H
#define TOOLS_REPORT_SPENDING_H

#include "io/db/query.h"

/* Every member is optional. By default, the days are the last 30, or all of the batch's. */
struct spending_filter {
	const char *from, *to; /* days in UTC, such as "2026-12-31"; they override `period` */
	const char *period;    /* a name from the view v_period, such as "this_week" */
	const char *batch, *model;
	bool is_all_time; /* by default, begin on the first day that has a cost */
};

/* Reads the spending by day, batch, model and purpose. The query report_spending lists the members
 * of *out, which the caller frees with json_free(). Blocks, and fails like pg_query(). */
enum status spending_read(struct arena *, struct pg *, const struct spending_filter *,
			  struct json **out, struct err *err);

/* Returns the filter as the JSON object that the queries in sql/queries/spending.sql take. */
struct str spending_filter_json(struct arena *, const struct spending_filter *);

#endif
