#include "check/parts.h"

#include "base/decimal.h"
#include "base/text.h"

#include <ctype.h>

enum { BOUND_BYTES_MAX = 40 };

struct bound {
	struct str text; /* absent: there is none */
	struct decimal value;
};

struct range {
	struct described pattern;
	struct bound min, max;
};

static bool is_digit(struct str s, size_t at)
{
	return at < s.n && s.p[at] >= '0' && s.p[at] <= '9';
}

static size_t digits_end(struct str s, size_t at)
{
	while (is_digit(s, at))
		at++;
	return at;
}

/* Behind the whole part that begins at @at: digits, or 1 to 3 of them and groups of three behind commas. */
static size_t whole_end(struct str s, size_t at)
{
	size_t end = digits_end(s, at);

	if (end - at > 3)
		return end;
	while (end < s.n && s.p[end] == ',' && digits_end(s, end + 1) - end == 4)
		end += 4;
	return end;
}

/* Of the number that begins at @at: a hyphen before it is one unless it joins it to a word. */
static bool is_negative(struct str s, size_t at)
{
	return at > 0 && s.p[at - 1] == '-' && (at == 1 || !isalnum((unsigned char)s.p[at - 2]));
}

/* One byte a code point: ASCII as it is and in full width, the minus sign, a space for all else. */
static struct str ascii_of(struct arena *a, struct str s)
{
	char *ascii = arena_alloc(a, s.n);
	size_t n = 0, at = 0;
	int32_t c;

	while ((c = text_next(s, &at)) >= 0) {
		if (c >= 0xFF01 && c <= 0xFF5E)
			c -= 0xFF01 - '!';
		else if (c == 0x2212)
			c = '-';
		ascii[n++] = c < 0x80 ? (char)c : ' ';
	}
	return (struct str){ascii, n};
}

/* The only number in @text; false: there is none, or more, or digits that are no decimal as check/check.h says. */
static bool read_decimal(struct arena *a, struct str text, struct decimal *out)
{
	struct str s = ascii_of(a, text);
	size_t at = 0;

	while (at < s.n && !is_digit(s, at))
		at++;
	size_t end = whole_end(s, at), fraction_end = end;
	if (end < s.n && s.p[end] == '.')
		fraction_end = digits_end(s, end + 1);
	if (end == at || (at > 0 && (s.p[at - 1] == '.' || s.p[at - 1] == ',')))
		return false;
	for (size_t i = fraction_end; i < s.n; i++) {
		if (is_digit(s, i))
			return false;
	}
	struct buf number = BUF(s.n + 2);
	buf_puts(&number, is_negative(s, at) ? "-" : "");
	for (size_t i = at; i < fraction_end; i++) {
		if (s.p[i] != ',')
			buf_putc(&number, s.p[i]);
	}
	return decimal_read(arena_take(a, &number), out);
}

/* A bound is an integer, or a string that is nothing but a decimal; canonical JSON has no other numbers. */
static enum status read_bound(struct arena *a, const struct check_arg *arg,
			      const struct json *value, void *field, struct err *err)
{
	struct bound *bound = field;
	struct str text = {NULL, 0};

	if (json_kind(value) == JSON_INT)
		text = arena_printf(a, "%lld", (long long)json_int(value));
	else if (json_kind(value) == JSON_STRING)
		text = arena_str(a, json_str(value));
	bound->text = text;
	if (!text.p || text.n > BOUND_BYTES_MAX || !str_only(text, "0123456789.-") ||
	    !read_decimal(a, text, &bound->value) || str_find(text, STR_OF("-"), 1) >= 0 ||
	    !is_digit(text, text.n - 1))
		return arg_refuse(arg, err,
				  "must be an integer, or a decimal as a string: \"0.5\"");
	return ST_OK;
}

static enum status settle_range(struct arena *a, const struct json *spec, void *args,
				struct err *err)
{
	const struct range *range = args;

