/*
 * batch/control/release.h - ends the hold of a batch, or says what that would release.
 *
 * The release itself is one transaction, and workers do the rest; see sql/routines/core/holds.sql.
 * It is therefore safe to interrupt and to repeat.
 */
#ifndef BATCH_CONTROL_RELEASE_H
#define BATCH_CONTROL_RELEASE_H

#include "io/context.h"

enum release_mode {
	RELEASE_PREVIEW,   /* only look ahead */
	RELEASE_CONFIRMED, /* release what a person has previewed, and wait for no job or output */
	RELEASE_AND_WAIT,  /* look ahead, confirm, release, and wait until workers have published */
};

struct release_result {
	/* What would be released. These are NULL under RELEASE_CONFIRMED. */
	const struct json *outlook;    /* the query release_outlook, with `n_changed` */
	const struct json *ages;       /* held_text_ages() in SQL */
	const struct json *past_dates; /* past_dates() in SQL, if a person will be asked */

	const struct json *done; /* the query release_summary; only under RELEASE_AND_WAIT */
};

struct release_options {
	const char *batch;
	enum release_mode mode;
	int64_t topic_timeout_ms; /* for workers to read a followed topic; 0: no limit */

	/* What a person has agreed to. */
	bool overrides;		      /* a spot check that has not met its target */
	bool is_as_is;		      /* do without jobs and events that have not arrived */
	const char *n_revisions;      /* the batch's size that the person saw; NULL: any */
	const char *past_dates_until; /* the last day that outputs may print although it is past */

	bool needs_spot_check;	    /* without an override, even if none was begun */
	bool needs_current_profile; /* refuse if a pending job has an older profile version */

	/* Under RELEASE_AND_WAIT, this gets the outlook of a held batch. It returns whether a
	 * person has agreed to that, or calls context_fail(). */
	bool (*confirm)(struct context *, const char *batch, const struct release_result *);
	bool is_attended; /* confirm() can ask a person */
};

/* Returns an exit status. If something stands in the way, ctx->failure says what, with a code of
 * src/ui/translations/errors.json. */
int release_run(struct context *, const struct release_options *, struct release_result *out);

/* Counts the pending jobs whose version is not that of the profile's file. @versions is a list of
 * the rows of pending_versions() in SQL. It cannot fail: a file with errors counts as changed, and
 * without a file, the newest stored version counts as the current one. */
int64_t release_count_changed(const struct json *versions, const struct settings *);

#endif
