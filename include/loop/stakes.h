/*
 * loop/stakes.h - how much is at stake with a job.
 *
 * A job's stakes are the highest of its own, its profile's, and those of each rule that holds for
 * it. So nothing can lower what something else has raised.
 *
 * A rule is {variable, one_of, stakes}. It holds if the variable's value is one of the texts,
 * compared by text_fold() and without white space at the ends. It also holds for a value too long
 * to judge, because a review costs less than a wrong `low`.
 *
 * The stakes are settled when the job arrives, and stored with it. job.stakes_source is "job",
 * "profile", or the first rule that set them, as "stakes_rules[0] audience". For a value that is
 * too long it is "stakes_rules[0] audience, not judged".
 */
#ifndef LOOP_STAKES_H
#define LOOP_STAKES_H

#include "loop/job.h"

enum { STAKES_RULES_MAX = 20, STAKES_VALUE_BYTES_MAX = 1000 };

struct stakes_rule {
	struct str variable;
	const struct str *given; /* the texts of one_of */
	const struct str *value; /* the same, trimmed and folded */
	int n_value;
	enum stakes stakes;
	struct str by, by_doubt; /* stakes_source for a value that matches, and for one too long */
};

/* Sets stakes and stakes_source of a job just read. */
void stakes_settle(struct job *, const struct profile *);

/* Sets them as the job's row has them. Unknown stakes count as high. */
void stakes_stored(struct arena *, struct job *, const struct job_row *);

#endif
