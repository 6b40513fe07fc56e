#include "check/parts.h"

#include "base/text.h"

struct unit {
	const char *one, *many, *japanese;
	int64_t (*count)(struct str);
};

static const struct unit graphemes = {"character", "characters", "文字", text_graphemes};
static const struct unit words = {"word", "words", "語", text_words};

struct length {
	const struct unit *unit;
	int64_t min, max; /* both included; max INT64_MAX = none is set */
};

static void settle_length(struct field_reader *r, const struct node *spec, void *args)
{
	struct length *length = args;

	if (length->min < 0 && length->max == INT64_MAX)
		field_refuse(r, spec, NULL, "give min, max or both");
	if (length->min > length->max)
		field_refuse(r, spec, "min", "it is over max; lower it");
	if (length->min < 0)
		length->min = 0;
}

static void run_length(struct arena *a, const void *args, const struct brief *brief,
		       struct checked *checked, struct check_result *out)
{
	const struct length *length = args;
	const struct unit *unit = length->unit;
	struct buf detail = BUF(100);

	int64_t n = unit->count(text_trim(checked->text));
	out->ok = n >= length->min && n <= length->max;
	if (out->ok)
		return;
	buf_number(&detail, n);
	buf_printf(&detail, " %s, %s ", n == 1 ? unit->one : unit->many,
		   n < length->min ? "at least" : "at most");
	buf_number(&detail, n < length->min ? length->min : length->max);
	buf_puts(&detail, " wanted");
	out->detail = arena_take(a, &detail);

	const bool is_short = n < length->min;
	const long long limit = is_short ? length->min : length->max;
	const struct str english =
		arena_printf(a, "Too %s: %s.", is_short ? "short" : "long", out->detail.p);
	const struct str japanese =
		arena_printf(a, "%lld%sあります。%lld%s%sにしてください。", (long long)n,
			     unit->japanese, limit, unit->japanese, is_short ? "以上" : "以下");
	set_for_reader(out, english.p, japanese.p);
}

static void phrase_length(const void *args, const struct brief *brief, bool japanese,
			  struct buf *out)
{
	enum { EXACTLY, AT_LEAST, AT_MOST, BETWEEN };
	static const char *const before[][2] = {{"Length: exactly ", "長さはちょうど"},
						{"Length: at least ", "長さは"},
						{"Length: at most ", "長さは"},
						{"Length: ", "長さは"}},
				 *const after[] = {"", "以上", "以下", ""};
	const struct length *length = args;
	const int shape = length->min == length->max ? EXACTLY
			  : length->max == INT64_MAX ? AT_LEAST
			  : length->min == 0	     ? AT_MOST
						     : BETWEEN;
	const int64_t last = shape == AT_LEAST ? length->min : length->max;

	buf_puts(out, before[shape][japanese]);
	if (shape == BETWEEN) {
		buf_number(out, length->min);
		buf_puts(out, japanese ? "〜" : " to ");
	}
	buf_number(out, last);
	if (japanese)
		buf_printf(out, "%s%s。", length->unit->japanese, after[shape]);
	else
		buf_printf(out, " %s.", last == 1 ? length->unit->one : length->unit->many);
}

static const struct field_row length_rows[] = {
	{"min", &as_integer, "The least length.", MEMBER(struct length, min), .max = COUNT_MAX},
	{"max", &as_integer, "The greatest length.", MEMBER(struct length, max), .max = COUNT_MAX},
	{0},
};

const struct check_type check_length_types[] = {
	{"graphemes", 24, run_length, phrase_length, .arg = length_rows, .settle = settle_length,
	 DEFAULTS(struct length, .unit = &graphemes, .min = -1, .max = INT64_MAX),
	 .about = "The length is within the bounds. It counts characters as people see them "
		  "(UAX #29), without white space at the ends."},
	{"words", 24, run_length, phrase_length, .arg = length_rows, .settle = settle_length,
	 DEFAULTS(struct length, .unit = &words, .min = -1, .max = INT64_MAX),
	 .about = "The number of words is within the bounds."},
	{0},
};
