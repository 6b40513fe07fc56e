/*
 * core/check/figure/in_words.c - rewrites the numbers that a text has in words with digits.
 *
 * "Forty five dollars on March third" becomes "45 dollars on March 3°", which the scanner reads
 * like any other text. The words are ICU's, and the arithmetic is the same in every language: a
 * power of ten multiplies the smaller terms before it, and the terms add up.
 *
 * The result is a guess, as "no one" shows, so nothing is ever called a copy of it.
 */
#include "known.h"

#include "base/core/array.h"
#include "base/text/text.h"

enum { PARTS_MAX = 24, HUNDRED = 100, WORDS_BEFORE_CENTS_MAX = 2, BYTES_BEFORE_CENTS_MAX = 60 };
#define VALUE_MAX INT64_C(1000000000000000)

/* A number, or a part of one. */
struct numeral {
	int64_t value;
	int64_t scale; /* what is added to it must be less: 1000 for "two thousand", 0 for "two" */
	size_t end;    /* 0 if there is no such number */
	bool is_ordinal;
};

/* Returns the longest word of a kind. It may be the start of a compound, as in "zweitausend". */
static struct word_match longest_at(const struct scanner *s, enum word_kind kind, size_t at)
{
	struct word_match match[WORD_MATCHES_MAX];
	const size_t from = peek(s, at) == ' ' ? skip_over(s, at, " ") : at;

	for (int n = locale_words_at(s->vocabulary, kind, s->plain, from, match); n-- > 0;) {
		const struct str written = plain_between(s, from, match[n].end);
		const bool must_be_whole = kind == WORD_ORDINAL || str_has(written, " ");

		if (match[n].word->form == FORM_FULL && !str_has(written, ".") &&
		    !(must_be_whole && is_inside_word(s, match[n].end)))
			return match[n];
	}
	return (struct word_match){nullptr, at, at};
}

static struct numeral part_at(const struct scanner *s, size_t at)
{
	static const enum word_kind kinds[] = {WORD_CARDINAL, WORD_ORDINAL, WORD_MULTIPLIER};
	struct numeral part = {0};

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		const struct word_match m = longest_at(s, kinds[i], at);

		if (!m.word || m.end <= part.end)
			continue;
		part = (struct numeral){m.word->value, .end = m.end,
					.is_ordinal = kinds[i] == WORD_ORDINAL};
		if (kinds[i] == WORD_MULTIPLIER) {
			part.value = 1;
			for (int k = 0; k < m.word->value; k++)
				part.value *= 10;
		}
	}
	for (int64_t scale = HUNDRED; part.value > 0 && part.value % scale == 0; scale *= 10)
		part.scale = scale;
	return part;
}

static bool is_multiplier(struct numeral part)
{
	return part.scale > 0 && part.value == part.scale;
}

/* Adds @part to the *n terms of a sum. Returns false if it belongs to another number, as the second
 * "million" of "two million and three million" does. That also takes the "three" away. */
static bool add_term(struct numeral *term, int *n, struct numeral part)
{
	int64_t factor = 0;

	while (is_multiplier(part) && *n > 0 && term[*n - 1].value < part.value)
		factor += term[--*n].value;
	if (factor > 0 && factor > VALUE_MAX / part.value)
		return false;
	if (factor > 0)
		part.value *= factor;
	if (*n > 0 && part.value >= term[*n - 1].scale)
		return false;
	term[(*n)++] = part;
	return true;
}

static struct numeral integer_at(const struct scanner *s, size_t at)
{
	struct numeral term[PARTS_MAX], sum = {0};
	int n = 0;

