/*
 * job/stakes.h - determines a job's stakes, which decide how much review it needs.
 *
 * The effective stakes are the maximum of the job's, the profile's, and those of every matching
 * rule, so none of these can lower what another has raised.
 *
 * A rule tests a variable of the job or a field of the draft, after trimming and text_fold(). It
 * matches a value that is in `one_of`, or any value, even a missing one, that is not in `none_of`.
 * A value that is too long to compare always matches, because an unnecessary review costs less than
 * a missed one. Rules see the original values, including private ones, and a rule about
 * "items.kind" matches if any item does.
 *
 * A job's stakes are determined when it arrives, and stored with it. job.stakes_source is "job",
 * "profile", or the first rule that set them, as "stakes_rules[0] audience". For a value that is
 * too long it is "stakes_rules[0] audience, not judged". Each draft may raise them further.
 */
#ifndef JOB_STAKES_H
#define JOB_STAKES_H

#include "job/fields.h"
#include "job/job.h"

enum { STAKES_RULES_MAX = 20, STAKES_VALUE_BYTES_MAX = 1000 };

struct stakes_rule {
	struct str variable, field;	    /* exactly one is present */
	const struct str *one_of, *none_of; /* as written; exactly one has items */
	int n_one_of, n_none_of;
	const struct str *value; /* that list, trimmed and folded */
	int n_value;
	enum stakes stakes;
	struct str by, by_doubt; /* stakes_source for a match, and for an overlong value */
};

/* The stakes_source for a value that a person must judge, followed by the variable's name. These
 * codes are stored, so they never change. */
#define DOUBT_DOMAIN "a domain name in "
#define DOUBT_NUMBER "a long number in "
#define DOUBT_WORDING "a placeholder or markup in "
#define DOUBT_LINE "a misleading line in "
/* The whole stakes_source if a draft may repeat a domain that only a variable has. */
#define DOUBT_COPIED_DOMAIN "a domain name from a variable"

struct doubt {
	const char *why; /* one of the above, or NULL if there is no doubt */
	struct str variable;
};

/* Sets stakes and stakes_source of a newly parsed job; the source may be in @a. */
void stakes_settle(struct arena *a, struct job *, const struct profile *);

/* Finds a `name` variable that contains a domain or a long number. */
struct doubt stakes_doubt_about_names(const struct job *);

/* Makes the stakes high if there is a doubt. The source is allocated in @a. */
void stakes_raise_for(struct arena *a, struct job *, struct doubt);

/* Restores both from their stored values. Unknown stakes are treated as high. */
void stakes_stored(struct arena *, struct job *, struct str name, struct str source);

/* Returns the rule by which a field of @draft raises the stakes above the job's, or NULL. Of
 * several, it is the first with the highest stakes. DOUBT_COPIED_DOMAIN is a built-in rule. */
const struct stakes_rule *stakes_raised_by(const struct job *, const struct profile *,
					   const struct answer *draft);

/* Returns the job's stakes, as raised by the fields of @draft. */
enum stakes stakes_of_draft(const struct job *, const struct profile *, const struct answer *draft);

#endif
