/*
 * loop/loop.h - the critic-refiner loop. One input goes in; a call or the job's end comes out.
 *
 * The loop is pure: it has no I/O, no clock, no random source and no state outside the job's arena.
 * Equal inputs give equal steps. So a stored trail can be fed in again, to go on after a crash or
 * to audit a job.
 *
 * The caller must keep three rules:
 *
 *  1. Give the next input only after the last step is stored.
 *  2. Store a step with the intent of its call before sending that call.
 *  3. Drop the open call when the job finishes.
 *
 * Each call is repeated at most once. So a job makes at most 4 calls to models per iteration, and 6
 * more if it has two candidates. Each tool runs once per draft.
 *
 * A bad response is an input like any other, never an error. A bug aborts the process.
 */
#ifndef LOOP_LOOP_H
#define LOOP_LOOP_H

#include "loop/history.h"
#include "loop/prompt.h"

struct loop; /* lives in the job's arena, so there is no loop_free() */

/* Borrows the job and the profile for the arena's life. job_bind() must have joined them. */
struct loop *loop_new(struct arena *, const struct job *, const struct profile *);

/*
 * Makes one step. What *out points to stays valid until the next step.
 *
 * ST_DIVERGED: the input cannot happen now, for example a response to a call that is not open. In a
 * live job that is a bug. In a replay it means that another program wrote the trail.
 */
enum status loop_step(struct loop *, const struct loop_input *, struct loop_output *out) MUST_CHECK;

/* The one call that waits for its response. NULL: the job has not begun, or it has ended. */
const struct call *loop_open(const struct loop *);

/*
 * Whether one more attempt of the open call fits the job's caps, if @n_maybe_billed earlier
 * attempts cost their reserve. Returns STOP_NONE, STOP_budget or STOP_timeout. Ask before each
 * retry.
 */
enum stop_reason loop_may_retry(const struct loop *, int n_maybe_billed, int64_t active_ms);

/* Writes the prompt of the open call, as prompt_write() does. */
void loop_prompt(const struct loop *, const struct call *, struct prompt *out);

const struct history *loop_history(const struct loop *);

#endif
