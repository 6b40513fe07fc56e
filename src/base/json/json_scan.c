/*
 * base/json/json_scan.c - parses JSON with json-c, behind a guard against what json-c forgives.
 *
 * The guard checks each token, and json-c gets only text that has passed. json-c checks how the
 * tokens fit together, decodes them and builds the values. It keeps one of two equal keys, so a
 * text with a duplicate key yields fewer values than the guard has counted.
 *
 * json-c's strict mode is off: it still accepts NaN, and in 0.18 it rejects non-ASCII strings.
 */
#include "json_scan.h"
#include "base/core/memory.h"
#include "base/core/vector.h"
#include "base/number/decimal.h"
#include "base/text/text.h"
#include "base/text/utf8.h"

#include <locale.h>
#include <math.h>
#include <stdatomic.h>

enum { MAX_NUMBER_BYTES = 255, REUSE_BYTES_MAX = 64 << 10 };
/* UTF-16 encodes code points from U+10000 up as a high and a low surrogate of 10 bits each. */
enum { HIGH_FIRST = 0xD800, LOW_FIRST = 0xDC00, LOW_LAST = 0xDFFF, PAIR_FIRST = 0x10000 };

/* json-c clamps an integer to 64 bits, but keeps the text of a double. So a larger integer gets
 * this exponent, which is too long to pass the guard, and count_down() removes it again. */
static const char BIG_MARK[] = "e1000000000";

static_assert(JSON_VALUES_MAX == 10000 && JSON_MAX_DEPTH == 64, "messages name these limits");

struct scan {
	struct str text;
	size_t at;  /* the next byte for the guard */
	size_t fed; /* the next byte for json-c */
	int n_value, max_values;
	size_t n_byte;	 /* in all keys, strings and doubles, without escapes */
	bool any_number; /* accept numbers that fit neither 64 bits nor a double */
	bool is_too_large;
	struct json_tokener *tokener;
	struct json_object *root;
	struct err *err;
};

size_t json_literal_bytes(struct str s)
{
	size_t n = 0;

	for (; s.n - n >= VECTOR_BYTES; n += VECTOR_BYTES) {
		const byte_vector b = vector_at(s.p + n);
		const size_t first =
			vector_first(((b >= 0) & (b < ' ')) | (b == '"') | (b == '\\'));

		if (first < VECTOR_BYTES)
			return n + first;
	}
	while (n < s.n && (unsigned char)s.p[n] >= ' ' && s.p[n] != '"' && s.p[n] != '\\')
		n++;
	return n;
}

/* ---- json-c ---- */

static bool fail_at(struct scan *s, size_t at, const char *what)
{
	return ERR_SET(s->err, false, "%s at byte %zu",
		       at < s->text.n ? what : "the text ends too soon", at);
}

/* Passes @piece to json-c. On error, s->at is moved to the byte that json-c rejected. */
static bool parse(struct scan *s, struct str piece)
{
	static const char *const message[] = {
		[json_tokener_error_parse_unexpected] = "no JSON value",
		[json_tokener_error_parse_array] = "no ',' or ']'",
		[json_tokener_error_parse_object_key_name] = "no key in quotes",
		[json_tokener_error_parse_object_key_sep] = "no ':' after a key",
		[json_tokener_error_parse_object_value_sep] = "no ',' or '}'",
		[json_tokener_error_parse_string] = "unknown escape"};

	s->root = json_tokener_parse_ex(s->tokener, piece.p, (int)piece.n);
	const enum json_tokener_error error = json_tokener_get_error(s->tokener);
	const size_t end = json_tokener_get_parse_end(s->tokener);

	if (error == json_tokener_continue || (error == json_tokener_success && end == piece.n))
		return true;
	if (error >= sizeof(message) / sizeof(*message) || !message[error])
		BUG("json-c stopped early (%s): out of memory?", json_tokener_error_desc(error));
	s->at = s->fed + end;
	return fail_at(s, s->at, message[error]);
}

