/*
 * check/types/glyphs.c - the `glyphs` check: rejects characters that are foreign to the output
 * language, such as Simplified Chinese in a Japanese email.
 *
 * Characters in `allow` or in the job's variables always pass, because a customer may be named 𠮷田.
 * For languages other than English and Japanese, the check detects only corrupt characters and
 * stray East Asian ones.
 */
#include "check/types.h"

#include "base/range.h"
#include "base/text.h"

#include "glyphs.data"

#include <stdlib.h>

enum { BYTE_WORK = 6, NAMED_MAX = 10, ALLOW_BYTES_MAX = 4096 };

/* Allowed in every language (Unicode 15, Blocks.txt). */
static const struct range common[] = {
	{'\t', '\n'},	    /* tab and line feed */
	{'\r', '\r'},	    /* carriage return */
	{' ', '~'},	    /* ASCII */
	{0xA0, 0x36F},	    /* Latin, with its accents */
	{0x1AB0, 0x1AFF},   /* more accents */
	{0x1D00, 0x1EFF},   /* phonetic letters, Latin additional */
	{0x2000, 0x2BFF},   /* punctuation, symbols and arrows */
	{0x2C60, 0x2C7F},   /* Latin extended C */
	{0x2E00, 0x2E7F},   /* more punctuation */
	{0xA720, 0xA7FF},   /* Latin Extended-D */
	{0xAB30, 0xAB6F},   /* Latin extended E */
	{0xFB00, 0xFB06},   /* Latin ligatures */
	{0xFE00, 0xFE0F},   /* variation selectors */
	{0xFE20, 0xFE2F},   /* combining half marks */
	{0xFEFF, 0xFEFF},   /* byte order mark */
	{0x1D400, 0x1D7FF}, /* mathematical letters */
	{0x1F000, 0x1F1FF}, /* game pieces, enclosed letters, flags */
	{0x1F300, 0x1FAFF}, /* emoji */
	{0xE0020, 0xE007F}, /* tag characters, used in flags */
};

/* Japanese also has these, and the Han of JIS X 0208, JIS X 0213 and CP932 (glyphs.data). */
static const struct range japanese[] = {
	{0x391, 0x3C9},	    /* Greek */
	{0x401, 0x451},	    /* Cyrillic */
	{0x3000, 0x303F},   /* punctuation */
	{0x3041, 0x30FF},   /* kana */
	{0x3190, 0x319F},   /* kanbun */
	{0x31F0, 0x31FF},   /* small katakana */
	{0x3220, 0x325F},   /* enclosed Han and numbers */
	{0x3280, 0x33FF},   /* enclosed and squared words */
	{0xFE30, 0xFE4F},   /* vertical forms */
	{0xFF01, 0xFF9F},   /* full and half width */
	{0xFFE0, 0xFFE6},   /* currency signs in full width */
	{0x1B000, 0x1B16F}, /* historic kana */
	{0x1F200, 0x1F2FF}, /* squared Han and kana */
	{0xE0100, 0xE01EF}, /* variation selectors of Han */
};

/* The main Han block is stored as a bitmap, and the remaining Han characters as a sorted list. */
enum { HAN_FIRST = 0x4E00, HAN_LAST = 0x9FFF };
enum { CODE_POINTS = 0x110000, WORD_BITS = 64 };

static bool has_bit(const uint64_t *bits, int32_t i)
{
	return bits[i / WORD_BITS] >> (i % WORD_BITS) & 1;
}

static int by_number(const void *x, const void *y)
{
	int32_t a = *(const int32_t *)x, b = *(const int32_t *)y;

	return (a > b) - (a < b);
}

static bool is_japanese_han(int32_t c)
{
	if (c >= HAN_FIRST && c <= HAN_LAST)
		return has_bit(han_block, c - HAN_FIRST);
	return bsearch(&c, han_others, sizeof(han_others) / sizeof(han_others[0]),
		       sizeof(han_others[0]), by_number);
}

/* Control characters, private use areas, and the replacement character. */
static const struct range broken[] = {
	{0, 0x1F}, {0x7F, 0x9F}, {0xE000, 0xF8FF}, {0xFFFD, 0xFFFF}, {0xF0000, 0x10FFFF}};
/* Han, kana and Hangul: the letters that models mix into other languages. */
static const struct range east_asian[] = {{0x3000, 0x9FFF}, {0xAC00, 0xD7AF}, {0x20000, 0x323AF}};

enum { OTHER_LANGUAGE = N_LANGUAGES };

static bool is_foreign_to_other(int32_t c, struct str code)
{
	static const char *const of_east_asia[] = {"ko", "yue", "zh", NULL};

	if (IS_IN(c, east_asian))
		return str_among(code, of_east_asia) < 0;
	return IS_IN(c, broken) && !IS_IN(c, common);
}

