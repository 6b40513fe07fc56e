/*
 * core/loop/failed_checks.h - runs the loop's checks on any text, and explains failures to
 * reviewers.
 *
 * This is pure and runs no tools, so the result depends only on the profile, job and text.
 */
#ifndef LOOP_FAILED_CHECKS_H
#define LOOP_FAILED_CHECKS_H

#include "core/job/job.h"
#include "core/loop/answer.h"
#include "core/loop/figures.h"

struct failed_check {
	const struct check *check; /* its name and its field */
	bool hard; /* use this, not check->hard: a hard check can have a soft finding */
	/* An explanation for reviewers in each language, without check names, patterns or the field
	 * name. It can quote the text and the job, so it is personal data. */
	struct str sentence[N_LANGUAGES];
	const struct span *span; /* bytes of the joined text, in reading order */
	int n_span;		 /* 0 if the whole text or field fails */
};

struct failed_checks {
	const struct failed_check *failed; /* those of the profile first, then the job's own */
	int n;
	struct str skipped; /* see check_skipped_names() */
	struct draft_figures figures;
};

/* @text comes from answer_join() and is valid UTF-8. The result is allocated in @a. */
struct failed_checks failed_checks_of(struct arena *a, const struct profile *, const struct job *,
				      const struct answer *text);

/* The same for a reviewer's @edit of @draft, whose text is absent if the job has none. The draft's
 * calculations apply to the edit, in which a derived figure fails only if it contradicts one. */
struct failed_checks failed_checks_of_edit(struct arena *a, const struct profile *,
					   const struct job *, const struct answer *draft,
					   const struct answer *edit);

#endif
