/*
 * loop/stakes.h - determines a job's stakes, which decide how much review it needs.
 *
 * The effective stakes are the maximum of the job's, the profile's, and those of every matching
 * rule, so none of these can lower what another has raised.
 *
 * A rule is {variable, one_of, stakes}. It matches if the variable's value equals one of the
 * strings after trimming and text_fold(). A value that is too long to compare also matches, because
 * an unnecessary review costs less than a missed one. Rules see the original values, including
 * private ones, and a rule about "items.kind" matches if any item does.
 *
 * The stakes are determined when the job arrives, and stored with it. job.stakes_source is "job",
 * "profile", or the first rule that set them, as "stakes_rules[0] audience". For a value that is
 * too long it is "stakes_rules[0] audience, not judged".
 */
#ifndef LOOP_STAKES_H
#define LOOP_STAKES_H

#include "loop/job.h"

enum { STAKES_RULES_MAX = 20, STAKES_VALUE_BYTES_MAX = 1000 };

struct stakes_rule {
	struct str variable;
	const struct str *given; /* one_of as written */
	const struct str *value; /* the same, trimmed and folded */
	int n_value;
	enum stakes stakes;
	struct str by, by_doubt; /* stakes_source for a match, and for an overlong value */
};

/* Sets stakes and stakes_source of a newly parsed job. */
void stakes_settle(struct job *, const struct profile *);

/* Restores both from the job's row. Unknown stakes are treated as high. */
void stakes_stored(struct arena *, struct job *, const struct job_row *);

#endif
