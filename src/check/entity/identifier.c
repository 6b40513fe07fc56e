/*
 * check/entity/identifier.c - reads the entities that are compared as text: web and mail
 * addresses, phone numbers and codes.
 *
 * Each loses the parts that writers vary, such as "https://" and hyphens.
 */
#include "scan.h"

enum { PHONE_DIGITS_MIN = 8, PHONE_DIGITS_MAX = 15, PHONE_GAP_MAX = 3 };
enum { DOMAIN_END_MIN = 2 }; /* letters of a top-level domain */
enum { BLOCK_PARTS = 3 };    /* of a Japanese block number, such as 1-2-3 */

static void emit(struct scan *s, enum entity_kind kind, struct str text, const char *from,
		 const char *to)
{
	scan_emit(s, &(struct entity){.kind = kind, .claim = CLAIM_firm, .text = text}, from, to);
}

/* The end of a host name or of the name of a mailbox. */
static const char *name_end(const char *p)
{
	for (;;) {
		const bool joins = *p == '.' || *p == '-' || *p == '_' || *p == '+';
		const int n = is_alnum(p[joins]) ? 1 : letter_bytes(p + joins);
		if (n == 0)
			return p;
		p += joins + n;
	}
}

/* Whether a name ends as "example.com" does. "Thanks.We" only lacks a space. */
static bool is_host(const struct scan *s, const char *from, const char *to)
{
	static const char *const file_types[] = {"pdf", "csv", "xlsx", "docx", "ics", NULL};
	const char *last = to;

	while (last > from && is_alpha(last[-1]))
		last--;
	if (str_among((struct str){last, (size_t)(to - last)}, file_types) >= 0)
		return false;
	return last > from && last[-1] == '.' && to - last >= DOMAIN_END_MIN &&
	       scan_is_capital(s, last) == scan_is_capital(s, last + 1);
}

/* Copies an address and gives its path the original's capitals, because servers mind them. */
static struct str with_path_case(const struct scan *s, const char *from, const char *to)
{
	const size_t n = (size_t)(to - from);
	char *copy = arena_alloc(s->arena, n);
	bool in_path = false;

	for (size_t i = 0; i < n; i++) {
		in_path |= from[i] == '/';
		copy[i] = from[i];
		if (in_path && is_alpha(from[i]) && scan_is_capital(s, from + i))
			copy[i] += 'A' - 'a';
	}
	return (struct str){copy, n};
}

bool take_address(struct scan *s, const char **cursor)
{
	const char *from = *cursor;

	if (from < s->no_address_until || !is_alnum(*from))
		return false;
	const char *p = s->no_address_until = name_end(from);
	if (*p == '@' && is_alnum(p[1])) {
		p = name_end(p + 1);
	} else if (take(&p, "://") || is_host(s, from, p)) {
		if (p[-1] == '/' || *p == '/' || *p == '?' || *p == '#' || *p == ':')
			while (letter_bytes(p) ||
			       (is_ascii(*p) && *p > ' ' && !strchr("<>\"`|()[]", *p)))
				p += is_ascii(*p) ? 1 : letter_bytes(p);
		if (!take(&from, "https://"))
			take(&from, "http://");
		take(&from, "www.");
		while (p > from && strchr(".,:;!?'_/", p[-1]))
			p--;
	} else {
		return false;
	}
	emit(s, ENTITY_address, with_path_case(s, from, p), *cursor, p);
	*cursor = p;
	return true;
}

/* The length of the country code that @digits begin with (ITU-T E.164). */
static size_t country_digits(const char *digits)
{
	static const char with_two[] =
		"20 27 30 31 32 33 34 36 39 40 41 43 44 45 46 47 48 49 51 52 "
		"53 54 55 56 57 58 60 61 62 63 64 65 66 81 82 84 86 90 91 92 "
		"93 94 95 98";
	const char two[] = {digits[0], digits[1], '\0'};

	if (digits[0] == '1' || digits[0] == '7')
		return 1;
	return strstr(with_two, two) ? 2 : 3;
}

/* A North American number has no leading zero, so only its shape tells it. */
static bool is_american(const char *p)
{
	static const char *const shapes[] = {"###-###-####", "(###) ###-####", "###.###.####",
					     "### ### ####", "1-###-###-####", NULL};

	for (const char *const *shape = shapes; *shape; shape++) {
		size_t i = 0;
		while ((*shape)[i] && ((*shape)[i] == '#' ? is_digit(p[i]) : p[i] == (*shape)[i]))
			i++;
		if (!(*shape)[i])
			return true;
	}
	return false;
}

