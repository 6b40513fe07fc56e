/*
 * base/format/token.c - finds a bearer token and its expiry in a command's output.
 */
#include "base/format/token.h"

#include "base/time/timestamp.h"

#include <string.h>

/* As seconds, this is the year 5138, and as milliseconds 1973, so the unit is never in doubt. */
static const double UNIX_SECONDS_MAX = 1e11;

static bool read_unix_time(const struct json *value, int64_t *unix_ms)
{
	if (json_kind(value) != JSON_INT && json_kind(value) != JSON_DOUBLE)
		return false;
	const double time = json_double(value);
	if (time < 0 || time >= UNIX_SECONDS_MAX * 1000)
		return false;
	*unix_ms = (int64_t)(time < UNIX_SECONDS_MAX ? time * 1000 : time);
	return true;
}

/* Returns false if the expiry is malformed. */
static bool read_expiry(const struct json *doc, int64_t now_ms, int64_t *expires_ms)
{
	const struct json *at = json_get(doc, "expires_at");
	int64_t seconds;

	if (json_kind(at) == JSON_STRING)
		return timestamp_read(json_str(at), expires_ms);
	if (at)
		return read_unix_time(at, expires_ms);
	if (!json_get_int(doc, "expires_in", 0, INT32_MAX, &seconds))
		return !json_get(doc, "expires_in");
	*expires_ms = now_ms + seconds * 1000;
	return true;
}

/* Decodes base64url (RFC 4648, section 5) up to the first other character. */
static void decode_base64url(struct str text, struct buf *out)
{
	static const char digits[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
	const char *digit;
	unsigned bits = 0, n_bits = 0;

	for (size_t i = 0; i < text.n && (digit = memchr(digits, text.p[i], 64)); i++) {
		bits = (bits & 0xff) << 6 | (unsigned)(digit - digits);
		n_bits += 6;
		if (n_bits >= 8) {
			n_bits -= 8;
			buf_put(out, &(uint8_t){(uint8_t)(bits >> n_bits)}, 1);
		}
	}
}

/* A JWT is HEADER.CLAIMS.SIGNATURE. Returns 0 for any other token. */
static int64_t jwt_expiry(struct str token)
{
	struct buf text = BUF(token.n);
	struct json *claims = nullptr;
	struct str header;
	int64_t expires_ms = 0;

	(void)str_part(&token, ".", &header);
	decode_base64url(token, &text);
	if (json_read(buf_view(&text), &claims, nullptr) == JSON_OK)
		(void)read_unix_time(json_get(claims, "exp"), &expires_ms);
	json_free(claims);
	buf_release(&text);
	return expires_ms;
}

enum status token_read(struct str output, const char *command, int64_t now_ms, struct token *out,
		       struct err *err)
{
	*out = (struct token){.text = str_trim(output)};
	if (str_starts(out->text, "{") && (json_read(out->text, &out->doc, nullptr) != JSON_OK ||
					   !json_get_str(out->doc, "token", &out->text) ||
					   !read_expiry(out->doc, now_ms, &out->expires_ms)))
		return err_set(err, ST_INVALID,
			       "the command %s printed no {\"token\": TEXT} with a valid "
			       "expires_at or expires_in; fix it",
			       command);
	if (!out->expires_ms && out->text.n)
		out->expires_ms = jwt_expiry(out->text);
	if (out->expires_ms && out->expires_ms <= now_ms)
		return err_set(err, ST_INVALID,
			       "the command %s printed a token that has expired; "
			       "fix the command or the system clock",
			       command);
	return ST_OK;
}
