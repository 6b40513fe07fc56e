/*
 * io/config/profile_predicate.c - reads and stores the keys that a condition of the filter shares
 * with a stakes rule.
 */
#include "io/config/profile_keys.h"

#include "base/text/text.h"
#include "mapping/filter.h"

static bool read_bound(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	return (value_is_exact(node->text) || filter_bound_is_day(node->text, nullptr)) &&
	       as_text.read(r, row, node, member);
}

static bool read_emptiness(struct field_reader *r, const struct field_row *row,
			   const struct node *node, void *member)
{
	bool is_required;
	const bool is_valid = as_bool.read(r, row, node, &is_required);

	*(enum emptiness *)member = is_required ? EMPTY_REQUIRED : EMPTY_FORBIDDEN;
	return is_valid;
}

static struct node *write_emptiness(struct arena *a, const struct field_row *row,
				    const void *member)
{
	const enum emptiness empty = *(const enum emptiness *)member;

	return empty ? as_bool.write(a, row, &(bool){empty == EMPTY_REQUIRED}) : nullptr;
}

const struct field_type as_bound = {
	"number", FIELD_TEXT_KINDS, read_bound, field_write_text,
	"without a unit or grouping, such as 0.01, or in a filter a day, such as today - 1"};
const struct field_type as_emptiness = {"boolean", NODE_WORD | NODE_LITERAL, read_emptiness,
					write_emptiness, nullptr};

bool profile_complete_predicate(struct field_reader *r, const struct node *node,
				struct predicate *p)
{
	const struct node *list = node_get(node, str_c(p->n_one_of ? "one_of" : "none_of"));
	const struct str *given = p->n_one_of ? p->one_of : p->none_of;

	if (!!p->n_one_of + !!p->n_none_of + !!p->empty + predicate_has_bounds(p) != 1)
		return field_reject(r, node, nullptr,
				    "expected exactly one of `one_of`, `none_of`, `empty`, or the "
				    "bounds `at_least` and `at_most`");
	int first = 0, last = 0;
	const bool has_both = p->at_least.p && p->at_most.p;

	if (has_both &&
	    filter_bound_is_day(p->at_least, &first) != filter_bound_is_day(p->at_most, &last))
		return field_reject(r, node, "at_most",
				    "one bound is a day and the other a number; use one kind");
	if (has_both && (last < first || value_is_less(p->at_most, p->at_least)))
		return field_reject(r, node, "at_most",
				    "is below at_least, so no value can match; swap them");
	p->n_value = p->n_one_of + p->n_none_of;
	struct str *folded = arena_array(r->a, struct str, p->n_value);

	for (int i = 0; i < p->n_value; i++) {
		folded[i] = text_fold(r->a, text_trim(given[i]));
		if (given[i].n && !folded[i].n)
			return field_reject(r, node_item(list, i), nullptr,
					    "it has no visible character; leave it out");
	}
	p->value = folded;
	return true;
}
