/*
 * core/loop/response/rulings.h - the member `rulings` of a critique, as specified in
 * loop/critique.h.
 */
#ifndef LOOP_RESPONSE_RULINGS_H
#define LOOP_RESPONSE_RULINGS_H

#include "core/loop/step.h"

/* Reads one ruling for each of the draft's `passages` from @rulings, which may be NULL, and adds
 * issues for the wrong ones. *critique already has its other issues, which are serious from the
 * severity @threshold on. Returns false and sets *err if the critique is invalid. */
bool rulings_read(struct arena *a, const struct draft *, const struct json *rulings,
		  int64_t threshold, struct critique *critique, struct err *err);

#endif
