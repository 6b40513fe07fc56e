/*
 * cmd/try/try.h - `draftmill try`: jobs against the configured models, one after the other, without Kafka and without a database. The same driver
 * and the same loop as in the worker; the trail acknowledges every step and keeps nothing.
 */
#ifndef CMD_TRY_TRY_H
#define CMD_TRY_TRY_H

#include "cmd/shared/export.h"
#include "cmd/shared/jobfile.h"
#include "config/profiles.h"

struct try_config {
	const struct settings *settings;
	struct profiles *profiles;
	struct str profile;	  /* of jobs that name none; may be absent */
	const char *name;	  /* of the file, for messages and its format */
	struct jobfile_form form; /* a checked one */
	int n_job_max;
	FILE *results;	     /* gets each outcome's event as a line; NULL: nobody does */
	struct sheet *sheet; /* collects rows of CSV for @results instead; may be NULL */
};

/* Prints each step to stdout as it happens, then the outcome and the text. Returns an exit status: 0 all passed or direct, 1 one was
 * escalated or failed, 65 one was no valid job; what ends it: 75 a provider that gives no answer, 78 configuration. */
int try_file(const struct try_config *, FILE *);

#endif
