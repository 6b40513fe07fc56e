/*
 * job/output/printed.h - the rule for the values that a template prints.
 */
#ifndef JOB_OUTPUT_PRINTED_H
#define JOB_OUTPUT_PRINTED_H

#include "job/screening.h"
#include "render.h"

bool is_line_break(int32_t c);
/* Whether a field with this name becomes an email header with addresses, such as `cc`. */
bool is_address_header(struct arena *scratch, struct str field);

/* Returns @value without empty lines, so that it cannot add a paragraph. It may be in @a. */
struct str printed_text(struct arena *a, struct str value);

/* Whether each value in the field does no more than fill its place. If not, sets s->err, which
 * names the variable but does not quote it. */
bool printed_validate(struct screening *s, const struct rendered *) MUST_CHECK;

#endif
