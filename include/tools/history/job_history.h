/*
 * tools/history/job_record.h - everything that the audit trail holds about one job, for the job
 * page and for `draftmill show`.
 *
 * A job record is one JSON object, read from one snapshot so that it is consistent. Its members are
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
 * `refusals` are the decisions that were never stored, whereas a stored one can have `revoked_at`.
 * `scores` are those of samples and spot checks, and a null `score` retracts an earlier one.
 * `batch_release` is null unless the output was released with its batch.
 * `email` is the row of v_email, or null, and `email_events` are those of email_event.
 * `test_copies` are the rows of test_copy. Each name of a person comes with its database login.
 * Money is in dollars, and durations are in milliseconds.
 */
#ifndef TOOLS_HISTORY_JOB_RECORD_H
#define TOOLS_HISTORY_JOB_RECORD_H

#include "base/json/json.h"
#include "io/db/pg/pg.h"

/* With bodies, each call also has `request`, `request_status` and `response` as in v_call, and
 * `earlier_requests`, the {at, request} of attempts that differed. They can take many megabytes. */
enum job_record_extent { WITHOUT_BODIES, WITH_BODIES };

/* `job` is null if there is no such job. The caller frees *out with json_free(). Blocks, and fails
 * like pg_query(). */
enum status job_record_read(struct pg *, const char *job_no, enum job_record_extent,
			    struct json **out, struct err *err) MUST_CHECK;

#endif
