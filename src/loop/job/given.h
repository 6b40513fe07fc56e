/*
 * loop/job/given.h - the draft and the issues that come with a job.
 *
 * Such a draft takes the place of the generator's. It is checked and judged like any other, and it
 * is not a source of facts. Its issues are fixed before the critic is asked. They stay in the
 * prompts as constraints, so the critic sees whether they were fixed and does not ask to undo them.
 *
 * After the verdict `revise` only the last issue is open: it is the reviewer's note.
 */
#ifndef LOOP_JOB_GIVEN_H
#define LOOP_JOB_GIVEN_H

#include "loop/step.h"

enum { GIVEN_ISSUES_MAX = 20 }; /* from the sender; each later round adds one */

/* Reads the member `draft`, which may be NULL, into @a, and checks that the job's issues have a
 * draft to refer to. The task and the issues must have been read. Fails as job_read() does. */
enum dead_reason given_read(struct arena *a, const struct node *draft, struct job *,
			    struct err *err) MUST_CHECK;

/* Checks that the draft has the profile's fields, and that each open issue quotes it correctly.
 * Fails as job_bind() does. */
enum dead_reason given_bind(const struct job *, const struct profile *, struct err *err) MUST_CHECK;

/* The draft of a bound job that has one, in @a. It is not checked yet. */
struct draft given_draft(struct arena *a, const struct job *, const struct profile *);

/* Writes the open issues with their spans in @draft to @out, and returns their number. @out has
 * space for all issues of the job. They borrow from the job. */
int given_issues(const struct job *, struct str draft, struct issue *out);

#endif
