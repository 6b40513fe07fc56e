/*
 * core/check/figure/amount.c - reads numbers, percentages and amounts of money.
 */
#include "scan.h"

#include "base/text/text.h"

#include <stdlib.h>

enum { DIGITS_MAX = 30, UNIT_LETTERS = 3, PARTS_MAX = 6 };

struct number {
	struct str value;
	struct str other; /* if the other convention reads it differently: 1.250 */
	size_t end;
	int exponent, other_exponent; /* as in struct interpretation */
};

/* Joins the digits of @written into a decimal. @mark is the offset of its decimal mark, or 0. */
static struct str decimal_of(struct arena *a, struct str written, size_t mark)
{
	char *out = arena_alloc(a, written.n + 1);
	size_t n = 0;

	for (size_t i = 0; i < written.n; i++) {
		const char c = written.p[i];

		if (mark && i == mark)
			out[n++] = '.';
		else if (c >= '0' && c <= '9' && n == 1 && out[0] == '0')
			out[0] = c; /* replaces a leading zero */
		else if (c >= '0' && c <= '9')
			out[n++] = c;
	}
	while (mark && out[n - 1] == '0')
		out[--n] = '\0';
	if (out[n - 1] == '.')
		out[--n] = '\0';
	return (struct str){out, n};
}

/* Returns the end of the groups of thousands that follow @first, with the same separator. Groups of
 * two, as in 1,24,500, count if a group of three follows. */
static size_t groups_end(const struct scanner *s, struct digits first)
{
	const int separator = peek(s, first.end);
	size_t end = first.end;

	if (first.n > 3 || first.value == 0 || !among_at(s, end, ".,' "))
		return end;
	for (size_t at = end; peek(s, at) == separator && at - first.end < DIGITS_MAX;) {
		const struct digits group = digits_at(s, at + 1);
		const bool is_leading_pair = group.n == 2 && separator == ',' && end == first.end;

		if (group.n != 3 && !is_leading_pair)
			break;
		at = group.end;
		end = group.n == 3 ? at : end;
	}
	return end;
}

static struct number number_at(const struct scanner *s, size_t at)
{
	const struct digits first = digits_at(s, at);
	const size_t whole = groups_end(s, first);
	const int separator = whole > first.end ? peek(s, first.end) : 0;
	const bool has_fraction =
		among_at(s, whole, ".,") && peek(s, whole) != separator && digit_at(s, whole + 1);
	const size_t end = has_fraction ? digits_at(s, whole + 1).end : whole;
	const struct str written = plain_between(s, at, end);
	struct number number = {decimal_of(s->arena, written, has_fraction ? whole - at : 0),
				.end = end, .exponent = has_fraction ? -(int)(end - whole - 1) : 0};
	const bool is_ambiguous =
		end == first.end + strlen(".250") && (separator == '.' || separator == ',');

	if (!is_ambiguous)
		return number;
	const struct str fraction = decimal_of(s->arena, written, first.end - at);

	if (separator == s->vocabulary->decimal_mark)
		return (struct number){fraction, number.value, end, .exponent = -3};
	number.other = fraction;
	number.other_exponent = -3;
	return number;
}

static double times_ten_to(double value, int exponent)
{
	while (exponent-- > 0)
		value *= 10;
	return value;
}

/* A small "m" is a unit, except in an amount such as "£1.2m". */
static struct word_match multiplier_after(const struct scanner *s, size_t end, bool has_currency)
{
	static const struct word million = {FORM_ABBREVIATED, .n_letter = 1, .value = 6};

	if (has_currency && peek(s, end) == 'm' && letters_end(s, end) == end + 1)
		return (struct word_match){&million, end, end + 1};
	return word_after(s, WORD_MULTIPLIER, end);
}

/* Applies the multipliers after a number: "1.5 million", "1万2千", "3천만". Each multiplies what
 * came before it and is smaller. A double is exact enough, because the result is rounded. */
static struct number multiplied(const struct scanner *s, struct number number, bool has_currency)
{
	double part[PARTS_MAX] = {strtod(number.value.p, nullptr)}, sum = 0;
	size_t end = number.end;
	int n = 1, exponent = number.exponent;

