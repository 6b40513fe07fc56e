/*
 * tools/check_text.h - `draftmill check text`: checks without a model, a database or a broker.
 */
#ifndef TOOLS_CHECK_TEXT_H
#define TOOLS_CHECK_TEXT_H

#include "io/context.h"

struct check_text_options {
	const char *profile;		    /* NULL: the job's, or none */
	const char *job_path, *checks_path; /* each may be NULL */
	char *const *path; /* of the texts, ending with NULL; none: standard input */
	bool as_json;
};

/* Prints the result of each text as soon as it has it. Returns the worst exit status. */
int check_text(struct context *, const struct check_text_options *);

#endif
