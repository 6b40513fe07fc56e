/*
 * batch/files/workbook/number_format.c - splits a format code into tokens, and sums them up for
 * each section. ECMA-376 has the syntax in part 1, 18.8.31.
 */
#include "number_format.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "base/time/duration.h"
#include "base/time/zone.h"
#include "core/check/value.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

enum { SECTIONS_MAX = 4, CODE_BYTES_MAX = 1000, GROUP_DIGITS = 3 };

struct number_format {
	struct format_section number[SECTIONS_MAX], text;
	int n_number;
};

/* ---- tokens ---- */

struct token {
	enum {
		LITERAL,   /* quoted or escaped text, or the sign in [$€-407] */
		BRACKET,   /* a color, a condition, or the unit of a duration */
		PADDING,   /* _x leaves the width of x, and *x repeats it */
		VALUE,	   /* General or @ */
		MERIDIEM,  /* AM/PM */
		CHARACTER, /* any other, which may have a meaning */
	} kind;
	struct str text;
};

static bool take_word(struct str *rest, const char *word)
{
	const size_t n = strlen(word);
	const bool is_there = rest->n >= n && strncasecmp(rest->p, word, n) == 0;

	*rest = str_sub(*rest, is_there ? n : 0, rest->n);
	return is_there;
}

static struct str take_character(struct str *rest)
{
	const struct str all = *rest;
	size_t n = 0;

	text_next(all, &n);
	*rest = str_sub(all, n, all.n);
	return str_sub(all, 0, n);
}

static struct str take_until(struct str *rest, const char *end)
{
	struct str text = {0};

	str_part(rest, end, &text);
	return text;
}

static struct token take_token(struct str *rest)
{
	if (take_word(rest, "\""))
		return (struct token){LITERAL, take_until(rest, "\"")};
	if (take_word(rest, "\\"))
		return (struct token){LITERAL, take_character(rest)};
	if (take_word(rest, "[$")) {
		struct str sign_and_locale = take_until(rest, "]");

		return (struct token){LITERAL, take_until(&sign_and_locale, "-")};
	}
	if (take_word(rest, "["))
		return (struct token){BRACKET, take_until(rest, "]")};
	if (take_word(rest, "_") || take_word(rest, "*"))
		return (struct token){PADDING, take_character(rest)};
	if (take_word(rest, "General") || take_word(rest, "@"))
		return (struct token){.kind = VALUE};
	if (take_word(rest, "AM/PM") || take_word(rest, "A/P") || take_word(rest, "上午/下午"))
		return (struct token){.kind = MERIDIEM};
	return (struct token){CHARACTER, take_character(rest)};
}

static bool is_one_of(struct token token, const char *characters)
{
	return token.kind == CHARACTER && str_only(token.text, characters);
}

static bool is_placeholder(struct token token)
{
	return token.kind == VALUE || is_one_of(token, "0#?");
}

/* A run of one letter in a date's code, such as "mmm". */
struct field {
	enum { NO_FIELD, YEAR, MONTH, DAY, WEEKDAY, JAPANESE_WEEKDAY, HOUR, MINUTE, SECOND } kind;
	int width;
};

/* Takes the rest of the run that @token begins. An m is a minute only beside h or s. The
 * letters g and e are an era and its year, and b is a Buddhist year. */
static struct field take_field(struct token token, struct str *rest, struct field before)
{
	enum { NAME_WIDTH = 3 };
	int width = 1;

	if (is_one_of(token, "gG") &&
	    (take_word(rest, "gge") || take_word(rest, "ge") || take_word(rest, "e")))
		token.text = STR_OF("e");
	if (!is_one_of(token, "yYebmMdDaAhHsS") || !token.text.n)
		return (struct field){NO_FIELD, 0};
	const char letter[] = {token.text.p[0], '\0'};

	while (take_word(rest, letter))
		width++;
	const bool is_minute =
		before.kind == HOUR || str_starts(*rest, ":s") || str_starts(*rest, ":S");

	switch (tolower(*letter)) {
	case 'm':
		return (struct field){is_minute && width < NAME_WIDTH ? MINUTE : MONTH, width};
	case 'd':
		return (struct field){width < NAME_WIDTH ? DAY : WEEKDAY, width};
	case 'a':
		return (struct field){width < NAME_WIDTH ? NO_FIELD : JAPANESE_WEEKDAY, width};
	case 'h':
		return (struct field){HOUR, width};
	case 's':
		return (struct field){SECOND, width};
	}
	return (struct field){YEAR, width};
}

