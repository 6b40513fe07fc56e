/*
 * The checks that guess the language of a text.
 * `language` compares it with the job's. The others are IFEval's.
 */
#include "check/text/language.h"
#include "check/parts.h"

#include "base/text.h"

enum { LIST_BYTES_MAX = 400 };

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

/* Letters without a case are free. */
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

/* ---- the job's language ---- */

enum {
	SOFT_LETTERS = 60,
	HARD_LETTERS = 120,
	PROSE_WORK = 16,
	VALUE_BYTES_MIN = 4,
	VALUE_BYTES_MAX = 200
};

/* Whether the guess can stand for the wanted language. It confuses close relatives. */
static bool is_language(const char *guessed, struct str wanted)
{
	static const char *const relatives[][5] = {{"no", "nb", "nn", "da"},
						   {"id", "ms"},
						   {"nl", "af"},
						   {"hr", "bs", "sl"},
						   {"cs", "sk"},
						   {"bg", "mk"},
						   {"zh", "zh-cn", "zh-tw", "yue"}};

	for (size_t i = 0; i < sizeof(relatives) / sizeof(*relatives); i++)
		if (str_among(wanted, relatives[i]) >= 0)
			return str_among(str_c(guessed), relatives[i]) >= 0;
	return str_is(wanted, guessed);
}

static bool can_guess(struct str wanted)
{
	for (size_t i = 0; language_at(i); i++)
		if (is_language(language_at(i), wanted))
			return true;
	return false;
}

/* The start of the text without the values of variables: names and titles are in any language. */
static struct str prose_of(struct arena *a, const struct brief *brief, struct str text)
{
	text = str_cut(text, LANGUAGE_CHARACTERS_MAX);
	char *prose = memcpy(arena_alloc(a, text.n), text.p, text.n);

	for (int i = 0; i < brief->n_variable; i++) {
		const struct str value = brief->variable[i].value;

		if (value.n < VALUE_BYTES_MIN || value.n > VALUE_BYTES_MAX)
			continue;
		for (int64_t at = 0; (at = str_find(text, value, (size_t)at)) >= 0;
		     at += (int64_t)value.n)
			memset(prose + at, ' ', value.n);
	}
	return (struct str){prose, text.n};
}

struct census {
	int letters, kana, han, hangul;
};

static struct census census_of(struct str text)
{
	struct census n = {.letters = 0};
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;) {
		n.letters += text_is_word(c) && !text_is_digit(c) && c != '_';
		n.kana += c >= (int32_t)U'ぁ' && c <= (int32_t)U'ヺ';
		n.han += c >= (int32_t)U'一' && c <= (int32_t)U'鿿';
		n.hangul += c >= (int32_t)U'가' && c <= (int32_t)U'힣';
	}
	return n;
}

/* East Asian scripts tell their language by themselves, however many Latin names stand between. */
static const char *language_by_script(struct census n)
{
	enum { LETTERS_A_SIGN = 4, HAN_A_KANA = 10 };

	if (LETTERS_A_SIGN * (n.kana + n.han + n.hangul) < n.letters)
		return NULL;
	return n.hangul > n.kana + n.han ? "ko" : HAN_A_KANA * n.kana > n.han ? "ja" : "zh";
}

static void run_job_language(struct arena *scratch, const void *args, const struct brief *brief,
			     struct checked *checked, struct check_result *out)
{
	const bool is_japanese = brief->language == LANG_JA,
		   is_other = brief_has_other_language(brief);
	const struct str wanted =
		is_other ? brief->language_code : str_c(is_japanese ? "ja" : "en");
	const struct str name =
		is_other ? brief->language_name : str_c(is_japanese ? "Japanese" : "English");
	const int letters = census_of(checked->text).letters;

	if (letters < SOFT_LETTERS || !check_afford(checked, language_work(checked->text), out))
		return;
	const struct str prose = prose_of(scratch, brief, checked->text);
	const struct census census = census_of(prose);
	if (census.letters < SOFT_LETTERS / 2)
		return;
	const char *guessed = language_by_script(census);
	if (!guessed)
		guessed = language_of(scratch, prose);
	if (!guessed || is_language(guessed, wanted))
		return;
	/* Of a language that the guess does not know, only the fall back to English can be told. */
	if (!can_guess(wanted) && strcmp(guessed, "en") != 0)
		return;
	/* Where the job names no language, its task may ask for any. */
	out->unsure = letters < HARD_LETTERS || census.letters < SOFT_LETTERS ||
		      !brief->language_code.p || !can_guess(wanted);
	check_fail(out, arena_printf(scratch, "the text looks like \"%s\"; write it in %.*s",
				     guessed, STR_ARG(name))
				.p);
	set_for_reader(out,
		       arena_printf(scratch, "The text %s in %.*s.",
				    out->unsure ? "may not be" : "is not", STR_ARG(name))
			       .p,
		       arena_printf(scratch, "%sで書かれて%s。",
				    is_other	  ? "指定の言語"
				    : is_japanese ? "日本語"
						  : "英語",
				    out->unsure ? "いない可能性があります" : "いません")
			       .p);
}

const struct check_type check_language_types[] = {
	{.name = "language",
	 .byte_work = PROSE_WORK,
	 .run = run_job_language,
	 .says = {"The whole text is in the language that is asked for.",
		  "全文を指定の言語で書くこと。"},
	 .about = "The text is in the job's language."},
	{"language:response_language", 0, run_language, phrase_language,
	 ARGS({"language", &as_language, "A code of ISO 639-1, or zh-cn or zh-tw.",
	       MEMBER(struct wanted, code), .required = true}),
	 DEFAULTS(struct wanted, .code = NULL), .about = "The text looks like that language."},
	{"change_case:english_capital", 16, run_letters, phrase_letters,
	 DEFAULTS(struct letters, "capital", "大文字", text_is_upper, text_is_lower),
	 .about = "All letters are capitals, and the text looks like English."},
	{"change_case:english_lowercase", 16, run_letters, phrase_letters,
	 DEFAULTS(struct letters, "lower-case", "小文字", text_is_lower, text_is_upper),
	 .about = "All letters are in lower case, and the text looks like English."},
	{0},
};
