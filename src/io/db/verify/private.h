/*
 * io/db/verify/private.h - what trail.c and results.c share.
 */
#ifndef DB_VERIFY_PRIVATE_H
#define DB_VERIFY_PRIVATE_H

#include "core/record/audit.h"
#include "io/db/epoch.h"
#include "io/db/snapshot.h"
#include "io/db/verify.h"

/* The events on the results topic that are in the scope. */
struct results {
	/* The topic before the first snapshot, as it was read, and after the latest one began. */
	struct partition_end *before, *read, *after;
	int n_before, n_read, n_after;
	struct result *event; /* sorted by job number; from malloc */
	size_t n, cap, next;
	int64_t n_compared, n_expired;
	struct epoch epoch;
};

struct verify {
	struct arena *arena;
	struct pg *pg;
	const struct verify_scope *scope;
	struct job_range range; /* the job numbers in scope */
	struct job_range chunk; /* those that the current snapshot checks */
	bool is_last_chunk;
	struct pg_rows *missing_months; /* from verify_missing_months */
	struct results results;

	int64_t job_no; /* the job being checked; ROW_NULL: none */
	struct str id;
	struct json_out out;
	int64_t n_errors, n_rows, n_jobs, n_dead_letters, n_erased;
};

/* Adds an error to the result. The owner is a struct verify. */
audit_error_fn verify_error;

/* Call these before the first snapshot begins, in that snapshot, and in each snapshot. */
enum status results_begin(struct verify *, struct err *);
enum status results_read(struct verify *, struct err *);
enum status results_update_ends(struct verify *, struct err *);
/* Sets *job_no to the job of the next event to compare. Returns false if none is left. */
bool results_next_job(const struct results *, int64_t *job_no);
/* Compares the rows with the job's events. Call it in job number order. */
void results_compare(struct verify *, const struct audit_rows *);
/* Writes the members `loss` and `affected_jobs` if the database has recorded a loss. */
void results_put_affected(const struct results *, struct json_out *);

#endif
