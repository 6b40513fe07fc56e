/*
 * core/job/standard.h - the standard text: the user's own text for ordinary rows, which costs no
 * call.
 *
 * It is filled in like a template (job/output.h), with the values that models may see. A job that
 * gets it starts with it as its draft. For any other job, it shows the models which voice to keep.
 * In both cases its figures and links count as given.
 *
 * loop/standard.h decides between the two before the job is stored, in its column `standard`:
 *
 *	used            the job has the standard text, perhaps with a person's edits
 *	condition:NAME  the variable NAME does not meet a condition
 *	instructions    the job has constraints of its own, or another task than its profile
 *	language        there is no text in the job's language
 *	value:NAME      the variable NAME is missing, or cannot be printed safely; NAME may be empty
 *	check:NAME      the text fails the check NAME
 *	revised         a model has written or changed the text, and a person's work on it is kept
 *
 * The column is null if the profile has no standard text, or the job brings its own draft.
 */
#ifndef JOB_STANDARD_H
#define JOB_STANDARD_H

#include "core/job/output.h"
#include "core/job/predicate.h"

#define STANDARD_USED "used"
#define STANDARD_REVISED "revised"

enum { STANDARD_CONDITIONS_MAX = 20 };

/* A condition about a list must hold for every item. One that cannot be tested does not hold. */
struct standard_condition {
	struct str variable;
	struct predicate test;
};

struct standard_text {
	const struct standard_condition *when; /* all must hold */
	int n_when;
	/* One for each of profile_parts(). A text without a tag is in the profile's language. */
	const struct field_template *draft;
	int n_draft;
};

/* Sets job->standard_text and job->is_standard_safe of a bound job, in @a. Returns STANDARD_USED,
 * or why the job cannot get the text whatever the checks say. The profile must have one. */
struct str standard_fill(struct arena *a, struct job *, const struct profile *);

/* Returns the first condition in `when` that a bound job does not meet, or NULL. */
const struct standard_condition *standard_unmet_condition(const struct job *,
							  const struct profile *);

/* Returns the unfilled text of @field that standard_fill() takes. If there is none in the job's
 * language, it is in another. */
struct str standard_template(const struct profile *, const struct job *, struct str field);

static inline bool standard_is_used(const struct job *job)
{
	return str_is(job->standard, STANDARD_USED);
}

#endif
