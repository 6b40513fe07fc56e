/*
 * core/loop/parsed_response.h - a response or a supplied draft, once it is parsed and checked.
 *
 * The loop decides by the parsed response and never by its text. Parsers, response formats and
 * checks change from version to version, so only a live step parses its input. A replay gets the
 * result that was stored; see record/replay.h.
 */
#ifndef LOOP_PARSED_RESPONSE_H
#define LOOP_PARSED_RESPONSE_H

#include "core/loop/history.h"

/* The replacement for the span of a refinement that begins at byte @at of its draft. */
struct edit {
	int64_t at;
	struct str text; /* empty: the span is deleted */
};

/* All pointers are into the history's arena, and NULL if the input has no such part. */
struct parsed_response {
	bool was_prompt_truncated; /* by the server; see prompt_was_truncated() */
	bool is_prompt_suspect;	   /* see prompt_is_suspect() */
	/* A repeat may well succeed; see repeat_mishap(). Steps up to 0.5.0 lack this. */
	bool is_mishap;
	int64_t reasoning_tokens; /* see cap_reasoning_tokens() */

	/* A checked draft. For a refinement or a repair, it has all edits that were accepted so
	 * far. Unless there are defects, it is the job's next draft. */
	const struct draft *draft;
	struct defects defects;
	struct rejection rejection; /* a replay restores only the defects */
	const struct refinement_result *refinement;
	const struct edit *edit; /* those of `draft`, unless it was rewritten */
	int n_edit;
	struct calculations calculations; /* in a replay, those of `draft` or of these edits */
	struct str referral; /* it ends the job, so it is never replayed; see loop/answer.h */

	const struct critique *critique; /* also a tool's findings; it may be invalid */
	const struct comparison *comparison;
	const struct span *chosen; /* by a reader */
	int n_chosen;
};

/* A step that has been stored and acted on. It did not end its job. */
struct stored_step {
	struct parsed_response parsed; /* it has a draft only if the step added one */
	int64_t n_denied;	       /* calls that a limit prevented before one was opened */
	struct call opened; /* only the part, prompt size, output cap and reserves of that one */
	struct excerpts excerpts; /* no spans unless it ended a reading */
	int64_t cost_micro_usd;
};

/* Parses a live input. @open is the call that awaits a response, or NULL. A refiner's edits are
 * applied to history->refinement. */
struct parsed_response parsed_response_of(struct history *, const struct call *open,
					  const struct loop_input *);

#endif
