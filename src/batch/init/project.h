/*
 * batch/init/project.h - the directory that gets the profile, with its settings.
 */
#ifndef BATCH_INIT_PROJECT_H
#define BATCH_INIT_PROJECT_H

#include "io/context.h"
#include "plan.h"

struct project {
	/* The caller sets these. */
	struct context *ctx;
	struct plan *plan;
	const struct flag *flag; /* these override settings */
	int n_flag;

	bool is_new;				  /* it has no settings file yet */
	const char *profiles_path, *profile_path; /* the directory, and the file to write in it */
};

/* Reads the settings, and fails unless the profile can be written. A new project gets the
 * machine's time zone. */
void project_open(struct project *);
/* Loads the profile as it would be written now. The caller frees the result. If the profile has an
 * error, it is written so that the answers are not lost, and the function fails. */
struct profiles *project_load(struct project *);
/* Writes and checks the files. Returns a line for the user about the API key, or "". */
const char *project_write(struct project *);

#endif
