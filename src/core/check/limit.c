/*
 * core/check/limit.c - keeps a job from stalling a worker with its checks.
 *
 * A check takes time linear in the size of the text, and messages and responses limit that size.
 * But a job can also multiply the passes: with checks of its own, or with a draft that has
 * thousands of quotations to look up. All limits count bytes, so that results are reproducible.
 */
#include "types.h"

#include <sys/param.h>

enum {
	OWN_CHECKS_BYTES_MAX = 160 << 20, /* over all passes of a job's own checks */
	PASSES_PER_CHECK = 64,		  /* a pass is the search for one listed value */
	PASSES_PER_VARIABLE = 4,	  /* its value can be written in several ways */
	PASS_BYTES_MIN = 200,		  /* even a pass over an empty text takes time */

	SEARCHED_BYTES_MAX = 256 << 20,
	WORDING_SEARCH_BYTES_MAX = 32 << 20,
};

/* Enough to search all of the largest job once for each of 500 items, and to explain failures. */
#define PAGE_SEARCH_BYTES_MAX (INT64_C(5) << 30)
enum { OVERHEAD_FACTOR = 100 }; /* making a quotation's key is that much slower than searching */

static struct check_usage *usage_of(struct checked *checked)
{
	return checked->shared_usage ? checked->shared_usage : &checked->usage;
}

/* One check of each type costs no more than a profile does, so only the others count. */
static bool is_first_of_its_type(const struct check *check, const struct job_spec *spec)
{
	for (int i = 0; i < spec->n_check; i++)
		if (spec->check[i].type == check->type)
			return &spec->check[i] == check;
	return false;
}

bool limit_allows_check(struct checked *checked, const struct check *check,
			const struct job_spec *spec)
{
	size_t *used = &usage_of(checked)->own_checks_bytes;
	/* Folding can make a text several times longer. */
	const size_t pass = MAX(checked->text.n, check_folded(checked).n) + PASS_BYTES_MIN;
	struct str name;

	if (!is_first_of_its_type(check, spec))
		*used += pass * PASSES_PER_CHECK;
	*used += pass * (size_t)check->n_value;
	for (int i = 0; *used <= OWN_CHECKS_BYTES_MAX && (name = check_variable(check, i)).p; i++)
		for (const struct variable *v = nullptr; (v = job_spec_next_leaf(spec, name, v));)
			*used += PASSES_PER_VARIABLE * (pass + v->value.n);
	return *used <= OWN_CHECKS_BYTES_MAX;
}

static bool spend(size_t *used, size_t bytes, size_t max)
{
	if (*used + bytes > max)
		return false;
	*used += bytes;
	return true;
}

bool limit_allows_search(struct checked *checked, size_t bytes)
{
	return spend(&usage_of(checked)->searched_bytes, bytes, SEARCHED_BYTES_MAX);
}

bool limit_allows_wording_search(struct checked *checked, size_t bytes)
{
	return spend(&usage_of(checked)->wording_bytes, bytes, WORDING_SEARCH_BYTES_MAX);
}

bool limit_allows_page_search(struct checked *checked, size_t overhead, size_t bytes)
{
	return spend(&usage_of(checked)->page_bytes, OVERHEAD_FACTOR * overhead + bytes,
		     PAGE_SEARCH_BYTES_MAX);
}
