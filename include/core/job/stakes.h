/*
 * core/job/stakes.h - determines a job's stakes, which decide how much review it needs.
 *
 * The effective stakes are the maximum of the job's, the profile's, and those of every matching
 * rule, so none of these can lower what another has raised.
 *
 * A rule tests a variable of the job or a field of the draft, with a predicate (job/predicate.h).
 * A value that cannot be compared always matches, because an unnecessary review costs less than a
 * missed one. Rules see the original values, including private ones, and a rule about "items.kind"
 * matches if any item does.
 *
 * A job's stakes are determined when it arrives, and stored with their cause: the job, the profile,
 * the first rule that set them, or a doubt about a value. Each draft may raise them further.
 */
#ifndef JOB_STAKES_H
#define JOB_STAKES_H

#include "core/job/fields.h"
#include "core/job/job.h"
#include "core/job/predicate.h"

enum { STAKES_RULES_MAX = 20 };

/* What can set the stakes. These codes are stored, so they never change. */
/* clang-format off */
#define STAKES_CODES(X) \
	X(job) X(profile) \
	X(rule) X(overlong_value) X(not_a_number) /* a rule matches, or cannot compare */ \
	X(domain) X(long_number) X(markup) X(misleading_line) /* doubts about a variable */ \
	X(placeholder_date) X(two_digit_year) X(passed_deadline) /* and about a date */ \
	X(copied_domain) /* a draft may repeat a domain that only a variable has */ \
	X(quoted_link) /* a draft has a link that is only part of a longer variable */
/* clang-format on */

#define X(code) STAKES_BY_##code,
enum stakes_code { STAKES_BY_NOTHING, STAKES_CODES(X) };
#undef X

struct stakes_cause {
	enum stakes_code code;
	int rule_no;	 /* of a rule: its index in the profile */
	struct str name; /* the variable or field; absent if the code is about none */
};

static inline bool stakes_doubts_date(struct stakes_cause cause)
{
	return cause.code >= STAKES_BY_placeholder_date && cause.code <= STAKES_BY_passed_deadline;
}

struct stakes_rule {
	struct str variable, field; /* exactly one is present */
	struct predicate test;
	enum stakes stakes;
	struct stakes_cause cause; /* of a match */
};

/* The first variable that a person must judge. */
struct doubt {
	enum stakes_code why; /* STAKES_BY_NOTHING if there is no doubt */
	struct str variable;
	struct buf *all; /* gets a struct stakes_cause for every doubt; may be NULL */
};

void doubt_add(struct doubt *, enum stakes_code why, struct str variable);

/* A cause as text for people, such as "stakes_rules[0] audience". No code may read it. */
struct str stakes_cause_text(struct arena *, struct stakes_cause);
/* A cause as it is stored, such as {"code":"rule","rule_no":0,"name":"audience"}. */
struct str stakes_cause_json(struct arena *, struct stakes_cause);
/* The reverse. It borrows from @stored. For NULL or an unknown code, the code is
 * STAKES_BY_NOTHING. */
struct stakes_cause stakes_cause_read(const struct json *stored);

/* Sets stakes, stakes_source and stakes_cause of a newly parsed job, in @a. */
void stakes_settle(struct arena *a, struct job *, const struct profile *);

/* Adds a doubt for each `name` variable that contains a domain or a long number. */
void stakes_doubt_names(const struct job *, struct doubt *);

/* Makes the stakes high if there is a doubt. The cause is allocated in @a. */
void stakes_raise_for(struct arena *a, struct job *, struct doubt);

/* Restores stakes and stakes_source as they were stored. Unknown stakes are treated as high. */
void stakes_stored(struct arena *, struct job *, struct str name, struct str source);

/* Returns the rule by which a field of @draft raises the stakes above the job's, or NULL. Of
 * several, it is the first with the highest stakes. `copied_domain` and `quoted_link` are built-in
 * rules. */
const struct stakes_rule *stakes_raised_by(const struct job *, const struct profile *,
					   const struct answer *draft);

/* Returns the first few terms of @draft that match the built-in rule with this code, in @a. They
 * are personal data, so no cause has them. Any other code has none. */
struct texts stakes_doubtful_links(struct arena *a, const struct job *, const struct profile *,
				   const struct answer *draft, enum stakes_code);

/* Returns the job's stakes, as raised by the fields of @draft. */
enum stakes stakes_of_draft(const struct job *, const struct profile *, const struct answer *draft);

/* Returns every cause that would make the stakes of a bound job with this @draft high by itself, in
 * @a, and sets *n. A cause may be listed more than once. Doubts about dates are not, because
 * whoever has approved the value has settled them. */
const struct stakes_cause *stakes_high_causes(struct arena *a, const struct job *,
					      const struct profile *, const struct answer *draft,
					      int *n);

#endif
