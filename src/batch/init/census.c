/*
 * batch/init/census.c - reads an export as `submit` would, and only counts what becomes of its
 * rows.
 */
#include "census.h"

#include "base/core/memory.h"
#include "batch/control/addresses.h"
#include "batch/files/jobfile.h"

#include <stdlib.h>

static void reject(struct arena *a, struct census *census, const struct jobfile_line *line)
{
	census->n_invalid += line->n_rows - line->n_filtered;
	if (census->n_reason == CENSUS_REASONS_MAX ||
	    str_row(str_c(line->why.text), census->reason, census->n_reason))
		return;
	census->reason_row_no[census->n_reason] = line->row_no;
	census->reason[census->n_reason++] = arena_str(a, str_c(line->why.text));
}

struct found_job {
	uint8_t key[UUID_BYTES]; /* first, for key_order() */
	const char *addresses;
};

static int key_order(const void *a, const void *b)
{
	return memcmp(a, b, UUID_BYTES);
}

/* Without an id column, equal rows are one job. */
static void count_jobs(struct arena *a, struct census *census, struct found_job *job, int64_t n)
{
	struct addresses addresses = ADDRESSES(a);

	qsort(job, (size_t)n, sizeof(*job), key_order);
	for (int64_t i = 0; i < n; i++) {
		if (i && key_order(&job[i - 1], &job[i]) == 0)
			continue;
		census->n_job++;
		addresses_add(&addresses, job[i].addresses, false);
	}
	census->n_address = addresses_finish(&addresses, nullptr);
}

struct census census_take(struct arena *a, const struct profiles *profiles, const char *path,
			  struct first_pass *first_pass, int64_t n_max)
{
	const struct profile *profile = profiles_at(profiles, 0);
	struct jobfile *file =
		jobfile_open(&(struct jobfile_options){.path = &path,
						       .n_path = 1,
						       .profile = profile,
						       .profiles = profiles,
						       .defaults.profile = profile->name,
						       .first_pass = first_pass});
	struct found_job *found = mem_must(calloc((size_t)n_max, sizeof(*found)));
	struct census census = {0};
	struct jobfile_line line;
	enum jobfile_result got;
	int64_t n = 0;

	/* Only the first job outlives its row. */
	while (n < n_max && (got = jobfile_next(file, n ? nullptr : a, &line)) != JOBFILE_END) {
		if (got == JOBFILE_JOB) {
			const struct job *job = &line.job->job;

			if (n == 0) {
				census.first = job->spec;
				census.first_row_no = line.row_no;
			}
			census.has_messages |= !line.input;
			census.n_own_task += !str_eq(job->spec.task, profile->task);
			found[n].addresses = addresses_of_job(a, line.job->profile, job);
			memcpy(found[n++].key, line.job->key, UUID_BYTES);
		} else if (got != JOBFILE_FILTERED && got != JOBFILE_HIDDEN &&
			   got != JOBFILE_NOTE) {
			reject(a, &census, &line);
		}
	}
	census.n_filtered = jobfile_n_filtered(file);
	if (jobfile_check_formats(file, &line.why) != ST_OK)
		census.refusal = arena_str(a, str_c(line.why.text));
	jobfile_close(file);
	count_jobs(a, &census, found, n);
	free(found);
	return census;
}
