/*
 * ui/pages/case.h - what the page of a case shares with the code that takes its forms.
 */
#ifndef UI_PAGES_CASE_H
#define UI_PAGES_CASE_H

#include "ui/sheet.h"

/* Answers with the page of a case, or says why it cannot be shown. With @typed, the editor is open
 * and holds that text. @notice stands above the case. Both may be NULL. */
void case_show(struct visit *, int status, const struct sheet *, const struct answer *typed,
	       const char *notice);
/* The same for the case that follows @after in the reviewer's queue. */
void case_show_next(struct visit *, int status, const char *after, const char *notice);

/* Says who decided the case, or why it is closed. Returns NULL if it is open. */
const char *case_fate(struct visit *, const struct sheet *);

/* Returns the value of the field `anyway` by which a person accepts exactly these hard faults. */
const char *case_consent(struct visit *, struct failed_checks, struct str text);

/* ---- case_history.c ---- */

/* Adds the collapsed sections: changes, rules, sources, rounds and cost. Returns the issues of the
 * shown text for sheet_put_text(), or NULL if nobody has judged that text. */
const struct json *case_put_history(struct visit *, const struct sheet *);

/* ---- case_decide.c ---- */

void case_decide_post(struct visit *);
void case_check_post(struct visit *);
void case_undo_post(struct visit *);

#endif
