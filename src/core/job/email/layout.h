/*
 * core/job/email/layout.h - the HTML around an email's body, and URLs with placeholders.
 *
 * A value is escaped for its place, and a place that no escaping makes safe is an error. A line is
 * left out if an optional variable in it has no value.
 */
#ifndef JOB_EMAIL_LAYOUT_H
#define JOB_EMAIL_LAYOUT_H

#include "core/job/output.h"
#include "core/job/screening.h"

/* What a layout can print besides variables. They hide variables of the same names. */
struct layout_values {
	struct str body; /* HTML */
	struct str subject, lang, dir, align;
};

/* Returns the lines of the layout @html that are not left out for the job, in @a. */
struct str layout_lines(struct arena *a, const struct job *, struct str html);

/* Returns the filled-in layout, in s->scratch. It is absent if a value breaks the rule for printed
 * values, and s->err then names the variable. */
struct str layout_fill(struct screening *s, const struct layout_values *);

/* Whether @url is a variable of type url, or has placeholders only where they cannot change its
 * scheme or host. If not, sets *err. */
[[nodiscard]] bool url_validate(const struct profile *, struct str url, struct err *err);

/* Fills in such a URL, in @a. The result is absent if one of its variables has no value. */
struct str url_fill(struct arena *a, const struct job *, struct str url);

/* Returns the declaration of the variable in a placeholder, or NULL after setting *err. *is_list is
 * set if it is a list; if @is_list is NULL, that is an error. */
const struct declaration *placeholder_declaration(const struct profile *,
						  const struct placeholder *, bool *is_list,
						  struct err *err);

#endif
