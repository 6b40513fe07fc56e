/*
 * core/check/figure/formula.h - evaluates the formula that a writer gives for a figure, or that a
 * profile declares for a variable. variable_formula.c has the stricter rules for the latter.
 *
 *	formula  = sum [ "~" step ]
 *	sum      = product { ("+" | "-") product }
 *	product  = factor { ("*" | "/") factor }
 *	factor   = "-" factor | (operand | [ function ] "(" sum ")") [ unit ]
 *	unit     = "hours" | "days" | "business days" | "weeks" | "months" | "years"
 *	function = "end of" ("month" | "quarter" | "year") | "start of month"
 *	         | ("next" | "previous") weekday | "next business day"
 *
 * The arithmetic is exact. A date can be moved by a period or a function that the job calls for,
 * whose name may have "_" for a space. The difference of two dates is in days.
 *
 * operand.c lists what an operand can be. At least one must be more than a constant, and neither a
 * constant nor a percentage can be added to money. All amounts of money, including the figure, must
 * have the same currency. A step says that the result is rounded up or down to a multiple of that
 * number, such as 0.05 or 100.
 *
 * A formula is untrusted, and everything is allocated in the calculator's arena.
 */
#ifndef CHECK_FIGURE_FORMULA_H
#define CHECK_FIGURE_FORMULA_H

#include "base/number/rational.h"
#include "core/check/check.h"
#include "periods.h"

/* Why a formula proves nothing. */
enum fault {
	FAULT_NONE,
	FAULT_MALFORMED, /* also a division by zero, or a formula of constants alone */
	FAULT_OPERAND,	 /* the job does not have one of its operands, periods or functions */
	FAULT_CURRENCY,
};

struct quantity {
	struct rational value;	    /* of a date, its days since 1970-01-01 */
	bool is_date, lacks_day;    /* "May 2027" stands for May 1, but proves no day */
	bool is_money, is_constant; /* it is made of an amount; of nothing but constants */
	bool is_percent;	    /* it is one operand with a percent sign */
	int n_small_factor;	    /* that are multiplied together in it; see struct operand */
	int scale;		    /* 6 if the value is in millions */
	enum unit unit;
	bool is_given;	  /* it is made of named numbers and of dates, so it can be a period */
	bool seeks_month; /* its only unknown step is its last one, of some months */
	bool varies;	  /* with the day, in a profile's formula */
	int minute;	  /* of the day, if it is a datetime */
	enum last_step {
		STEP_OTHER,
		STEP_TERM,
		STEP_INTO_MONTH, /* to a weekday, from one of the next two */
		STEP_TO_START,
		STEP_TO_END
	} last_step; /* that led to a date */
};

struct evaluation {
	enum fault fault;
	struct str unknown;	/* the operand of FAULT_OPERAND */
	struct quantity result; /* it may be defined after FAULT_OPERAND, too */
	struct str currencies;	/* as in struct interpretation; absent if no amount names any */
	struct rational step;	/* undefined if the formula has none */
	bool is_one_operand, has_money;
	bool is_proposed; /* it is a proposal, which has no `shown`, or is computed from one */
	struct str shown; /* the formula, with variables' names where these are certain */
};

/* A figure that has been computed, and that other formulas may use. */
struct proven {
	struct interpretation figure; /* as it is written, so perhaps rounded */
	struct str mantissa;
	const struct evaluation *evaluation;
	bool is_in_text; /* otherwise it is an intermediate result, and is shown as its formula */
	bool is_used;	 /* as an operand */
};

/* What all formulas for one text share. The caller sets the first group and zeroes the rest. */
struct calculator {
	struct arena *a;
	struct checked *checked; /* only for its evidence and its limit on searches */
	struct proven *proven;
	int n_proven;
	bool reads_mantissas; /* 2.5 stands for a known "2.5 million" */
	/* Only for a profile's formula, which has none of the three members above. */
	struct computation *declared;
	struct texts holidays;

	struct mentions *numerals; /* of the job's texts; made on demand */
	struct periods *used;	   /* those that formulas have added so far; likewise */
};

/* ---- formula.c ---- */

/* @figure is the amount that the formula is for, or NULL for a date. */
struct evaluation formula_evaluate(struct calculator *, struct str formula,
				   const struct interpretation *figure);

struct function;
struct operand;

/* What the parts of a profile's formula mean. These note any problem in c->declared. */
struct declared_rules {
	enum fault (*operand)(struct calculator *c, struct str text, struct operand *out);
	struct quantity (*apply)(struct calculator *c, struct quantity x, int op,
				 struct quantity y);
	struct quantity (*call)(struct calculator *c, const struct function *,
				struct quantity date);
};

/* Parses a profile's formula, without its step, and passes its parts to the rules. */
struct evaluation formula_evaluate_declared(struct calculator *, const struct declared_rules *,
					    struct str formula);

/* ---- calendar.c ---- */

struct function {
	int direction;	      /* 1 for the end or the next, and -1 for the start or the previous */
	int months, weekdays; /* 3 for a quarter, or else a bit for the weekday */
	struct str name;
};

enum { PERIOD_STEPS_MAX = 10000 };

extern const char *const unit_names[UNIT_OTHER]; /* in the singular */

/* The date of a quantity that is one. */
struct day quantity_day(struct quantity);

/* Returns "2027-01-31". */
struct str day_text(struct arena *, struct day);

bool calendar_function_named(struct calculator *, struct str name, struct function *out);

/* These move a date. If the job does not call for a writer's step, they set *unknown to its name. A
 * number without a unit is in days, and a month after January 31 is the last day of February. */
struct quantity calendar_add(struct calculator *, struct quantity date, int sign,
			     struct quantity time, struct str *unknown);
struct quantity calendar_call(struct calculator *, const struct function *, struct quantity date,
			      struct str *unknown);

/* ---- operand.c ---- */

/* The place of an operand in its formula. */
struct operand_context {
	bool is_factor; /* it is multiplied, or is a divisor */
	bool is_divisor;
	bool is_for_date;   /* any number will do, because calendar_add() checks the whole period */
	bool is_in_product; /* on either side of "*" or "/" */
	int n_operand;	    /* before it */
	struct str currencies; /* those that are still possible; absent for any */
};

struct operand {
	struct quantity quantity;
	enum interpretation_kind kind;
	bool has_percent_sign; /* in the formula, or in the variable that it names */
	bool may_be_foreign;   /* a constant that the job also has, in another currency */
	bool is_small_factor;  /* neither in the job nor a usual constant */
	bool is_proposed;      /* it is a proposal, or is computed from one */
	struct str currencies;
	struct str shown;
};

/* Reads all of @text as one operand, with its unit. After a fault, *out still has the value of a
 * literal. */
enum fault operand_read(struct calculator *, struct str text, const struct operand_context *,
			struct operand *out);

/* Returns what a proposed amount or date is to other formulas. */
struct evaluation operand_of_proposal(struct calculator *, const struct interpretation *);

/* Returns 3 for "1000", and 0 if @digits is not a power of ten. */
int power_of_ten(struct str digits);

/* Splits "net_terms days" into a count and a unit. *unit is empty if @text ends with none. */
struct str operand_without_unit(struct str text, struct str *unit);

/* Returns the unit that an English word names, or UNIT_OTHER. */
enum unit unit_named(struct str word);

#endif
