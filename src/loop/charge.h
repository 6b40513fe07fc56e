/*
 * loop/charge.h - reserves what a call may cost, and adds what was spent to the job's history.
 */
#ifndef LOOP_CHARGE_H
#define LOOP_CHARGE_H

#include "loop/history.h"

/* Completes a call before it is opened or reopened: its model unless given, its output cap and its
 * reserves. The job can do without a second candidate or a comparison. Such a call also holds back
 * the reserve of the critique that must follow. */
void charge_ahead(const struct history *, int64_t at_ms, struct call *);

/* Charges @n attempts that may have been billed without an answer, each at the call's reserve. */
void charge_reserve(struct history *, const struct call *, int n);

/* Charges a response by its usage. A response that reports none costs the call's reserve. */
void charge_response(struct history *, const struct loop_input *, const struct call *);

#endif
