/*
 * loop/model.c - compares the ids of models. Providers add prefixes and dates to them.
 */
#include "loop/model.h"

#include "base/text.h"

#define DIGITS "0123456789"

/* A date or a build number has at least so many digits: "4-5" is not a version of "4". */
enum { VERSION_DIGITS_MIN = 3 };

/* "openai/gpt-5.4" becomes "gpt-5.4". */
static struct str without_prefixes(struct str id)
{
	const char *slash = id.n > 0 ? memrchr(id.p, '/', id.n) : NULL;

	return slash ? str_sub(id, (size_t)(slash - id.p) + 1, id.n) : id;
}

bool model_is(const struct model *model, struct str answered)
{
	const struct str asked = without_prefixes(model->id), id = without_prefixes(answered);

	if (asked.n == 0 || id.n < asked.n || memcmp(id.p, asked.p, asked.n) != 0)
		return false;
	if (id.n == asked.n)
		return true;

	const char separator = id.p[asked.n];
	const struct str version = str_sub(id, asked.n + 1, id.n);

	return (separator == '-' || separator == '@') && version.n >= VERSION_DIGITS_MIN &&
	       str_only(str_sub(version, 0, VERSION_DIGITS_MIN), DIGITS) &&
	       str_only(version, DIGITS "-");
}

bool model_same(const struct model *a, const struct model *b)
{
	struct arena *scratch = arena_new();
	const struct model folded_a = {.id = text_fold(scratch, a->id)};
	const struct model folded_b = {.id = text_fold(scratch, b->id)};
	const bool is_same = model_is(&folded_a, folded_b.id) || model_is(&folded_b, folded_a.id);

	arena_free(scratch);
	return is_same;
}
