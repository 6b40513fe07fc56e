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
/* Like review_show(), for the review after @after in the reviewer's queue. */
void review_show_next(struct ui_request *, int status, const char *after, const char *notice);

/* Describes who decided the review, or why it is closed. Returns NULL if it is open. */
const char *review_status_text(struct ui_request *, const struct job_view *);

/* Returns a message if one of these failed checks forbids overrides, and otherwise NULL. */
const char *review_override_refusal(struct ui_request *, struct failed_checks);
/* Returns the value of the `override` field that accepts exactly these failed hard checks. */
const char *review_override_token(struct ui_request *, struct failed_checks, struct str text);

/* ---- review_history.c ---- */

/* Adds the collapsed sections: changes, rules, sources, rounds and cost. Returns the issues of the
 * displayed draft for job_view_put_text(), or NULL if that draft has no valid critique. */
const struct json *review_put_history(struct ui_request *, const struct job_view *);

/* ---- review_decide.c ---- */

void review_decide_post(struct ui_request *);
void review_check_post(struct ui_request *);
void review_undo_post(struct ui_request *);

#endif
