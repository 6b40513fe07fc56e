/*
 * cmd/init/census.c - reads an export as `submit` would, and only counts what becomes of its rows.
 */
#include "cmd/init/census.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "config/job_line.h"
#include "input/jobfile.h"

#include <stdlib.h>

static void reject(struct arena *a, struct census *census, const struct jobfile_line *line)
{
	census->n_invalid += line->n_rows - line->n_filtered;
	for (int i = 0; i < census->n_reason; i++)
		if (str_ends(census->reason[i], str_c(line->why.text)))
			return;
	if (census->n_reason < CENSUS_REASONS_MAX)
		census->reason[census->n_reason++] =
			arena_printf(a, "row %lld: %s", (long long)line->row_no, line->why.text);
}

static int key_order(const void *a, const void *b)
{
	return memcmp(a, b, UUID_BYTES);
}

struct census census_take(struct arena *a, const struct profiles *profiles, const char *path,
			  int64_t n_max)
{
	const struct profile *profile = profiles_at(profiles, 0);
	const struct job_defaults defaults = {.profile = profile->name};
	const struct str today =
		job_day(a, clock_unix_ms(), profiles_settings(profiles)->time_zone);
	struct jobfile *file = jobfile_open(&path, 1, FORMAT_DETECTED, profile, today);
	uint8_t(*key)[UUID_BYTES] = mem_must(calloc((size_t)n_max, UUID_BYTES));
	struct census census = {0};
	struct jobfile_line line;
	enum jobfile_result got;
	int64_t n = 0;

	while (n < n_max && (got = jobfile_next(file, &line)) != JOBFILE_END) {
		struct arena *scratch = arena_new();
		struct job_line job;

		census.n_filtered += line.n_filtered;
		if (got == JOBFILE_FILTERED) {
			census.n_filtered += line.n_rows;
		} else if (got == JOBFILE_JOB &&
			   job_line_read(scratch, profiles, &defaults, line.text, &job,
					 &line.why) == DEAD_NONE) {
			memcpy(key[n++], job.key, UUID_BYTES);
			/* The first job is read again, so that it outlives its row. */
			if (n == 1 && job_line_read(a, profiles, &defaults, line.text, &job,
						    &line.why) == DEAD_NONE) {
				census.first = job.job.spec;
				census.first_row_no = line.row_no;
			}
		} else if (got != JOBFILE_NOTE) {
			reject(a, &census, &line);
		}
		arena_free(scratch);
	}
	jobfile_close(file);
	/* Without an id column, equal rows are one job. */
	qsort(key, (size_t)n, UUID_BYTES, key_order);
	for (int64_t i = 0; i < n; i++)
		census.n_job += !i || key_order(key[i - 1], key[i]) != 0;
	free(key);
	return census;
}
