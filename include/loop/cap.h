/*
 * loop/cap.h - the output cap and the deadline of a call, and the name of the cap that ended a job.
 *
 * An API has one cap for reasoning and text together. A profile's `max_output_tokens` is for the
 * text alone, so a call asks for that plus an allowance for reasoning. All counts are tokens.
 */
#ifndef LOOP_CAP_H
#define LOOP_CAP_H

#include "loop/history.h"

/* The cap of a role's first call to this model, where the job's budget is ample. */
int64_t cap_first(const struct profile *, enum role, const struct model *);

/* Sets max_output_tokens and capped_by of a model's call. @by_tokens and @by_money are the output
 * that the job can still afford. The allowance for reasoning shrinks to fit them. The text's
 * share does not, so the result may still be over the budget. */
void cap_fit(const struct history *, int64_t by_tokens, int64_t by_money, struct call *);

/* Notes how much the model reasoned in this response. The job's later calls allow for that. */
void cap_learn(struct history *, const struct call *, const struct response *);

/* Makes the call ask for more after its response was truncated. False: the row allows no more. */
bool cap_widen(const struct history *, const struct response *, struct call *);

/*
 * The job's active time, in ms, at which a call is broken off, so that the calls after it still
 * fit. A draft or a comparison needs a critique after it, and with a second iteration also a
 * refinement and its critique. A refinement needs its critique. Each of these holds back
 * max_active_ms / (4 * (max_refinements + 1)).
 */
int64_t cap_end_ms(const struct history *, const struct call *);

/* Names the setting that ended a job, where it stands and its value, in the history's arena:
 * "limits.max_total_tokens (profile document: 40000)". Absent if no cap ended the job.
 * @last: the call that was last opened, or refused by a guard. @input: of the last step. */
struct str cap_name(const struct history *, enum stop_reason, const struct call *last,
		    const struct loop_input *input);

#endif
