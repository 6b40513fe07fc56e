/*
 * check/types/length.c - the `characters` and `words` checks: minimum and maximum length.
 */
#include "check/types.h"

#include "base/locale.h"
#include "base/text.h"

#include <stdlib.h>
#include <sys/param.h>

enum { BYTE_WORK = 32, DICTIONARY_WORK = 350 /* per letter */, DETAIL_BYTES_MAX = 100 };

struct unit {
	const char *one, *many, *japanese;
	int64_t (*count)(struct str);
};

static const struct unit graphemes = {"character", "characters", "文字", text_graphemes};
static const struct unit words = {"word", "words", "語", text_words};

struct length {
	const struct unit *unit;
	int64_t min, max; /* inclusive; max is INT64_MAX if not set */
};

static void prepare_length(struct field_reader *r, const struct node *spec, void *args)
{
	struct length *length = args;

	if (length->min < 0 && length->max == INT64_MAX)
		field_reject(r, spec, NULL, "set min, max or both");
	if (length->min > length->max)
		field_reject(r, spec, "min", "must not be greater than max");
	if (length->min < 0)
		length->min = 0;
}

/* The extra work for scripts that put no spaces between words. */
static int64_t dictionary_work(struct str text)
{
	int64_t n = 0;
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		n += c >= 0x80 && text_is_word(c) && !text_is_spaced(c);
	return DICTIONARY_WORK * n;
}

/* A length inside the range, far enough from the violated limit to allow for a model's miscount. */
static int64_t target_length(const struct length *length, bool is_short)
{
	const int64_t half_range = (length->max - length->min) / 2;

	return is_short ? length->min + MIN(half_range, length->min / 4)
			: length->max - MIN(half_range, length->max / 8);
}

static void put_change(struct buf *out, bool is_short, long long n, const struct unit *unit,
		       bool japanese)
{
	enum { SENTENCE_WORDS_MIN = 4, SENTENCE_WORDS_MAX = 25 };

	if (japanese)
		buf_printf(out, "%lld%sほど%s、ほかは残してください。", n, unit->japanese,
			   is_short ? "書き足し" : "削り");
	else if (is_short && unit == &words && n >= SENTENCE_WORDS_MIN && n <= SENTENCE_WORDS_MAX)
		buf_printf(out, " Write one more sentence of about %lld words.", n);
	else
		buf_printf(out, " %s about %lld %s, and keep the rest.",
			   is_short ? "Add" : "Remove", n, n == 1 ? unit->one : unit->many);
}

/* Models cannot count characters, so the target is given in words wherever spaces separate them.
 * Unless most of the text has to go, the difference is given too, because otherwise weak models
 * change too much and strong ones too little. */
static void instruct(struct arena *a, const struct length *length, const struct job_spec *spec,
		     struct str text, int64_t n, struct check_result *out)
{
	enum { INSTRUCTION_BYTES_MAX = 300 };
	const bool is_short = n < length->min, japanese = spec->language == LANG_JA;
	const char *field = out->check->field.p;
	const struct unit *unit = length->unit;
	long long target = target_length(length, is_short);
	struct buf said = BUF(INSTRUCTION_BYTES_MAX);

	out->needs_data = is_short;
	out->distance = (is_short ? length->min - n : n - length->max) *
			(unit == &words ? WORD_CHARACTERS : 1);

	const int64_t n_words = unit == &graphemes && !dictionary_work(text) ? text_words(text) : 0;

	if (n_words > 1) {
		target = MAX(target * n_words / n, 1);
		n = n_words;
		unit = &words;
	}

	const long long change = MAX(llabs(target - n), 1);

	if (japanese)
		buf_printf(&said, "%sを%lld%s程度に%sください。", field ? field : "文章", target,
			   unit->japanese, is_short ? "増やして" : "縮めて");
	else
		buf_printf(&said, "%s the %s to about %lld %s.", is_short ? "Lengthen" : "Shorten",
			   field ? field : "text", target, target == 1 ? unit->one : unit->many);
	if (is_short || change < target / 2)
		put_change(&said, is_short, change, unit, japanese);
	out->instruction = arena_take(a, &said);
}

static void run_length(struct arena *a, const void *args, const struct job_spec *spec,
		       struct checked *checked, struct check_result *out)
{
	const struct length *length = args;
	const struct unit *unit = length->unit;
	struct buf detail = BUF(DETAIL_BYTES_MAX);

	if (unit == &words && !check_charge(checked, dictionary_work(checked->text), out))
		return;
	const int64_t n = unit->count(text_trim(checked->text));
	const bool is_short = n < length->min;
	const long long limit = is_short ? length->min : length->max;

	if (!is_short && n <= length->max)
		return;
	if (!is_short)
		out->cut_permille = 1000 - 1000 * length->max / n;
	buf_number(&detail, n);
	buf_printf(&detail, " %s, %s ", n == 1 ? unit->one : unit->many,
		   is_short ? "at least" : "at most");
	buf_number(&detail, limit);
	buf_puts(&detail, " wanted");
	result_take_detail(a, &detail, out);

