/*
 * core/loop/loop.h - the critic-refiner loop: a state machine that maps an input to the next
 * action.
 *
 * The loop is pure: it uses no I/O, clock, randomness or state outside the job's arena. Because it
 * is deterministic, the audit trail can be replayed to resume a job. A replay repeats only the
 * loop's decisions; see record/replay.h.
 *
 * The caller must follow three rules:
 *
 *  1. Pass the next input only after the previous step is stored.
 *  2. Store a step with the intent of its call before sending that call.
 *  3. Drop the open call when the job finishes.
 *
 * Each call is repeated at most once, so a job makes at most 4 LLM calls per iteration and 2 per
 * repair, plus 6 if it has two candidates. A refinement that loses its dispute may take 4 more.
 * The job's first mishap adds one call. Each tool runs once per draft, and a reader once for
 * each part of long sources, in up to three passes. A string that breaks off may add one call, and
 * so may a suspect count of input tokens, or two if the prompt nearly fills its window.
 *
 * A malformed response is an ordinary input, not an error. A bug aborts the process.
 */
#ifndef LOOP_LOOP_H
#define LOOP_LOOP_H

#include "base/core/memo.h"
#include "core/loop/parsed_response.h"
#include "core/loop/prompt.h"

struct loop; /* lives in the job's arena, so there is no loop_free() */

/* Borrows the job and the profile for the lifetime of the arena. Call job_bind() first. */
struct loop *loop_new(struct arena *, const struct job *, const struct profile *);
/* The loop then renders its prompts with @memo, which must outlive it. */
void loop_use_memo(struct loop *, struct memo *memo);

/* Whether the input is possible in the loop's state. A response to a call that is not open is
 * not. */
bool loop_accepts(const struct loop *, const struct loop_input *);

/* Runs one step. The pointers in *out remain valid until the next step. Returns ST_DIVERGED, and
 * changes nothing, unless the loop accepts the input. */
enum status loop_step(struct loop *, const struct loop_input *, struct loop_output *out);

/* Returns the call that is awaiting a response, or NULL if the job has not started or has ended. */
const struct call *loop_open(const struct loop *);

/* Whether the text of a response, complete or truncated, repeats the nonce of some other call and
 * not that of the open one. It may then hold another job's data, so the caller must not store it.
 * A response without any nonce is only malformed, and so is one that copies a nonce which was
 * planted in the job. */
bool loop_is_for_another_call(const struct loop *, const struct response *);

/*
 * Call before each retry, to check that another attempt of the open call stays within the job's
 * limits when @n_maybe_billed earlier attempts are charged at their reserve. Returns STOP_NONE,
 * STOP_budget or STOP_timeout.
 */
enum stop_reason loop_may_retry(const struct loop *, int n_maybe_billed, int64_t active_ms);

/* Writes the prompt of the open call, as prompt_write() does. */
void loop_prompt(const struct loop *, const struct call *, struct prompt *out);

const struct history *loop_history(const struct loop *);

#endif
