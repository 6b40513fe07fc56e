/*
 * core/check/grounding.h - what other modules need to know about a `grounding` check.
 */
#ifndef CHECK_GROUNDING_H
#define CHECK_GROUNDING_H

#include "core/check/check.h"

bool grounding_is_lenient(const struct check *); /* false for a check of another type */

/* These return `allow` and `except_fields`. A check of another type has none. */
struct texts grounding_allowed_terms(const struct check *);
struct texts grounding_exempt_fields(const struct check *);

#endif
