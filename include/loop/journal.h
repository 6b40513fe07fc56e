/*
 * loop/journal.h - what one step found or estimated, stored so that a replay can load it.
 *
 * Checks, templates, prompts and prices change from version to version, but a stored step has been
 * acted on. So a live step notes in its journal whatever it learned from them, and a replay reads
 * the journal instead of asking again. A step that ends its job is never replayed by a worker, and
 * stores no journal.
 */
#ifndef LOOP_JOURNAL_H
#define LOOP_JOURNAL_H

#include "loop/history.h"

#define JOURNAL_INVALID "invalid" /* the summary of an invalid critique */

struct journal {
	bool is_replay;		     /* the findings were loaded, and must not be computed */
	bool was_prompt_truncated;   /* by the server; see prompt_was_truncated() */
	struct str defect;	     /* why the response's text is not a draft, or absent */
	const struct draft *checked; /* the draft that was checked, even if discarded; or NULL */
	int n_denied;		     /* calls that a limit has prevented in this step */

	/* The rest is set only in a replay. Until it is recalled, `checked` has only results,
	 * figures and `lost`, which apply to the text with this length and hash. */
	int64_t checked_bytes;
	struct str checked_sha;
	struct str critique; /* journal_summarize() of the stored critique, or absent */
	int64_t n_stored_denied;
	struct call opened;  /* only the prompt size, output cap and reserves of the call */
	bool has_other_text; /* this version makes another draft from the stored response */
};

/* Returns the journal of a step that opened a call, as a JSON object in @a. */
struct str journal_write(struct arena *a, const struct journal *, const struct loop_output *);

/* Loads a stored journal into the history's arena. Returns false if it is malformed. */
bool journal_read(const struct history *, struct str json, struct journal *out) MUST_CHECK;

/* In a replay, gives @draft its stored results and figures. Returns false, and sets
 * has_other_text, if the stored step checked no such text. */
bool journal_recall_draft(struct journal *, struct arena *, struct draft *draft) MUST_CHECK;

/* In a replay, gives @call the stored estimates. Returns false if a limit prevented the call. */
bool journal_recall_call(const struct journal *, struct call *call) MUST_CHECK;

/* Describes, in @a, what the loop decides by in a critique or a tool's findings, without any of
 * their wording. Absent for NULL. */
struct str journal_summarize(struct arena *a, const struct critique *);

#endif
