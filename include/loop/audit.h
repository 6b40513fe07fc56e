/*
 * loop/audit.h - checks the stored rows of one job against their hashes (loop/row.h).
 *
 *	job -> step 0 -> step 1 -> ... -> outcome -> events        dead letter -> event
 *	                   ^                 +-> decision 0 -> revocation 0 -> ... -> review_end
 *	                   attempts, draft, critique, issues
 *
 * The hashes have no secret. Someone who may write the tables can compute a whole new chain; only
 * a head that has left the database shows that.
 */
#ifndef LOOP_AUDIT_H
#define LOOP_AUDIT_H

#include "loop/row.h"

/* X(NAME, the column with the job's number, the order of a job's rows); see struct NAME_row. */
#define AUDITED_TABLES(X)                                                                          \
	X(job, "job_no", "job_no")                                                                 \
	X(key, "job_no", "key")                                                                    \
	X(step, "job_no", "step_no")                                                               \
	X(attempt, "job_no", "call_no, attempt_no")                                                \
	X(draft, "job_no", "draft_no")                                                             \
	X(critique, "job_no", "step_no")                                                           \
	X(issue, "job_no", "step_no, n")                                                           \
	X(outcome, "job_no", "job_no")                                                             \
	X(decision, "job_no", "n")                                                                 \
	X(revocation, "job_no", "n")                                                               \
	X(review_end, "job_no", "job_no")                                                          \
	X(outbox, "job_no", "kind")                                                                \
	X(sent, "job_no", "kind")                                                                  \
	X(erasure, "job_no", "job_no")                                                             \
	X(dead_letter, "dead_letter_no", "dead_letter_no")

/* All rows with one number, which is a job's or a dead letter's. They are borrowed, and they may
 * hold anything that their column types allow. */
struct audit_rows {
	int64_t job_no;
	bool month_is_dropped; /* the number is older than the oldest partition */
#define X(name, number, order)                                                                     \
	const struct name##_row *name;                                                             \
	int n_##name;
	AUDITED_TABLES(X)
#undef X
};

/* @step_no ROW_NULL: the row belongs to no step. @what is a static text. */
typedef void audit_error_fn(void *owner, int64_t step_no, const char *table, const char *what);

/* Calls @error for each row that was changed, deleted or added. */
void audit_job(const struct audit_rows *, audit_error_fn *error, void *owner);

#endif
