/*
 * check/job_spec.h - what a job tells the writer of its text. The checks hold the text against it.
 *
 * A job spec owns no memory. Its strings and arrays belong to the job that it is a part of.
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
	struct str task; /* absent: the profile's prompt says it all */

	/* The language of the prompts. It is LANG_EN unless the text is to be in Japanese. */
	enum language language;
	/* The language of the text (check/text/locale.h). Both are absent if the job names none. */
	struct str language_code, language_name;

	const struct variable *variable; /* only those that have a value */
	int n_variable;
	const struct source *sources;
	int n_source;

	/* The job's own rules. They apply after those of its profile. */
	const struct str *constraint;
	int n_constraint;
	const struct check *check;
	int n_check;
};

/* Returns the value of a variable, or an absent string. A name in another case counts too, so that
 * a rule about "amount" cannot miss "Amount". */
struct str job_spec_variable(const struct job_spec *, struct str name);

/* Whether the text is to be in a language other than English and Japanese. */
bool job_spec_has_other_language(const struct job_spec *);

#endif
