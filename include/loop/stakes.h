/*
 * loop/stakes.h - what is at stake with a job: the highest of three. What the job says; what the profile says, which holds when the job
 * names none; and what each of the profile's stakes_rules says that holds for the job's variables. So nothing lowers what another raised.
 *
 * A rule is {variable, one_of, stakes}. It holds if the variable's value is one of the texts, compared
 * by text_fold() and without white space at the ends. A value of over STAKES_VALUE_BYTES_MAX is not
 * judged, and the rule holds: a person's look costs less than a `low` that is wrong.
 *
 * The stakes are settled when the job comes, and stored with it. job.stakes_by is "job", "profile",
 * or the first rule that set them, as "stakes_rules[0] audience", perhaps followed by ", not judged".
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
	struct str by, by_doubt; /* what stakes_by says */
};

/* Sets stakes and stakes_by of a job just read. */
void stakes_settle(struct job *, const struct profile *);

/* As they were settled when it came, whatever would be settled today. */
void stakes_stored(struct arena *, struct job *, const struct job_row *);

#endif
