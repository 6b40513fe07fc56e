/*
 * core/check/types/language.c - the `language` check: requires the text to be in the job's
 * language.
 *
 * Language detection is unreliable on a few words, so a very short text is skipped and a short
 * one produces only a soft finding.
 */
#include "core/check/text/language.h"
#include "core/check/types.h"

#include "base/core/array.h"
#include "base/text/text.h"

enum { SOFT_LETTERS = 60, HARD_LETTERS = 120 };	     /* minimum for a soft and a hard finding */
enum { VALUE_BYTES_MIN = 4, VALUE_BYTES_MAX = 200 }; /* of a value that may be a name or a title */

/* Whether @guessed matches @wanted. Closely related languages match, as detection confuses them. */
static bool is_language(const char *guessed, struct str wanted)
{
	static const char *const relatives[][5] = {{"no", "nb", "nn", "da"},
						   {"id", "ms"},
						   {"nl", "af"},
						   {"hr", "bs", "sl"},
						   {"cs", "sk"},
						   {"bg", "mk"},
						   {"zh", "zh-cn", "zh-tw", "yue"}};

	for (size_t i = 0; i < ARRAY_LEN(relatives); i++)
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

/* Returns the start of the text with variable values blanked, as names can be in any language. */
static struct str prose_of(struct arena *a, const struct job_spec *spec, struct str text)
{
	text = str_cut(text, LANGUAGE_CHARACTERS_MAX);
	char *prose = memcpy(arena_alloc(a, text.n), text.p, text.n);

	for (int i = 0; i < spec->n_variable; i++) {
		const struct str value = spec->variable[i].value;

		if (value.n < VALUE_BYTES_MIN || value.n > VALUE_BYTES_MAX)
			continue;
		for (int64_t at = 0; (at = str_find(text, value, (size_t)at)) >= 0;
		     at += (int64_t)value.n)
			memset(prose + at, ' ', value.n);
	}
	return (struct str){prose, text.n};
}

struct letter_counts {
	int letters, kana, han, hangul;
};

static struct letter_counts count_letters(struct str text)
{
	struct letter_counts n = {.letters = 0};
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;) {
		if (c < 0x80) {
			n.letters += (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
			continue;
		}
		n.letters += text_is_word(c) && !text_is_digit(c);
		n.kana += c >= (int32_t)U'ぁ' && c <= (int32_t)U'ヺ';
		n.han += c >= (int32_t)U'一' && c <= (int32_t)U'鿿';
		n.hangul += c >= (int32_t)U'가' && c <= (int32_t)U'힣';
	}
	return n;
}

/* East Asian scripts identify the language even among many Latin names. Otherwise returns NULL. */
static const char *language_by_script(struct letter_counts n)
{
	enum { LETTERS_PER_CHARACTER = 4, HAN_PER_KANA = 10 };

	if (LETTERS_PER_CHARACTER * (n.kana + n.han + n.hangul) < n.letters)
		return nullptr;
	if (n.hangul > n.kana + n.han)
		return "ko";
	return HAN_PER_KANA * n.kana > n.han ? "ja" : "zh";
}

static enum message_id skip_language(const void *args, const struct job_spec *spec)
{
	return can_guess(job_spec_language_code(spec)) ? MSG_NONE : MSG_unknown_language;
}

static void run_language(struct arena *scratch, const void *args, const struct job_spec *spec,
			 struct checked *checked, struct check_result *out)
{
	const struct str wanted = job_spec_language_code(spec);
	const int letters = count_letters(checked->text).letters;

	if (letters < SOFT_LETTERS) {
		result_skip(out, MSG_too_short_to_judge);
		return;
	}
	const struct str prose = prose_of(scratch, spec, checked->text);
	const struct letter_counts counts = count_letters(prose);
	if (counts.letters < SOFT_LETTERS / 2) {
		result_skip(out, MSG_too_short_to_judge);
		return;
	}
	const char *guessed = language_by_script(counts);
	if (!guessed)
		guessed = language_of(scratch, prose);
	if (!guessed)
		result_skip(out, MSG_unknown_script);
	if (!guessed || is_language(guessed, wanted))
		return;
	/* For a language that the detector does not support, only a switch to English is
	 * detectable. */
	if (!can_guess(wanted) && strcmp(guessed, "en") != 0)
		return;
	/* If the job specifies no language, its task may still request any. */
	out->unsure = letters < HARD_LETTERS || counts.letters < SOFT_LETTERS ||
		      !spec->language_code.p || !can_guess(wanted);
	result_fail(out, CHECK_MESSAGE(scratch, MSG_wrong_language, {"code", .text = wanted},
				       {"language", .text = job_spec_language_name(spec)},
				       {"detected", .text = str_c(guessed)},
				       {"unsure", .number = out->unsure}));
}

/* Every prompt names the language, with or without this check. */
static struct check_message rule_language(struct arena *a, const void *args,
					  const struct rule_context *context)
{
	return (struct check_message){.id = context->in_full ? MSG_rule_language : MSG_NONE};
}

const struct check_type check_type_language = {
	.name = "language",
	.about = "Requires the text to be in the job's language. Skipped if the text is too "
		 "short or the language cannot be detected.",
	.run = run_language,
	.view = VIEW_VISIBLE,
	.skip_reason = skip_language,
	.rule = rule_language,
};
