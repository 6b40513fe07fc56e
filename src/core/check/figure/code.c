/*
 * core/check/figure/code.c - reads codes and phone numbers, and other tokens that have digits.
 *
 * A code that is not in the job fails the check, so few tokens are certainly codes. PHP8, 2FA and
 * ISO-27001 look much like one, and are left to the critic.
 */
#include "scan.h"

#include "base/text/text.h"

enum { TOKEN_BYTES_MAX = 128, IBAN_GROUP = 4 };
enum { ROW_DIGITS_MIN = 7, PHONE_DIGITS_MIN = 9, PHONE_DIGITS_MAX = 15, GROUPS_MAX = 12 };

static struct str code_compact(struct arena *a, struct str plain)
{
	char *out = arena_alloc(a, plain.n + 1);
	size_t n = 0;

	for (size_t i = 0; i < plain.n; i++)
		if (!strchr(" -_()", plain.p[i]))
			out[n++] = plain.p[i];
	return (struct str){out, n};
}

/* ---- codes ---- */

/* Returns the end of the letters and digits at @at. */
static size_t part_end(const struct scanner *s, size_t at)
{
	size_t end = at;

	for (size_t last = SIZE_MAX; end != last && end - at < TOKEN_BYTES_MAX;) {
		last = end;
		end = letters_end(s, digits_at(s, end).end);
	}
	return end;
}

/* Whether bytes [at, end) can go on a code after a hyphen, unlike the word in "14-day". */
static bool is_code_part(const struct scanner *s, size_t at, size_t end)
{
	const size_t letters = letters_end(s, at);

	return end > at && (letters < end || count_capitals(s, at, end) ==
						     text_code_points(plain_between(s, at, end)));
}

static size_t token_start(const struct scanner *s, size_t digit)
{
	size_t at = letters_start(s, digit);

	while (at > s->floor + 1 && digit - at < TOKEN_BYTES_MAX && among_at(s, at - 1, "-_/") &&
	       is_code_part(s, letters_start(s, at - 1), at - 1))
		at = letters_start(s, at - 1);
	return at;
}

static size_t token_end(const struct scanner *s, size_t digit)
{
	size_t end = part_end(s, digit);

	while (end - digit < TOKEN_BYTES_MAX &&
	       (among_at(s, end, "-_/") || (peek(s, end) == '.' && digit_at(s, end + 1))) &&
	       is_code_part(s, end + 1, part_end(s, end + 1)))
		end = part_end(s, end + 1);
	return end;
}

/* An IBAN begins like "DE89", and is written in groups of four. */
static size_t iban_end(const struct scanner *s, size_t at, size_t end)
{
	const size_t first_end = end;

	if (end - at != IBAN_GROUP || letters_end(s, at) != at + 2)
		return end;
	for (size_t n = IBAN_GROUP; n == IBAN_GROUP && end - at < TOKEN_BYTES_MAX;) {
		n = part_end(s, end + 1) - (end + 1);
		if (peek(s, end) != ' ' || n > IBAN_GROUP || !is_code_part(s, end + 1, end + 1 + n))
			break;
		end += 1 + n;
	}
	return end - at >= 3 * IBAN_GROUP ? end : first_end;
}

/* The shapes are those of SAVE20, FX7Q29, CMD-884120 and an IBAN. */
static bool is_surely_code(const struct scanner *s, size_t at, size_t end)
{
	const size_t letters = letters_end(s, at);
	int n_letter = 0, n_change = 0, longest = 0;

	for (size_t i = at; i < end; i++) {
		const bool is_letter = peek(s, i) >= 'a';

		n_letter += is_letter;
		n_change += i > at && (is_letter ? digit_at(s, i - 1)
						 : digit_at(s, i) && peek(s, i - 1) >= 'a');
		if (digit_at(s, i) && !digit_at(s, i - 1) && digits_at(s, i).n > longest)
			longest = digits_at(s, i).n;
	}
	if (count_capitals(s, at, end) < n_letter)
		return false;
	return (letters - at >= 4 && digits_at(s, letters).n >= 2) ||
	       (n_change >= 3 && end - at >= 6) || longest >= 6 ||
	       memchr(s->plain.p + at, ' ', end - at);
}