	if (range->pattern.regex.n_group != 1)
		return err_set(err, ST_INVALID,
			       "key \"pattern\": must have one (group), around the number; others "
			       "are written (?:so)");
	if (!range->min.text.p && !range->max.text.p)
		return err_set(err, ST_INVALID, "needs \"min\", \"max\" or both");
	if (range->min.text.p && range->max.text.p &&
	    decimal_cmp(&range->min.value, &range->max.value) > 0)
		return err_set(err, ST_INVALID, "\"min\" must not be over \"max\"");
	return ST_OK;
}

/* What is wrong with a captured text; absent: nothing is. */
static struct str fault_of(struct arena *scratch, const struct range *range, struct str captured)
{
	struct decimal value;

	if (!read_decimal(scratch, captured, &value))
		return arena_printf(scratch, "\"%.*s\" is no decimal number", STR_ARG(captured));
	if (range->min.text.p && decimal_cmp(&value, &range->min.value) < 0)
		return arena_printf(scratch, "%.*s, at least %.*s wanted", STR_ARG(captured),
				    STR_ARG(range->min.text));
	if (range->max.text.p && decimal_cmp(&value, &range->max.value) > 0)
		return arena_printf(scratch, "%.*s, at most %.*s wanted", STR_ARG(captured),
				    STR_ARG(range->max.text));
	return (struct str){0};
}

static void judge(struct arena *scratch, const struct range *range, struct str text,
		  const struct span match[2], struct check_result *out)
{
	const bool took_part = match[1].at >= 0;
	struct str captured =
		took_part ? str_sub(text, (size_t)match[1].at, (size_t)match[1].n) : STR_OF("");

	out->detail = fault_of(scratch, range, captured);
	out->ok = !out->detail.p;
	if (out->ok)
		return;
	if (range->pattern.describe.p)
		out->detail = arena_printf(scratch, "%.*s: %.*s", STR_ARG(range->pattern.describe),
					   STR_ARG(out->detail));
	out->at = match[took_part].at;
	out->n = match[took_part].n;
}

static void run_number(struct arena *scratch, const void *args, const struct brief *brief,
		       struct checked *checked, struct check_result *out)
{
	const struct range *range = args;
	enum regex_result result = REGEX_NOT_FOUND;
	struct span match[2];
	size_t from = 0;
	int n_found = 0;

	while (out->ok && from <= checked->text.n &&
	       (result = pattern_find(scratch, &range->pattern, checked, from, match, out)) ==
		       REGEX_FOUND) {
		n_found++;
		judge(scratch, range, checked->text, match, out);
		from = (size_t)(match[0].at + match[0].n);
		if (match[0].n == 0 && text_next(checked->text, &from) < 0)
			break;
	}
	if (result == REGEX_NOT_FOUND && n_found == 0)
		pattern_fail(scratch, &range->pattern, "is not found", out);
}

static void phrase_number(const void *args, const struct brief *brief, bool japanese,
			  struct buf *out)
{
	const struct range *range = args;
	struct str min = range->min.text, max = range->max.text;

	if (range->pattern.describe.p)
		buf_printf(out, "%.*s (", STR_ARG(range->pattern.describe));
	else if (japanese)
		buf_printf(out, "正規表現 /%.*s/ で取り出す数値の範囲 (",
			   STR_ARG(range->pattern.regex.pattern));
	else
		buf_printf(out, "The number that the pattern /%.*s/ captures must be in range (",
			   STR_ARG(range->pattern.regex.pattern));
	if (min.p)
		buf_printf(out, japanese ? "%.*s以上" : "at least %.*s", STR_ARG(min));
	if (min.p && max.p)
		buf_puts(out, japanese ? "、" : ", ");
	if (max.p)
		buf_printf(out, japanese ? "%.*s以下" : "at most %.*s", STR_ARG(max));
	buf_puts(out, japanese ? ")。" : ").");
}

const struct check_type check_value_types[] = {
	{"number", 0, run_number, phrase_number,
	 ARGS(PATTERN(struct range, pattern), {ARG("min", read_bound, struct range, min)},
	      {ARG("max", read_bound, struct range, max)}),
	 DEFAULTS(struct range, .min = {.text = {NULL, 0}}), .settle = settle_range,
	 .fault = {"A number is missing or out of range", "数値がないか、範囲外です"}},
	{0},
};
