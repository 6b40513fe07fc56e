/*
 * loop/failed_checks.h - checks any text as the loop checks a draft, and tells a person what fails.
 *
 * It is pure and runs no tools. The same profile, job and text give the same result everywhere.
 */
#ifndef LOOP_FAILED_CHECKS_H
#define LOOP_FAILED_CHECKS_H

#include "loop/answer.h"
#include "loop/job.h"

struct failed_check {
	const struct check *check; /* its name and its field */
	bool hard;		   /* use this one: a hard check can have a soft finding */
	/* For readers, by enum language, without check names or patterns. It does not name the
	 * field. It can quote the text and the job, so it is personal data. */
	struct str sentence[N_LANGUAGES];
	const struct span *span; /* bytes of the joined text, in reading order */
	int n_span;		 /* 0: the fault is about the whole text or field */
};

struct failed_checks {
	const struct failed_check *failed; /* those of the profile first, then the job's own */
	int n, n_hard;
};

/* @text comes from answer_join() and is valid UTF-8. The result lives in @a. It cannot fail. */
struct failed_checks failed_checks_of(struct arena *a, const struct profile *, const struct job *,
				      const struct answer *text);

#endif
