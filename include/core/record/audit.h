/*
 * core/record/audit.h - verifies the stored rows of one job against their hashes (record/row.h).
 *
 *	job -> step 0 -> ... -> [output] -> outcome -> events        dead letter -> event
 *	         ^                            +-> decision 0 -> revocation 0 -> ... -> review_end
 *	         requests, attempts, draft, critique, issues                       +-> [output]
 *
 * The output precedes the outcome if the job passed. Otherwise it follows the final decision.
 *
 * The hashes are not keyed, so anyone with write access to the tables can compute a new chain. That
 * can only be detected by comparing with a chain head kept outside the database.
 */
#ifndef RECORD_AUDIT_H
#define RECORD_AUDIT_H

#include "core/record/row.h"

/* X(NAME, job number column, sort order within a job); see struct NAME_row. */
#define AUDITED_TABLES(X)                                                                          \
	X(job, "job_no", "job_no")                                                                 \
	X(key, "job_no", "key")                                                                    \
	X(step, "job_no", "step_no")                                                               \
	X(request, "job_no", "request_no")                                                         \
	X(attempt, "job_no", "call_no, attempt_no")                                                \
	X(draft, "job_no", "draft_no")                                                             \
	X(critique, "job_no", "step_no")                                                           \
	X(issue, "job_no", "step_no, n")                                                           \
	X(outcome, "job_no", "job_no")                                                             \
	X(output, "job_no", "job_no")                                                              \
	X(decision, "job_no", "n")                                                                 \
	X(revocation, "job_no", "n")                                                               \
	X(review_end, "job_no", "job_no")                                                          \
	X(outbox, "job_no", "kind")                                                                \
	X(sent, "job_no", "kind")                                                                  \
	X(erasure, "job_no", "is_pruned")                                                          \
	X(bystander, "job_no", "job_no")                                                           \
	X(dead_letter, "dead_letter_no", "dead_letter_no")

/* All rows of one job or dead letter. They are borrowed and untrusted: a column may contain any
 * value that its type allows. */
struct audit_rows {
	int64_t job_no;
	bool month_is_dropped; /* the partitions of the number's month are gone */
#define X(name, number, order)                                                                     \
	const struct name##_row *name;                                                             \
	int n_##name;
	AUDITED_TABLES(X)
#undef X
};

/* @step_no is ROW_NULL if the row does not belong to a step. @what is a static string. */
typedef void audit_error_fn(void *owner, int64_t step_no, const char *table, const char *what);

/* Calls @error for each row that was changed, deleted or added. */
void audit_job(const struct audit_rows *, audit_error_fn *error, void *owner);

#endif
