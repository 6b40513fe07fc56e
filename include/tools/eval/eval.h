/*
 * tools/eval/eval.h - runs an evaluation to its end, for a person at a terminal.
 */
#ifndef TOOLS_EVAL_EVAL_H
#define TOOLS_EVAL_EVAL_H

#include "io/context.h"
#include "tools/eval/evaluation.h"

struct eval_result {
	const struct json *comparison; /* see comparison.h */
	int exit_status;
};

/* Starts the evaluation, and waits until the workers have finished it or cannot continue. It shows
 * its progress on stderr, and may call context_fail(). */
struct eval_result eval_run(struct context *, const struct evaluation_request *);

#endif
