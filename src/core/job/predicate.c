/*
 * core/job/predicate.c - tests a value against a list, against bounds, or for being empty.
 */
#include "core/job/predicate.h"

#include "base/core/buf.h"
#include "base/text/text.h"
#include "core/check/value.h"

enum { SHOWN_MAX = 5, TEXT_BYTES_MAX = 4096 };

bool predicate_lists(struct arena *scratch, const struct predicate *p, struct str text)
{
	return text.p && str_row(text_fold(scratch, text_trim(text)), p->value, p->n_value);
}

bool predicate_lists_booleans(const struct predicate *p)
{
	bool has_boolean = false;

	for (int i = 0; i < p->n_value; i++) {
		if (p->value[i].n && !str_is(p->value[i], "true") && !str_is(p->value[i], "false"))
			return false;
		has_boolean |= p->value[i].n > 0;
	}
	return has_boolean;
}

enum truth predicate_test(struct arena *scratch, const struct predicate *p, struct operand v)
{
	bool holds;

	if (p->empty)
		holds = v.is_empty == (p->empty == EMPTY_REQUIRED);
	else if (p->n_value)
		holds = (predicate_lists(scratch, p, v.text) ||
			 (v.is_empty && predicate_lists(scratch, p, STR_OF("")))) ==
			(p->n_one_of > 0);
	else if (!v.number.p)
		return TRUTH_UNKNOWN;
	else
		holds = !(p->at_least.p && value_is_less(v.number, p->at_least)) &&
			!(p->at_most.p && value_is_less(p->at_most, v.number));
	return holds ? TRUTH_TRUE : TRUTH_FALSE;
}

struct str predicate_text(struct arena *a, const struct predicate *p)
{
	const struct str *listed = p->n_one_of ? p->one_of : p->none_of;
	struct buf out = BUF(TEXT_BYTES_MAX);

	if (p->empty)
		buf_printf(&out, "empty: %s", p->empty == EMPTY_REQUIRED ? "true" : "false");
	if (p->at_least.p)
		buf_printf(&out, "at_least: %s%s", p->at_least.p, p->at_most.p ? ", " : "");
	if (p->at_most.p)
		buf_printf(&out, "at_most: %s", p->at_most.p);
	for (int i = 0; i < p->n_value && i < SHOWN_MAX; i++) {
		buf_puts(&out, i ? ", " : p->n_one_of ? "one_of: [" : "none_of: [");
		buf_puts(&out, listed[i].n ? listed[i].p : "\"\"");
	}
	if (p->n_value)
		buf_puts(&out, p->n_value > SHOWN_MAX ? ", ...]" : "]");
	return arena_take(a, &out);
}