	const struct str english =
		arena_printf(a, "Too %s: %s.", is_short ? "short" : "long", out->detail.p);
	const struct str japanese =
		arena_printf(a, "%lld%sあります。%lld%s%sにしてください。", (long long)n,
			     unit->japanese, limit, unit->japanese, is_short ? "以上" : "以下");
	result_for_reader(out, english.p, japanese.p);
	instruct(a, length, spec, text_trim(checked->text), n, out);
}

static void phrase_length(const void *args, const struct job_spec *spec, bool japanese,
			  struct buf *out)
{
	const struct length *length = args;
	const char *english_before = "", *japanese_before = "", *japanese_after = "";
	int64_t last = length->max;
	bool is_range = false;

	if (length->min == length->max) {
		english_before = "exactly ";
		japanese_before = "ちょうど";
	} else if (length->max == INT64_MAX) {
		english_before = "at least ";
		japanese_after = "以上";
		last = length->min;
	} else if (length->min == 0) {
		english_before = "at most ";
		japanese_after = "以下";
	} else {
		is_range = true;
	}

	buf_puts(out, japanese ? "長さは" : "Length: ");
	buf_puts(out, japanese ? japanese_before : english_before);
	if (is_range) {
		buf_number(out, length->min);
		buf_puts(out, japanese ? "〜" : " to ");
	}
	buf_number(out, last);
	if (japanese)
		buf_printf(out, "%s%s。", length->unit->japanese, japanese_after);
	else
		buf_printf(out, " %s.", last == 1 ? length->unit->one : length->unit->many);
}

/* Models cannot count characters, so this adds a measure that they can count: sentences in Japanese
 * and Chinese, and otherwise words. It aims low, because they tend to write too much. */
static void put_estimate(const struct length *length, const struct job_spec *spec, struct buf *out)
{
	enum { PER_ENGLISH_WORD = 6, PER_WORD = 7, PER_KOREAN_WORD = 4, PER_SENTENCE = 35 };
	enum { GENEROUS_CHARACTERS = 1000 }; /* naming so high a limit would invite padding */
	const bool japanese = spec->language == LANG_JA;
	const bool in_sentences = japanese || locale_match(STR_OF("zh"), spec->locale) > 0;
	const bool has_max = length->max < INT64_MAX, is_narrow = length->max <= 2 * length->min;
	int64_t each = job_spec_has_other_language(spec) ? PER_WORD : PER_ENGLISH_WORD;
	int64_t aim = length->min + length->min / 4;
	const char *before = "at least ", *after = "以上";

	if (in_sentences)
		each = PER_SENTENCE;
	else if (locale_match(STR_OF("ko"), spec->locale) > 0)
		each = PER_KOREAN_WORD;
	if (is_narrow) {
		aim = length->min + (length->max - length->min) / 3;
		before = "about ";
		after = "ほど";
	} else if (has_max) {
		aim = length->max - length->max / 4;
		before = "at most ";
		after = "以内";
	}

	const int64_t n = (aim + each / 2) / each;

	if (n < 2 || (has_max && !is_narrow && length->max > GENEROUS_CHARACTERS))
		return;
	if (japanese)
		buf_printf(out, "目安は%lld文%s。", (long long)n, after);
	else
		buf_printf(out, " Aim for %s%lld %s.", before, (long long)n,
			   in_sentences ? "sentences" : "words");
}

/* A critic that did not know the limit would ask for more than fits. */
static void rule_length(const void *args, const struct rule_context *context, struct buf *out)
{
	const struct length *length = args;

	phrase_length(args, context->spec, context->spec->language == LANG_JA, out);
	if (length->unit == &graphemes && !context->for_critic && !context->for_repair)
		put_estimate(length, context->spec, out);
}

static const struct field_row length_rows[] = {
	{"min", &as_integer, "Minimum length.", MEMBER(struct length, min), .max = COUNT_MAX},
	{"max", &as_integer, "Maximum length.", MEMBER(struct length, max), .max = COUNT_MAX},
	{0},
};

const struct check_type check_type_characters = {
	.name = "characters",
	.about = "Limits the length in user-perceived characters (UAX #29), ignoring leading "
		 "and trailing whitespace.",
	.arg = length_rows,
	DEFAULTS(struct length, .unit = &graphemes, .min = -1, .max = INT64_MAX),
	.prepare = prepare_length,
	.byte_work = BYTE_WORK,
	.run = run_length,
	.phrase = phrase_length,
	.rule = rule_length,
};

const struct check_type check_type_words = {
	.name = "words",
	.about = "Limits the length in words. Japanese, Chinese and Thai are split into words "
		 "with a dictionary.",
	.arg = length_rows,
	DEFAULTS(struct length, .unit = &words, .min = -1, .max = INT64_MAX),
	.prepare = prepare_length,
	.byte_work = BYTE_WORK,
	.run = run_length,
	.phrase = phrase_length,
	.rule = rule_length,
};
