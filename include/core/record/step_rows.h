/*
 * core/record/step_rows.h - converts a step of the loop to audit trail rows.
 */
#ifndef RECORD_STEP_ROWS_H
#define RECORD_STEP_ROWS_H

#include "core/loop/history.h"
#include "core/record/output.h"

/* A text that many jobs share, and refer to by its hash: a model set or a request template. */
struct shared_row {
	uint8_t sha[SHA_BYTES]; /* of the body */
	struct str body;
};

/* The rows that record a request; see record/request.h. */
struct request_rows {
	struct arena *arena; /* owns the struct */
	struct request_row row;
	struct shared_row template; /* that row.template_sha refers to */
};

/* The rows of one step, in the job's arena. A pointer is NULL if the step has no such row. */
struct step_rows {
	struct step_row step;
	const struct shared_row *model_set; /* that step.model_set refers to: role_models_json() */
	const struct draft_row *draft;
	const struct critique_row *critique;
	const struct issue_row *issue;
	int n_issue;
	const struct output *output; /* if the job passed */
	const struct outcome_row *outcome;
	const struct outbox_row *event; /* record/event.h builds them */
	int n_event;

	/* The worker sets these two. */
	const struct request_rows *request; /* of the intent that the step includes */
	bool ends_batch_call;		    /* see struct batch_call */
};

/* The current state of a job's hash chain. */
struct chain {
	uint8_t hash[SHA_BYTES]; /* of the last step; before the first step, of the job's row */
	struct fold attempts, requests; /* their rows since then */
};
struct chain chain_from(const uint8_t hash[SHA_BYTES]);

/* Fills *rows from input and output, in the history's arena. The rows are sealed and continue the
 * chain. A finish also produces the outcome, and a pass the output. If @intent is set, out->call
 * may be sent once the step is stored. */
void step_rows(const struct history *, const struct loop_input *, const struct loop_output *,
	       int64_t job_no, int64_t worker_id, bool intent, const struct chain *,
	       struct step_rows *rows);

#endif
