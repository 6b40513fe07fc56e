/*
 * batch/init/init.h - asks about the columns of an export, and writes a starter profile.
 */
#ifndef BATCH_INIT_INIT_H
#define BATCH_INIT_INIT_H

#include "io/context.h"

struct init_options {
	const char *name; /* of the new profile */
	const char *path; /* of the export; NULL is an error */
	/* Each answers the question of its name, such as "task". Only "keep" and "type" repeat. */
	const struct flag *answer;
	int n_answer;
	const struct flag *flag; /* these override settings */
	int n_flag;
};

/* Reads the settings, asks the other questions at the terminal, writes the profile, and prints a
 * summary. Without a settings file, it also starts a project in the current directory. Any error,
 * such as a missing answer without a terminal, ends in context_fail(). */
void init_profile(struct context *, const struct init_options *);

#endif
