/*
 * core/job/email/body.h - the body of an output, as the two parts of an email.
 */
#ifndef JOB_EMAIL_BODY_H
#define JOB_EMAIL_BODY_H

#include "core/job/job.h"

/* Both return a string in @a. Every line break of @text stays one. */

/* Returns text without Markdown's signs. A link's target follows it in parentheses. */
struct str body_text(struct arena *a, struct str text, bool is_markdown);

/* Returns an HTML fragment with inline styles. Its fonts and colors are left to the layout. */
struct str body_html(struct arena *a, const struct job *, struct str text, bool is_markdown,
		     bool is_rtl);

/* Appends plain text as the content of an HTML element, with its line breaks and indentation. */
void body_put_lines(struct buf *out, struct str text);

#endif
