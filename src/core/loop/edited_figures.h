/*
 * core/loop/edited_figures.h - compares the figures of a reviewer's edit with those of its draft.
 */
#ifndef LOOP_EDITED_FIGURES_H
#define LOOP_EDITED_FIGURES_H

#include "core/loop/history.h"

/* Returns the figures of @edit with their `draft_text` and `needs_confirmation`. A figure that
 * needs confirmation is included even if no `grounding` check has found it. Both drafts have been
 * checked, and the history has its evidence. */
struct draft_figures edited_figures(const struct history *, const struct draft *draft,
				    const struct draft *edit);

/* Returns the job's evidence, with the figures that a person has added to the checked @draft from
 * beyond its excerpts. Those of the model still count as copied only if it saw them. */
struct evidence *edit_evidence(const struct history *, const struct draft *draft,
			       const struct draft *edit);

#endif