/* Parses the text up to s->at, with the bytes from @from on replaced by @instead. */
static bool feed(struct scan *s, size_t from, const char *instead)
{
	if (!parse(s, str_sub(s->text, s->fed, from - s->fed)))
		return false;
	s->fed = s->at;
	return !*instead || parse(s, str_c(instead));
}

/* Reports the guard's error at byte @at, unless json-c finds an earlier one. */
static bool reject(struct scan *s, size_t at, const char *what)
{
	return feed(s, s->at, "") && fail_at(s, at, what);
}

/* The same for a limit. */
static bool reject_excess(struct scan *s, size_t at, const char *what)
{
	if (!feed(s, s->at, ""))
		return false;
	s->is_too_large = at < s->text.n;
	return fail_at(s, at, what);
}

/* Rejects the next byte. json-c gets one that fits nowhere, so it reports what it expected. */
static bool reject_stray(struct scan *s)
{
	return feed(s, s->at, " ") && parse(s, STR_OF("?"));
}

/* ---- the guard ---- */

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

static inline bool take_word(struct scan *s, const char *word)
{
	if (!str_starts(str_sub(s->text, s->at, s->text.n), word))
		return false;
	s->at += strlen(word);
	return true;
}

static bool scan_number(struct scan *s)
{
	const size_t from = s->at;
	char copy[MAX_NUMBER_BYTES + 1] = "";
	struct decimal decimal;
	int64_t unused;

	take(s, '-');
	if (!take(s, '0') && skip_digits(s) == 0)
		return reject(s, s->at, "no digit");
	const size_t int_end = s->at;
	if (take(s, '.') && skip_digits(s) == 0)
		return reject(s, s->at, "no digit after the point");
	if (take(s, 'e') || take(s, 'E')) {
		if (!take(s, '+'))
			take(s, '-');
		if (skip_digits(s) == 0)
			return reject(s, s->at, "no digit in the exponent");
	}
	const struct str number = str_sub(s->text, from, s->at - from);
	const bool is_int = s->at == int_end;

	if (is_int && (str_is(number, "-0") || str_to_int(number, INT64_MIN, INT64_MAX, &unused)))
		return true;
	const bool ok =
		s->any_number || (!is_int && number.n <= MAX_NUMBER_BYTES &&
				  isfinite(strtod(memcpy(copy, number.p, number.n), nullptr)));
	if (!ok || !decimal_read(number, &decimal))
		return reject(s, from, "number out of range");
	s->n_byte += number.n;
	return !is_int || feed(s, s->at, BIG_MARK);
}

/* Consumes "\u" and four hexadecimal digits. Returns their value, or -1 if they are not there. */
static int take_unit(struct scan *s)
{
	uint8_t byte[2];
	const struct str unit = str_sub(s->text, s->at, strlen("\\u0000"));

	if (!str_starts(unit, "\\u") || !hex_read(str_sub(unit, 2, 4), byte, sizeof(byte)))
		return -1;
	s->at += unit.n;
	return byte[0] << 8 | byte[1];
}

/* json-c rejects unknown escapes, but accepts \u0000 and lone surrogates. */
static bool scan_escape(struct scan *s)
{
	const size_t from = s->at;
	int c = take_unit(s);

	if (c < 0) {
		s->at++;
		s->n_byte += take(s, '"') || take(s, '\\'); /* any other byte counts as a literal */
		return true;
	}
	s->n_byte += c < 0x80 ? 1 : c < 0x800 ? 2 : c >= HIGH_FIRST && c <= LOW_LAST ? 4 : 3;
	if (c < HIGH_FIRST || c > LOW_LAST)
		return c != 0 || reject(s, from, "\\u0000 is not allowed");
	const int low = take_unit(s);
	if (c >= LOW_FIRST || low < LOW_FIRST || low > LOW_LAST)
		return reject(s, from, "lone surrogate");
	/* json-c mistakes code points such as U+2D800 for surrogates, so it gets UTF-8. */
	c = PAIR_FIRST + ((c - HIGH_FIRST) << 10) + (low - LOW_FIRST);
	const uint8_t utf8[] = {0xF0 | c >> 18, 0x80 | (c >> 12 & 0x3F), 0x80 | (c >> 6 & 0x3F),
				0x80 | (c & 0x3F), 0};
	return feed(s, from, (const char *)utf8);
}