	for (int i = 0; i < PARTS_MAX; i++) {
		struct numeral part = part_at(s, at);

		if (!part.end && n > 0 && term[n - 1].scale)
			part = part_at(s, longest_at(s, WORD_NUMBER_JOINT, at).end);
		if (!part.end)
			break;
		/* The "ten" of "tenants" is no part. */
		if (is_inside_word(s, part.end) && !part_at(s, part.end).end &&
		    !longest_at(s, WORD_NUMBER_JOINT, part.end).word)
			break;
		if (!add_term(term, &n, part) || part.is_ordinal)
			break;
		at = part.end;
	}
	for (int i = 0; i < n; i++) {
		term[i].value += sum.value;
		sum = term[i];
	}
	return sum.end && !is_inside_word(s, sum.end) ? sum : (struct numeral){0};
}

/* Writes the decimals in "point two five", if they follow @end, and returns their end. */
static size_t put_decimals(const struct scanner *s, size_t end, struct buf *out)
{
	const struct word_match point = longest_at(s, WORD_DECIMAL_POINT, end);

	for (size_t at = point.end; point.word; at = end) {
		const struct numeral part = part_at(s, at);

		if (!part.end || part.scale || part.is_ordinal || is_inside_word(s, part.end))
			break;
		if (at == point.end)
			buf_putc(out, s->vocabulary->decimal_mark);
		buf_printf(out, "%lld", (long long)part.value);
		end = part.end;
	}
	return end;
}

/* Skips the words after digits that the scanner reads by itself: "million", "pour cent". */
static size_t skip_suffixes(const struct scanner *s, size_t end)
{
	return word_after(s, WORD_PERCENT, word_after(s, WORD_MULTIPLIER, end).end).end;
}

static bool could_be_cents(struct numeral number)
{
	return number.end && !number.is_ordinal && number.value > 0 && number.value < HUNDRED;
}

/* Finds the "fifty" of "twelve fifty" or "twelve dollars and fifty cents", after the "twelve". */
static struct numeral cents_after(const struct scanner *s, size_t at)
{
	const size_t limit = at + BYTES_BEFORE_CENTS_MAX; /* some scripts have no spaces */

	for (int n = 0; n < WORDS_BEFORE_CENTS_MAX && !integer_at(s, at).end; n++)
		for (at = skip_over(s, at, " "); at < limit && text_is_word(text_at(s->plain, at));)
			text_next(s->plain, &at);
	return integer_at(s, at);
}

static void put_amount(const struct scanner *s, int64_t whole, int64_t hundredths, struct buf *out)
{
	buf_printf(out, "\n(%lld%c%02lld)", (long long)whole, s->vocabulary->decimal_mark,
		   (long long)hundredths);
}

/* Speakers say "twelve cents" or "eight and a half", and ICU has no such words. So this lists the
 * decimals that a number may stand for, judging by what follows it. */
static void put_spoken_decimals(const struct scanner *s, struct numeral number, struct buf *out)
{
	if (number.is_ordinal || word_after(s, WORD_PERCENT, number.end).word)
		return;
	const struct numeral cents = cents_after(s, number.end);

	if (could_be_cents(cents))
		put_amount(s, number.value, cents.value, out);
	if (could_be_cents(number) && !word_after(s, WORD_CURRENCY, number.end).word)
		put_amount(s, 0, number.value, out);
	if (longest_at(s, WORD_NUMBER_JOINT, number.end).word)
		for (int quarters = 1; quarters < 4; quarters++)
			put_amount(s, number.value, quarters * HUNDRED / 4, out);
}

/* Returns a scanner for which a number goes on after a hyphen, and on the next line. */
static struct scanner scanner_for_words(struct arena *a, const struct vocabulary *vocabulary,
					struct str text)
{
	const struct scanner s = scanner_of(a, vocabulary, text);

	for (size_t at = 0; at < s.plain.n; at++)
		if (s.plain.p[at] == '-' || s.plain.p[at] == '\n')
			((char *)s.plain.p)[at] = ' '; /* the scanner's own copy */
	return s;
}

static bool is_ascii_letter_at(const struct scanner *s, size_t at)
{
	return peek(s, at) >= 'a' && peek(s, at) <= 'z';
}

