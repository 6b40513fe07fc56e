/*
 * core/job/output/printed.h - the rule for the values that a template prints.
 */
#ifndef JOB_OUTPUT_PRINTED_H
#define JOB_OUTPUT_PRINTED_H

#include "core/job/screening.h"
#include "render.h"

bool is_line_break(int32_t c);
bool is_blank(struct str text); /* it has only white space and invisible characters */
/* Whether a field with this name becomes an email header with addresses, such as `cc`. */
bool is_address_header(struct arena *scratch, struct str field);

/* Returns @value without empty lines, so that it cannot add a paragraph. It may be in @a. */
struct str printed_text(struct arena *a, struct str value);

/* Returns the start of the link in whose path or query a placeholder stands, in @a, or the absent
 * string. @before is the template's text before it, and @item is as for variables_find(). */
struct str printed_link_before(struct arena *a, const struct job *, struct str before, int item);

/* Returns the value as it continues @link: unlocalized and percent-encoded, unless it is a `url`.
 * It may be in @a. */
struct str printed_in_link(struct arena *a, const struct variable *, struct str link);

/* Whether each value in the field does no more than fill its place. If not, sets s->err, which
 * names the variable but does not quote it. */
[[nodiscard]] bool printed_validate(struct screening *s, const struct rendered *);

/* The same for the values of a typed draft. They have passed the checks, so this is only about how
 * they join the text around them. printed_validate() does not include it. */
[[nodiscard]] bool printed_validate_members(struct screening *s, const struct rendered *);

#endif
