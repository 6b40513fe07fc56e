/*
 * core/check/link/link.c - finds the links and email addresses in a text.
 *
 * link_next() skips to the next word that touches a dot, colon, slash or at sign. take_word() then
 * tries the forms of a link in this order, and the first that matches wins:
 *
 *	javascript:alert(1)	take_script(), only where Markdown or HTML expects an address
 *	tel:+15550100		take_phone(), only if the caller asks for them
 *	https://example.com/a	take_url()
 *	name@example.com	take_email()
 *	www.example.com		take_url()
 *	例え.jp/a		take_native_host()
 *	example.com		take_bare_host()
 *
 * A function named x_end() returns the offset that it was given if there is no x. A failed search
 * records how far it read in the finder, so that a hostile text cannot make it read there again.
 */
#include "host.h"

enum { BRACKET_DEPTH_MAX = 2 }; /* limits how often text after an unclosed bracket is read */
enum { PHONE_DIGITS_MIN = 9 };

/* Browsers need no slashes after these schemes. */
static const char *const web_schemes[] = {"http", "https", "ftp", "ws", "wss", nullptr};
static const char *const script_schemes[] = {"javascript", "vbscript", "data",
					     "file",	   "blob",     nullptr};

/* ---- the parts around a host ---- */

/* If a scheme such as "https://" is at @at, returns the offset of what follows it. */
static size_t scheme_end(struct link_finder *f, size_t at)
{
	const size_t colon = word_end(f, at, "");
	size_t end = peek(f, colon).end;
	int n_slash = 0;

	if (peek(f, at).class != CHAR_ALPHABET || peek(f, colon).c != ':')
		return at;
	for (; is_among(peek(f, end), "/\\"); n_slash++)
		end = peek(f, end).end;
	if (n_slash >= 2)
		return end;

	const struct link_char next = peek(f, end);
	const bool has_host = next.class == CHAR_ALPHABET || next.c == '[';

	return has_host && str_among(folded(f, at, colon), web_schemes) >= 0 ? end : at;
}

/* If an '@' comes before the point where every client would end the host, returns the offset after
 * it. This also detects the user name in https://good.example;@evil.example. */
static size_t user_end(struct link_finder *f, size_t at)
{
	if (at < f->no_user_end)
		return at;
	for (struct link_char ch = peek(f, at);; ch = peek(f, ch.end)) {
		if (ch.c == '@')
			return ch.end;
		if (ch.c <= ' ' || is_among(ch, "/?#\"<>`)") || ch.class == CHAR_SCRIPT ||
		    (ch.c >= 0x80 && ch.class == CHAR_BREAK))
			return at;
		f->no_user_end = ch.end;
	}
}

/* Returns the end of the path at @at, without trailing punctuation. Full-width characters belong to
 * the sentence, unless the path begins with a full-width slash. */
static size_t path_end(struct link_finder *f, size_t at)
{
	const bool is_wide = peek(f, at).is_variant && peek(f, at).c == '/';
	size_t end = at;
	int depth = 0; /* of brackets */
	bool in_word = true;

	for (struct link_char ch;; at = ch.end) {
		ch = peek(f, at);
		if (ch.c >= 0x80 ? ch.class != CHAR_ALPHABET
				 : !isgraph(ch.c) || is_among(ch, "\"'<>`|"))
			return end;
		if ((ch.is_variant && !is_wide) ||
		    (!in_word && is_letter(ch) && scheme_end(f, at) > at))
			return end;
		depth += is_among(ch, "([{") - is_among(ch, ")]}");
		if (depth < 0 || depth > BRACKET_DEPTH_MAX)
			return end;
		if (depth == 0 && !is_among(ch, ".,;:!?*_~-"))
			end = ch.end;
		in_word = is_letter(ch);
	}
}

/* Returns the end of the port and the path that follow a host. */
static size_t url_end(struct link_finder *f, size_t at)
{
	const struct link_char colon = peek(f, at);

	if (colon.c == ':' && !colon.is_variant) {
		for (struct link_char ch = peek(f, colon.end); is_among(ch, "0123456789");
		     ch = peek(f, ch.end))
			at = ch.end;
	}
	return is_among(peek(f, at), "/?#") ? path_end(f, at) : at;
}

/* ---- links ---- */

