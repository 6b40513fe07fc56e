/*
 * check/entity/operands.h - the values that a text may calculate with.
 */
#ifndef CHECK_ENTITY_OPERANDS_H
#define CHECK_ENTITY_OPERANDS_H

#include "check/entity/facts.h"

/* With more operands, almost any number would follow from them by chance. */
enum { OPERANDS_MAX = 24, TERMS_MAX = 4 };

struct operand {
	enum entity_kind kind;
	enum claim_use use;
	const char *unit;
	double value, figure;
	int year;
	bool is_term; /* of a source, or the start of a range; it only gives deadlines */
};

struct operands {
	struct operand item[OPERANDS_MAX];
	int n, n_terms;
	const char *currency; /* of bare amounts; NULL: any */
};

/* Does nothing if the folded @name is no known currency. */
void operands_set_currency(struct operands *, const char *name);
/* Whether the entity is money in another currency than that. */
bool operands_exclude(const struct operands *, const struct entity *);

/* Adds a duration that a source states, if there are not many. */
void operands_add_term(struct operands *, const struct claim *);

/* Whether two units can be the same. A "$" may be any country's dollar. */
bool same_unit(const char *a, const char *b);

#endif
