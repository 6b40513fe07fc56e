#include "check/parts.h"
#include "check/text/similarity.h"

#include "base/text.h"

enum { BYTE_WORK = 60, BARE_WORK = 8, EXAMPLES_MAX = 20 };
enum { LIMIT_DEFAULT = 800, LIMIT_MAX = 999 };

struct likeness {
	struct texts bare; /* the examples, text_bare() */
	int64_t limit;	   /* permille */
};

static enum status read_examples(struct arena *a, const struct check_arg *arg,
				 const struct json *value, void *field, struct err *err)
{
	struct texts example = {0};
	enum status status = arg_texts(a, arg, value, &example, err);
	struct str *bare = arena_array(a, struct str, example.n);

	for (int i = 0; i < example.n; i++)
		bare[i] = text_bare(a, example.text[i]);
	*(struct texts *)field = (struct texts){bare, example.n};
	return status;
}

static void run_likeness(struct arena *scratch, const void *args, const struct brief *brief,
			 struct checked *checked, struct check_result *out)
{
	const struct likeness *likeness = args;

	if (!check_folded(checked, out) ||
	    !check_afford(checked, BARE_WORK * (int64_t)checked->folded.n, out))
		return;
	struct str bare = text_close(scratch, checked->folded);
	for (int i = 0; i < likeness->bare.n && out->ok; i++) {
		struct str example = likeness->bare.text[i];
		if (!check_afford(checked, BYTE_WORK * (int64_t)(bare.n + example.n), out))
			return;
		int64_t permille = similarity_permille(bare, example);
		if (permille <= likeness->limit)
			continue;
		out->ok = false;
		out->detail = arena_printf(scratch,
					   "too like example %d: %lld of 1000, at most %lld wanted",
					   i + 1, (long long)permille, (long long)likeness->limit);
	}
}

const struct check_type check_likeness_types[] = {
	{"unlike", 0, run_likeness,
	 .says = {"Must be written for this case, not copied from an example.",
		  "例文を写さず、この件のための文章にすること。"},
	 ARGS({ARG("examples", read_examples, struct likeness, bare), .max = EXAMPLES_MAX,
	       .missing = "a list of 1 to 20 texts"},
	      {ARG("max_permille", arg_int, struct likeness, limit), .max = LIMIT_MAX}),
	 DEFAULTS(struct likeness, .limit = LIMIT_DEFAULT)},
	{0},
};
