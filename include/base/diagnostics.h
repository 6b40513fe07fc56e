/*
 * base/diagnostics.h - collects what is wrong with something that a person wrote.
 *
 * A reader reports all errors, not only the first. Each reads "location: what is wrong; the fix".
 */
#ifndef BASE_DIAGNOSTICS_H
#define BASE_DIAGNOSTICS_H

#include "base/err.h"

struct diagnostics {
	void (*report)(void *owner, const struct err *); /* gets each error; may be NULL */
	void *owner;
	int n;
	struct err first;
};

/* Counts an error and passes it on. @location is NULL if the text already names the location. */
void diagnostics_add(struct diagnostics *, const char *location, const char *format, ...)
	PRINTF_LIKE(3, 4);

#endif
