/* batch/submit/input_history.h - keeps a repeated input from undoing a later one. */
#ifndef BATCH_SUBMIT_INPUT_HISTORY_H
#define BATCH_SUBMIT_INPUT_HISTORY_H

#include "guards.h"

struct input_history {
	struct items *items;
	/* The input is older than its campaign's newest one, and is submitted again without
	 * --restore. It then keeps its place in the history. */
	bool is_old_repeat;
};

/* This is a guard; see guards.c. */
bool history_undoes_later_input(const struct whole_input *, struct accident *);
/* Records the input and the rows that it changes, in the open transaction of submission @number. */
void history_record(const struct input_history *, const char *number);

#endif
