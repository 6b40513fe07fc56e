/*
 * check/ifeval/ends.c - the IFEval checks of how a text begins and ends: a repeated request, a
 * closing phrase, a postscript, quotation marks. They follow the reference, odd cases included.
 */
#include "check/types.h"

#include "base/text.h"

struct phrase {
	const char *says[2]; /* the formats for a prompt, in English and Japanese */
	struct str text, lower;
};

static void settle_phrase(struct field_reader *r, const struct node *spec, void *args)
{
	struct phrase *phrase = args;

	phrase->lower = text_lower(r->a, phrase->text);
}

static void put_phrase(const void *args, const struct brief *brief, bool japanese, struct buf *out)
{
	const struct phrase *phrase = args;

	buf_printf(out, phrase->says[japanese], STR_ARG(phrase->text));
}

static void run_repeat(struct arena *scratch, const void *args, const struct brief *brief,
		       struct checked *checked, struct check_result *out)
{
	const struct phrase *prompt = args;

	struct str text = text_lower(scratch, text_trim(checked->text));
	if (!str_eq(str_sub(text, 0, prompt->lower.n), prompt->lower))
		result_fail(out, "does not begin with the request, word for word");
}

static void run_end(struct arena *scratch, const void *args, const struct brief *brief,
		    struct checked *checked, struct check_result *out)
{
	const struct phrase *end = args;

	struct str text = text_trim(checked->text);
	while (text.n && text.p[text.n - 1] == '"')
		text.n--;
	text = text_lower(scratch, text);
	if (str_ends(text, end->lower))
		return;
	out->ok = false;
	out->detail = arena_printf(scratch, "does not end with \"%.*s\"", STR_ARG(end->text));
}

/* Tells whether the steps occur in a row, with at most one white space between two of them. */
static bool has_steps(struct str text, const char *const *step)
{
	for (int64_t found = 0; (found = str_find(text, str_c(step[0]), (size_t)found)) >= 0;
	     found++) {
		size_t at = (size_t)found + strlen(step[0]);
		int i = 1;
		for (; step[i]; i++) {
			size_t next = at;
			if (text_is_space(text_next(text, &next)))
				at = next;
			if (!str_starts(str_sub(text, at, text.n), step[i]))
				break;
			at += strlen(step[i]);
		}
		if (!step[i])
			return true;
	}
	return false;
}

static void run_postscript(struct arena *scratch, const void *args, const struct brief *brief,
			   struct checked *checked, struct check_result *out)
{
	static const char *const ps[] = {"p.", "s.", NULL}, *const pps[] = {"p.", "p.", "s", NULL};
	const struct phrase *marker = args;

	struct str text = text_lower(scratch, checked->text);
	if (str_is(marker->text, "P.S."))
		out->ok = has_steps(text, ps);
	else if (str_is(marker->text, "P.P.S"))
		out->ok = has_steps(text, pps);
	else
		out->ok = str_find(text, marker->lower, 0) >= 0;
	if (!out->ok)
		out->detail = arena_printf(scratch, "has no postscript that begins with \"%.*s\"",
					   STR_ARG(marker->text));
}

static void run_quotation(struct arena *scratch, const void *args, const struct brief *brief,
			  struct checked *checked, struct check_result *out)
{
	struct str text = text_trim(checked->text);
	if (text.n < 2 || text.p[0] != '"' || text.p[text.n - 1] != '"')
		result_fail(out, "is not wrapped in double quotation marks");
}

/* clang-format off */
#define PHRASE(key, ...) put_phrase, .settle = settle_phrase, \
	ARGS({key, &as_phrase, "The words.", MEMBER(struct phrase, text), .required = true}), \
	DEFAULTS(struct phrase, .says = {__VA_ARGS__})
/* clang-format on */

const struct check_type check_ends_types[] = {
	{"combination:repeat_prompt", 16, run_repeat,
	 PHRASE("prompt_to_repeat", "Begin by repeating this request word for word: \"%.*s\".",
		"最初に次の依頼文を一字一句そのまま繰り返すこと: 「%.*s」。"),
	 .about = "The text begins with the words, in any case."},
	{"detectable_content:postscript", 32, run_postscript,
	 PHRASE("postscript_marker", "Add a postscript at the end that begins with \"%.*s\".",
		"最後に「%.*s」で始まる追伸を付けること。"),
	 .about = "The marker of a postscript is found, such as `P.S.`"},
	{"startend:end_checker", 16, run_end,
	 PHRASE("end_phrase", "End with exactly this and nothing behind it: \"%.*s\".",
		"次の言葉で終え、その後に何も書かないこと: 「%.*s」。"),
	 .about = "The text ends with the words, in any case."},
	{"startend:quotation", 8, run_quotation,
	 .says = {"The whole text stands in double quotation marks (\").",
		  "全文を半角の二重引用符 \" で囲むこと。"},
	 .about = "The text stands in double quotation marks."},
	{0},
};