static bool scan_string(struct scan *s)
{
	for (;;) {
		const size_t n = json_literal_bytes(str_sub(s->text, s->at, s->text.n));

		s->at += n;
		s->n_byte += n;
		if (peek(s) != '\\')
			return take(s, '"') || reject(s, s->at, "control character in a string");
		if (!scan_escape(s))
			return false;
	}
}

/* Checks a token that begins a value or a key. */
static bool scan_start(struct scan *s, int *depth)
{
	const char c = peek(s);

	if (s->n_value++ == s->max_values)
		return reject_excess(s, s->at, "more than 10000 values");
	if (take(s, '"'))
		return scan_string(s);
	if (take(s, '{') || take(s, '['))
		return ++*depth <= JSON_MAX_DEPTH ||
		       reject_excess(s, s->at - 1, "more than 64 levels");
	if (c != '-' && (c < '0' || c > '9'))
		return take_word(s, "true") || take_word(s, "false") || take_word(s, "null") ||
		       reject_stray(s);
	if (!scan_number(s))
		return false;
	skip_space(s); /* Only a separator may follow, or json-c would read 01 as one number. */
	return *depth == 0 || peek(s) == ',' || peek(s) == ']' || peek(s) == '}' || reject_stray(s);
}

/* Parses one value into s->root. */
static bool scan_value(struct scan *s)
{
	int depth = 0;

	do {
		skip_space(s);
		if (take(s, ':')) {
			s->n_value--; /* that string was a key */
		} else if (take(s, ',')) {
			skip_space(s);
			if (depth > 0 && (peek(s) == ']' || peek(s) == '}'))
				return reject_stray(s);
		} else if (take(s, ']') || take(s, '}')) {
			depth--;
		} else if (!scan_start(s, &depth)) {
			return false;
		}
	} while (depth > 0);
	/* json-c waits for the byte after a number or a word. */
	return feed(s, s->at, "") &&
	       (json_tokener_get_error(s->tokener) == json_tokener_success || feed(s, s->at, " "));
}

/* ---- duplicate keys ---- */

/* Subtracts the values and bytes in @o from the guard's counts, and removes each BIG_MARK. */
static void count_down(struct scan *s, struct json_object *o)
{
	const enum json_type type = json_object_get_type(o);

	s->n_value--;
	if (type == json_type_string) {
		s->n_byte -= (size_t)json_object_get_string_len(o);
	} else if (type == json_type_double) {
		char *text = json_object_get_userdata(o);
		if (str_ends(str_c(text), STR_OF(BIG_MARK)))
			text[strlen(text) - strlen(BIG_MARK)] = '\0';
		s->n_byte -= strlen(text);
	} else if (type == json_type_array) {
		for (size_t i = json_object_array_length(o); i-- > 0;)
			count_down(s, json_object_array_get_idx(o, i));
	} else if (type == json_type_object) {
		for (const struct lh_entry *e = json_object_get_object(o)->head; e; e = e->next) {
			s->n_byte -= strlen(lh_entry_k(e));
			count_down(s, lh_entry_v(e));
		}
	}
}

/* Reads up to the end of the current object, and reports the first object that closes with a
 * duplicate key. The text must be valid, but may be cut off. This is slow, so it is only used to
 * explain a rejection. */
