/*
 * base/json_scan.c - a recursive-descent parser for RFC 8259.
 *
 * The whole input is validated as UTF-8 first. Each scan_ function then parses one production of
 * the grammar. On error it records the reason and returns false.
 *
 * The children of an array or object wait on a stack until it closes and their number is known. An
 * object's keys are then sorted, which serves lookups and reveals duplicates.
 */
#include "json_scan.h"
#include "base/decimal.h"
#include "base/memory.h"
#include "base/text.h"
#include "utf8.h"

#include <endian.h>
#include <limits.h>
#include <math.h>

enum { MAX_NUMBER_BYTES = 255, MAX_DEPTH = 64 };
/* UTF-16 encodes code points from U+10000 up as a high and a low surrogate of 10 bits each. */
enum { HIGH_FIRST = 0xD800, LOW_FIRST = 0xDC00, LOW_LAST = 0xDFFF, PAIR_FIRST = 0x10000 };

static const uint64_t EACH_BYTE = 0x0101010101010101;

_Static_assert(JSON_VALUES_MAX == 10000 && MAX_DEPTH == 64, "messages name these limits");

struct scan {
	struct str text;
	size_t at; /* the next byte */
	int depth;
	size_t n_values, max_values;
	bool any_number; /* accept numbers that fit neither 64 bits nor a double */

	struct arena *arena;
	struct buf strings;	  /* all keys, strings and numbers, each followed by a NUL */
	struct json_child *stack; /* the children of all open containers, the innermost last */
	size_t n_stack, cap_stack;

	enum json_error error;
	struct err *err;
};

/* ---- bytes ---- */

/* Sets the top bit of the lowest byte of @word that is less than @limit, because that byte borrows
 * in the subtraction. No lower bit is set. @limit is at most 128. */
static uint64_t mark_under(uint64_t word, uint8_t limit)
{
	return (word - EACH_BYTE * limit) & ~word & EACH_BYTE * 0x80;
}

static uint64_t mark_equal(uint64_t word, uint8_t byte)
{
	return mark_under(word ^ EACH_BYTE * byte, 1);
}

size_t json_literal_bytes(struct str s)
{
	uint64_t word;
	size_t n = 0;

	for (; s.n - n >= sizeof(word); n += sizeof(word)) {
		memcpy(&word, s.p + n, sizeof(word));
		word = le64toh(word);
		const uint64_t marks =
			mark_under(word, ' ') | mark_equal(word, '"') | mark_equal(word, '\\');

		if (marks)
			return n + (size_t)__builtin_ctzll(marks) / CHAR_BIT;
	}
	while (n < s.n && (unsigned char)s.p[n] >= ' ' && s.p[n] != '"' && s.p[n] != '\\')
		n++;
	return n;
}

static bool fail_at(struct scan *s, enum json_error error, size_t at, const char *what)
{
	s->error = error;
	return ERR_SET(s->err, false, "%s at byte %zu", what, at);
}

static bool fail(struct scan *s, const char *what)
{
	return fail_at(s, JSON_NOT_JSON, s->at,
		       s->at < s->text.n ? what : "the text ends too soon");
}

/* Returns the next byte, or 0 at the end. NUL is never valid in JSON, so both cases fail. */
static char peek(const struct scan *s)
{
	return s->at < s->text.n ? s->text.p[s->at] : '\0';
}

static bool take(struct scan *s, char c)
{
	if (peek(s) != c)
		return false;
	s->at++;
	return true;
}

static void skip_space(struct scan *s)
{
	while (take(s, ' ') || take(s, '\t') || take(s, '\n') || take(s, '\r'))
		;
}

static size_t skip_digits(struct scan *s)
{
	size_t from = s->at;

	while (peek(s) >= '0' && peek(s) <= '9')
		s->at++;
	return s->at - from;
}

/* Terminates and returns what was added to the strings from offset @from on. */
static struct str end_string(struct scan *s, size_t from)
{
	const struct str string = {s->strings.p + from, s->strings.n - from};

	buf_putc(&s->strings, '\0');
	return string;
}

/* ---- numbers ---- */

/* Returns false if the number is out of range. */
static bool set_number(struct scan *s, struct str number, bool is_int, struct json *out)
{
	const size_t from = s->strings.n;
	struct decimal decimal;
	int64_t integer;

	buf_str(&s->strings, str_is(number, "-0") ? STR_OF("0") : number);
	out->text = end_string(s, from);
	if (is_int && str_to_int(out->text, INT64_MIN, INT64_MAX, &integer)) {
		out->kind = JSON_INT;
		return true;
	}
	out->kind = JSON_DOUBLE;
	if (!decimal_read(number, &decimal))
		return false;
	return s->any_number ||
	       (!is_int && number.n <= MAX_NUMBER_BYTES && isfinite(strtod(out->text.p, NULL)));
}

