/*
 * batch/control/wait.h - waits until the workers have brought a batch to a goal.
 *
 * The view v_batch_wait in sql/routines/core/waits.sql says what the batch is waiting for.
 */
#ifndef BATCH_CONTROL_WAIT_H
#define BATCH_CONTROL_WAIT_H

#include "base/os/terminal.h"
#include "io/context.h"

enum wait_goal {
	UNTIL_STORED,	/* workers have stored every submitted job */
	UNTIL_FINISHED, /* and every job has an outcome */
	UNTIL_RELEASED, /* workers have published the outputs of a released batch */
};

struct wait {
	const char *batch;
	enum wait_goal goal;
	/* Values of v_batch_wait.waiting_for, ending with NULL. The wait ends early when nothing
	 * but these is left. */
	const char *const *obstacles;
	int64_t timeout_ms; /* 0: none */

	/* The result. */
	int64_t n_left;		   /* jobs; 0: the goal is reached */
	const struct json *causes; /* what they are waiting for; belongs to the context */
};

/* Blocks until the goal is reached, only obstacles are left, or the timeout expires. It shows its
 * progress on stderr, and says why when there is none. If the connection is lost, it reconnects,
 * and fails only at the timeout. In the web UI it is silent, and does not reconnect. */
void wait_for_batch(struct context *, struct wait *);

/* Waits until the submitted jobs of @batch are stored, and explains those that cannot be. */
struct wait wait_for_intake(struct context *, const char *batch);

/* The number of jobs that were left with this value of `waiting_for`. */
int64_t wait_count(const struct wait *, const char *waiting_for);

/* Prints to stderr what the remaining jobs are waiting for, and what to do about it. */
void wait_explain(const struct wait *);

#endif