struct str link_site(struct str host)
{
	const struct str rest = str_sub(host, strlen("www."), host.n);

	return str_starts(host, "www.") && str_has(rest, ".") ? rest : host;
}

bool link_is_bare_domain(const struct link *link)
{
	return link->kind == LINK_URL && link->span.n == link->host_span.n &&
	       !str_starts(link->host, "www.");
}

/* Unlike the host, the path keeps its case. */
static struct str url_key(struct link_finder *f, const struct link *link)
{
	const size_t end = (size_t)span_end(link->span);
	struct buf key = BUF(INT32_MAX);

	buf_str(&key, link_site(link->host));
	for (size_t at = (size_t)span_end(link->host_span); at < end;) {
		const struct link_char ch = peek(f, at);

		if (ch.c >= 0x80)
			buf_str(&key, str_sub(f->text, at, ch.end - at));
		else if (ch.c != '/' || ch.end < end)
			buf_putc(&key, (char)ch.c);
		at = ch.end;
	}
	return arena_take(f->arena, &key);
}

/* Sets *out to the link from f->at to @end. Returns true. */
static bool found(struct link_finder *f, enum link_kind kind, struct host host, size_t end,
		  struct link *out)
{
	*out = (struct link){
		.kind = kind,
		.span = span_between((int64_t)f->at, (int64_t)end),
		.host_span = span_between((int64_t)host.at, (int64_t)host.end),
		.host = folded(f, host.at, host.end),
	};
	out->key = kind == LINK_URL ? url_key(f, out) : folded(f, f->at, end);
	f->at = end;
	return true;
}

/* Takes a URL whose host begins at @at. */
static bool take_url(struct link_finder *f, size_t at, struct link *out)
{
	const size_t after_user = user_end(f, at);

	if (after_user > at) {
		const size_t end = path_end(f, after_user);

		return found(f, LINK_WITH_USER, (struct host){at, end, at}, end, out);
	}

	const struct host host = host_read_in_url(f, at);

	return host.end > at && found(f, LINK_URL, host, url_end(f, host.end), out);
}

static bool take_script(struct link_finder *f, size_t colon, struct link *out)
{
	const size_t end = peek(f, colon).end;

	return peek(f, end).c > ' ' && str_among(folded(f, f->at, colon), script_schemes) >= 0 &&
	       found(f, LINK_SCRIPT, (struct host){f->at, end, f->at}, end, out);
}

/* "Tel:030 123456" is only a label, because a link has a lowercase scheme and no spaces. Commas are
 * part of the key, because they add a recipient or dial further digits. */
static bool take_phone(struct link_finder *f, size_t colon, struct link *out)
{
	const struct str scheme = str_sub(f->text, f->at, colon - f->at);
	struct buf number = BUF(INT32_MAX);
	size_t end = colon;

	if (!f->with_phones || !(str_is(scheme, "tel") || str_is(scheme, "sms")))
		return false;
	for (struct link_char ch = peek(f, peek(f, colon).end); is_among(ch, "+0123456789-./(),*#");
	     ch = peek(f, ch.end)) {
		if (is_among(ch, "+0123456789") ||
		    (is_among(ch, ",*#") && is_among(peek(f, ch.end), "+0123456789,")))
			buf_putc(&number, (char)ch.c);
		if (is_among(ch, "0123456789"))
			end = ch.end;
	}

	const struct str key = arena_take(f->arena, &number);

	if (end == colon || (peek(f, end).c == ' ' && key.n < PHONE_DIGITS_MIN &&
			     is_among(peek(f, end + 1), "0123456789(")))
		return false;
	found(f, LINK_PHONE, (struct host){f->at, end, f->at}, end, out);
	out->key = key;
	return true;
}

static bool take_email(struct link_finder *f, struct link *out)
{
	if (f->at < f->no_email_end)
		return false;
	f->no_email_end = word_end(f, f->at, ".-_%+'");

	struct link_char sign = peek(f, f->no_email_end);

	while (is_among(sign, "-_+"))
		sign = peek(f, sign.end);
	if (sign.c != '@')
		return false;

	const struct host host = host_read(f, sign.end);

	/* "3@4.50" is a quantity and a price. */
	return host.last_label > host.at && !text_is_digit(peek(f, host.last_label).c) &&
	       found(f, LINK_EMAIL, host, host.end, out);
}

