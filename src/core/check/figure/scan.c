/*
 * core/check/figure/scan.c - walks through a text, and chooses among the ways to read each figure.
 */
#include "scan.h"

#include "core/check/citations.h"

#include "base/number/rational.h"
#include "base/text/text.h"

enum { RANGE_WORD_BYTES_MAX = 6, CITATION_DIGITS_MAX = 3, CITATIONS_MAX = 6 };
enum { LONG_INTEGER_DIGITS = 4, UNIT_LETTERS_MAX = 8 };

struct scanner scanner_of(struct arena *a, const struct vocabulary *vocabulary, struct str text)
{
	struct scanner s = {.arena = a, .vocabulary = vocabulary, .text = text};

	s.plain = locale_plain(a, text, &s.origin);
	return s;
}

void scanner_hide(struct scanner *s, struct span span)
{
	char *plain = (char *)s->plain.p; /* the scanner's own copy */
	size_t low = 0, high = s->plain.n;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (s->origin[middle] < span.at)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < s->plain.n && s->origin[low] < span_end(span); low++)
		plain[low] = '@';
}

struct str scanned_value(const struct scanner *s, const struct scanned *f)
{
	struct arena *a = s->arena;
	const struct vocabulary *v = s->vocabulary;
	const struct interpretation *r = &f->interpretation[0];
	const struct day d = r->date;

	switch (r->kind) {
	case INTERPRETATION_NUMBER:
		if (!interpretation_is_small(r) || !r->unit.n)
			break;
		return arena_printf(a, "%.*s %.*s", STR_ARG(r->value), STR_ARG(r->unit));
	case INTERPRETATION_PERCENT:
		return arena_printf(a, "%.*s%%", STR_ARG(r->value));
	case INTERPRETATION_MONEY:
		return arena_printf(a, "%.*s %.3s", STR_ARG(r->value),
				    !r->currencies.n || str_has(r->currencies, v->currency)
					    ? v->currency
					    : r->currencies.p);
	case INTERPRETATION_DATE:
		return arena_printf(a, "%04d-%02d-%02d", d.year, d.month, d.day);
	case INTERPRETATION_TIME:
		if (r->has_offset)
			return arena_printf(a, "%02d:%02d %+d", r->minute / 60, r->minute % 60,
					    r->offset_minutes);
		return str_trim(arena_printf(a, "%02d:%02d %.*s", r->minute / 60, r->minute % 60,
					     STR_ARG(r->zone)));
	case INTERPRETATION_CODE:
	case INTERPRETATION_DIGITS:
		break;
	}
	return arena_str(a, r->value);
}

/* ---- digits that are not figures ---- */

/* Whether a title follows the number that ends at @end: "2.1 Plan", but not "9.99 EUR". */
static bool has_title(const struct scanner *s, size_t end)
{
	return peek(s, end) == ' ' && count_capitals(s, end + 1, end + 2) &&
	       !word_after(s, WORD_CURRENCY, end).word && !word_after(s, WORD_PERCENT, end).word &&
	       !word_after(s, WORD_MULTIPLIER, end).word;
}

/* Returns the end of the number of a list item or a heading ("2.", "2)", "## 2.1"), or @at. */
static size_t item_number_end(const struct scanner *s, size_t at)
{
	const size_t start = skip_back(s, skip_back(s, at, " *>("), "# ");
	struct digits d = digits_at(s, at);

	if (start > 0 && peek(s, start - 1) != '\n')
		return at;
	const bool is_heading = peek(s, start) == '#' && peek(s, at - 1) != '#';

	while (is_heading && d.n <= 2 && peek(s, d.end) == '.' && digit_at(s, d.end + 1))
		d = digits_at(s, d.end + 1);
	const bool is_closed = among_at(s, d.end, ".)") && among_at(s, d.end + 1, BLANKS);
	const bool is_section = is_heading && d.end > at + 2 && has_title(s, d.end);

	return d.n <= 2 && (is_closed || is_section) ? d.end : at;
}

/* Returns the end of a citation ("[12]", "[S1, S2]", "[^3]"), or @at. */
static size_t citation_end(const struct scanner *s, size_t at)
{
	const bool has_prefix = peek(s, at - 1) == '^' || locale_is_letter(peek(s, at - 1));
	size_t end = at;

	if (peek(s, at - 1 - has_prefix) != '[')
		return at;
	for (int i = 0; i < CITATIONS_MAX; i++) {
		const struct digits d = digits_at(s, end);

		if (d.n == 0 || d.n > CITATION_DIGITS_MAX)
			break;
		if (peek(s, d.end) == ']')
			return d.end;
		end = skip_over(s, d.end, ",;-~ ");
		end += letters_end(s, end) == end + 1; /* the S of S2 */
	}
	return at;
}

