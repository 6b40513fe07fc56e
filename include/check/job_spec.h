/*
 * check/job_spec.h - a job's instructions and data, which drafts are written and checked against.
 *
 * A job spec owns no memory. Its strings and arrays belong to the enclosing job.
 */
#ifndef CHECK_JOB_SPEC_H
#define CHECK_JOB_SPEC_H

#include "base/str.h"

struct check;

/* The languages in which prompts and messages exist. */
enum language { LANG_EN, LANG_JA, N_LANGUAGES };

struct variable {
	struct str name, value;
};

struct source {
	struct str id, text;
};

struct job_spec {
	struct str task; /* absent if the profile's prompt is sufficient */

	/* The language of the prompts: LANG_JA for Japanese output, otherwise LANG_EN. */
	enum language language;
	/* The output language (check/text/locale.h). Both are absent if the job specifies none. */
	struct str language_code, language_name;

	const struct variable *variable; /* only those that have a value */
	int n_variable;
	const struct source *sources;
	int n_source;

	/* Job-specific rules, applied after the profile's. */
	const struct str *constraint;
	int n_constraint;
	const struct check *check;
	int n_check;
};

/* Returns the value of a variable, or an absent string. Falls back to a case-insensitive match, so
 * that a rule about "amount" cannot miss "Amount". */
struct str job_spec_variable(const struct job_spec *, struct str name);

/* Whether the output language is neither English nor Japanese. */
bool job_spec_has_other_language(const struct job_spec *);

#endif
