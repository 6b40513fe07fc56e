/*
 * check/ifeval/keywords.c - the IFEval checks of words that a text must or must not have.
 *
 * Case does not count. As in the reference, a required word is also found inside a longer word,
 * but a forbidden word only on its own.
 */
#include "check/types.h"
#include "count.h"

enum { WORD_WORK = 8 };
enum { DETAIL_BYTES_MAX = 1 << 20 };

struct words {
	const char *says[2]; /* what precedes the list in a prompt, in English and Japanese */
	struct texts word;
};

static void run_existence(struct arena *scratch, const void *args, const struct brief *brief,
			  struct checked *checked, struct check_result *out)
{
	const struct words *words = args;
	struct buf missing = BUF(DETAIL_BYTES_MAX);

	if (!check_afford(checked, words->word.n * (int64_t)checked->text.n, out))
		return;
	struct str text = text_ignore_case(scratch, checked->text);
	for (int i = 0; i < words->word.n; i++) {
		struct str word = text_ignore_case(scratch, words->word.text[i]);
		if (str_find(text, word, 0) < 0)
			quote_term(&missing, words->word.text[i], missing.n ? ", " : "missing: ");
	}
	result_take_detail(scratch, &missing, out);
}

/* Works like \b in a regular expression: exactly one side belongs to a word. */
static bool is_boundary(struct str s, size_t at)
{
	return text_is_word(text_ending_at(s, at)) != text_is_word(text_at(s, at));
}

/* Returns where @word stands between boundaries, or -1. */
static int64_t find_word(struct str text, struct str word)
{
	int64_t found = 0;

	while ((found = str_find(text, word, (size_t)found)) >= 0) {
		size_t at = (size_t)found;
		if (is_boundary(text, at) && is_boundary(text, at + word.n))
			break;
		do
			(void)text_next(text, &at);
		while (at < text.n && !is_boundary(text, at));
		found = (int64_t)at;
	}
	return found;
}

static void run_forbidden_words(struct arena *scratch, const void *args, const struct brief *brief,
				struct checked *checked, struct check_result *out)
{
	const struct words *words = args;
	struct buf found = BUF(DETAIL_BYTES_MAX);

	if (!check_afford(checked, WORD_WORK * words->word.n * (int64_t)checked->text.n, out))
		return;
	struct str text = text_ignore_case(scratch, checked->text);
	for (int i = 0; i < words->word.n; i++) {
		struct str word = text_ignore_case(scratch, words->word.text[i]);
		int64_t at = find_word(text, word);
		if (at < 0)
			continue;
		if (found.n == 0)
			count_locate(checked->text, text, (size_t)at, word.n, &out->at, &out->n);
		quote_term(&found, words->word.text[i], found.n ? ", " : "found: ");
	}
	result_take_detail(scratch, &found, out);
}

static void phrase_words(const void *args, const struct brief *brief, bool japanese,
			 struct buf *out)
{
	const struct words *words = args;

	buf_puts(out, words->says[japanese]);
	quote_list(out, &words->word, japanese);
	buf_puts(out, japanese ? "。" : ".");
}

#define WORDS(key) ARGS({key, &as_text, "The words.", TEXTS(struct words, word), .required = true})

const struct check_type check_keywords_types[] = {
	{"keywords:existence", 8, run_existence, phrase_words, WORDS("keywords"),
	 DEFAULTS(struct words,
		  .says = {"Must contain the keywords: ", "次の語をすべて含めること: "}),
	 .about = "Each word is found, in any case, also inside other words."},
	{"keywords:forbidden_words", 8, run_forbidden_words, phrase_words, WORDS("forbidden_words"),
	 DEFAULTS(struct words,
		  .says = {"Must not contain the words: ", "次の単語を使わないこと: "}),
	 .about = "None of the words stands as a word of its own."},
	{0},
};