bool scan_code(const struct scanner *s, size_t digit, struct scanned *f)
{
	const size_t at = token_start(s, digit), end = iban_end(s, at, token_end(s, digit));
	bool has_inner_letter = at < digit;

	/* Letters at the end are a unit, as in "12MP", unless they are set off. */
	for (size_t i = digit; i < end; i++)
		has_inner_letter |=
			peek(s, i) >= 'a' && (among_at(s, i - 1, "-_") || digit_at(s, i + 1) ||
					      among_at(s, i + 1, "-_"));
	if (!has_inner_letter)
		return false;
	f->at = at;
	f->end = end;
	f->is_certain = is_surely_code(s, at, end);
	scanned_add(f, (struct interpretation){
			       INTERPRETATION_CODE,
			       .value = code_compact(s->arena, plain_between(s, at, end))});
	return true;
}

/* ---- rows of digits ---- */

/* Returns the digits of the next group of a row, or none. A time or a decimal is not one. */
static struct digits next_group(const struct scanner *s, size_t end)
{
	size_t at = end + (peek(s, end) == ')');

	at += among_at(s, at, " -./");
	at += peek(s, at) == '(' && peek(s, digits_at(s, at + 1).end) == ')';

	const struct digits d = digits_at(s, at);
	const bool goes_on =
		digit_at(s, d.end + 1) &&
		(among_at(s, d.end, ",:") ||
		 (among_at(s, d.end, "/.") && peek(s, end) == ' ' && peek(s, end - 1) != ')'));

	return goes_on ? (struct digits){0} : d;
}

/* "1000-2000" and "2026-2027" are two numbers. */
static bool is_range(const struct scanner *s, struct digits a, struct digits b)
{
	return peek(s, a.end) == '-' && a.value < b.value &&
	       ((a.value % 10 == 0 && b.value % 10 == 0) || b.value - a.value < 10);
}

bool scan_digits(const struct scanner *s, size_t digit, struct scanned *f)
{
	const struct digits first = digits_at(s, digit);
	const bool has_plus = peek(s, digit - 1) == '+';
	const bool has_bracket = peek(s, digit - 1) == '(' && peek(s, first.end) == ')';
	struct digits last = first;
	int n_digit = first.n, n_group = 1, n_period = 0;

	for (struct digits d; n_group < GROUPS_MAX && (d = next_group(s, last.end)).n;) {
		n_period += peek(s, last.end) == '.';
		n_digit += d.n;
		n_group++;
		last = d;
	}
	const bool has_zero = peek(s, digit) == '0' && first.n > 1;
	const bool is_too_short = n_digit < ROW_DIGITS_MIN && !(has_zero && first.n > 2);
	const bool mixes_separators = n_period > 0 && n_period < n_group - 1 && !has_plus;
	const bool is_decimal = n_period == 1 && !has_zero;

	if (is_too_short || mixes_separators || is_decimal ||
	    (n_group == 2 && !has_zero && is_range(s, first, last)))
		return false;

	char *value = arena_alloc(s->arena, (size_t)n_digit + sizeof("+"));
	size_t n = 0;

	f->at = digit - (digit > s->floor && (has_plus || has_bracket));
	f->end = last.end;
	for (size_t i = f->at; i < f->end; i++) {
		if (has_plus && str_starts(plain_between(s, i, f->end), "(0)"))
			i += strlen("(0");
		else if (digit_at(s, i) || peek(s, i) == '+')
			value[n++] = s->plain.p[i];
	}
	/* Without one of these marks, it could as well be a row of a table. */
	f->is_certain = n_digit >= PHONE_DIGITS_MIN && n_digit <= PHONE_DIGITS_MAX &&
			(has_plus || has_zero || memchr(s->plain.p + digit, ')', f->end - digit) ||
			 (n_group >= 3 && peek(s, first.end) == '-' && last.n == 4));
	scanned_add(f, (struct interpretation){INTERPRETATION_DIGITS, .value = {value, n}});
	return true;
}
