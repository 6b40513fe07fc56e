/*
 * base/json/json_write.c - writes JSON straight into a buffer, without building values first.
 */
#include "base/json/json.h"
#include "base/text/utf8.h"
#include "json_scan.h"

enum { PLAIN_BYTES_MAX = 32 };

static void put_escaped(struct buf *b, unsigned char c)
{
	static const char name[256] = {['"'] = '"',  ['\\'] = '\\', ['\b'] = 'b', ['\t'] = 't',
				       ['\n'] = 'n', ['\f'] = 'f',  ['\r'] = 'r'};
	static const char hex[] = "0123456789abcdef";

	if (name[c])
		buf_put(b, (const char[]){'\\', name[c]}, 2);
	else
		buf_put(b, (const char[]){'\\', 'u', '0', '0', hex[c >> 4], hex[c & 15]}, 6);
}

/* @s is well-formed UTF-8. */
static void put_with_escapes(struct buf *b, struct str s)
{
	for (size_t at = 0; at < s.n && !b->full;) {
		const size_t n = json_literal_bytes((struct str){s.p + at, s.n - at});

		buf_put(b, s.p + at, n);
		at += n;
		if (at < s.n)
			put_escaped(b, (unsigned char)s.p[at++]);
	}
}

/* Writes a short string that needs no escaping, as most keys and values are, in a single pass. */
static bool put_plain(struct buf *b, struct str s)
{
	const size_t n = s.n + strlen("\"\"");

	if (s.n > PLAIN_BYTES_MAX || n >= b->cap - b->n || n > b->max - b->n)
		return false;
	char *const out = b->p + b->n;

	for (size_t i = 0; i < s.n; i++) {
		if ((signed char)s.p[i] < ' ' || s.p[i] == '"' || s.p[i] == '\\')
			return false;
		out[i + 1] = s.p[i];
	}
	out[0] = out[n - 1] = '"';
	out[n] = '\0';
	b->n += n;
	return true;
}

static void put_quoted(struct buf *b, struct str s)
{
	if (put_plain(b, s))
		return;
	buf_reserve(b, s.n); /* or a long string would be moved several times */
	buf_putc(b, '"');
	while (s.n && !b->full) {
		const size_t n_valid = utf8_valid_prefix(s);

		put_with_escapes(b, (struct str){s.p, n_valid});
		if (n_valid == s.n)
			break;
		buf_puts(b, "\xEF\xBF\xBD"); /* U+FFFD replaces the ill-formed byte */
		s = str_sub(s, n_valid + 1, s.n);
	}
	buf_putc(b, '"');
}

static void begin_value(struct json_out *o, struct str key)
{
	if (o->comma)
		buf_putc(o->buf, ',');
	o->comma = true;
	if (key.p) {
		put_quoted(o->buf, key);
		buf_putc(o->buf, ':');
	}
}

void json_open(struct json_out *o, const char *key, char bracket)
{
	begin_value(o, str_c(key));
	buf_putc(o->buf, bracket);
	o->comma = false;
}

void json_close(struct json_out *o, char bracket)
{
	buf_putc(o->buf, bracket);
	o->comma = true;
}

void json_put_optional(struct json_out *o, const char *key, struct str s)
{
	if (s.p)
		json_put_str(o, key, s);
}

void json_put_pair(struct json_out *o, struct str key, struct str value)
{
	begin_value(o, key);
	if (value.p)
		put_quoted(o->buf, value);
	else
		buf_puts(o->buf, "null");
}

void json_put_str(struct json_out *o, const char *key, struct str value)
{
	json_put_pair(o, str_c(key), value);
}

void json_put_strs(struct json_out *o, const char *key, const struct str *value, int n)
{
	json_open(o, key, '[');
	for (int i = 0; i < n; i++)
		json_put_str(o, nullptr, value[i]);
	json_close(o, ']');
}

void json_put_int(struct json_out *o, const char *key, int64_t value)
{
	begin_value(o, str_c(key));
	buf_int(o->buf, value);
}

void json_put_usd(struct json_out *o, const char *key, int64_t micro_usd)
{
	json_put_raw(o, key, str_c(micro_usd < 0 ? "-" : ""));
	buf_decimal(o->buf, micro_usd < 0 ? -micro_usd : micro_usd, 1000000);
}

void json_put_bool(struct json_out *o, const char *key, bool value)
{
	json_put_raw(o, key, value ? STR_OF("true") : STR_OF("false"));
}

void json_put_null(struct json_out *o, const char *key)
{
	json_put_raw(o, key, STR_OF("null"));
}

void json_put_raw(struct json_out *o, const char *key, struct str json)
{
	begin_value(o, str_c(key));
	buf_str(o->buf, json);
}

struct str json_quote(struct arena *a, struct str text)
{
	struct buf json = BUF(sizeof("\\u0000") * text.n + sizeof("null"));

	json_put_str(&(struct json_out){.buf = &json}, nullptr, text);
	return arena_take(a, &json);
}
