/*
 * core/check/long_number.h - finds phone and account numbers in a value, as `grounding` reads them.
 */
#ifndef CHECK_LONG_NUMBER_H
#define CHECK_LONG_NUMBER_H

#include "base/core/str.h"

/* Whether @name, which must be valid UTF-8, has what may be a phone or account number. Dates, times
 * and amounts with a currency are neither. Time is linear. */
bool long_number_in_name(struct str name);

#endif
