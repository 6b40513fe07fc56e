/*
 * core/loop/response/accounts.h - the member `figures` of a critique, as specified in
 * loop/critique.h.
 */
#ifndef LOOP_RESPONSE_ACCOUNTS_H
#define LOOP_RESPONSE_ACCOUNTS_H

#include "core/loop/step.h"

/* Reads one account for each derived figure of @draft from @figures, which may be NULL, and adds
 * issues for the unsupported ones. *critique already has its listed issues and its ratings. Returns
 * false and sets *err if the critique is invalid. */
bool accounts_read(struct arena *a, const struct draft *, const struct json *figures,
		   struct critique *critique, struct err *err);

#endif
