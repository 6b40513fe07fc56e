/*
 * core/check/types/glyphs.c - the `glyphs` check: rejects characters that are foreign to the output
 * language, such as Simplified Chinese in a Japanese email.
 *
 * Characters in `allow` or in the job's variables always pass, because a customer may be named 𠮷田.
 * Of the job's other texts, only whole words pass, because a source may have the whole alphabet.
 * For languages other than English and Japanese, the check detects only corrupt characters and
 * stray East Asian ones, so it can fail but is otherwise skipped.
 */
#include "core/check/types.h"

#include "base/core/array.h"
#include "base/text/text.h"

#include "glyphs.data"

#include <stdlib.h>

enum { ALLOW_BYTES_MAX = 4096 };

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
	static const char *const of_east_asia[] = {"ko", "yue", "zh", nullptr};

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

/* Returns the word that has the foreign letter at @at. In a script without spaces, that is the run
 * of foreign characters up to its last letter. */
static struct span word_around(struct str text, size_t at, const struct job_spec *spec)
{
	const bool is_spaced = text_is_spaced(text_at(text, at));
	size_t start = at, end = at;
	int32_t c;

	for (size_t next = at; is_spaced && text_is_spaced(text_before(text, &next));)
		start = next;
	while ((c = text_next(text, &at)) >= 0 &&
	       (is_spaced ? text_is_spaced(c) : is_foreign(c, spec)))
		end = text_is_word(c) ? at : end;
	return span_between((int64_t)start, (int64_t)end);
}

static bool is_in_job(struct checked *checked, const struct job_spec *spec, struct str word)
{
	const struct evidence *evidence = check_evidence(checked, spec);

	if (!limit_allows_search(checked, evidence->search_bytes))
		return false;
	for (const struct evidence_text *t = evidence->first; t; t = t->next)
		if (str_find(t->text, word, 0) >= 0)
			return true;
	return false;
}

static void run_glyphs(struct arena *scratch, const void *args, const struct job_spec *spec,
		       struct checked *checked, struct check_result *out)
{
	const struct str text = checked->text;
	const uint64_t *allowed = nullptr; /* built on demand: it is large and rarely needed */
	struct quotes found = {0};
	int64_t n_more = 0;	/* occurrences after the list is full */
	struct span word = {0}; /* the latest that was looked up */
	bool is_copied = false;
	int32_t c;

	for (size_t at = 0, end = 0; (c = text_next(text, &end)) >= 0; at = end) {
		if (!is_foreign(c, spec))
			continue;
		if (!allowed)
			allowed = allowed_of(scratch, args, spec);
		if (has_bit(allowed, c))
			continue;
		if ((int64_t)at >= span_end(word) && text_is_word(c) &&
		    out->n_span < CHECK_SPANS_MAX) {
			word = word_around(text, at, spec);
			is_copied = is_in_job(checked, spec, span_text(text, word));
		}
		if (is_copied && (int64_t)at < span_end(word))
			continue;
		n_more += found.list.n == CHECK_SPANS_MAX;
		quotes_add_character(scratch, &found, str_sub(text, at, end - at), c);
		result_add_span(scratch, out, span_between((int64_t)at, (int64_t)end));
	}
	if (found.list.n > 0)
		result_fail(out,
			    CHECK_MESSAGE(scratch, MSG_foreign_character,
					  {"characters", .list = &found.list, .kinds = found.kind},
					  {"more", .number = n_more},
					  {"code", .text = job_spec_language_code(spec)},
					  {"language", .text = job_spec_language_name(spec)}));
}

static enum message_id skip_glyphs(const void *args, const struct job_spec *spec)
{
	return job_spec_has_other_language(spec) ? MSG_english_and_japanese_only : MSG_NONE;
}

/* In the prompt of an English job, naming the language says it all. */
static struct check_message rule_glyphs(struct arena *a, const void *args,
					const struct rule_context *context)
{
	const struct job_spec *spec = context->spec;

	if (!context->in_full && (context->for_critic || spec->language != LANG_JA))
		return NO_RULE;
	return CHECK_MESSAGE(a, MSG_rule_glyphs, {"code", .text = job_spec_language_code(spec)},
			     {"language", .text = job_spec_language_name(spec)});
}

static const struct field_row glyphs_rows[] = {
	{"allow", &as_text, "Additional characters to allow.", MEMBER(struct glyphs, allow),
	 .max = ALLOW_BYTES_MAX},
	{0},
};

const struct check_type check_type_glyphs = {
	.name = "glyphs",
	.about = "Rejects characters that are foreign to the language. Latin letters, digits, "
		 "punctuation, symbols, emoji, characters in the job's variables and words in its "
		 "other texts are always allowed. In languages other than en and ja it is skipped, "
		 "unless it finds corrupt characters or stray East Asian ones.",
	.arg = glyphs_rows,
	DEFAULTS(struct glyphs, .allow = {0}),
	.run = run_glyphs,
	.skip_reason = skip_glyphs,
	.rule = rule_glyphs,
};
