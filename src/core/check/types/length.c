/*
 * core/check/types/length.c - the `characters` and `words` checks: minimum and maximum length.
 */
#include "core/check/types.h"

#include "base/locale/locale.h"
#include "base/text/text.h"

#include <stdlib.h>
#include <sys/param.h>

struct unit {
	struct str name;
	int64_t (*count)(struct str);
};

static const struct unit graphemes = {STR("character"), text_graphemes};
static const struct unit words = {STR("word"), text_words};

struct length {
	const struct unit *unit;
	int64_t min, max; /* inclusive; max is INT64_MAX if not set */
};

static void prepare_length(struct field_reader *r, const struct node *spec, void *args)
{
	struct length *length = args;

	if (length->min < 0 && length->max == INT64_MAX)
		field_reject(r, spec, nullptr, "set min, max or both");
	if (length->min > length->max)
		field_reject(r, spec, "min", "must not be greater than max");
	if (length->min < 0)
		length->min = 0;
}

/* Whether the text has letters of a script that puts no spaces between words. */
static bool has_unspaced_letter(struct str text)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (c >= 0x80 && text_is_word(c) && !text_is_spaced(c))
			return true;
	return false;
}

/* A length inside the range, far enough from the violated limit to allow for a model's miscount. */
static int64_t target_length(const struct length *length, bool is_short)
{
	const int64_t half_range = (length->max - length->min) / 2;

	return is_short ? length->min + MIN(half_range, length->min / 4)
			: length->max - MIN(half_range, length->max / 8);
}

/* What the model that repairs a text is asked for. */
struct goal {
	const struct unit *unit;
	int64_t target, change;
};

/* Models cannot count characters, so the target is given in words wherever spaces separate them.
 * Unless most of the text has to go, the change is given too, because otherwise weak models change
 * too much and strong ones too little. */
static struct goal goal_of(const struct length *length, struct str text, int64_t n)
{
	const bool is_short = n < length->min;
	const int64_t n_words =
		length->unit == &graphemes && !has_unspaced_letter(text) ? text_words(text) : 0;
	struct goal goal = {length->unit, .target = target_length(length, is_short)};

	if (n_words > 1) {
		goal = (struct goal){&words, .target = MAX(goal.target * n_words / n, 1)};
		n = n_words;
	}

	const int64_t change = MAX(llabs(goal.target - n), 1);

	if (is_short || change < goal.target / 2)
		goal.change = change;
	return goal;
}

static void run_length(struct arena *a, const void *args, const struct job_spec *spec,
		       struct checked *checked, struct check_result *out)
{
	enum { SENTENCE_WORDS_MIN = 4, SENTENCE_WORDS_MAX = 25 };
	const struct length *length = args;
	const struct str text = text_trim(checked->text);
	const int64_t n = length->unit->count(text);
	const bool is_short = n < length->min;
	const int64_t limit = is_short ? length->min : length->max;

	if (!is_short && n <= length->max)
		return;

	const struct goal goal = goal_of(length, text, n);
	const bool is_one_sentence = goal.unit == &words && goal.change >= SENTENCE_WORDS_MIN &&
				     goal.change <= SENTENCE_WORDS_MAX;

	result_fail(out,
		    CHECK_MESSAGE(a, is_short ? MSG_too_short : MSG_too_long, {"n", .number = n},
				  {"limit", .number = limit}, {"unit", .text = length->unit->name},
				  {"field", .text = out->check->field},
				  {"target", .number = goal.target},
				  {"change", .number = goal.change},
				  {"target_unit", .text = goal.unit->name},
				  {"one_sentence", .number = is_one_sentence}));
	out->needs_data = is_short;
	out->distance = llabs(n - limit) * (length->unit == &words ? WORD_CHARACTERS : 1);
	out->cut_permille = is_short ? 0 : 1000 - 1000 * length->max / n;
}

/* A length in a unit that a model can count. */
struct estimate {
	int64_t n; /* 0 if there is none */
	const char *bound, *unit;
};

/* Models cannot count characters, so this converts them: to sentences in Japanese and Chinese, and
 * otherwise to words. It aims low, because models tend to write too much. */
static struct estimate estimate_of(const struct length *length, const struct job_spec *spec)
{
	enum { PER_ENGLISH_WORD = 6, PER_WORD = 7, PER_KOREAN_WORD = 4, PER_SENTENCE = 35 };
	enum { GENEROUS_CHARACTERS = 1000 }; /* naming so high a limit would invite padding */
	const bool in_sentences =
		spec->language == LANG_JA || locale_match(STR_OF("zh"), spec->locale) > 0;
	const bool has_max = length->max < INT64_MAX, is_narrow = length->max <= 2 * length->min;
	int64_t each = job_spec_has_other_language(spec) ? PER_WORD : PER_ENGLISH_WORD;
	int64_t aim = length->min + length->min / 4;
	const char *bound = "min";

	if (in_sentences)
		each = PER_SENTENCE;
	else if (locale_match(STR_OF("ko"), spec->locale) > 0)
		each = PER_KOREAN_WORD;
	if (is_narrow) {
		aim = length->min + (length->max - length->min) / 3;
		bound = "near";
	} else if (has_max) {
		aim = length->max - length->max / 4;
		bound = "max";
	}

	const int64_t n = (aim + each / 2) / each;

	if (n < 2 || (has_max && !is_narrow && length->max > GENEROUS_CHARACTERS))
		return (struct estimate){0};
	return (struct estimate){n, bound, in_sentences ? "sentence" : "word"};
}

static const char *bound_of(const struct length *length)
{
	if (length->min == length->max)
		return "exact";
	if (length->max == INT64_MAX)
		return "min";
	return length->min == 0 ? "max" : "range";
}

/* A critic that did not know the limit would ask for more than fits. */
static struct check_message rule_length(struct arena *a, const void *args,
					const struct rule_context *context)
{
	const struct length *length = args;
	const bool is_for_writer =
		!context->for_critic && !context->for_repair && !context->in_full;
	struct estimate aim = {0};

	if (length->unit == &graphemes && is_for_writer)
		aim = estimate_of(length, context->spec);
	return CHECK_MESSAGE(a, MSG_rule_length, {"bound", .text = str_c(bound_of(length))},
			     {"min", .number = length->min},
			     {"n", .number = length->max == INT64_MAX ? length->min : length->max},
			     {"unit", .text = length->unit->name}, {"aim", .number = aim.n},
			     {"aim_bound", .text = str_c(aim.bound)},
			     {"aim_unit", .text = str_c(aim.unit)});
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
	.run = run_length,
	.view = VIEW_VISIBLE,
	.rule = rule_length,
};

const struct check_type check_type_words = {
	.name = "words",
	.about = "Limits the length in words. Japanese, Chinese and Thai are split into words "
		 "with a dictionary.",
	.arg = length_rows,
	DEFAULTS(struct length, .unit = &words, .min = -1, .max = INT64_MAX),
	.prepare = prepare_length,
	.run = run_length,
	.view = VIEW_VISIBLE,
	.rule = rule_length,
};
