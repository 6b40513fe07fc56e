/*
 * core/job/screening.h - runs the hard checks that prohibit something on a job's values, instead of
 * on a draft.
 */
#ifndef JOB_SCREENING_H
#define JOB_SCREENING_H

#include "bind.h"
#include "core/job/stakes.h"

struct screening {
	struct arena *scratch; /* the caller frees it */
	const struct job *job;
	const struct profile *profile;
	struct evidence *evidence;
	struct check_usage usage; /* all values share the limits of one draft */
	size_t required_bytes;	  /* of the values that feasible.c has screened */
	struct err *err;
	struct doubt *doubt; /* gets the first doubt; NULL unless a template prints the values */
	const struct members *members; /* of a typed draft that it prints too; may be NULL */
};

struct screening screening_new(const struct job *, const struct profile *, struct err *err);

/* Iterates over the checks of the profile, then those of the job. Returns NULL past the end. */
const struct check *screening_check(const struct screening *, int i);

/* Notes that a person must judge the variable. */
void screening_doubt(struct screening *, enum stakes_code why, struct str variable);

enum screened {
	SCREENED_PASSED,
	SCREENED_FAILED,
	SCREENED_UNDECIDED, /* the job has too many checks for its values */
};

/* Screens a value for @field, or for any place in the draft if that is absent. Only `urls` applies
 * to an address. Unless it passes, sets s->err, which does not quote the value. */
enum screened screening_run(struct screening *s, const struct variable *, struct str field);

#endif
