/*
 * core/check/money_words.h - the English, German and Japanese words that make a number an amount.
 */
#ifndef CHECK_MONEY_WORDS_H
#define CHECK_MONEY_WORDS_H

#include "base/core/arena.h"

/* Whether the last word of a member's name is one of them, as in `lateFee` but not `fee_days`. */
bool name_is_for_money(struct arena *scratch, struct str name);

#endif
