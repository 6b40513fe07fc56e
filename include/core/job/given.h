/*
 * core/job/given.h - the draft and issues supplied with a job.
 *
 * A supplied draft replaces the generator's. It is checked and critiqued like any other, and is not
 * used for grounding. Its issues are fixed before the critic is called. They remain in the prompts
 * as constraints, so that the critic can verify the fixes and does not ask to undo them.
 *
 * After a `revise` verdict, only the last issue, the reviewer's note, is open.
 */
#ifndef JOB_GIVEN_H
#define JOB_GIVEN_H

#include "core/job/anchor.h"
#include "core/job/fields.h"
#include "core/job/job.h"

/* The member of a later round's stored payload that has the `draft` of the first round. */
#define SUBMITTED_DRAFT_MEMBER "submitted_draft"
/* Likewise for job.returned_for. */
#define DOUBT_MEMBER "returned_for"

enum { GIVEN_ISSUES_MAX = 20 }; /* from the sender; each later round adds one */

/* Parses the members `draft` and SUBMITTED_DRAFT_MEMBER of a message's @body into @a. Checks that
 * the issues have a draft to refer to, so parse them first. Errors are as for job_read(). */
[[nodiscard]] enum dead_reason given_read(struct arena *a, const struct json *body, struct job *,
					  struct err *err);

/* Reads the draft as the profile needs it. For a typed one, it becomes one part, the JSON. Errors
 * are as for job_bind(). */
[[nodiscard]] enum dead_reason given_select(struct arena *a, struct job *, const struct profile *,
					    struct err *err);

/* Checks that the draft has the profile's fields and no defect (job/output.h), and that each open
 * issue quotes it correctly. Errors are as for job_bind(). */
[[nodiscard]] enum dead_reason given_bind(const struct job *, const struct profile *,
					  struct err *err);

/* Whether the job starts with a draft: a supplied one, a kept text or the standard text. */
bool given_has_draft(const struct job *);

/* Returns the supplied draft of a bound job, in @a. */
struct answer given_draft(struct arena *a, const struct job *, const struct profile *);

/* Writes the open issues with their spans in @draft to @out, and returns their number. @out must
 * have space for all of the job's issues. They borrow from the job and from @a. @root is NULL
 * unless the draft is typed. */
int given_issues(struct arena *a, const struct job *, struct str draft,
		 const struct json_node *root, struct issue *out);

#endif
