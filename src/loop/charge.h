/*
 * loop/charge.h - what a call may cost, and what was spent: tokens and money, into the job's history.
 *
 * An attempt that may have been billed without an answer is charged at its call's reserve, in tokens_in.
 */
#ifndef LOOP_CHARGE_H
#define LOOP_CHARGE_H

#include "loop/history.h"

/* Completes a call before it is opened or reopened: its model unless given, its output cap and its
 * reserves. The job can do without a second candidate or a comparison. Such a call also holds back
 * the reserve of the critique that must follow. */
void charge_ahead(const struct history *, int64_t at_ms, struct call *);

/* @n attempts of @c that may have been billed. */
void charge_reserve(struct history *, const struct call *, int n);

/* A reply, by its usage and the prices of the model that answered, where the profile has them; without usage its reserve. */
void charge_reply(struct history *, const struct fact *, const struct call *);

#endif