/* ---- sections ---- */

static void read_bracket(struct format_section *s, struct str text)
{
	size_t n = 0;

	while (n < text.n && strchr("<=>", text.p[n]))
		n++;
	if (n) {
		s->comparison = str_sub(text, 0, n);
		s->bound = strtod(text.p + n, nullptr);
	}
	s->is_duration |= text.n && str_only(text, "hHmMsS");
}

/* Returns false if it is not a date or a time. */
static bool read_time(struct format_section *s)
{
	struct field last = {NO_FIELD, 0};
	bool has[SECOND + 1] = {false};

	for (struct str rest = s->code; rest.n;) {
		const struct token token = take_token(&rest);
		const struct field field = take_field(token, &rest, last);

		if (token.kind == BRACKET)
			read_bracket(s, token.text);
		/* A 0 may be a fraction of a second, and some libraries end a date with @. */
		if (is_one_of(token, has[SECOND] ? "#?" : "0#?")) {
			*s = (struct format_section){.code = s->code};
			return false;
		}
		has[field.kind] = true;
		last = field.kind ? field : last;
		s->is_12_hour |= token.kind == MERIDIEM;
	}
	s->has_seconds = has[SECOND];
	s->has_time = has[HOUR] || has[SECOND] || s->is_duration;
	s->has_date = has[YEAR] || has[DAY] || has[WEEKDAY] || has[JAPANESE_WEEKDAY] ||
		      (has[MONTH] && !s->has_time);
	s->is_partial_date = s->has_date && !(has[YEAR] && has[MONTH] && has[DAY]);
	return s->has_date || s->has_time;
}

/* In `"$"0.00 "CAD"`, the code says more than the sign. A word that stands alone, such as
 * "Franken", is the amount's unit, whether or not it is known as a currency. */
static struct str currency_in(struct arena *a, struct str words, bool may_be_scale)
{
	struct str word, sign = {0};

