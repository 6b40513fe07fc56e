/*
 * io/config/fit.h - lists the jobs that will not fit a model's window, and those that will be read
 * in parts, for `try --dry-run`, `submit` and the preview. It refuses none.
 */
#ifndef CONFIG_FIT_H
#define CONFIG_FIT_H

#include "io/config/estimate.h"

enum { FIT_LISTED_MAX = 20 };

/* A zeroed one has no jobs. */
struct fit {
	struct long_jobs {
		int64_t n;
		struct long_job {
			int64_t row_no;
			struct reading_forecast forecast;
		} first[FIT_LISTED_MAX];
	} too_long, read_in_parts, sent_whole;
};

/* @group is what estimate_add() has returned for the job. */
void fit_add(struct fit *, const struct size_group *group, const struct job_line *, int64_t row_no);

/* Writes whole lines for people, or nothing if all jobs fit. */
void fit_describe(const struct fit *, struct buf *out);
/* Adds the members `too_long`, `read_in_parts` and `sent_whole`, if there are such jobs. */
void fit_put(const struct fit *, struct json_out *);

#endif