static bool is_foreign(int32_t c, int language, const struct job_spec *spec)
{
	if (c >= ' ' && c <= '~')
		return false;
	if (language == OTHER_LANGUAGE)
		return is_foreign_to_other(c, spec->language_code);
	if (language == LANG_JA && (IS_IN(c, japanese) || is_japanese_han(c)))
		return false;
	return !IS_IN(c, common);
}

struct glyphs {
	int language; /* an enum language, or N_LANGUAGES to use the job's */
	struct str allow;
};

/* Returns an enum language, or OTHER_LANGUAGE. */
static int language_of(const struct glyphs *glyphs, const struct job_spec *spec)
{
	if (glyphs->language != N_LANGUAGES)
		return glyphs->language;
	return job_spec_has_other_language(spec) ? OTHER_LANGUAGE : (int)spec->language;
}

static void set_bits(uint64_t *bits, struct str characters)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(characters, &at)) >= 0;)
		bits[c / WORD_BITS] |= UINT64_C(1) << c % WORD_BITS;
}

/* Returns a bitmap of the code points that are allowed even if they are foreign. */
static const uint64_t *allowed_of(struct arena *scratch, const struct glyphs *glyphs,
				  const struct job_spec *spec)
{
	uint64_t *allowed = arena_array(scratch, uint64_t, CODE_POINTS / WORD_BITS);

	set_bits(allowed, glyphs->allow);
	for (int i = 0; i < spec->n_variable; i++)
		set_bits(allowed, spec->variable[i].value);
	return allowed;
}

static void run_glyphs(struct arena *scratch, const void *args, const struct job_spec *spec,
		       struct checked *checked, struct check_result *out)
{
	const struct glyphs *glyphs = args;
	const int language = language_of(glyphs, spec);
	const struct str names[] = {STR("English"), STR("Japanese"), spec->language_name};
	struct str text = checked->text;
	struct buf detail = BUF(4 * CHECK_DETAIL_BYTES_MAX);
	struct position position = POSITION_START;
	const uint64_t *allowed = NULL; /* built on demand: it is large and rarely needed */
	size_t n_bytes = glyphs->allow.n;
	int32_t c;
	int n = 0;

	for (int i = 0; i < spec->n_variable; i++)
		n_bytes += spec->variable[i].value.n;
	if (!check_charge(checked, BYTE_WORK * (int64_t)(text.n + n_bytes), out))
		return;
	for (size_t at = 0, from = 0; (c = text_next(text, &at)) >= 0; from = at) {
		if (!is_foreign(c, language, spec))
			continue;
		if (!allowed)
			allowed = allowed_of(scratch, glyphs, spec);
		if (has_bit(allowed, c) || n++ >= NAMED_MAX)
			continue;
		if (n == 1) {
			buf_printf(&detail, "foreign to %.*s: ", STR_ARG(names[language]));
			result_set_span(out, (struct span){(int64_t)from, (int64_t)(at - from)});
		}
		position_advance(&position, text, from);
		quote_term(&detail, str_sub(text, from, at - from), n == 1 ? "" : ", ");
		buf_printf(&detail, " (U+%04X) in line %lld, character %lld", (unsigned)c,
			   (long long)position.line, (long long)position.character);
	}
	if (n > NAMED_MAX)
		buf_printf(&detail, ", and %d more", n - NAMED_MAX);
	result_take_detail(scratch, &detail, out);
}

static void phrase_glyphs(const void *args, const struct job_spec *spec, bool japanese_prompt,
			  struct buf *out)
{
	static const char *const sentences[][2] = {
		{"Use only Latin letters, and no Chinese or Japanese punctuation.",
		 "ラテン文字以外の文字や全角の約物を使わないこと。"},
		{"Use only characters that are used in Japanese, with no Simplified Chinese or "
		 "other foreign characters.",
		 "日本語で使わない文字(簡体字やハングルなど)を使わないこと。"},
		{"Use only characters that are used in the language of the text.",
		 "その言語で使わない文字を使わないこと。"},
	};

	buf_puts(out, sentences[language_of(args, spec)][japanese_prompt]);
}

static const char *const languages[] = {"en", "ja", NULL};

static const struct field_row glyphs_rows[] = {
	{"language", &as_choice, "The expected language. Defaults to the job's language.",
	 MEMBER(struct glyphs, language), .choices = languages},
	{"allow", &as_text, "Additional characters to allow.", MEMBER(struct glyphs, allow),
	 .max = ALLOW_BYTES_MAX},
	{0},
};

const struct check_type check_glyphs_types[] = {
	{"glyphs", 0, run_glyphs, phrase_glyphs, .arg = glyphs_rows,
	 DEFAULTS(struct glyphs, .language = N_LANGUAGES),
	 .failure_message = {"These characters are foreign to the language",
			     "この言語では使わない文字があります"},
	 .about = "Rejects characters that are foreign to the language. Latin letters, digits, "
		  "punctuation, symbols, emoji and characters in the job's variables are always "
		  "allowed. For languages other than en and ja, only corrupt characters and "
		  "stray East Asian characters are detected."},
	{0},
};
