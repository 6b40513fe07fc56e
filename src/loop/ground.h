/*
 * loop/ground.h - what tools found in the drafts of a job: an examination is one run of one tool over one draft. Each draft is examined
 * by each tool of the profile, in their order, before anybody judges it.
 */
#ifndef LOOP_GROUND_H
#define LOOP_GROUND_H

#include "loop/history.h"

/* The examinations of a draft: by the first @n tools of the profile. */
const struct critique *ground_of(const struct history *, int draft_no, int *n);

/* Takes the answer to a tool's call into the history. A run that failed, too: a critique that is not valid, and its `reasons`
 * are the command's words. */
const struct critique *ground_take(struct history *, const struct call *, const struct reply *);

/* Adds the draft's findings of @severity or more to @issue; gives how many. NULL: only counts. */
int ground_findings(const struct history *, int draft_no, int64_t severity, struct issue *issue);

#endif