bool take_phone(struct scan *s, const char **cursor)
{
	const char *p = *cursor, *end = p;
	char digits[PHONE_DIGITS_MAX];
	size_t n = 0;

	take(&p, "(");
	const bool has_country = take(&p, "+") || (p[0] == '1' && p[1] == '-');
	if (!is_digit(*p) || (*p != '0' && p[-1] != '+' && !is_american(*cursor)))
		return false;
	for (size_t group; (group = (size_t)count_digits(p)) && n + group <= PHONE_DIGITS_MAX;) {
		const char *behind = p + group;
		if (is_alpha(*behind) || (*behind == ':' && is_digit(behind[1])))
			break;
		if (n >= PHONE_DIGITS_MIN && p[-1] == ' ' &&
		    (group == 1 || take(&behind, "/") || take_word(&behind, WORD_unit)))
			break; /* opening hours follow the number */
		memcpy(digits + n, p, group);
		n += group;
		end = p + group;
		const size_t gap = *end == '.' && n > 1 ? 1 : strspn(end, " -/()");
		if (gap > PHONE_GAP_MAX || (n >= PHONE_DIGITS_MIN && (gap > 1 || *end == '(')))
			break;
		p = end + gap;
	}
	if (n < PHONE_DIGITS_MIN)
		return false;
	size_t skip = has_country ? country_digits(digits) : 0;
	skip += digits[skip] == '0';
	emit(s, ENTITY_phone, arena_str(s->arena, (struct str){digits + skip, n - skip}), *cursor,
	     end);
	*cursor = end;
	return true;
}

/* The Japanese address 一丁目2番3号 gives the same code as 1-2-3. */
bool take_block_number(struct scan *s, const char **cursor)
{
	const char *p = *cursor;
	struct number district, block, house;

	if (!take_number(&p, &district) || !take(&p, "丁目") || !take_number(&p, &block))
		return false;
	if (!(take(&p, "番地") || take(&p, "番") || take(&p, "-")) || !take_number(&p, &house))
		return false;
	take(&p, "号");
	emit(s, ENTITY_code,
	     arena_printf(s->arena, "%g%g%g", district.value, block.value, house.value), *cursor,
	     p);
	*cursor = p;
	return true;
}

/* Whether the sign at @p joins two parts of a code. "K200-Drucker" is a code and a word. */
static bool joins_code(const struct scan *s, const char *p, bool has_digit)
{
	if (*p == '.')
		return is_digit(p[-1]) && is_digit(p[1]);
	if ((*p != '-' && *p != '_') || !is_alnum(p[1]))
		return false;
	if (!has_digit && count_digits(p + 1) > 0 && !scan_is_capital(s, p - 1) &&
	    is_alpha(p[-2]) && is_alpha(p[-3]))
		return false; /* "mid-2027" is a word and a number */
	const char *end = p + 1;
	while (is_alpha(*end))
		end++;
	return !has_digit || is_digit(*end) || scan_is_capital(s, end - 1);
}

/* In 大橋2-10-3-405, the apartment follows the three parts of the block number. */
static bool begins_apartment(const char *code, const char *hyphen)
{
	const struct str block = {code, (size_t)(hyphen - code)};

	return !is_ascii(code[-1]) && block.n <= strlen("1-23-45") &&
	       str_only(block, "0123456789-");
}

bool take_code(struct scan *s, const char **cursor)
{
	const char *p = *cursor;
	bool has_digit = false;
	int hyphens = 0;
	size_t n = 0;

	if (p < s->no_code_until || !is_alnum(*p))
		return false;
	/* "v2.4" is version 2.4, and "x3" is a quantity. */
	if ((*p == 'v' || *p == 'x') && is_digit(p[1]) && !scan_is_capital(s, p))
		return false;
	for (; is_alnum(*p) || joins_code(s, p, has_digit); p++) {
		if (*p == '-' && ++hyphens == BLOCK_PARTS && begins_apartment(*cursor, p))
			break;
		has_digit |= is_digit(*p);
	}
	s->no_code_until = p;
	if (!has_digit)
		return false;
	char *code = arena_alloc(s->arena, (size_t)(p - *cursor));
	for (const char *q = *cursor; q < p; q++)
		if (*q != '-')
			code[n++] = *q;
	emit(s, ENTITY_code, (struct str){code, n}, *cursor, p);
	*cursor = p;
	return true;
}
