/*
 * check/types/glyphs.c - the `glyphs` check: rejects characters that are foreign to the output
 * language, such as Simplified Chinese in a Japanese email.
 *
 * Characters in `allow` or in the job's variables always pass, because a customer may be named 𠮷田.
 * For languages other than English and Japanese, the check detects only corrupt characters and
 * stray East Asian ones, so it can fail but is otherwise skipped.
 */
#include "check/types.h"

#include "base/array.h"
#include "base/text.h"

#include "glyphs.data"

#include <stdlib.h>

enum { BYTE_WORK = 24, NAMED_MAX = 10, ALLOW_BYTES_MAX = 4096 };

/* glyphs.data has the kanji of JIS X 0208, JIS X 0213 and CP932, because ICU has no converter for
 * JIS X 0213. The main Han block is stored as a bitmap, and the rest as a sorted list. */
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
	return text_is_among(c, "々〇〻") ||
	       bsearch(&c, han_others, ARRAY_LEN(han_others), sizeof(han_others[0]), by_number);
}

static bool is_corrupt(int32_t c)
{
	return text_is_control(c) || text_is_private_use(c) || c == U'\uFFFD';
}

static bool is_foreign(int32_t c, const struct job_spec *spec)
{
	static const char *const of_east_asia[] = {"ko", "yue", "zh", NULL};

	if ((c >= ' ' && c <= '~') || c == '\t' || c == '\n' || c == '\r')
		return false;
	const enum script script = text_script(c);

	if (script & (SCRIPT_COMMON | SCRIPT_OTHER) && is_corrupt(c))
		return true;
	/* These are the characters that models mix into other languages. */
	if (job_spec_has_other_language(spec))
		return script & (SCRIPT_HAN | SCRIPT_KANA | SCRIPT_HANGUL | SCRIPT_CJK_COMMON) &&
		       str_among(spec->language_code, of_east_asia) < 0;
	if (spec->language == LANG_JA)
		return script == SCRIPT_HAN ? !is_japanese_han(c)
					    : script & (SCRIPT_HANGUL | SCRIPT_OTHER);
	return script == SCRIPT_LATIN ? text_is_wide(c) : script != SCRIPT_COMMON;
}

struct glyphs {
	struct str allow;
};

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
		if (!is_foreign(c, spec))
			continue;
		if (!allowed)
			allowed = allowed_of(scratch, glyphs, spec);
		if (has_bit(allowed, c) || n++ >= NAMED_MAX)
			continue;
		if (n == 1) {
			buf_printf(&detail,
				   "foreign to %.*s: ", STR_ARG(job_spec_language_name(spec)));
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

static const char *skip_glyphs(const void *args, const struct job_spec *spec)
{
	return job_spec_has_other_language(spec) ? "English and Japanese only" : NULL;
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
	const int language = job_spec_has_other_language(spec) ? N_LANGUAGES : spec->language;

	buf_puts(out, sentences[language][japanese_prompt]);
}

/* For an English job, naming the language says it all. */
static void rule_glyphs(const void *args, const struct rule_context *context, struct buf *out)
{
	if (!context->for_critic && context->spec->language == LANG_JA)
		phrase_glyphs(args, context->spec, true, out);
}

static const struct field_row glyphs_rows[] = {
	{"allow", &as_text, "Additional characters to allow.", MEMBER(struct glyphs, allow),
	 .max = ALLOW_BYTES_MAX},
	{0},
};

const struct check_type check_type_glyphs = {
	.name = "glyphs",
	.about = "Rejects characters that are foreign to the language. Latin letters, digits, "
		 "punctuation, symbols, emoji and characters in the job's variables are always "
		 "allowed. In languages other than en and ja it is skipped, unless it finds "
		 "corrupt characters or stray East Asian ones.",
	.arg = glyphs_rows,
	DEFAULTS(struct glyphs, .allow = {0}),
	.run = run_glyphs,
	.skip_reason = skip_glyphs,
	.phrase = phrase_glyphs,
	.rule = rule_glyphs,
	.remedy = {"Replace the foreign characters.", "使えない文字を置き換えてください。"},
	.failure_message = {"These characters are foreign to the language",
			    "この言語では使わない文字があります"},
};