	for (struct word_match m;
	     n < PARTS_MAX && (m = multiplier_after(s, end, has_currency)).word;) {
		const bool is_cjk = !locale_is_spaced_letter(text_at(s->plain, m.at));
		const double unit = times_ten_to(1, m.word->value);
		const struct digits next = digits_at(s, m.end + (peek(s, m.end) == ' '));
		const bool is_initial = !is_cjk && m.word->n_letter == 1 && peek(s, m.end) == '.' &&
					peek(s, m.end + 1) >= 'a'; /* the M of "M.N." */

		if (is_initial)
			break;
		for (int i = 0; i < n; i++)
			part[i] *= i == n - 1 || part[i] < unit ? unit : 1;
		end = m.end;
		exponent += m.word->value;
		part[n++] = 0;
		if (!is_cjk)
			break;
		if (next.n == 0 || next.n > DIGITS_MAX || next.value >= unit)
			continue;
		const struct number rest = number_at(s, next.end - (size_t)next.n);

		if (digit_at(s, end) || word_after(s, WORD_MULTIPLIER, rest.end).word) {
			part[n - 1] = strtod(rest.value.p, nullptr);
			end = rest.end;
			exponent = rest.exponent;
		}
	}
	if (end == number.end || number.value.n > DIGITS_MAX)
		return number;
	while (n > 0)
		sum += part[--n];
	const struct str text = arena_printf(s->arena, "%.*f", sum < 1e9 ? 4 : 0, sum);

	return (struct number){decimal_of(s->arena, text, sum < 1e9 ? strcspn(text.p, ".") : 0),
			       .end = end, .exponent = exponent};
}

/* Whether the second list of currencies is a part of the first, as in "$49 CAD". */
static bool narrows(struct str first, struct str second)
{
	return str_find(first, second, 0) >= 0;
}

struct str scan_unit(const struct scanner *s, size_t end)
{
	const size_t at = skip_over(s, end, BLANKS "-");
	size_t unit_end = at;

	for (int i = 0; i < UNIT_LETTERS && locale_is_letter(text_at(s->plain, unit_end)); i++)
		if (text_next(s->plain, &unit_end) >= 0x3000) /* one ideograph is a word */
			break;
	return plain_between(s, at, unit_end);
}

static struct str label_before(const struct scanner *s, size_t at)
{
	const size_t end = skip_back(s, at, BLANKS "-#:"), start = letters_start(s, end);

	return plain_between(s, count_capitals(s, start, end) ? start : end, end);
}

/* A hyphen is not a sign in a word, in a range, or at the start of a line, where it is a bullet. */
static bool has_minus(const struct scanner *s, const struct scanned *f)
{
	const size_t at = f->at;

	if (at <= s->floor || peek(s, at - 1) != '-')
		return false;
	if (at == 1) /* a variable's value, or a figure by itself */
		return s->is_foreign || f->end == s->plain.n;

	const int32_t before = text_ending_at(s->plain, at - 1);
	const bool follows_figure = s->floor > 0 && skip_back(s, at - 1, " ") == s->floor;

	return !follows_figure && (text_is_among(before, " (:|") ||
				   (before >= 0x80 && !locale_is_spaced_letter(before)));
}

/* One letter stands only for the locale's own currency: in Russia, "р." is not Belarusian. */
static bool is_foreign_letter(const struct scanner *s, struct word_match m)
{
	return m.word && m.word->n_letter == 1 && letters_end(s, m.at) == m.end &&
	       !str_has(m.word->names, s->vocabulary->currency);
}

/* Returns the currency or percent sign after a number, unless it belongs to the next number. */
static struct word_match sign_after(const struct scanner *s, enum word_kind kind, size_t end)
{
	const struct word_match m = word_after(s, kind, end);
	const bool is_next = m.word && m.at > end && digit_at(s, m.end);

	return is_next ? (struct word_match){nullptr, end, end} : m;
}

/* A multiplier may end in a period, or take a preposition: "3 Mio. €", "3 millions d'euros". */
static struct word_match currency_after_multiplier(const struct scanner *s, size_t end)
{
	const size_t word = skip_over(s, end, BLANKS), word_end = letters_end(s, word);
	const bool has_preposition = peek(s, word) == 'd' && word_end - word <= strlen("de");
	const bool has_period = peek(s, end) == '.' && end - letters_start(s, end) <= strlen("Mio");
	const struct word_match m = sign_after(
		s, WORD_CURRENCY, has_preposition ? skip_over(s, word_end, "'") : end + has_period);

	return m.word ? m : (struct word_match){nullptr, end, end};
}

/* Only a symbol or a code stands before its number. A minus sign may come between a symbol and the
 * number, but "ALL-5" is not an amount. */
static struct word_match currency_before(const struct scanner *s, size_t at)
{
	const bool has_hyphen = at > s->floor && peek(s, at - 1) == '-';
	const struct word_match m = word_before(s, WORD_CURRENCY, at - has_hyphen);