	words = text_trim(words);
	if (words.n && !str_has(words, " ") && !may_be_scale)
		return words;
	while (str_part(&words, " ", &word))
		if ((!sign.p || str_only(word, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")) &&
		    value_is_currency(a, word))
			sign = word;
	return sign;
}

static void add_placeholder(struct format_section *s, struct token token, bool is_decimal)
{
	const bool is_zero = is_one_of(token, "0");

	if (is_decimal) {
		s->decimals_max++;
		s->decimals_min = is_zero ? s->decimals_max : s->decimals_min;
	} else {
		s->n_whole++;
		s->whole_min += is_zero || s->whole_min;
	}
}

static void read_number(struct arena *a, struct format_section *s)
{
	struct buf words = BUF(2 * CODE_BYTES_MAX); /* the literal text, without punctuation */
	bool is_decimal = false, follows_digit = false, hides_digits = false;

	for (struct str rest = s->code; rest.n;) {
		struct str after = rest;
		const struct token token = take_token(&after);
		const bool precedes_digit = after.n && strchr("0#?", after.p[0]);

		if (is_placeholder(token))
			add_placeholder(s, token, is_decimal);
		else if (token.kind == BRACKET)
			read_bracket(s, token.text);
		else if (is_one_of(token, ".") && (follows_digit || precedes_digit))
			is_decimal = true;
		else if (is_one_of(token, ",") && follows_digit && precedes_digit)
			s->has_groups = true;
		else if (is_one_of(token, "%"))
			s->is_percent = true;
		else if (follows_digit &&
			 (is_one_of(token, ",/") ||
			  (is_one_of(token, "eE") && after.n && strchr("+-", *after.p))))
			hides_digits = true;
		else if (token.kind != PADDING)
			buf_str(&words, token.text);
		follows_digit = is_placeholder(token);
		if (follows_digit)
			buf_putc(&words, ' ');
		if (str_starts(rest, "[$") && token.text.n)
			s->currency = token.text;
		rest = after;
	}
	s->has_sign = str_has_any(buf_view(&words), "-(");
	s->has_percent_sign = str_has(buf_view(&words), "%");
	for (size_t i = 0; i < words.n; i++)
		words.p[i] = strchr("+-()/", words.p[i]) ? ' ' : words.p[i];
	const struct str written = currency_in(a, arena_take(a, &words), hides_digits);

	s->currency = s->currency.p ? s->currency : written;
	if (hides_digits)
		s->decimals_min = s->decimals_max = s->whole_min = 0;
	if (hides_digits || !s->n_whole || str_is(s->code, "General"))
		s->code = STR_OF("");
}

static struct str built_in_code(int id)
{
	/* The formats from 27 to 36 and from 50 on differ by language. Some are times in Chinese,
	 * and dates in Japanese and Korean, so the value must tell. */
	static const struct {
		int first, last;
		const char *code;
	} formats[] = {
		{1, 1, "0"},	       {2, 2, "0.00"},	       {3, 3, "#,##0"},
		{4, 4, "#,##0.00"},    {5, 6, "#,##0"},	       {7, 8, "#,##0.00"},
		{9, 9, "0%"},	       {10, 10, "0.00%"},      {14, 15, "ymd"},
		{16, 16, "d-mmm"},     {17, 17, "mmm-yy"},     {18, 18, "h AM/PM"},
		{19, 19, "hs AM/PM"},  {20, 20, "h"},	       {21, 21, "hs"},
		{22, 22, "ymd h"},     {27, 31, "ymd"},	       {32, 32, "h"},
		{33, 33, "hs"},	       {34, 34, "[<1]h;ymd"},  {35, 35, "[<1]hs;ymd"},
		{36, 36, "ymd"},       {37, 38, "#,##0"},      {39, 40, "#,##0.00"},
		{41, 42, "#,##0"},     {43, 44, "#,##0.00"},   {45, 45, "hs"},
		{46, 46, "[h]s"},      {47, 47, "hs"},	       {50, 51, "ymd"},
		{52, 52, "[<1]h;ymd"}, {53, 53, "[<1]hs;ymd"}, {54, 54, "ymd"},
		{55, 55, "[<1]h;ymd"}, {56, 56, "[<1]hs;ymd"}, {57, 58, "ymd"},
		{59, 59, "0"},	       {60, 60, "0.00"},       {61, 61, "#,##0"},
		{62, 62, "#,##0.00"},  {67, 67, "0%"},	       {68, 68, "0.00%"},
		{71, 72, "ymd"},       {73, 73, "d-mmm"},      {74, 74, "mmm-yy"},
		{75, 76, "hs"},	       {77, 77, "ymd h"},      {78, 78, "hs"},
		{79, 79, "[h]s"},      {80, 80, "hs"},	       {81, 81, "ymd"},
	};

	for (size_t i = 0; i < ARRAY_LEN(formats); i++)
		if (id >= formats[i].first && id <= formats[i].last)
			return str_c(formats[i].code);
	return STR_OF("General");
}

static struct str take_section(struct str *rest, bool *is_for_text)
{
	const struct str all = *rest;

	*is_for_text = false;
	while (rest->n) {
		const size_t at = all.n - rest->n;

		*is_for_text |= rest->p[0] == '@';
		if (is_one_of(take_token(rest), ";"))
			return str_sub(all, 0, at);
	}
	return all;
}

const struct number_format *number_format_read(struct arena *a, int id, struct str code)
{
	enum { LAST_BUILT_IN = 49 };
	struct number_format *format = arena_array(a, struct number_format, 1);
	struct str rest = code.n ? str_cut(code, CODE_BYTES_MAX) : built_in_code(id);

	while (rest.n && format->n_number < SECTIONS_MAX) {
		bool is_for_text;
		struct format_section section = {.code = take_section(&rest, &is_for_text)};

		if (read_time(&section))
			is_for_text = false;
		else
			read_number(a, &section);
		/* Such a format shows the currency of whoever opens the workbook. */
		if (id <= LAST_BUILT_IN)
			section.currency = str_c(nullptr);
		if (is_for_text)
			format->text = section;
		if (!is_for_text || !format->n_number)
			format->number[format->n_number++] = section;
	}
	format->number[1].is_for_negatives =
		!format->number[0].comparison.n && format->number[1].n_whole;
	return format;
}

static bool applies(const struct format_section *s, struct str number)
{
	char text[64];

	if (!s->comparison.n)
		return true;
	(void)snprintf(text, sizeof(text), "%.*s", STR_ARG(number));
	const double value = strtod(text, nullptr);

	return str_has(s->comparison, value < s->bound ? "<" : value > s->bound ? ">" : "=");
}

/* A section for zero is not used, because it often shows only a dash. */
const struct format_section *number_format_section(const struct number_format *format,
						   struct str number)
{
	static const struct format_section general;

	if (!format)
		return &general;
	if (!number.p)
		return &format->text;
	if (format->number[1].is_for_negatives && str_starts(number, "-"))
		return &format->number[1];
	for (int i = 0; i < format->n_number; i++)
		if (applies(&format->number[i], number))
			return &format->number[i];
	return &general;
}

/* ---- showing a value ---- */

/* Writes the digits of @whole from *at on, up to the last @n_left. */
static void put_digits(struct str whole, size_t *at, size_t n_left, bool with_groups,
		       struct buf *out)
{
	while (*at + n_left < whole.n) {
		buf_putc(out, whole.p[(*at)++]);
		if (with_groups && *at < whole.n && (whole.n - *at) % GROUP_DIGITS == 0)
			buf_putc(out, ',');
	}
}

void number_format_put(const struct format_section *s, struct str whole, struct str rest,
		       bool with_groups, struct buf *out)
{
	bool follows_digit = false;
	int n_left = s->n_whole;
	size_t at = 0;

	if (!s->code.n) {
		buf_str(out, whole);
		buf_str(out, rest);
	}
	for (struct str code = s->code; code.n;) {
		const struct token token = take_token(&code);
		const bool is_separator = follows_digit && is_one_of(token, ".,");

		follows_digit = is_placeholder(token);
		if (follows_digit && rest.p) {
			n_left--;
			put_digits(whole, &at, (size_t)n_left, with_groups && s->has_groups, out);
			if (!n_left)
				buf_str(out, rest);
			rest.p = n_left ? rest.p : nullptr;
		} else if (token.kind == LITERAL ||
			   (token.kind == CHARACTER && !follows_digit && !is_separator)) {
			buf_str(out, token.text);
		}
	}
}

static void put_field(const struct format_section *s, struct field field, int64_t wall_s,
		      struct buf *out)
{
	enum { SHORT_NAME = 3 };
	static const char *const months[] = {"January",	  "February", "March",	  "April",
					     "May",	  "June",     "July",	  "August",
					     "September", "October",  "November", "December"};
	static const char *const weekdays[][2] = {
		{"Monday", "月"}, {"Tuesday", "火"},  {"Wednesday", "水"}, {"Thursday", "木"},
		{"Friday", "金"}, {"Saturday", "土"}, {"Sunday", "日"}};
	const struct civil_time t = civil_of_wall(wall_s);
	const int64_t midnight_s = wall_s - t.hour * HOUR_S - t.minute * MINUTE_S - t.second;
	const char *const *weekday = weekdays[civil_weekday(midnight_s / DAY_S)];
	const int number[] = {[YEAR] = t.year,
			      [MONTH] = t.month,
			      [DAY] = t.day,
			      [HOUR] = s->is_12_hour ? (t.hour + NOON - 1) % NOON + 1 : t.hour,
			      [MINUTE] = t.minute,
			      [SECOND] = t.second};
	const int n_letter = field.width == SHORT_NAME ? SHORT_NAME : INT8_MAX;

	/* Chinese and Korean codes also have "aaa", but name their language, and get English. */
	if (field.kind == JAPANESE_WEEKDAY &&
	    (!str_has(s->code, "[$-") || str_has(s->code, "411]")))
		buf_printf(out, "%s%s", weekday[1], field.width > SHORT_NAME ? "曜日" : "");
	else if (field.kind == WEEKDAY || field.kind == JAPANESE_WEEKDAY)
		buf_printf(out, "%.*s", n_letter, weekday[0]);
	else if (field.kind == MONTH && field.width >= SHORT_NAME)
		buf_printf(out, "%.*s", n_letter, months[t.month - 1]);
	else
		buf_printf(out, field.width > 1 ? "%02d" : "%d", number[field.kind]);
}

void number_format_put_date(const struct format_section *s, int64_t wall_s, struct buf *out)
{
	struct field last = {NO_FIELD, 0};

	for (struct str code = s->code; code.n;) {
		const struct token token = take_token(&code);
		const struct field field = take_field(token, &code, last);

		last = field.kind ? field : last;
		if (field.kind)
			put_field(s, field, wall_s, out);
		else if (token.kind == MERIDIEM)
			buf_puts(out, civil_of_wall(wall_s).hour < NOON ? "AM" : "PM");
		else if (token.kind == LITERAL || token.kind == CHARACTER)
			buf_str(out, token.text);
	}
}
