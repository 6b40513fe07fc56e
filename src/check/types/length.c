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

static enum status settle_length(struct arena *a, const struct json *spec, void *args,
				 struct err *err)
{
	const struct length *length = args;

	if (!json_get(spec, "min") && !json_get(spec, "max"))
		return err_set(err, ST_INVALID, "needs \"min\", \"max\" or both");
	if (length->min > length->max)
		return err_set(err, ST_INVALID, "\"min\" must not be over \"max\"");
	return ST_OK;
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

#define LENGTH(name, counted)                                                                      \
	name, 24, run_length, phrase_length,                                                       \
		ARGS({ARG("min", arg_int, struct length, min), .max = COUNT_MAX},                  \
		     {ARG("max", arg_int, struct length, max), .max = COUNT_MAX}),                 \
		DEFAULTS(struct length, .unit = &counted, .max = INT64_MAX),                       \
		.settle = settle_length

const struct check_type check_length_types[] = {
	{LENGTH("graphemes", graphemes)},
	{LENGTH("words", words)},
	{0},
};