static bool scan_number(struct scan *s, struct json *out)
{
	size_t from = s->at;
	bool is_int = true;

	take(s, '-');
	if (!take(s, '0') && skip_digits(s) == 0)
		return fail(s, "no digit");
	if (take(s, '.')) {
		is_int = false;
		if (skip_digits(s) == 0)
			return fail(s, "no digit after the point");
	}
	if (take(s, 'e') || take(s, 'E')) {
		is_int = false;
		if (!take(s, '+'))
			take(s, '-');
		if (skip_digits(s) == 0)
			return fail(s, "no digit in the exponent");
	}
	if (!set_number(s, str_sub(s->text, from, s->at - from), is_int, out))
		return fail_at(s, JSON_NOT_JSON, from, "number out of range");
	return true;
}

/* ---- strings ---- */

/* Consumes the four digits after "\u". */
static bool take_hex4(struct scan *s, uint32_t *unit)
{
	uint8_t byte[2];

	if (!hex_read(str_sub(s->text, s->at, 4), byte, sizeof(byte)))
		return fail(s, "no four hexadecimal digits");
	*unit = (uint32_t)byte[0] << 8 | byte[1];
	s->at += 4;
	return true;
}

/* Consumes what follows "\u", and the second escape of a surrogate pair. */
static bool scan_unicode(struct scan *s)
{
	size_t from = s->at - 2;
	uint32_t c, low;

	if (!take_hex4(s, &c))
		return false;
	if (c == 0)
		return fail_at(s, JSON_NOT_JSON, from, "\\u0000 is not allowed");
	if (c >= HIGH_FIRST && c < LOW_FIRST) {
		if (!take(s, '\\') || !take(s, 'u'))
			return fail_at(s, JSON_NOT_JSON, from, "lone surrogate");
		if (!take_hex4(s, &low))
			return false;
		if (low < LOW_FIRST || low > LOW_LAST)
			return fail_at(s, JSON_NOT_JSON, from, "lone surrogate");
		c = PAIR_FIRST + ((c - HIGH_FIRST) << 10) + (low - LOW_FIRST);
	} else if (c >= LOW_FIRST && c <= LOW_LAST) {
		return fail_at(s, JSON_NOT_JSON, from, "lone surrogate");
	}
	text_put(&s->strings, (int32_t)c);
	return true;
}

/* Consumes what follows a backslash. */
static bool scan_escape(struct scan *s)
{
	static const char byte_of[UCHAR_MAX + 1] = {
		['"'] = '"',  ['\\'] = '\\', ['/'] = '/',  ['b'] = '\b',
		['f'] = '\f', ['n'] = '\n',  ['r'] = '\r', ['t'] = '\t'};
	const char byte = byte_of[(unsigned char)peek(s)];

	if (take(s, 'u'))
		return scan_unicode(s);
	if (!byte)
		return fail(s, "unknown escape");
	s->at++;
	buf_putc(&s->strings, byte);
	return true;
}

static bool scan_string(struct scan *s, struct str *out)
{
	const size_t from = s->strings.n;

	s->at++; /* the opening quote */
	for (;;) {
		const size_t n = json_literal_bytes(str_sub(s->text, s->at, s->text.n));

		buf_put(&s->strings, s->text.p + s->at, n);
		s->at += n;
		if (take(s, '"'))
			break;
		if (!take(s, '\\'))
			return fail(s, "control character in a string");
		if (!scan_escape(s))
			return false;
	}
	*out = end_string(s, from);
	return true;
}

/* ---- arrays and objects ---- */

static bool scan_key(struct scan *s, struct json_child *member)
{
	skip_space(s);
	member->key_at = s->at;
	if (peek(s) != '"')
		return fail(s, "no key in quotes");
	if (!scan_string(s, &member->key))
		return false;
	skip_space(s);
	return take(s, ':') || fail(s, "no ':' after a key");
}

static int by_key_and_offset(const void *a, const void *b)
{
	const struct json_child *x = *(const struct json_child *const *)a;
	const struct json_child *y = *(const struct json_child *const *)b;
	const int order = str_cmp(x->key, y->key);

	return order ? order : (x->key_at > y->key_at) - (x->key_at < y->key_at);
}

