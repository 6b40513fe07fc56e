/*
 * core/check/variable_formula.h - computes a variable from the formula that its profile declares.
 *
 * The grammar is that of a writer's formulas, in src/core/check/figure/formula.h, but nothing is
 * guessed. An operand is a variable's name, a number such as 12.5 or 19%, or a date such as
 * 2027-01-31. A percentage is a fraction, and a datetime stands for its date in the reader's zone.
 */
#ifndef CHECK_VARIABLE_FORMULA_H
#define CHECK_VARIABLE_FORMULA_H

#include "core/check/check.h"
#include "core/check/value.h"

/* What a formula can refer to. */
struct formula_scope {
	/* One without `exact` has no value, but its type and any currency are still checked. */
	const struct variable *variable;
	int n_variable;
	/* For each variable, whether it changes with the day. Dividing by one is an error, because
	 * a row would become invalid overnight. */
	const bool *varies;
	struct texts holidays; /* such as "2027-01-01"; they are not business days */
};

struct formula_result {
	struct str exact;    /* as in struct variable; absent if an operand has no value */
	struct str currency; /* of money; absent if neither the caller nor an operand names one */
	const bool *is_used; /* for each variable of the scope */
	struct str periods;  /* a line for each that it states, such as "14 days"; or absent */
	bool counts_back;    /* it subtracts days or weeks from a date */
	/* The latest such date, or absent. One that changes with the day counts as the day before,
	 * so that the start of "today - 7 days" is not one that is still to come. */
	struct str counted_from;
};

/*
 * Evaluates spec->formula into @a. The arithmetic is exact, and the result is rounded once, half
 * away from zero: to the formula's step, or else to the minor unit of its currency. @currency is
 * the one that a result must have, or absent for that of the operands.
 *
 * Returns false if the formula is wrong, or undefined for these values. A scope without any values
 * thus validates a formula. The error quotes no value.
 */
[[nodiscard]] bool formula_compute(struct arena *a, const struct formula_scope *,
				   const struct value_spec *spec, struct str currency,
				   struct formula_result *out, struct err *err);

#endif
