/*
 * tools/eval/evaluation.h - starts an evaluation, which runs past jobs again under another profile.
 * sql/routines/batches/evaluations.sql has the rules. It needs PostgreSQL, but not Kafka.
 */
#ifndef TOOLS_EVAL_EVALUATION_H
#define TOOLS_EVAL_EVALUATION_H

#include "io/config/profiles.h"
#include "io/db/pg/pg.h"

struct evaluation_request {
	const char *baseline; /* a batch */
	const char *profile;  /* the name of one of the profiles */
	int64_t n_sample;     /* at most this many jobs are drawn */
	int64_t budget_micro_usd;
	const char *actor; /* who sets that budget, for the audit trail; may be NULL */
};

struct evaluation {
	const char *batch; /* its name; NULL: there was no job to run, so nothing was stored */
	int n_jobs;
	int n_rejected;	      /* sampled jobs that are not valid under the profile */
	struct err rejection; /* the id of the first of those, and the reason */
	/* If all were rejected: a JSON array of the required variables that they lack, as in
	 * missing_variables(). Otherwise it is absent, and the comparison has them. */
	struct str missing_variables;
	bool is_refused; /* it failed by a rule of the database, such as a retired version */
};

/* Draws the sample and stores its evaluation jobs in one transaction, so that either all or none
 * exist. The strings are allocated in @a. Blocks, and fails like pg_query(). */
enum status evaluation_start(struct arena *a, struct pg *, struct profiles *,
			     const struct evaluation_request *, struct evaluation *out,
			     struct err *err);

#endif
