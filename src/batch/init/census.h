/*
 * batch/init/census.h - counts the jobs of an export with the reader that `submit` uses.
 */
#ifndef BATCH_INIT_CENSUS_H
#define BATCH_INIT_CENSUS_H

#include "batch/files/rowfile.h"
#include "core/check/job_spec.h"
#include "io/config/profiles.h"

enum { CENSUS_REASONS_MAX = 3 };

struct census {
	int64_t n_job, n_filtered, n_invalid;  /* the last two are rows */
	int64_t n_address;		       /* that the jobs write to, ignoring case */
	int64_t n_own_task;		       /* jobs whose task is not the profile's */
	struct str reason[CENSUS_REASONS_MAX]; /* the first different errors */
	long long reason_row_no[CENSUS_REASONS_MAX];
	int n_reason;
	struct str refusal;    /* why `submit` would refuse the whole file, or absent */
	struct job_spec first; /* what the models see of the first valid job, or all zero */
	int64_t first_row_no;
	bool has_messages; /* some rows are job messages, to which `input` does not apply */
};

/* Reads @path with the only profile in @profiles, and stops after @n_max valid jobs. The result is
 * in @a, but `first` also borrows from @profiles. A file that cannot be read is a reason. */
struct census census_take(struct arena *a, const struct profiles *, const char *path,
			  struct first_pass *, int64_t n_max);

#endif