/* Whether the id at bytes [at, end) of a text is cited there. An id that could be a figure, such as
 * "2026-03" or "March 5", needs a bracket. */
static bool is_cited(struct str text, size_t at, size_t end)
{
	const int32_t before = text_ending_at(text, at), after = text_at(text, end);
	const struct str id = str_sub(text, at, end - at);

	if (text_is_spaced(before) || text_is_spaced(after) ||
	    (text_is_among(after, ".,") && text_is_digit(text_at(text, end + 1))))
		return false;
	return (text_is_among(before, "[［【") && text_is_among(after, "]］】,;、")) ||
	       (text_is_among(before, ",;、 ") && text_is_among(after, "]］】")) ||
	       (locale_is_letter(text_at(id, 0)) && !str_has(id, " ") &&
		!text_is_among(before, "-_/") && !text_is_among(after, "-_/%"));
}

void scanner_hide_citations(struct scanner *s, const struct job_spec *spec)
{
	struct arena *a = arena_new();
	const struct citations all = citations_list(a, s->text, spec);

	for (const struct citation *c = all.item; c < all.item + all.n; c++) {
		if (c->pages.n == 0)
			continue;
		scanner_hide(s, c->span);
		scanner_hide(s, c->pages);
	}
	arena_free(a);
	for (int i = 0; i < spec->n_source; i++) {
		const struct str id = spec->sources[i].id;

		for (int64_t at = 0; id.n && (at = str_find(s->text, id, (size_t)at)) >= 0;
		     at += (int64_t)id.n)
			if (str_has_any(id, "0123456789") &&
			    is_cited(s->text, (size_t)at, (size_t)at + id.n))
				scanner_hide(s, (struct span){at, (int64_t)id.n});
	}
}

/* Whether the figure is the 1 with which Japanese, Korean and Chinese say "per seat":
 * 1シートあたり, 1인당, 每1个. */
static bool means_per(const struct scanner *s, const struct scanned *f)
{
	static const char *const markers[] = {"あたり", "当たり", "当り", "につき", "당", nullptr};

	if (f->interpretation[0].kind != INTERPRETATION_NUMBER ||
	    !str_is(plain_between(s, f->at, f->end), "1"))
		return false;
	if (text_ending_at(s->plain, skip_back(s, f->at, " ")) == U'每')
		return true;

	size_t at = s->origin[skip_over(s, f->end, " ")];

	for (int i = 0; i < UNIT_LETTERS_MAX; i++) {
		const int32_t c = text_next(s->text, &at);

		/* A particle ends the unit. */
		if (!locale_is_letter(c) || text_is_among(c, "のでにはをがともへ"))
			break;
		for (const char *const *marker = markers; *marker; marker++) {
			if (!str_starts(str_sub(s->text, at, s->text.n), *marker))
				continue;
			const int32_t next = text_at(s->text, at + strlen(*marker));

			/* につきまして and 당첨 are other words. */
			return next != U'ま' && (next < 0 || text_script(next) != SCRIPT_HANGUL);
		}
	}
	return false;
}

/* ---- one figure ---- */

/* Adds the interpretations of @other. Those that cover only a part of the figure are guesses. */
static void add_interpretations(struct scanned *f, const struct scanned *other, bool are_guesses)
{
	for (int i = 0; i < other->n_interpretation; i++) {
		struct interpretation r = other->interpretation[i];

		r.is_guess |= are_guesses;
		scanned_add(f, r);
	}
}

