/*
 * check/ifeval/response_language.c - IFEval's instructions that guess the language of a text: it is
 * in a given language, or it is English in capitals or in lower case.
 *
 * As in IFEval, a text passes if its language cannot be guessed.
 */
#include "check/text/language.h"
#include "check/types.h"

#include "base/text.h"

enum { BYTE_WORK = 16, LIST_BYTES_MAX = 400 };

static void guess(struct arena *scratch, struct checked *checked, const char *wanted,
		  struct check_result *out)
{
	if (!check_afford(checked, language_work(checked->text), out))
		return;
	const char *code = language_of(scratch, checked->text);
	out->ok = !code || strcmp(code, wanted) == 0;
	if (!out->ok)
		out->detail = arena_printf(
			scratch, "the language looks like \"%s\", \"%s\" is wanted", code, wanted);
}

struct wanted {
	const char *code;
};

static bool read_language(struct field_reader *r, const struct field_row *row,
			  const struct node *node, void *member)
{
	struct buf all = BUF(LIST_BYTES_MAX);
	const char *code;

	for (size_t i = 0; (code = language_at(i)) && !str_is(node->text, code); i++)
		buf_printf(&all, "%s%s", i ? ", " : "", code);
	*(const char **)member = code;
	if (!code)
		field_refuse(r, node, NULL, "unknown; give one of %s", all.p);
	buf_release(&all);
	return code != NULL;
}

static struct node *write_language(struct arena *a, const struct field_row *row, const void *member)
{
	return node_new(a, NODE_STRING, str_c(*(const char *const *)member));
}

static const struct field_type as_language = {"the code of a language", FIELD_TEXT_KINDS,
					      read_language, write_language};

static void run_language(struct arena *scratch, const void *args, const struct brief *brief,
			 struct checked *checked, struct check_result *out)
{
	guess(scratch, checked, ((const struct wanted *)args)->code, out);
}

static void phrase_language(const void *args, const struct brief *brief, bool japanese,
			    struct buf *out)
{
	buf_printf(out,
		   japanese ? "全文を言語「%s」(ISO 639-1)で書くこと。"
			    : "The whole text is in the language \"%s\" (ISO 639-1).",
		   ((const struct wanted *)args)->code);
}

struct letters {
	const char *name, *japanese;
	bool (*good)(int32_t), (*bad)(int32_t);
};

/* Letters without a case do not matter. */
static void run_letters(struct arena *scratch, const void *args, const struct brief *brief,
			struct checked *checked, struct check_result *out)
{
	const struct letters *letters = args;
	bool any = false;
	int32_t c;

	for (size_t at = 0, end = 0; (c = text_next(checked->text, &end)) >= 0; at = end) {
		any = any || letters->good(c);
		if (!letters->bad(c))
			continue;
		out->at = (int64_t)at;
		out->n = (int64_t)(end - at);
		any = false;
		break;
	}
	out->ok = any;
	if (any)
		guess(scratch, checked, "en", out);
	else
		out->detail = arena_printf(scratch, "not all in %s letters", letters->name);
}

static void phrase_letters(const void *args, const struct brief *brief, bool japanese,
			   struct buf *out)
{
	const struct letters *letters = args;

	buf_printf(out,
		   japanese ? "全文を英語の%sだけで書くこと。"
			    : "The whole text is in English and in %s letters alone.",
		   japanese ? letters->japanese : letters->name);
}

const struct check_type check_response_language_types[] = {
	{"language:response_language", 0, run_language, phrase_language,
	 ARGS({"language", &as_language, "A code of ISO 639-1, or zh-cn or zh-tw.",
	       MEMBER(struct wanted, code), .required = true}),
	 DEFAULTS(struct wanted, .code = NULL), .about = "The text looks like that language."},
	{"change_case:english_capital", BYTE_WORK, run_letters, phrase_letters,
	 DEFAULTS(struct letters, "capital", "大文字", text_is_upper, text_is_lower),
	 .about = "All letters are capitals, and the text looks like English."},
	{"change_case:english_lowercase", BYTE_WORK, run_letters, phrase_letters,
	 DEFAULTS(struct letters, "lower-case", "小文字", text_is_lower, text_is_upper),
	 .about = "All letters are in lower case, and the text looks like English."},
	{0},
};
