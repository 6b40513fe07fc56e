/*
 * desk/pages/case.h - what the page of a case shares with the code that takes its forms.
 */
#ifndef DESK_PAGES_CASE_H
#define DESK_PAGES_CASE_H

#include "desk/sheet.h"

/* Answers with the page of a case, or says why it cannot be shown. With @typed, the editor is open
 * and holds that text. @notice stands above the case. Both may be NULL. */
void case_show(struct visit *, int status, const struct sheet *, const struct answer *typed,
	       const char *notice);
/* The same for the reviewer's next case behind @after. */
void case_show_next(struct visit *, int status, const char *after, const char *notice);

/* Says who decided the case, or why it is closed. NULL: it is open. */
const char *case_fate(struct visit *, const struct sheet *);

/* The value of the field `anyway` that says yes to exactly these hard faults. */
const char *case_consent(struct visit *, struct red_checks, struct str text);

/* Adds what is folded: changes, rules, sources, rounds and cost. Returns the issues that stand
 * against the shown text, as sheet_put_text() takes them. NULL: nobody has judged that text. */
const struct json *case_put_history(struct visit *, const struct sheet *);

#endif
