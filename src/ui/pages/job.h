/*
 * ui/pages/job.h - functions shared by the job page and the handlers of its editor.
 */
#ifndef UI_PAGES_JOB_H
#define UI_PAGES_JOB_H

#include "ui/job_view.h"

/* Responds with the page of a job. If @typed is set, the editor opens with that text. */
typedef void job_show_fn(struct ui_request *, int status, const char *job_no,
			 const struct answer *typed);
job_show_fn job_show;

/* ---- job_edit.c ---- */

/* Handles the editor's form, and returns the job that now has its text. Otherwise it responds
 * through @show, and returns NULL. If @also is set, the text must have changed, and @also runs in
 * the transaction that stores it. It returns NULL, or a refusal that undoes the edit. */
const char *job_edit(struct ui_request *, job_show_fn *show,
		     const char *(*also)(struct ui_request *));

/* Returns why the output can no longer be edited, or NULL if it can. */
const char *job_edit_obstacle(struct ui_request *, struct job_view *);

void job_edit_post(struct ui_request *);
void job_check_post(struct ui_request *);

/* The requests and responses of a job's calls. */
struct job_bodies {
	const struct json *calls;
	bool *is_shown; /* for each call */
	size_t n_bytes; /* that the page has so far */
};

/* @calls are those of the job's record. Also tells the page whether their bodies were erased. */
struct job_bodies job_bodies_begin(struct ui_request *, const struct json *calls);
/* Adds the data of job_bodies.html, if @entry is the first in the timeline for its call. */
void job_bodies_put(struct template_data *out, struct job_bodies *, const struct json *entry);

#endif
