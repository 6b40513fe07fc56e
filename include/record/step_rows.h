/*
 * record/step_rows.h - converts a step of the loop to audit trail rows.
 */
#ifndef RECORD_STEP_ROWS_H
#define RECORD_STEP_ROWS_H

#include "loop/history.h"
#include "record/output.h"

/* The model of each role, as role_models_json(). All steps with these models share the row. */
struct model_set_row {
	uint8_t sha[SHA_BYTES]; /* of the body */
	struct str body;
};

/* The rows of one step, in the job's arena. A pointer is NULL if the step has no such row. */
struct step_rows {
	struct step_row step;
	const struct model_set_row *model_set; /* that step.model_set refers to */
	const struct draft_row *draft;
	const struct critique_row *critique;
	const struct issue_row *issue;
	int n_issue;
	const struct output *output; /* if the job passed */
	const struct outcome_row *outcome;
	const struct outbox_row *event; /* record/event.h builds them */
	int n_event;
	bool ends_batch_call; /* the worker sets this; see struct batch_call */
};

/* The current state of a job's hash chain. */
struct chain {
	uint8_t hash[SHA_BYTES]; /* of the last step; before the first step, of the job's row */
	struct fold attempts;	 /* the attempt rows since then */
};
struct chain chain_from(const uint8_t hash[SHA_BYTES]);

/* Fills *rows from input and output, in the history's arena. The rows are sealed and continue the
 * chain. A finish also produces the outcome, and a pass the output. If @intent is set, out->call
 * may be sent once the step is stored. */
void step_rows(const struct history *, const struct loop_input *, const struct loop_output *,
	       int64_t job_no, int64_t worker_id, bool intent, const struct chain *,
	       struct step_rows *rows);

#endif