/* Chooses between an amount, a time and a short date, which can all be written as "9.06". */
static void read_short(const struct scanner *s, size_t at, struct scanned *f)
{
	struct scanned time = {0}, date = {0};
	const struct scanned amount = *f;
	const bool is_bare = amount.interpretation[0].kind == INTERPRETATION_NUMBER;
	const bool is_time = scan_time(s, at, &time) && (is_bare || time.is_certain);
	const bool is_date = is_bare && scan_short_date(s, at, &date);

	if (is_time && time.is_certain) {
		*f = time;
		/* A full hour such as "12 h" may also be the number. */
		if (time.interpretation[0].minute % 60 == 0 && time.end > amount.end && is_bare)
			add_interpretations(f, &amount, peek(s, amount.end) == ':');
		return;
	}
	if (is_date && !date.interpretation[0].is_guess && date.end > amount.end) {
		*f = date; /* "24/7" is one figure, whatever it means */
		scanned_add(f, (struct interpretation){INTERPRETATION_CODE,
						       .value = plain_between(s, at, f->end)});
		add_interpretations(f, &amount, true);
		return;
	}
	const bool prefers_date =
		is_date && !date.interpretation[0].is_guess && !date.may_be_no_date;

	if (prefers_date) { /* "18.05." */
		*f = date;
		add_interpretations(f, &amount, false);
	}
	add_interpretations(f, &time, !is_time);
	if (!prefers_date)
		add_interpretations(f, &date, false);
}

/* Whether a code or a row of digits is more likely than the amount or time @f. It is not in
 * "EUR49", "9h30" and "1 250 000". */
static bool prefers_token(const struct scanner *s, size_t at, const struct scanned *token,
			  const struct scanned *f)
{
	const bool starts_earlier = token->at < f->at;
	const bool covers_more = starts_earlier || token->end > f->end;

	if (f->interpretation[0].kind == INTERPRETATION_NUMBER)
		return covers_more || peek(s, at) == '0';
	if (token->interpretation[0].kind == INTERPRETATION_CODE && starts_earlier)
		return true;
	return covers_more && token->is_certain;
}

static void read_figure(const struct scanner *s, size_t at, struct scanned *f)
{
	struct scanned token = {0};

	*f = (struct scanned){0};
	scan_amount(s, at, f);
	read_short(s, at, f);

	const bool is_bare = f->interpretation[0].kind == INTERPRETATION_NUMBER;
	const bool is_token = scan_code(s, at, &token) || scan_digits(s, at, &token);
	const struct digits d = digits_at(s, at);

	if (is_token && prefers_token(s, at, &token, f)) {
		add_interpretations(&token, f, true);
		*f = token;
	} else if (is_token && is_bare) {
		add_interpretations(f, &token, false);
	} else if (is_bare && d.n >= LONG_INTEGER_DIGITS && d.end == f->end) {
		scanned_add(f, (struct interpretation){INTERPRETATION_DIGITS,
						       .value = plain_between(s, at, d.end)});
	}
}

/* Whether a date is only a part of a code, as in INV-2027-03-04. */
static bool is_inside_code(const struct scanner *s, size_t at, const struct scanned *date)
{
	struct scanned code = {0};

	return date->at == at && scan_code(s, at, &code) && code.at < at && code.end >= date->end &&
	       count_capitals(s, code.at, at) > 1;
}

/* A weekday beside "24.09" shows that it is a date. */
static void read_weekday(const struct scanner *s, struct scanned *f)
{
	for (struct interpretation *r = f->interpretation;
	     r < f->interpretation + f->n_interpretation; r++) {
		const struct interpretation date = *r;

		if (date.kind != INTERPRETATION_DATE || !date.date.day || date.is_guess)
			continue;
		scan_weekday(s, f);
		if (f->weekdays) {
			*r = f->interpretation[0];
			f->interpretation[0] = date;
		}
		return;
	}
}

static bool find_figure(struct scanner *s, struct scanned *f)
{
	for (size_t at = s->at; at < s->plain.n; at++) {
		if (!digit_at(s, at))
			continue;
		*f = (struct scanned){0};
		if (scan_json_number(s, at, f)) {
			s->at = s->floor = f->end;
			return true;
		}
		if (!scan_date(s, at, f) || is_inside_code(s, at, f)) {
			const size_t item = item_number_end(s, at), citation = citation_end(s, at);

			if (item > at || citation > at) {
				at = s->floor = item > at ? item : citation;
				continue;
			}
			read_figure(s, at, f);
			if (means_per(s, f))
				continue;
		}
		f->span = f->with_weekday = original_span(s, f->at, f->end);
		read_weekday(s, f);
		s->at = s->floor = f->end;
		return true;
	}
	s->at = s->plain.n;
	return false;
}

/* ---- ranges ---- */

/* Whether only a dash or one short word stands between two figures: "10-13", "dal 10 al 13". */
static bool is_range(const struct scanner *s, const struct scanned *from, const struct scanned *to)
{
	const size_t at = skip_over(s, from->end, BLANKS "."), end = letters_end(s, at);

	if (among_at(s, at, "-~"))
		return skip_over(s, at + 1, BLANKS) >= to->at;
	return end > at && end - at <= RANGE_WORD_BYTES_MAX &&
	       skip_over(s, end, BLANKS "'") == to->at;
}

