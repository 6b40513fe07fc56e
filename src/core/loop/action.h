/*
 * core/loop/action.h - the state of a job's loop, and the two ways in which a step ends: it opens a
 * call, or it ends the job. loop.c decides which.
 */
#ifndef LOOP_ACTION_H
#define LOOP_ACTION_H

#include "core/loop/loop.h"

struct loop {
	struct history history;
	int n_step;
	bool is_open;	     /* false before the first step and after the last */
	struct call open;    /* the call awaiting a response */
	struct call last;    /* the latest call that was opened, or denied by a limit */
	struct call waiting; /* the call that waits until long sources have been read */
	bool has_called_model;
	/* Where a kept text goes after its checks. The last two need no model. */
	enum { KEPT_TO_LOOP, KEPT_TO_RELEASE, KEPT_TO_REVIEW } kept_goes;
	int n_earlier_failures; /* n_maybe_billed of the open call when it was last resumed */
	int extra_call_no;	/* the repeat after the job's first mishap, or 0 */

	/* The step in progress. */
	const struct loop_input *input;
	struct parsed_response parsed;
	struct loop_output *out;
};

/* Makes a new call the output of this step. Returns STOP_NONE, or the limit that prevents it. If it
 * is the first to a model and the sources do not fit, a reader's call takes its place. */
enum stop_reason loop_try_call(struct loop *, struct call);
/* Returns the reader's call for the next part. The part is empty if the reading is over. */
struct call loop_reader_call(const struct loop *);
/* Like loop_try_call(), for a call that already has its number, nonce and deadline. */
enum stop_reason loop_open_call(struct loop *, struct call);
/* Opens a required call, or gives up if a limit prevents it. */
void loop_call(struct loop *, struct call);

/* Ends the job with this draft, or with none for -1. */
void loop_finish(struct loop *, enum stop_reason, int draft_no);
/* Ends the job with this draft of its kept text, for the reason why that needs review. */
void loop_return_to_review(struct loop *, int draft_no);
/* Ends the job with its best draft. */
void loop_give_up(struct loop *, enum stop_reason);
/* Releases a good draft, unless it needs review because of a person's work or high stakes.
 * Nothing else can release an output, so an error is never mistaken for a pass. */
void loop_accept(struct loop *, enum stop_reason, const struct draft *);

#endif
