/*
 * io/config/estimate.h - what jobs will probably cost, and what a budget must reserve for them.
 *
 * The prompts and the prices are the job's own. Earlier jobs give only rates: how many calls a job
 * needs, and how long a response is. Without earlier jobs, those are assumed, and reasoning is left
 * out. Amounts are in micro-USD.
 */
#ifndef CONFIG_ESTIMATE_H
#define CONFIG_ESTIMATE_H

#include "base/json/json.h"
#include "core/job/response.h"
#include "core/loop/window.h"
#include "io/config/job_line.h"

enum { ESTIMATE_FIXED_ONE_IN = 4 }; /* drafts that get one repair or refinement */

/* ---- earlier jobs ---- */

/* Sums over some finished jobs. It is zero if there are none. */
struct estimate_rates {
	int64_t n_jobs;
	int64_t draft_bytes; /* of their first drafts */
	int64_t n_calls[N_ROLES];
	struct usage usage[N_ROLES];
};

/* A job that brings its draft needs other calls than one that does not. */
struct estimate_past {
	struct estimate_rates written, supplied;
};

/* Reads a result of sum_calls() in SQL, which may be absent. */
struct estimate_past estimate_read_past(struct str usual_calls);

/* ---- one job ---- */

/* What the job itself tells. */
struct job_size {
	const struct profile *profile;
	struct limits limits;
	bool has_draft;

	/* In tokens. A prompt is counted without the draft. */
	int64_t prompt[N_ROLES], cacheable[N_ROLES];
	int64_t draft; /* supplied, or else assumed */
	int64_t table; /* the part of it that repeats the job's lists */

	/* If the job is read in parts, the prompts above have only excerpts. */
	struct reading_forecast reading;
	int64_t reading_micro_usd;

	/* The worst cases of the call for a draft, and of any call, at the list price. */
	int64_t draft_reserve, fix_reserve;
};

/* Renders the prompts of a job that does not get the standard text. */
struct job_size estimate_size(const struct job *, const struct profile *);

/* The number of calls of a role. Here and below, @past may be NULL. */
double estimate_calls(const struct job_size *, const struct estimate_past *past, enum role);
/* The cost of one call, and of the whole job, with or without the job's `batch_api`. */
int64_t estimate_call_cost(const struct job_size *, const struct estimate_past *past, enum role,
			   bool batch_api);
int64_t estimate_cost(const struct job_size *, const struct estimate_past *past, bool batch_api);

/* ---- many jobs ---- */

/* Jobs of about one size. Rendering is slow, so the first stands for all of them. */
struct size_group {
	struct job_size size;
	int64_t n_jobs;
	size_t n_bytes; /* of its message */
	enum language language;
	struct size_group *next;
};

/* Counts the job in a group of the list *@groups, and returns that. A new one is in the arena. */
struct size_group *estimate_add(struct arena *, struct size_group **groups,
				const struct job_line *);

int64_t estimate_total(const struct size_group *, const struct estimate_past *past, bool batch_api);

/* The longest draft that is assumed because no earlier job can tell, or 0. */
int64_t estimate_assumed_tokens(const struct size_group *, const struct estimate_past *past);

/* For printf(), with those tokens and ESTIMATE_FIXED_ONE_IN. */
#define ESTIMATE_BASIS                                                                             \
	"from the prompts, assuming drafts of %lld tokens, a fix for 1 in %d, and no reasoning"

#endif
