/*
 * worker/review/edit_tools.h - runs a profile's tools on reviewers' edits, in the background.
 *
 * A tool may take minutes, so it cannot run in the transaction that settles a decision. That
 * transaction asks for the result instead, and leaves the decision pending if there is none yet.
 * Results are only in memory. After a crash or a shutdown, the next worker runs the tools again.
 */
#ifndef WORKER_REVIEW_EDIT_TOOLS_H
#define WORKER_REVIEW_EDIT_TOOLS_H

#include "core/record/decision.h"
#include "io/config/profiles.h"
#include "worker/admit/service.h"

struct edit_tools;

/* @finished is called from the event loop whenever an edit has its result. */
struct edit_tools *edit_tools_new(struct services *, const struct profiles *, reactor_fn *finished,
				  void *owner);
/* Kills the tools that are running. */
void edit_tools_free(struct edit_tools *);

/* Returns false while the tools are at work on this edit, and starts them if necessary. Otherwise
 * it sets *refusal in @a, without a reason if the edit has passed. */
[[nodiscard]] bool edit_tools_ask(struct edit_tools *, struct arena *a, const struct profile *,
				  const struct decision_row *edit,
				  struct decision_refusal *refusal);

/* Returns the numbers of the jobs whose edits have no result yet, as an SQL array in @a. */
struct str edit_tools_busy_jobs(const struct edit_tools *, struct arena *a);
/* Whether this job is one of them. */
bool edit_tools_are_busy_with(const struct edit_tools *, int64_t job_no);
/* Whether so many edits wait for their tools that no more should be added. */
bool edit_tools_are_full(const struct edit_tools *);

/* Forgets old results. Call it regularly. */
void edit_tools_sweep(struct edit_tools *);

#endif
