/*
 * check/entity/read.c - reads a text from left to right as entities and words.
 *
 * At each word it tries the parsers in a fixed order. The first that fits takes the bytes.
 */
#include "scan.h"

#include "base/text.h"

enum { LIST_DIGITS_MAX = 2 };

/* Whether a list within a paragraph goes on at @p: "Do this: 1. Sign in. 2. Pay." */
static bool is_next_item(const struct scan *s, const char *p)
{
	return p[-1] == ' ' && p[-2] == (s->list_number ? '.' : ':') &&
	       *p == '1' + s->list_number && stands_at(p + 1, ". ");
}

/* "1." or "2)" at the start of a line, and "(3)" or "[3]" anywhere. */
static bool take_list_number(struct scan *s, const char **cursor)
{
	const int n = count_digits(*cursor);
	const char *p = *cursor + n;
	const char before = (*cursor)[-1];

	if (n == 0 || n > LIST_DIGITS_MAX)
		return false;
	if (before == '(' || before == '[') {
		if (!take(&p, ")") && !take(&p, "]"))
			return false;
	} else if (before == '\n') {
		if (!take(&p, ")") && !take(&p, "、") && !(take(&p, ".") && !is_digit(*p)))
			return false;
	} else if (is_next_item(s, *cursor)) {
		s->list_number++;
	} else {
		return false;
	}
	*cursor = p;
	return true;
}

/* Whether @p is inside a run of kanji numerals. The run began no entity, so its rest is none. */
static bool continues_numeral(const struct scan *s, const char *p)
{
	if (is_ascii(*p) || (size_t)(p - s->begin) < KANJI_BYTES)
		return false;
	const char *before = p - KANJI_BYTES;
	return !is_ascii(*before) && take_word(&before, WORD_numeral) &&
	       take_word(&p, WORD_numeral);
}

/* A quick test that spares most numbers the parsers of dates and times. */
static bool may_be_calendar(const char *p)
{
	if (!is_digit(*p))
		return is_alpha(*p) || !is_ascii(*p);
	p = skip_space(p + count_digits(p));
	return !is_digit(*p) && *p != ',' && *p != '\n';
}

static bool take_numeric(struct scan *s, const char **cursor)
{
	const char *p = *cursor;

	if (*p == '+' || *p == '(')
		return take_phone(s, cursor);
	if (take(&p, "※") && count_digits(p) == 1 && (is_ascii(p[1]) && !strchr(",./%:", p[1]))) {
		*cursor = p + 1; /* the number of a footnote */
		return true;
	}
	p = *cursor;
	if (!is_digit(*p) && (!lexicon_has(p) || continues_numeral(s, p)))
		return false;
	if (take(&p, "24/7") && *p != '/' && !is_digit(*p)) { /* "always", not a day in July */
		*cursor = p;
		return true;
	}
	if (may_be_calendar(*cursor) && (take_dates(s, cursor) || take_times(s, cursor)))
		return true;
	return take_list_number(s, cursor) || take_block_number(s, cursor) ||
	       take_phone(s, cursor) || take_amounts(s, cursor);
}

/* Emits the word at @from, or skips one other character. Returns the end. */
static const char *read_word(struct scan *s, const char *from)
{
	size_t n = 0;

	for (int letter; (letter = letter_bytes(from + n));)
		n += (size_t)letter;
	if (n == 0 && is_ascii(*from))
		return from + 1;
	if (n > 0 || text_is_word(text_next((struct str){from, (size_t)(s->end - from)}, &n)))
		scan_emit(s, &(struct entity){.kind = ENTITY_word, .text = {from, n}}, from,
			  from + n);
	return from + n;
}

void entity_read(struct arena *scratch, struct str text, entity_visitor *visit, void *context)
{
	struct scan s = {.arena = scratch, .original = text, .visit = visit, .context = context};

	scan_fold(&s);
	s.no_address_until = s.no_code_until = s.begin;
	for (const char *p = s.begin; p < s.end; p = skip_space(p)) {
		const char *end = p;
		while (is_alpha(*end))
			end++;
		const bool is_plain = *end == ' '; /* most words; it saves two parsers */
		if ((!is_plain && take_address(&s, &p)) || take_numeric(&s, &p))
			continue;
		if (is_plain || !take_code(&s, &p))
			p = read_word(&s, p);
	}
}

uint64_t entity_key(const struct entity *e)
{
	enum { HALF_BITS = 32 };
	static const uint64_t odd = 0x9E3779B97F4A7C15; /* 2^64 divided by the golden ratio */
	const struct str text = e->unit ? str_c(e->unit) : e->text;
	uint64_t key;

	memcpy(&key, &e->value, sizeof(key));
	key = (key ^ key >> HALF_BITS) * odd;
	key = (key + e->kind + 1) * odd;
	for (size_t i = 0; i < text.n; i++)
		key = (key ^ (unsigned char)text.p[i]) * odd;
	return key ^ key >> HALF_BITS;
}
