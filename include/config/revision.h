/*
 * config/revision.h - decides what a new revision keeps of the current text of its id.
 *
 *	what has changed                          what happens to the text
 *	the template, checks or stakes rules      it is checked again
 *	anything else that the loop depends on    it is also critiqued again
 *	only private values                       it is checked again
 *	values that a model sees                  it is written again, or reviewed if it was edited
 *
 * Unless a person has worked on a text, a standard text that differs from it takes its place, and
 * it is written again if it was a standard text that no longer applies. A kept text keeps its day.
 *
 * An approval stands while the draft, the recipient and the values that a model sees are unchanged.
 * The loop enforces the first of these (loop/action.c), and this file the other two.
 *
 * The generator's request for a person stands until one approves, or a model writes the text again.
 */
#ifndef CONFIG_REVISION_H
#define CONFIG_REVISION_H

#include "config/profiles.h"
#include "job/kept.h"

/* The text that a revision has ended with, and what people and the loop have said about it. */
struct current_text {
	const struct profile *profile; /* NULL if this version of draftmill cannot read the job */
	struct job job;		       /* its first round */
	struct answer text;	       /* absent if it has none */
	bool is_standard;	       /* no model has had a part in the text */
	/* All that a next revision could keep. Its `review_reason` is the reason why the text is in
	 * review, if it is. Its cause and its plan are not set. */
	struct kept standing;
};

/* Reads a result of current_text() in sql/routines/kept_texts.sql into @a. If that leaves out the
 * profile version, @profiles must have it. Otherwise @profiles may be NULL. */
struct current_text current_text_read(struct arena *a, struct profiles *profiles, struct str json);

/* Sorts the @figures of a text, as figures_json() writes them, into the two lists of @kept. Set its
 * approval first. The lists are in @a. */
void revision_note_figures(struct arena *a, struct str figures, struct kept *kept);

/* Makes a bound job the next revision after @before, for a rerun or a corrected row. It sets
 * job->kept, which is in @a and borrows from @before, unless that text is of another mailing. */
void revision_plan(struct arena *a, const struct current_text *before, enum kept_cause,
		   const struct profile *, struct job *);

void revision_drop_approval(struct kept *);

/* Returns the stop reason with which a text that needs a person's decision goes to review, or the
 * absent string if it needs none. kept->review_reason is the reason so far. */
struct str revision_review_reason(const struct kept *kept);

#endif
