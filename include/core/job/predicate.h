/*
 * core/job/predicate.h - a condition on one value, as a profile's filter and its stakes rules have.
 *
 * The lists are compared with the value after trimming and text_fold(). An empty value is listed
 * only if the list has "", or the null marker that stands for it. The bounds are inclusive and
 * exact, and cannot be compared with an empty value.
 */
#ifndef JOB_PREDICATE_H
#define JOB_PREDICATE_H

#include "base/core/arena.h"

enum emptiness { EMPTY_UNTESTED, EMPTY_REQUIRED, EMPTY_FORBIDDEN };

/* It has exactly one of: `one_of`, `none_of`, `empty`, and one or both bounds. */
struct predicate {
	const struct str *one_of, *none_of; /* as written */
	int n_one_of, n_none_of;
	const struct str *value; /* that list, trimmed and folded */
	int n_value;
	struct str at_least, at_most; /* see value_is_exact(); each may be absent */
	enum emptiness empty;
};

struct operand {
	struct str text;   /* may be absent if it is empty */
	bool is_empty;	   /* missing, blank or a null marker */
	struct str number; /* only for bounds; absent if the text is not a number */
};

enum truth { TRUTH_FALSE, TRUTH_UNKNOWN, TRUTH_TRUE };

static inline bool predicate_has_bounds(const struct predicate *p)
{
	return p->at_least.p || p->at_most.p;
}

/* Whether @text is in the predicate's list. */
bool predicate_lists(struct arena *scratch, const struct predicate *, struct str text);
/* Whether there is a list, and all its values are "true", "false" or "". */
bool predicate_lists_booleans(const struct predicate *);

/* TRUTH_UNKNOWN: the predicate has bounds, and the operand has no number. */
enum truth predicate_test(struct arena *scratch, const struct predicate *, struct operand);

/* Returns the predicate in @a as a profile has it, such as "one_of: [Open, Overdue]". */
struct str predicate_text(struct arena *a, const struct predicate *);

#endif
