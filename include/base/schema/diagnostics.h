/*
 * base/schema/diagnostics.h - collects the errors found in user input, such as a configuration
 * file.
 *
 * Parsers report every error, not only the first, in the form "location: problem; fix".
 */
#ifndef BASE_DIAGNOSTICS_H
#define BASE_DIAGNOSTICS_H

#include "base/core/err.h"

struct diagnostics {
	void (*report)(void *owner, const struct err *); /* called for each error; may be NULL */
	void *owner;
	int n;
	struct err first;
};

/* Counts and reports an error. @location is NULL if the message already includes it. */
void diagnostics_add(struct diagnostics *, const char *location, const char *format, ...)
	PRINTF_LIKE(3, 4);

#endif
