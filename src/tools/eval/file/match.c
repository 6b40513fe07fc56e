/*
 * tools/eval/file/match.c - compares a label with a value, and lists where they differ.
 */
#include "match.h"

#include "base/core/memory.h"
#include "base/number/rational.h"
#include "core/check/value.h"

#include <ctype.h>

/* A string may be a code that only looks like a number: "007", "+4930123", "12E3" or "(12)". */
static bool is_code(const struct comparable *c)
{
	const struct str text = c->folded;

	if (c->kind != JSON_STRING || c->unit.p)
		return false;
	return (text.n > 1 && text.p[0] == '0' && isdigit((unsigned char)text.p[1])) ||
	       str_has_any(text, "+e(");
}

/* Many words are also the code of a currency, as in "TOP 10" and "10 KGS". */
static bool has_doubtful_unit(const struct comparable *c)
{
	static const char *const common[] = {"%",   "USD", "EUR", "GBP", "JPY",	 "CHF",
					     "CAD", "AUD", "CNY", "INR", nullptr};

	return c->unit.p && str_among(c->unit, common) < 0 && str_find(c->text, c->unit, 0) >= 0;
}

static bool strings_are_figures(const struct comparable *label, const struct comparable *actual)
{
	if (is_code(label) || is_code(actual))
		return false;
	return (label->unit.p && actual->unit.p) ||
	       (!has_doubtful_unit(label) && !has_doubtful_unit(actual));
}

static bool is_percentage_of(struct arena *a, const struct comparable *percentage,
			     const struct comparable *fraction)
{
	if (!str_is(percentage->unit, "%") || fraction->unit.p)
		return false;

	const struct rational scaled = rational_apply(a, rational_of_decimal(a, fraction->number),
						      '*', rational_of_int(a, 100));

	return str_eq(rational_to_decimal(a, scaled, (int)fraction->number.n), percentage->number);
}

/* A number without a unit has whichever the other one has, so 15% is both 15 and 0.15. */
static bool numbers_match(struct arena *a, const struct comparable *label,
			  const struct comparable *actual)
{
	if (actual->kind == JSON_STRING && !strings_are_figures(label, actual))
		return false;
	if (label->unit.p && actual->unit.p && !str_eq(label->unit, actual->unit))
		return false;
	return str_eq(label->number, actual->number) || is_percentage_of(a, label, actual) ||
	       is_percentage_of(a, actual, label);
}

static bool dates_match(const struct comparable *label, const struct comparable *actual)
{
	const size_t from = label->lacks_century ? strlen("20") : 0;

	if (label->instant.p && actual->instant.p)
		return str_eq(label->instant, actual->instant);
	return label->day.p && actual->day.p &&
	       str_eq(str_sub(label->day, from, SIZE_MAX), str_sub(actual->day, from, SIZE_MAX));
}

static bool scalars_match(struct arena *a, const struct comparable *label,
			  const struct comparable *actual)
{
	struct variable boolean = {0};
	struct err err;

	if (actual->kind == JSON_NULL)
		return label->kind == JSON_NULL || (label->kind == JSON_ARRAY && !label->n_child);
	if (!label->folded.p || !actual->folded.p)
		return false;
	if (actual->kind == JSON_BOOL)
		return value_read(a, &(struct value_spec){.type = VARIABLE_BOOLEAN}, label->text,
				  &(struct value_context){0}, &boolean, &err) &&
		       str_eq(boolean.value, actual->text);
	/* Where a comma is the decimal mark, the label 1.250 is not the number 1.250. */
	if (label->number.p && actual->number.p && actual->kind != JSON_STRING)
		return numbers_match(a, label, actual);
	if (str_eq(label->folded, actual->folded))
		return true;
	if (label->number.p && actual->number.p)
		return numbers_match(a, label, actual);
	return dates_match(label, actual);
}

/* One item can match several, as an expected object with few members does. So the items are paired
 * by augmenting paths (Kuhn's algorithm), which finds the most pairs. */
struct pairing {
	struct arena *a;
	const struct comparable *label, *actual;
	int *partner; /* of each actual item: the number of the label's item from 1, or 0 */
	bool *is_tried;
};

static bool items_match(const struct pairing *p, int of_label, int of_actual)
{
	return label_matches(p->a, &p->label->child[of_label], &p->actual->child[of_actual],
			     str_c(nullptr), nullptr);
}

static bool find_partner(struct pairing *p, int item)
{
	for (int i = 0; i < p->actual->n_child; i++) {
		if (!p->partner[i] && items_match(p, item, i)) {
			p->partner[i] = item + 1;
			return true;
		}
	}
	for (int i = 0; i < p->actual->n_child; i++) {
		if (!p->partner[i] || p->is_tried[i] || !items_match(p, item, i))
			continue;
		p->is_tried[i] = true;
		if (find_partner(p, p->partner[i] - 1)) {
			p->partner[i] = item + 1;
			return true;
		}
	}
	return false;
}

static int count_pairs(struct arena *a, const struct comparable *label,
		       const struct comparable *actual)
{
	const size_t n = (size_t)actual->n_child;
	struct pairing p = {a, label, actual, mem_must(calloc(n + 1, sizeof(int))),
			    mem_must(calloc(n + 1, sizeof(bool)))};
	int n_pairs = 0;

	for (int item = 0; item < label->n_child; item++) {
		if (!find_partner(&p, item))
			continue; /* what was tried in vain stays so until the pairs change */
		n_pairs++;
		memset(p.is_tried, 0, n * sizeof(bool));
	}
	free(p.partner);
	free(p.is_tried);
	return n_pairs;
}

static bool members_match(struct arena *a, const struct comparable *label,
			  const struct comparable *actual, struct str path,
			  struct mismatch **mismatches)
{
	bool matches = true;

	for (int i = 0; i < label->n_child && (matches || mismatches); i++) {
		const struct comparable *expected = &label->child[i];
		const struct comparable *member = &(struct comparable){.kind = JSON_NULL};

		for (int k = 0; k < actual->n_child; k++)
			if (str_eq(actual->child[k].key, expected->key))
				member = &actual->child[k];
		matches &= label_matches(
			a, expected, member,
			mismatches ? json_path_member(a, path, expected->key) : path, mismatches);
	}
	return matches;
}

bool label_matches(struct arena *a, const struct comparable *label, const struct comparable *actual,
		   struct str path, struct mismatch **mismatches)
{
	struct mismatch mismatch = {.path = path};

	if (label->kind == JSON_OBJECT && actual->kind == JSON_OBJECT)
		return members_match(a, label, actual, path, mismatches);
	if (label->kind == JSON_ARRAY && actual->kind == JSON_ARRAY) {
		const int n_pairs = count_pairs(a, label, actual);

		mismatch.n_missing = label->n_child - n_pairs;
		mismatch.n_extra = actual->n_child - n_pairs;
		if (!mismatch.n_missing && !mismatch.n_extra)
			return true;
	} else if (scalars_match(a, label, actual)) {
		return true;
	} else if (label->kind == JSON_ARRAY) {
		mismatch.n_missing = label->n_child;
	}
	if (mismatches) {
		mismatch.next = *mismatches;
		*mismatches = memcpy(arena_alloc(a, sizeof(mismatch)), &mismatch, sizeof(mismatch));
	}
	return false;
}
