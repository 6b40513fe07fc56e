/*
 * core/loop/cap.h - sets the output cap and deadline of a call, and names the limit that ended a
 * job.
 *
 * LLM APIs apply a single cap to reasoning and text. A profile's `max_output_tokens` covers only
 * the text, so each call adds an allowance for reasoning. A critique also gets space for its
 * accounts of derived figures and for its rulings. All counts are in tokens.
 */
#ifndef LOOP_CAP_H
#define LOOP_CAP_H

#include "core/loop/history.h"

/* The share of a context window that is kept for the response. A cap may well exceed a small
 * window, but few responses reach it. */
enum { CAP_WINDOW_ONE_IN = 3 };

/* Returns the cap of a role's first call to this model, ignoring the job's budget. */
int64_t cap_first(const struct profile *, enum role, const struct model *);

/* Returns what the accounts of derived figures add to the cap of this call. */
int64_t cap_for_figures(const struct history *, const struct call *);

/* Sets max_output_tokens and capped_by of an LLM call. @by_tokens and @by_money are the output
 * tokens that the job's two budgets still allow. Only the reasoning allowance shrinks to fit, so
 * the result may still exceed the budget. @by_half is what half of both budgets allows. */
void cap_fit(const struct history *, int64_t by_tokens, int64_t by_money, int64_t by_half,
	     struct call *);

/* Estimates the reasoning tokens of an LLM's response; 0 if they are within the estimate's
 * error. */
int64_t cap_reasoning_tokens(const struct history *, const struct call *, const struct response *);

/* Records them, to size the job's later calls. */
void cap_learn(struct history *, const struct call *, int64_t reasoning_tokens);

/* Raises the cap after a truncated response. Returns false if it is already the model's maximum. */
bool cap_widen(const struct history *, int64_t reasoning_tokens, struct call *);

/*
 * Returns the call's deadline, in ms of the job's active time. It leaves time for the calls that
 * must follow: a draft or comparison needs a critique and, if refinements are allowed, a refinement
 * and its critique; a refinement needs its critique. Each of those calls is allotted max_active_ms
 * / (4 * (max_refinements + 1)).
 */
int64_t cap_end_ms(const struct history *, const struct call *);

/* Describes the setting that ended a job, with its origin and value, in the history's arena:
 * "limits.max_total_tokens (profile document: 40000)". Absent if no limit ended the job. @last is
 * the latest call that was opened or denied by a limit; @input is the last step's input. */
struct str cap_name(const struct history *, enum stop_reason, const struct call *last,
		    const struct loop_input *input);

#endif
