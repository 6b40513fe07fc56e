/*
 * check/entity/facts.h - what a job states, and whether that supports a claim of a text.
 *
 * The facts are the task, the variables, the sources, the constraints of job and profile, and the
 * values that their checks ask for. The note of a reviewer who sends a text back is a fact too.
 * A draft that the job brings is no fact.
 */
#ifndef CHECK_ENTITY_FACTS_H
#define CHECK_ENTITY_FACTS_H

#include "check/check.h"
#include "check/entity/claim.h"

struct facts;
struct operands;

/* What counts as fact besides the job spec. */
struct more_facts {
	const struct str *note; /* of reviewers who sent the text back */
	int n_note;
	const struct str *constraint; /* of the profile */
	int n_constraint;
	const struct check *check; /* of the profile */
	int n_check;
};

/* The facts live in @a. They are read at the first question, in time linear in their size. The
 * brief and the arrays of @more must outlive them. @more may be NULL. */
struct facts *facts_new(struct arena *a, const struct job_spec *, const struct more_facts *more);

/* The values that one text may calculate with, in @a. At first these are the job's own. */
struct operands *facts_operands(struct arena *a, struct facts *);

/* Whether the facts state the claim. A claim that needs no fact counts as stated. */
bool facts_state(struct facts *, const struct claim *);

/* Whether the claim follows from the operands, as a total or a deadline does. */
bool operands_give(const struct operands *, const struct claim *);

/* Adds a supported claim. So a text may multiply a price that it quotes from a source. */
void operands_add(struct operands *, const struct claim *);

/* Whether a web or mail address of the facts has exactly this folded host, "www." aside. */
bool facts_have_host(struct facts *, struct str host);

/* The weekdays on which a date can fall. The facts supply a missing year. 0: no such day exists. */
unsigned facts_weekdays_of(struct facts *, const struct entity *date);

#endif
