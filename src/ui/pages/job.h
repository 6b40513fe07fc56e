/*
 * ui/pages/job.h - functions shared by the job page and the handlers of its editor.
 */
#ifndef UI_PAGES_JOB_H
#define UI_PAGES_JOB_H

#include "ui/job_view.h"

/* Responds with the page of a job. If @typed is set, the editor opens with that text. */
void job_show(struct ui_request *, int status, const char *job_no, const struct answer *typed);

/* ---- job_edit.c ---- */

void job_edit_post(struct ui_request *);
void job_check_post(struct ui_request *);

#endif
