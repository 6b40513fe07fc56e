/*
 * base/schema/diagnostics.c - counts errors, keeps the first, and reports each one.
 */
#include "base/schema/diagnostics.h"

void diagnostics_add(struct diagnostics *f, const char *location, const char *format, ...)
{
	struct err err;
	va_list args;

	va_start(args, format);
	err_setv(&err, format, args);
	va_end(args);
	if (location)
		err_in(&err, "%s", location);
	if (f->n++ == 0)
		f->first = err;
	if (f->report)
		f->report(f->owner, &err);
}
