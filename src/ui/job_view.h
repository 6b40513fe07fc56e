/*
 * ui/job_view.h - an ended job with its text, task and variables, as the pages Reviews and Sample show it.
 */
#ifndef UI_JOB_VIEW_H
#define UI_JOB_VIEW_H

#include "loop/failed_checks.h"
#include "request.h"

struct job_view {
	const char *job_no;
	/* See load_sql in job_view.c for its members. It is NULL if no such job has ended. */
	const struct json *row;
	const struct profile *profile; /* the job's own version */
	struct job job;
	/* A person's edit if one stands, or else the draft. text.text is absent without either. */
	struct answer text;
};

/* Fails if the job does not exist, is erased, or cannot be read. @job_no may be NULL. */
bool job_view_load(struct ui_request *, const char *job_no, struct job_view *out);

/* Returns where part @i of format_parts() lies in a text. */
struct span job_view_part(const struct answer *, int i);
const char *job_view_label(struct ui_request *, const struct job_view *, struct str name);
/* Returns the sentence of a failed check, with the label of its part. */
const char *job_view_check_message(struct ui_request *, const struct job_view *,
				   const struct failed_check *);
/* Names the text of a job for a reader: its subject or first words, and its customer. */
const char *job_view_caption(struct ui_request *, const char *job_no);

/* Adds the job's number, the form's id, task, language and variables. */
void job_view_put_request(struct ui_request *, const struct job_view *);

/* ---- highlight.c ---- */

/* Adds `parts`, `failed` and `issues`, numbered in reading order. @issues is an array of
 * {at, length, advice}, or NULL. The editor's fields hold @typed. */
void job_view_put_text(struct ui_request *, const struct job_view *, struct failed_checks,
		       const struct json *issues, const struct answer *typed);

#endif
