/*
 * tools/eval/file/stages.h - how a job would have ended if its loop had stopped earlier.
 */
#ifndef TOOLS_EVAL_FILE_STAGES_H
#define TOOLS_EVAL_FILE_STAGES_H

#include "core/loop/history.h"

enum {
	STAGE_FIRST_DRAFT,
	STAGE_REPAIRS,	/* ends before the first critique */
	STAGE_CRITIQUE, /* as with max_refinements: 0; the stage of refinement N is N more */
	N_STAGES = STAGE_CRITIQUE + REFINEMENTS_MAX + 1,
};

/* How a job ends if its loop stops after some stage. */
struct stage_end {
	int draft_no;	  /* the one that is released or escalated; -1: there is none */
	bool is_released; /* or it needs a review only for its high stakes */
	int64_t micro_usd;
};

/* The stages that a job has gone past. Once it has ended, its outcome follows them. */
struct stages {
	struct stage_end stage[N_STAGES];
	int n;
};

/* Call this after each step of a job. */
void stages_note(struct stages *, const struct loop_output *, const struct history *);

/* Returns the record of a job that has ended, as JSON in @a. */
struct str stages_record(struct arena *a, const struct stages *, const struct loop_output *last,
			 const struct history *);

/* A record that was read. It borrows from its JSON. */
struct job_record {
	struct stage_end stage[N_STAGES]; /* those that the job did not go past have its outcome */
	/* By draft number, as objects or typed values. An output is its draft in the templates. */
	const struct json *draft[LOOP_DRAFTS], *output[LOOP_DRAFTS];
	enum stop_reason stop_reason;
	struct str day;	     /* on which the job ran */
	struct str excerpts; /* excerpts_json(); absent unless its sources were read in parts */
};

/* Returns false if @value, which may be NULL, is no record. */
[[nodiscard]] bool stages_read(const struct json *value, struct job_record *out);

/* Returns a draft of a record as its profile would have it, in @a. */
struct answer stages_answer(struct arena *a, const struct profile *, const struct json *draft);

#endif
