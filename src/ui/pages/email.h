/*
 * ui/pages/email.h - what the other pages need for emails.
 */
#ifndef UI_PAGES_EMAIL_H
#define UI_PAGES_EMAIL_H

#include "ui/job_view.h"

/* Adds `preview_link` for preview_link.html, if the job has a text and its profile has `send`. The
 * preview leads @back to this page. */
void email_put_preview_link(struct ui_request *, const struct job_view *, const char *back);

/* Handles a form of email_retry.html for @batch or @job_no; the other one is NULL. Returns NULL if
 * all of its emails are queued again, and otherwise a sentence for a notice. */
const char *email_retry(struct ui_request *, const char *batch, const char *job_no);

#endif
