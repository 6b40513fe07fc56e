/*
 * ui/pages/review.h - what the page of a review shares with the code that takes its forms.
 */
#ifndef UI_PAGES_REVIEW_H
#define UI_PAGES_REVIEW_H

#include "ui/job_view.h"

/* Answers with the page of a review, or says why it cannot be shown. With @typed, the editor is open
 * and holds that text. @notice stands above the review. Both may be NULL. */
void review_show(struct ui_request *, int status, const struct job_view *,
		 const struct answer *typed, const char *notice);
/* The same for the review that follows @after in the reviewer's queue. */
void review_show_next(struct ui_request *, int status, const char *after, const char *notice);

/* Says who decided the review, or why it is closed. Returns NULL if it is open. */
const char *review_status_text(struct ui_request *, const struct job_view *);

/* Returns the value of the field `override` by which a person accepts exactly these hard errors. */
const char *review_override_token(struct ui_request *, struct failed_checks, struct str text);

/* ---- review_history.c ---- */

/* Adds the collapsed sections: changes, rules, sources, rounds and cost. Returns the issues of the
 * shown text for job_view_put_text(), or NULL if nobody has judged that text. */
const struct json *review_put_history(struct ui_request *, const struct job_view *);

/* ---- review_decide.c ---- */

void review_decide_post(struct ui_request *);
void review_check_post(struct ui_request *);
void review_undo_post(struct ui_request *);

#endif
