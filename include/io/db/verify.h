/*
 * io/db/verify.h - verifies the audit trail, for `verify`, `show` and the job page.
 *
 * It checks the hash chains (record/audit.h, sql/routines/base/chain.sql), sql/invariants.sql, the
 * approvals that revisions have kept and, if asked, the events on the results topic. It is
 * read-only, and workers may keep running. It needs memory for one job at a time, plus about 150
 * bytes per compared event.
 */
#ifndef DB_VERIFY_H
#define DB_VERIFY_H

#include "base/json/json.h"
#include "io/db/pg/pg.h"
#include "io/kafka/cluster.h"

/* What to check. At most one of job_no, job, batch and month is set; none means everything. */
struct verify_scope {
	int64_t job_no;	    /* exactly this job; 0: not set */
	const char *job;    /* the number or id of a job or a dead letter */
	const char *source; /* of that id; NULL: any */
	int n_newest;	    /* of that id's jobs; 0: all */
	const char *batch;
	const char *month;	 /* YYYY-MM in UTC, like the table partitions */
	struct cluster *cluster; /* NULL: the topic is not read */
	const char *results_topic;
	/* approval_verify() of revision/approval.h, which is a higher module */
	const char *(*check_approval)(struct arena *, struct str json);
	/* Runs after each chunk of jobs, if there are several. May be NULL. */
	void (*progress)(void *owner, int64_t n_done, int64_t n_jobs);
	void *owner;
};

enum { VERIFY_ERRORS_LISTED = 10000 }; /* further errors are only counted */

/*
 * Sets *out to a JSON object, which the caller frees:
 *
 *	errors      [{job_no, id, step_no, table, what}]; all but the last may be null
 *	dropped_months  [{month, login, at}]: those in the scope that `draftmill prune` dropped
 *	n_errors, n_rows, n_jobs, n_dead_letters, n_erased
 *	results     with a cluster: {topic, n_events, n_expired}; expired events have left the topic
 *	            after lost commits also: loss, the reason, and affected_jobs, which is
 *	            [{job_no, source, id, revision, batch, kind, delivery_key}] from lost events
 *
 * Verification errors still return ST_OK. Any other status means that the database or the broker
 * could not be read. The connection stays in a read-only transaction, so after a single job, later
 * queries see the rows that were checked.
 */
enum status verify_run(struct pg *, const struct verify_scope *, struct json **out,
		       struct err *err);

#endif
