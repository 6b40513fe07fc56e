/*
 * ui/pages/jobs.h - the filter of the jobs page, for the pages that act on its matches.
 */
#ifndef UI_PAGES_JOBS_H
#define UI_PAGES_JOBS_H

#include "ui/request.h"

struct filter {
	const char *json;	 /* see sql/routines/ui/search.sql */
	const char *query;	 /* the same as a query string with its "?", or empty */
	const char *words;	 /* its member `text`, or NULL */
	const struct str *value; /* of each parameter, or empty */
};

/* Reads it from the request's fields. */
struct filter jobs_filter(struct ui_request *);
/* Adds `filter`, `query`, and `filter_fields` for the partial of that name. */
void jobs_put_filter(struct ui_request *, const struct filter *);

#endif
