/*
 * tools/history/job_history.h - finds a job, verifies it, and reads all that has happened to it.
 * `draftmill show` and the job page render the result.
 *
 * A job's record is the JSON object that `show --json` prints. Its members are
 * status, job, kept, request, input, drafts, critiques, comparisons, calls, takeovers, outcome,
 * decisions, waits, events and conflicts. `request` is the message, and `input` has the effective
 * task, the formatted variables and the `fixed_fields` of the output, which no draft has.
 * `outcome` is null while the job runs, and `waits` afterward.
 * `output` is null unless it is released and not withdrawn; any other is `withheld_output`.
 * `kept` is null unless the job follows another revision. It has `cause`, `actor` and `plan` as in
 * v_kept, and the {job_no, revision} of its `text` or of the one that it has `discarded`, and of
 * the `verdict`, `edit` and `approval` that stand. The last two also say `by` whom.
 * A refiner's call has its `objections`, which are also beside their issues, and a critique has its
 * `rulings`. `open_issues` and `is_list_full` are about the draft that was escalated, if any.
 * `overrulings` are the earlier approvals despite some of those issues; see earlier_overrulings().
 * `doubts` are the open ones of a job that can still be stopped, and `job.returned_for` is the
 * reason of the doubt that began its round.
 * `outcome.total_cost_usd` includes the job's earlier rounds, and the revisions whose text it kept.
 * `refusals` are the decisions that were never stored, whereas a stored one can have `revoked_at`.
 * `scores` are those of samples and spot checks, and a null `score` retracts an earlier one.
 * `batch_release` is null unless the output was released with its batch.
 * `email` is the row of v_email, or null, and `email_events` are those of email_event.
 * `test_copies` are the rows of test_copy. Each name of a person comes with its database login.
 * Money is in dollars, and durations are in milliseconds.
 */
#ifndef TOOLS_HISTORY_JOB_HISTORY_H
#define TOOLS_HISTORY_JOB_HISTORY_H

#include "base/json/json.h"
#include "io/db/pg/pg.h"

struct job_history_options {
	const char *name;   /* as the operand of `draftmill show`; NULL: use job_no */
	const char *source; /* of that name; NULL: any */
	int64_t job_no;	    /* at least 1 */
	/* Each call also gets `request`, `request_status` and `response` as in v_call, and
	 * `earlier_requests`, the {at, request} of attempts that differed. They can take many
	 * megabytes. */
	bool has_bodies;
	bool omits_readings; /* their bodies, unless they failed */
};

struct job_history {
	/* For a name, its {jobs, dead_letters}, and the {skipped_rows} of files that have it. */
	struct json *matches, *skipped;
	struct json *verification; /* the result of verify_run() */

	/* The rest is set only if exactly one job was found. */
	struct json *all; /* the result of the query history_read, which has the next two */
	const struct json *record;
	const struct json *timeline; /* its events in order; see sql/queries/job_timeline.sql */
};

/*
 * Blocks, and fails like pg_query(). Call job_history_release() even then. An altered row may keep
 * the record from loading, so `verification` can be set after a failure.
 *
 * The job is verified and read in one snapshot, and the connection stays in that until
 * snapshot_end(). @a is for scratch data.
 */
enum status job_history_read(struct arena *a, struct pg *, const struct job_history_options *,
			     struct job_history *out, struct err *err);
void job_history_release(struct job_history *);

#endif