/* Returns false if two keys are equal. */
static bool sort_keys(struct scan *s, struct json *object)
{
	const size_t n = object->n_children;
	const struct json_child **sorted = arena_array(s->arena, const struct json_child *, n);

	for (size_t i = 0; i < n; i++)
		sorted[i] = &object->child[i];
	qsort(sorted, n, sizeof(*sorted), by_key_and_offset);
	object->by_key = sorted;
	for (size_t i = 1; i < n; i++) {
		if (!str_eq(sorted[i - 1]->key, sorted[i]->key))
			continue;
		s->error = JSON_DUPLICATE_KEY;
		return ERR_SET(s->err, false,
			       "at byte %zu a second key of one object has the name '%.*s'",
			       sorted[i]->key_at, STR_ARG(sorted[i]->key));
	}
	return true;
}

static bool scan_value(struct scan *s, struct json *out);

/* Pushes the children onto the stack, and consumes the closing bracket. */
static bool scan_children(struct scan *s, bool is_object)
{
	const char bracket = is_object ? '}' : ']';

	skip_space(s);
	if (take(s, bracket))
		return true;
	do {
		struct json_child child = {.key_at = 0};

		if ((is_object && !scan_key(s, &child)) || !scan_value(s, &child.value))
			return false;
		mem_grow(s->stack, s->n_stack, s->cap_stack);
		s->stack[s->n_stack++] = child;
	} while (take(s, ','));
	return take(s, bracket) || fail(s, is_object ? "no ',' or '}'" : "no ',' or ']'");
}

static bool scan_container(struct scan *s, enum json_kind kind, struct json *out)
{
	const size_t first = s->n_stack;

	if (s->depth == MAX_DEPTH)
		return fail(s, "more than 64 levels");
	s->at++; /* the opening bracket */
	s->depth++;
	if (!scan_children(s, kind == JSON_OBJECT))
		return false;
	s->depth--;

	out->kind = kind;
	out->n_children = s->n_stack - first;
	out->child = arena_array(s->arena, struct json_child, out->n_children);
	for (size_t i = 0; i < out->n_children; i++)
		out->child[i] = s->stack[first + i];
	s->n_stack = first;
	return kind == JSON_ARRAY || sort_keys(s, out);
}

/* ---- values ---- */

static bool scan_word(struct scan *s, const char *word, enum json_kind kind, struct json *out)
{
	if (!str_starts(str_sub(s->text, s->at, s->text.n), word))
		return fail(s, "no JSON value");
	s->at += strlen(word);
	out->kind = kind;
	out->text = str_c(word);
	return true;
}

static bool scan_by_first_byte(struct scan *s, struct json *out)
{
	const char c = peek(s);

	switch (c) {
	case '{':
		return scan_container(s, JSON_OBJECT, out);
	case '[':
		return scan_container(s, JSON_ARRAY, out);
	case '"':
		out->kind = JSON_STRING;
		return scan_string(s, &out->text);
	case 't':
		return scan_word(s, "true", JSON_BOOL, out);
	case 'f':
		return scan_word(s, "false", JSON_BOOL, out);
	case 'n':
		return scan_word(s, "null", JSON_NULL, out);
	default:
		if (c == '-' || (c >= '0' && c <= '9'))
			return scan_number(s, out);
		return fail(s, "no JSON value");
	}
}

/* Parses a value and the whitespace around it. */
static bool scan_value(struct scan *s, struct json *out)
{
	*out = (struct json){.kind = JSON_NULL};
	skip_space(s);
	if (s->n_values++ == s->max_values)
		return fail(s, "more than 10000 values");
	if (!scan_by_first_byte(s, out))
		return false;
	skip_space(s);
	return true;
}

static bool scan_text(struct scan *s, struct json *out, size_t *n)
{
	size_t valid = utf8_valid_prefix(s->text);

	if (valid < s->text.n)
		return fail_at(s, JSON_NOT_UTF8, valid, "not UTF-8");
	if (str_starts(s->text, UTF8_BOM))
		s->at = strlen(UTF8_BOM);
	skip_space(s);
	if (s->at == s->text.n)
		return fail_at(s, JSON_EMPTY, s->at, "no value");
	if (!scan_value(s, out))
		return false;
	if (n)
		*n = s->at;
	return n || s->at == s->text.n || fail(s, "more after the value");
}

enum json_error json_scan(struct arena *a, struct str text, size_t max_values, bool any_number,
			  struct json *out, size_t *n, struct err *err)
{
	/* Escapes only shrink, and each NUL takes the place of the quote or delimiter after the
	 * text. Only a number at the very end needs one more byte. So the buffer never moves. */
	const size_t max = text.n + 1;
	struct scan s = {.text = text,
			 .max_values = max_values,
			 .any_number = any_number,
			 .arena = a,
			 .strings = {.p = arena_alloc(a, max + 1), .cap = max + 1, .max = max},
			 .error = JSON_OK,
			 .err = err};

	(void)scan_text(&s, out, n);
	free(s.stack);
	return s.error;
}
