/*
 * tools/judge/choice.h - decides which model may judge a sample.
 */
#ifndef TOOLS_JUDGE_CHOICE_H
#define TOOLS_JUDGE_CHOICE_H

#include "io/context.h"

/* What the jobs that are still to be judged have used. Each row has one text. */
struct judged_jobs {
	const struct pg_rows *writers;	 /* the ids of the models that wrote the drafts */
	const struct pg_rows *providers; /* the names of those that every job has called */
};

/* Returns the model that judge.model names, or NULL if it is not set. May call context_fail(). */
const struct model *judge_named_model(struct context *);

/* Returns @named, or chooses a model if that is NULL. Calls context_fail() if none may judge. */
const struct model *judge_choose(struct context *, const struct model *named, struct judged_jobs);

#endif
