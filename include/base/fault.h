/*
 * base/fault.h - collects what is wrong with something that a person wrote.
 *
 * A reader reports all faults, not only the first. Each reads "location: what is wrong; the fix".
 */
#ifndef BASE_FAULT_H
#define BASE_FAULT_H

#include "base/err.h"

struct faults {
	void (*tell)(void *owner, const struct err *); /* gets each fault; may be NULL */
	void *owner;
	int n;
	struct err first;
};

/* Counts a fault and passes it on. @location is NULL if the text already names the location. */
void faults_add(struct faults *, const char *location, const char *format, ...) PRINTF_LIKE(3, 4);

#endif
