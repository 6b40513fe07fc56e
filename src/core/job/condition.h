/*
 * core/job/condition.h - tests a variable with a predicate, for stakes rules and the standard text.
 *
 * It tests the original values, including private ones. A variable without a value is empty.
 */
#ifndef JOB_CONDITION_H
#define JOB_CONDITION_H

#include "core/job/job.h"
#include "core/job/predicate.h"

enum { CONDITION_VALUE_BYTES_MAX = 1000 };

/* The last two mean that the value cannot be compared. */
enum match { MATCH_NO, MATCH_YES, MATCH_OVERLONG, MATCH_NOT_A_NUMBER };

enum match condition_test_text(const struct predicate *, struct str text);
/* Compares a JSON number by value, so that `one_of: [5]` matches 5.0. */
enum match condition_test_number(struct arena *scratch, const struct predicate *, struct str json);

/* A name such as "items.kind" has a value for each item. */
struct matches {
	enum match first; /* that is not MATCH_NO, if there is one */
	bool all;	  /* every value gives MATCH_YES */
};

struct matches condition_test(const struct job *, struct str variable, const struct predicate *);

#endif
