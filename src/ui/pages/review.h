/*
 * ui/pages/review.h - functions shared by the review page and its form handlers.
 */
#ifndef UI_PAGES_REVIEW_H
#define UI_PAGES_REVIEW_H

#include "ui/job_view.h"

/* Responds with the page of a review, or explains why it cannot be shown. If @typed is set, the
 * editor opens with that text. @notice is shown above the review. Both may be NULL. */
void review_show(struct ui_request *, int status, const struct job_view *,
		 const struct answer *typed, const char *notice);

/* Describes who decided the review, or why it is closed. Returns NULL if it is open. */
const char *review_status_text(struct ui_request *, const struct job_view *);

/* Whether the critic, a tool or a spot check found a serious issue in the draft. */
bool review_has_serious_issue(struct ui_request *, const struct job_view *);

/* Returns the open issues of the review's draft, or NULL. */
const struct json *review_open_issues(struct ui_request *, const struct job_view *);

/* ---- review_decide.c ---- */

/* Responds with the page of a review. If a doubt has revoked the reviewer's approval, or the tools
 * have rejected anyone's edit, the page says so, and the editor has the edit again. */
void review_open(struct ui_request *, const struct job_view *);

/* Responds with the editor, which has the draft without the sentences around @span. */
void review_delete_sentence(struct ui_request *, const struct job_view *, struct span);

void review_decide_post(struct ui_request *);
void review_check_post(struct ui_request *);
void review_undo_post(struct ui_request *);

#endif
