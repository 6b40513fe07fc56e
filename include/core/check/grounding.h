/*
 * core/check/grounding.h - what other modules need to know about a `grounding` check.
 */
#ifndef CHECK_GROUNDING_H
#define CHECK_GROUNDING_H

#include "core/check/check.h"

/* These return false for a check of another type. A narrow check is lenient too. */
bool grounding_is_lenient(const struct check *);
bool grounding_is_narrow(const struct check *);

/* Where a job has an amount of money: in a variable or a source, or only in its task or
 * constraints. A narrow check judges the amounts of a draft only if it has one. */
enum amount_place { AMOUNT_NOWHERE, AMOUNT_IN_INSTRUCTIONS, AMOUNT_IN_DATA };
enum amount_place grounding_find_amount(struct evidence *);

/* Adds the amounts of @text to the evidence, but none of its other figures. */
void grounding_add_amounts(struct evidence *, struct str text, struct str source);

/* Whether @text states one of the job's amounts. @a is for temporary strings. */
bool grounding_repeats_amount(struct arena *a, struct evidence *, struct str text);

/* Makes each lenient `grounding` check of an email leave to a person any link that is only part of
 * a longer variable (job/stakes.h). The second function tells whether a check does so. */
void checks_review_quoted_links(const struct check *, int n);
bool grounding_reviews_quoted_links(const struct check *);

/* These return `allow` and `except_fields`. A check of another type has none. */
struct texts grounding_allowed_terms(const struct check *);
struct texts grounding_exempt_fields(const struct check *);

#endif
