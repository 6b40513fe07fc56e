/*
 * core/loop/charge.h - reserves the cost of a call, and records actual spending in the job's
 * history.
 */
#ifndef LOOP_CHARGE_H
#define LOOP_CHARGE_H

#include "core/loop/history.h"

/* Fills in a call's output cap and reserves before it is opened or reopened. An optional call (a
 * second candidate or a comparison) also sets aside the reserve of the critique that must follow
 * it. The call's prompt replaces *prompt, unless @prompt is NULL. */
void charge_ahead(const struct history *, int64_t at_ms, struct call *, struct prompt *prompt);

/* Charges @n failed attempts that may have been billed, each at the call's reserve. */
void charge_reserve(struct history *, const struct call *, int n);

/* Charges a response for its reported usage, or the call's reserve if it reports none. */
void charge_response(struct history *, const struct loop_input *, const struct call *);

#endif