	if (!m.word || m.word->form != FORM_ABBREVIATED || is_foreign_letter(s, m) ||
	    (has_hyphen && locale_is_letter(peek(s, at - 2))))
		return (struct word_match){nullptr, at, at};
	return m;
}

/* Looks for a currency or a percent sign on both sides, and extends the figure over it. */
static void read_signs(const struct scanner *s, struct scanned *f, struct interpretation *r)
{
	const bool has_dash_for_cents = among_at(s, f->end, ".,:/") &&
					among_at(s, f->end + 1, "-~") &&
					!digit_at(s, f->end + 2); /* 49,- */
	const size_t end = f->end + (has_dash_for_cents ? strlen(",-") : 0);
	const struct word_match none = {nullptr, end, end};
	struct word_match before = currency_before(s, f->at);
	struct word_match after = sign_after(s, WORD_CURRENCY, end);

	if (!before.word && !after.word && r->scale > 0)
		after = currency_after_multiplier(s, end);
	if (is_foreign_letter(s, after))
		after = none;
	if (before.word && after.word && !narrows(before.word->names, after.word->names)) {
		/* "$49 EUR" contradicts itself, but "$49 all told" does not. */
		if (count_capitals(s, after.at, after.end) == strlen("EUR")) {
			r->assumed_currencies = STR_OF("");
			after.word = nullptr;
		} else {
			after = none;
		}
	}
	if (before.word || after.word) {
		r->kind = INTERPRETATION_MONEY;
		r->currencies = (after.word ? after.word : before.word)->names;
		if (!r->assumed_currencies.p && !s->is_foreign && *s->vocabulary->currency &&
		    str_has(r->currencies, s->vocabulary->currency))
			r->assumed_currencies = str_c(s->vocabulary->currency);
	} else {
		after = sign_after(s, WORD_PERCENT, end);
		if (!after.word)
			before = word_before(s, WORD_PERCENT, f->at);
		if (before.word || after.word)
			r->kind = INTERPRETATION_PERCENT;
		else if (has_dash_for_cents)
			r->kind = INTERPRETATION_MONEY;
	}
	f->at = before.at;
	f->end = after.end;
}

static struct str negated(struct arena *a, struct str value)
{
	return value.p && !str_is(value, "0") ? arena_printf(a, "-%s", value.p) : value;
}

void scan_amount(const struct scanner *s, size_t at, struct scanned *f)
{
	const struct number bare = number_at(s, at);
	struct number number = multiplied(s, bare, currency_before(s, at).word != nullptr);
	struct interpretation r = {.kind = INTERPRETATION_NUMBER,
				   .scale = number.exponent - bare.exponent};

	f->at = at;
	f->end = number.end;
	read_signs(s, f, &r);

	const bool minus_first = has_minus(s, f);

	if (minus_first || (f->at < at && peek(s, at - 1) == '-')) {
		f->at -= minus_first;
		number.value = negated(s->arena, number.value);
		number.other = negated(s->arena, number.other);
	}
	r.value = number.value;
	r.exponent = number.exponent;
	if (r.kind == INTERPRETATION_NUMBER) {
		const struct word_match duration =
			word_after(s, WORD_DURATION, skip_over(s, f->end, "-"));

		r.durations = duration.word ? duration.word->value : 0;
		r.unit = scan_unit(s, f->end);
		r.label = label_before(s, f->at);
	}
	scanned_add(f, r);

	/* In the job's data, a hyphen that begins a line or a quoted value may be a sign. */
	if (s->is_foreign && peek(s, f->at - 1) == '-' && among_at(s, f->at - 2, "\n\"'[=>")) {
		r.value = negated(s->arena, number.value);
		scanned_add(f, r);
	}

	/* A draft follows its locale, except that amounts rarely have three decimals. */
	r.value = number.other;
	r.exponent = number.other_exponent;
	r.is_guess = !s->is_foreign || s->vocabulary->decimal_mark == '.';
	if (r.value.p && (s->is_foreign || r.kind == INTERPRETATION_MONEY))
		scanned_add(f, r);
	/* An ordinary space may also separate two numbers, as in "Team 360 490 kr". */
	const size_t first_end = digits_at(s, at).end;

	if (peek(s, first_end) == ' ' && bare.end > first_end) {
		r.value = number_at(s, first_end + 1).value;
		r.is_guess = r.is_partial = true;
		scanned_add(f, r);
	}
	/* One letter may not be a multiplier at all: "4K", "48 B". */
	if (number.end > bare.end && number.end - bare.end <= strlen(" M"))
		scanned_add(f, (struct interpretation){INTERPRETATION_NUMBER, true, true,
						       .value = bare.value});
}
