/*
 * ui/job_view.h - a finished job with its draft, task and variables, for the review and sample
 * pages.
 */
#ifndef UI_JOB_VIEW_H
#define UI_JOB_VIEW_H

#include "loop/failed_checks.h"
#include "request.h"

struct job_view {
	const char *job_no;
	/* See load_sql in job_view.c for its members. NULL if there is no such finished job. */
	const struct json *row;
	const struct profile *profile; /* the version that the job ran with */
	struct job job;
	/* The reviewer's edit, if any, or else the draft. text.text is absent if neither exists. */
	struct answer text;
};

/* Returns false if the job does not exist, was erased or is unreadable. @job_no may be NULL. */
bool job_view_load(struct ui_request *, const char *job_no, struct job_view *out);

/* Returns the byte range of part @i, in the order of format_parts(). */
struct span job_view_part(const struct answer *, int i);
const char *job_view_label(struct ui_request *, const struct job_view *, struct str name);
/* Returns the message of a failed check, prefixed with the label of its field. */
const char *job_view_check_message(struct ui_request *, const struct job_view *,
				   const struct failed_check *);
/* Returns a short caption for a job: the customer, and the subject or first words of the draft. */
const char *job_view_caption(struct ui_request *, const char *job_no);

/* Adds the job number, form ID, task, language and variables to the template data. */
void job_view_put_request(struct ui_request *, const struct job_view *);

/* ---- highlight.c ---- */

/* Adds `parts`, `failed` and `issues`, numbered in reading order. @issues is an array of {at,
 * length, advice}, or NULL. The editor's fields are filled from @typed. */
void job_view_put_text(struct ui_request *, const struct job_view *, struct failed_checks,
		       const struct json *issues, const struct answer *typed);

#endif