/* Returns the first number in words at or after *at, and moves *at to its start. */
static struct numeral next_numeral(const struct scanner *s, size_t *at)
{
	while (*at < s->plain.n) {
		const bool begins_word = peek(s, *at) != ' ' && !is_inside_word(s, *at);
		const struct numeral number =
			begins_word ? integer_at(s, *at) : (struct numeral){0};

		if (digit_at(s, *at))
			*at = skip_suffixes(s, digits_at(s, *at).end);
		else if (number.end)
			return number;
		else if (is_ascii_letter_at(s, *at))
			while (is_ascii_letter_at(s, *at)) /* no number begins inside a word */
				++*at;
		else
			text_next(s->plain, at);
	}
	return (struct numeral){0};
}

/* "One" is also an article, and "a few hundred" or "multi-million" is no exact number. */
static bool is_exact(const struct scanner *s, size_t at, int64_t value)
{
	const struct numeral first = part_at(s, at);
	const bool is_bare = is_multiplier(first) && !str_has(plain_between(s, at, first.end), " ");

	return value > 1 && !(is_bare && value % HUNDRED == 0);
}

/* The sign of "two $50 vouchers" belongs to the next number, "a hundred percent" is an idiom, and
 * the names of many currencies are ordinary words elsewhere: "three real reasons", "two pounds". */
static bool is_certain_unit(const struct scanner *s, struct word_match unit, bool is_currency,
			    int64_t value)
{
	if (!locale_is_letter(text_before(s->plain, &unit.end)))
		return false;
	if (!is_currency)
		return value != HUNDRED;
	return currencies_overlap(unit.word->names, STR_OF("EUR USD")) ||
	       currencies_overlap(unit.word->names, str_c(s->vocabulary->currency));
}

const struct spelled *words_find_amounts(struct arena *a, const struct vocabulary *vocabulary,
					 struct str text, size_t *n)
{
	const struct scanner s = scanner_for_words(a, vocabulary, text);
	struct buf found = BUF(INT32_MAX), unused = BUF(1);
	size_t at = 0;

	for (struct numeral number; (number = next_numeral(&s, &at)).end;) {
		const size_t end = put_decimals(&s, number.end, &unused);
		const struct word_match currency = word_after(&s, WORD_CURRENCY, end);
		const struct word_match unit =
			currency.word ? currency : word_after(&s, WORD_PERCENT, end);

		if (unit.word && !number.is_ordinal) {
			const struct numeral cents = cents_after(&s, unit.end);
			const struct spelled amount = {
				original_span(&s, at, unit.end),
				could_be_cents(cents) ? (int)cents.value : 0,
				is_exact(&s, at, number.value) &&
					is_certain_unit(&s, unit, currency.word, number.value)};

			buf_put(&found, &amount, sizeof(amount));
		}
		at = unit.word ? unit.end : end;
	}
	buf_release(&unused);
	*n = found.n / sizeof(struct spelled);
	return (const void *)arena_take(a, &found).p;
}

struct str words_to_digits(struct arena *a, const struct vocabulary *vocabulary, struct str text)
{
	struct arena *scratch = arena_new();
	const struct scanner s = scanner_for_words(scratch, vocabulary, text);
	struct buf out = BUF(INT32_MAX); /* the size of a job is the real limit */
	struct buf decimals = BUF(INT32_MAX);
	size_t copied = 0; /* bytes of @text */
	size_t at = 0;

	for (struct numeral number; (number = next_numeral(&s, &at)).end;) {
		buf_str(&out, str_sub(text, copied, s.origin[at] - copied));
		buf_printf(&out, "%lld%s", (long long)number.value, number.is_ordinal ? "°" : "");
		at = put_decimals(&s, number.end, &out);
		if (at == number.end)
			put_spoken_decimals(&s, number, &decimals);
		buf_puts(&out, peek(&s, at) == ' ' ? " " : "");
		copied = s.origin[skip_over(&s, at, " ")];
		at = skip_suffixes(&s, at);
	}
	buf_str(&out, str_sub(text, copied, text.n));
	buf_str(&out, arena_take(scratch, &decimals));
	arena_free(scratch);
	return arena_take(a, &out);
}