static bool find_duplicate(struct scan *s)
{
	struct json_object *seen = mem_must(json_object_new_object()), *key;
	struct err second = {0};
	size_t from = 0;
	bool found = false;

	while (!found && peek(s) && peek(s) != '}') {
		if (take(s, '{')) {
			found = find_duplicate(s);
		} else if (peek(s) == '"') {
			for (from = s->at++; peek(s) && !take(s, '"');)
				s->at += peek(s) == '\\' ? 2 : 1;
		} else if (s->text.p[s->at++] == ':' && !second.text[0]) {
			const struct str quoted = str_sub(s->text, from, s->at - 1 - from);
			if (json_scan(quoted, 1, false, &key, nullptr, nullptr) != JSON_OK)
				BUG("invalid key in a valid text");
			const char *name = json_object_get_string(key);
			if (json_object_object_get_ex(seen, name, nullptr))
				(void)err_set(
					&second, ST_INVALID,
					"at byte %zu a second key of one object has the name '%s'",
					from, name);
			if (json_object_object_add(seen, name, key))
				BUG("out of memory");
		}
	}
	json_object_put(seen);
	return found ||
	       (take(s, '}') && second.text[0] && ERR_SET(s->err, true, "%s", second.text));
}

static enum json_error scan_text(struct scan *s, struct json_object **out, size_t *n)
{
	const size_t n_valid = utf8_valid_prefix(s->text);

	if (n_valid < s->text.n)
		return ERR_SET(s->err, JSON_NOT_UTF8, "not UTF-8 at byte %zu", n_valid);
	take_word(s, UTF8_BOM);
	skip_space(s);
	if (s->at == s->text.n)
		return ERR_SET(s->err, JSON_EMPTY, "no value at byte %zu", s->at);
	s->fed = s->at;

	bool ok = scan_value(s);
	if (ok) {
		skip_space(s);
		ok = n || s->at == s->text.n || fail_at(s, s->at, "more after the value");
		count_down(s, s->root);
	}
	if (ok && s->n_value == 0 && s->n_byte == 0) {
		*out = s->root;
		if (n)
			*n = s->at;
		return JSON_OK;
	}
	json_object_put(s->root);
	if (find_duplicate(&(struct scan){.text = str_sub(s->text, 0, s->at), .err = s->err}))
		return JSON_DUPLICATE_KEY;
	if (ok) /* When an allocation fails, json-c 0.16 silently drops a member or some bytes. */
		BUG("json-c lost a part of the text: out of memory?");
	return s->is_too_large ? JSON_TOO_LARGE : JSON_NOT_JSON;
}

/* The last tokener is used again, which saves growing its buffer for each text. */
static struct json_tokener *_Atomic spare;

static struct json_tokener *take_tokener(void)
{
	struct json_tokener *tokener = atomic_exchange(&spare, nullptr);

	/* For json-c, the items of the innermost array or object are one more level. */
	return tokener ? tokener : mem_must(json_tokener_new_ex(JSON_MAX_DEPTH + 1));
}

static void return_tokener(struct json_tokener *tokener, bool is_reusable)
{
	if (is_reusable) {
		json_tokener_reset(tokener);
		tokener = atomic_exchange(&spare, tokener);
	}
	if (tokener)
		json_tokener_free(tokener);
}

enum json_error json_scan(struct str text, int max_values, bool any_number,
			  struct json_object **out, size_t *n, struct err *err)
{
	/* json-c copies the thread's locale on each call, which is free only for the C locale. */
	locale_t before = uselocale(mem_must(newlocale(LC_ALL_MASK, "C", nullptr)));
	struct scan s = {.text = text,
			 .max_values = max_values,
			 .any_number = any_number,
			 .tokener = take_tokener(),
			 .err = err};
	const enum json_error error = scan_text(&s, out, n);

	/* A reset does not clear all that an error leaves, nor does it shrink the buffer. */
	return_tokener(s.tokener, error == JSON_OK && text.n <= REUSE_BYTES_MAX);
	freelocale(uselocale(before));
	return error;
}
