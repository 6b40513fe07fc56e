/*
 * charge.h - what a call may cost, and what was spent: tokens and money, into the job's history.
 *
 * An attempt that may have been billed without an answer is charged at its call's reserve, in tokens_in.
 */
#ifndef CHARGE_H
#define CHARGE_H

#include "core/history.h"

/* Completes a call that is to be opened: model and output cap, unless given, and its reserves: for itself and, where the job can do without it
 * (a second candidate, a comparison), for the critique that must still fit behind it. */
void charge_ahead(const struct history *, int64_t at_ms, struct call *);

/* @n attempts of @c that may have been billed. */
void charge_reserve(struct history *, const struct call *, int n);

/* A reply, by its usage and the prices of the model that answered, where the profile has them; without usage its reserve. */
void charge_reply(struct history *, const struct fact *, const struct call *);

/* Puts the rows of a `resumed` fact in force, and reserves the open call anew under them. */
void charge_under_new_models(struct history *, const struct fact *, struct call *open);

#endif
