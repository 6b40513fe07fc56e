/*
 * core/check/placeholders.h - finds the merge fields that a profile asks its models to write.
 */
#ifndef CHECK_PLACEHOLDERS_H
#define CHECK_PLACEHOLDERS_H

#include "core/check/catalog.h"

/* Returns those placeholders of @text that an email system could fill in later, such as *|FNAME|*.
 * The list is allocated in @a, and borrows from @text. */
struct texts placeholders_merge_fields(struct arena *a, struct str text);

#endif