/* "14 to 16 million" begins at 14 million, but "500 to 2 million" does not begin at 500 million. */
static void share_multiplier(struct arena *a, struct scanned *from, const struct scanned *to)
{
	const struct interpretation own = from->interpretation[0];
	struct interpretation r = to->interpretation[0];

	if (own.kind > INTERPRETATION_MONEY || own.scale > 0 || r.scale <= 0)
		return;

	const struct rational scaled = rational_apply(a, rational_of_decimal(a, own.value), '*',
						      rational_power_of_ten(a, r.scale));

	if (!rational_is_negative(rational_apply(a, scaled, '-', rational_of_decimal(a, r.value))))
		return;
	if (own.kind != INTERPRETATION_NUMBER)
		r = own;
	r.value = rational_to_decimal(a, scaled, 0);
	r.exponent = own.exponent + to->interpretation[0].scale;
	r.scale = to->interpretation[0].scale;
	scanned_add(from, r);
}

/* Whether a number is certainly a day, as in "May 3-14" and "du 3 au 14 mai". It is not in "May 3
 * for 14 seats" and "May 3 - 14 days left". */
static bool is_range_of_days(const struct scanner *s, const struct scanned *from,
			     const struct scanned *to)
{
	static const char *const joints[] = {"-",    "~",	  " ~ ",     ".-",     ".~",
					     " to ", " through ", " until ", ". bis ", " au ",
					     " al ", " a ",	  " tot ",   nullptr};
	const struct interpretation *a = &from->interpretation[from->n_interpretation - 1];
	const struct interpretation *b = &to->interpretation[to->n_interpretation - 1];
	const size_t after = skip_over(s, to->end, " ");

	return a->kind == INTERPRETATION_DATE && b->kind == INTERPRETATION_DATE &&
	       a->date.day < b->date.day &&
	       str_among(plain_between(s, from->end, to->at), joints) >= 0 &&
	       (!to->interpretation[0].durations || text_at(s->plain, after) == U'日');
}

static void make_day(struct scanned *f)
{
	const struct interpretation number = f->interpretation[0];

	if (number.kind != INTERPRETATION_NUMBER)
		return;
	f->interpretation[0] = f->interpretation[f->n_interpretation - 1];
	f->interpretation[f->n_interpretation - 1] = number;
	f->interpretation[f->n_interpretation - 1].is_guess = true;
}

/* Gives one end of a range what only the other states: a unit, a month or a day period. */
static void complete(struct scanned *f, const struct scanned *other)
{
	const struct interpretation own = f->interpretation[0];
	const bool is_start = f->at < other->at;
	struct interpretation r = other->interpretation[0];
	int64_t small;

	if (own.kind != INTERPRETATION_NUMBER)
		return;
	if (r.kind == INTERPRETATION_MONEY || r.kind == INTERPRETATION_PERCENT ||
	    (r.kind == INTERPRETATION_NUMBER && is_start)) {
		r.value = own.value;
	} else if (!str_to_int(own.value, 0, 31, &small)) {
		return;
	} else if (r.kind == INTERPRETATION_DATE && r.date.day && small > 0) {
		r.date.day = (int)small;
	} else if (r.kind == INTERPRETATION_TIME && small <= 24 && is_start) {
		const int later = (int)(small + 12) * 60; /* "3-4 pm", unlike "11-1 pm" */

		r.minute = later < r.minute ? later : (int)small * 60;
	} else {
		return;
	}
	scanned_add(f, r);
}

bool scan_next(struct scanner *s, struct scanned *out)
{
	if (s->has_ahead)
		*out = s->ahead;
	else if (!find_figure(s, out))
		return false;
	s->has_ahead = find_figure(s, &s->ahead);
	if (s->has_ahead && is_range(s, out, &s->ahead)) {
		share_multiplier(s->arena, out, &s->ahead);
		complete(out, &s->ahead);
		complete(&s->ahead, out);
		/* In "Friday, March 1-3", the weekday may belong to either day. */
		out->weekday_is_certain &= out->with_weekday.at < out->span.at;
		s->ahead.weekday_is_certain &= out->interpretation[0].kind == INTERPRETATION_DATE;
		if (is_range_of_days(s, out, &s->ahead)) {
			make_day(out);
			make_day(&s->ahead);
		}
	}
	return true;
}