static bool is_ipv4(struct str host)
{
	int64_t byte;
	int n = 0;

	for (struct str label; str_part(&host, ".", &label); n++)
		if (!str_to_int(label, 0, UINT8_MAX, &byte))
			return false;
	return n == 4;
}

static bool take_bare_host(struct link_finder *f, struct link *out)
{
	if (f->at < f->no_host_end)
		return false;

	const struct host host = host_read(f, f->at);

	f->no_host_end = host.end;
	if (host_has_path(f, host.end) && is_ipv4(str_sub(f->text, host.at, host.end - host.at)))
		return found(f, LINK_URL, host, url_end(f, host.end), out);
	return host.last_label > host.at && is_top_level_domain(f, host.last_label, host.end) &&
	       (host_has_path(f, host.end) || !host_is_prose(f, host)) &&
	       found(f, LINK_URL, host, url_end(f, host.end), out);
}

/* In a script without spaces, a word before a dot is usually prose, as in "使用.NET". It is a host
 * only with a lowercase top-level domain and a path. */
static bool take_native_host(struct link_finder *f, size_t label, struct link *out)
{
	const struct host host = {f->at, word_end(f, label, ""), label};

	return host_has_path(f, host.end) && !text_is_upper(peek(f, label).c) &&
	       is_top_level_domain(f, label, host.end) &&
	       found(f, LINK_URL, host, url_end(f, host.end), out);
}

/* Tries the word from f->at to @end. @is_target: Markdown or HTML expects an address here. */
static bool take_word(struct link_finder *f, size_t end, bool is_target, struct link *out)
{
	const struct link_char next = peek(f, end);

	if (!is_among(next, ":@.-_%+'") && !is_ideographic_period(next))
		return false;
	if (next.c == ':') {
		const size_t host_at = scheme_end(f, f->at);

		return (is_target && take_script(f, end, out)) || take_phone(f, end, out) ||
		       (host_at > f->at && take_url(f, host_at, out));
	}
	if (take_email(f, out))
		return true;
	if (skip(f, f->at, "www.") == next.end && is_letter(peek(f, next.end)))
		return take_url(f, f->at, out);
	if (peek(f, f->at).class == CHAR_SCRIPT)
		return next.c == '.' && take_native_host(f, next.end, out);
	return take_bare_host(f, out);
}

/* Whether the bytes at @at may be a dot, colon, slash or at sign inside a word. */
static bool may_join(struct str text, size_t at)
{
	switch ((unsigned char)text.p[at]) {
	case '.':
	case ':':
	case '/':
	case '@':
		return at + 1 < text.n && (unsigned char)text.p[at + 1] > ' ';
	case 0xE2: /* their variants have three bytes, and begin with these */
	case 0xEF:
		return is_among(link_char_at(str_sub(text, at, 3), 0), ".:/@");
	default:
		return false;
	}
}

/* Every link has such a character, so this quickly moves to the space before the next one. */
static void skip_prose(struct link_finder *f)
{
	const struct str text = f->text;
	size_t at = f->at;

	while (at < text.n && !may_join(text, at))
		at++;
	f->prose_end = at + 1;
	while (at < text.n && at > f->at && (unsigned char)text.p[at - 1] > ' ')
		at--;
	f->at = at;
}

bool link_next(struct link_finder *f, struct link *out)
{
	bool is_target = false;

	while (f->at < f->text.n) {
		if (f->at >= f->prose_end && !is_target)
			skip_prose(f);

		const struct link_char ch = peek(f, f->at);
		const size_t end = is_letter(ch) ? word_end(f, f->at, "") : ch.end;

		if (is_letter(ch) && take_word(f, end, is_target, out))
			return true;
		if (is_target && skip(f, f->at, "//") > f->at &&
		    take_url(f, skip(f, f->at, "//"), out))
			return true;
		is_target = !is_letter(ch) && is_among(ch, "(<\"'=");
		f->at = end;
	}
	return false;
}

bool link_occurs_in(struct str text)
{
	struct link_finder finder = {.arena = arena_new(), .text = text};
	struct link link;
	const bool occurs = link_next(&finder, &link);

	arena_free(finder.arena);
	return occurs;
}
