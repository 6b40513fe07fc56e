/*
 * check/entity/column.h - turns the names and values of exported columns into text that the entity
 * reader knows. The results live in the given arena.
 */
#ifndef CHECK_ENTITY_COLUMN_H
#define CHECK_ENTITY_COLUMN_H

#include "base/arena.h"

/* "trialDays" and "trial_days" become " trial days". */
struct str column_words(struct arena *, struct str name);

/* The usual spelling of each word in a compact form, such as 20270105, one a line. May be empty. */
struct str column_spellings(struct arena *, struct str value);

#endif
