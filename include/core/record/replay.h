/*
 * core/record/replay.h - turns the stored rows of an unfinished job back into inputs for its loop.
 *
 * A replay repeats only the loop's decisions. Drafts, critiques, check results, estimates and costs
 * all come from the rows. It never looks at a stored response, so a version with other parsers,
 * response formats, checks or prices continues the job from the same state.
 */
#ifndef RECORD_REPLAY_H
#define RECORD_REPLAY_H

#include "core/loop/loop.h"
#include "core/record/row.h"

/* The child rows of a job's steps, each ordered by step. They may be those of all steps. */
struct step_children {
	const struct draft_row *draft;
	const struct critique_row *critique;
	const struct issue_row *issue; /* and then by `n` */
	int n_draft, n_critique, n_issue;
};

/*
 * Runs the loop's next step from its row, which must not have ended the job. @models are those that
 * the step switched to, or NULL. Whatever the loop keeps is copied into its arena. *out is as for
 * loop_step().
 *
 * Returns ST_DIVERGED if a row is damaged, or if the loop now takes another action. *err then names
 * the step, and has no personal data.
 */
enum status replay_step(struct loop *, const struct step_row *, const struct step_children *,
			const struct model *models, struct loop_output *out, struct err *err);

#endif
