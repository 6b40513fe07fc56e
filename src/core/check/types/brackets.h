/*
 * core/check/types/brackets.h - the correct uses of square brackets, for the `no_placeholders`
 * check.
 */
#ifndef CHECK_TYPES_BRACKETS_H
#define CHECK_TYPES_BRACKETS_H

#include "core/check/types.h"

/* Compiles what a reader needs into @a. The result is immutable. */
const struct bracket_patterns *bracket_patterns_new(struct arena *a);

/* Returns a reader in @a for the text of @checked. @subject is from check_subject(). */
struct bracket_reader *bracket_reader_new(struct arena *a, const struct bracket_patterns *,
					  const struct job_spec *, struct checked *checked,
					  struct span subject);

/* Returns the pair of square brackets, ASCII or full-width, that opens at byte @at, if it has a
 * letter inside and no known use. Otherwise returns an empty string. @at must not decrease. */
struct str bracket_without_use(struct bracket_reader *, size_t at);

/* Whether only the markers of lists and block quotes precede @at in its line. */
bool bracket_begins_line(struct str text, size_t at);

#endif
