/*
 * check/link.c - finds the links and email addresses in a text.
 *
 * link_next() walks the text word by word. Only a word that touches punctuation can begin a link,
 * and each take_x() function tries one form of link there. Functions that return an offset return
 * the one that they were given if they find nothing.
 */
#include "check/link.h"
#include "link_char.h"

#include "base/text.h"

#include <libpsl.h>
#include <stdio.h>

enum { PROSE_WORK = 3, BYTE_WORK = 20, WORD_WORK = 150, LOOKUP_WORK = 400, LINK_WORK = 400 };
enum { LABEL_BYTES_MAX = 63, SHORT_WORD_MAX = 3 };
enum { BRACKET_DEPTH_MAX = 2 }; /* limits how often text after an unclosed bracket is read */

/* Browsers need no slashes after these schemes. */
static const char *const web_schemes[] = {"http", "https", "ftp", "ws", "wss", NULL};
static const char *const script_schemes[] = {"javascript", "vbscript", "data",
					     "file",	   "blob",     NULL};

/* RFC 2606. The public suffix list omits them. */
static const char *const reserved_domains[] = {"example", "test", "invalid", "localhost", NULL};
/* Hosts that are nearly always words. */
static const char *const words[] = {"asp.net", "vb.net", "dr.med", "gent.ma", "gent.mo", NULL};

/* ---- characters and labels ---- */

static struct link_char peek(const struct link_finder *f, size_t at)
{
	return link_char_at(f->text, at);
}

static bool is_among(struct link_char ch, const char *ascii)
{
	return ch.c > 0 && ch.c < 0x80 && strchr(ascii, ch.c);
}

static bool is_letter(struct link_char ch)
{
	return ch.class == CHAR_ALPHABET || ch.class == CHAR_SCRIPT;
}

static bool is_ideographic_period(struct link_char ch)
{
	return ch.c == U'。' || ch.c == U'｡';
}

static struct str folded(struct link_finder *f, size_t from, size_t to)
{
	return text_fold(f->arena, str_sub(f->text, from, to - from));
}

/* Returns the end of the letters of one class at @at, which the characters of @joiners may join. */
static size_t word_end(const struct link_finder *f, size_t at, const char *joiners)
{
	struct link_char ch = peek(f, at);
	const enum char_class class = ch.class;

	if (!is_letter(ch))
		return at;
	for (; ch.class == class || is_among(ch, joiners); ch = peek(f, ch.end)) {
		if (ch.class == class)
			at = ch.end;
	}
	return at;
}

/* Returns the offset after @lowercase if the text has it at @at, in either case. */
static size_t skip(const struct link_finder *f, size_t at, const char *lowercase)
{
	size_t end = at;

	for (; *lowercase; lowercase++) {
		const struct link_char ch = peek(f, end);

		if (ch.c >= 0x80 || tolower(ch.c) != *lowercase)
			return at;
		end = ch.end;
	}
	return end;
}

static bool is_top_level_domain(struct link_finder *f, size_t from, size_t to)
{
	const int listed = PSL_TYPE_ICANN | PSL_TYPE_NO_STAR_RULE;
	const struct str label = folded(f, from, to);
	char name[sizeof("co.") + LABEL_BYTES_MAX];

	f->work += LOOKUP_WORK;
	if (label.n < 2 || label.n > LABEL_BYTES_MAX)
		return false;
	/* For domains such as .za and .ck, the list has only the second level or a wildcard. */
	snprintf(name, sizeof(name), "co.%.*s", STR_ARG(label));
	return psl_is_public_suffix2(psl_builtin(), name + strlen("co."), listed) ||
	       psl_is_public_suffix2(psl_builtin(), name, listed) ||
	       str_among(label, reserved_domains) >= 0;
}

/* Whether the word at @at begins with a capital and continues in lowercase. */
static bool is_capitalized(const struct link_finder *f, size_t at)
{
	const struct link_char first = peek(f, at);

	return text_is_upper(first.c) && !text_is_upper(peek(f, first.end).c);
}

/* ---- hosts ---- */

struct host {
	size_t at, end;
	size_t last_label; /* equal to `at` if there is only one */
};

static bool has_path(const struct link_finder *f, size_t host_end)
{
	const struct link_char slash = peek(f, host_end);

	return slash.c == '/' && is_letter(peek(f, slash.end));
}

/* Whether an ideographic period, which browsers read as a dot, is one in "evil。com/pay". */
static bool hides_dot(const struct link_finder *f, struct link_char period)
{
	const struct link_char next = peek(f, period.end);

	return is_ideographic_period(period) && next.c >= 'a' && next.c <= 'z' &&
	       has_path(f, word_end(f, period.end, ""));
}

/* Whether a dot is followed by a new sentence without a space, rather than by another label. */
static bool ends_sentence(struct link_finder *f, struct host host, size_t next)
{
	const size_t end = word_end(f, next, "-");

	return (is_capitalized(f, next) || peek(f, next).class == CHAR_SCRIPT) &&
	       host.last_label > host.at && is_top_level_domain(f, host.last_label, host.end) &&
	       !is_top_level_domain(f, next, end) &&
	       !(peek(f, end).c == '.' && is_letter(peek(f, peek(f, end).end)));
}

/* Reads the labels that dots join at @at. A host @in_url can have more kinds of characters. */
static struct host read_host(struct link_finder *f, size_t at, bool in_url)
{
	const char *joiners = in_url ? "-_%" : "-";
	struct host host = {at, word_end(f, at, joiners), at};

	while (host.end > at) {
		const struct link_char dot = peek(f, host.end);

		if ((dot.c != '.' && !hides_dot(f, dot)) || !is_letter(peek(f, dot.end)) ||
		    (!in_url && ends_sentence(f, host, dot.end)))
			break;
		host.last_label = dot.end;
		host.end = word_end(f, dot.end, joiners);
	}

	/* Many languages attach a word or an ending with a hyphen: "example.de-Konto". */
	const size_t stem_end = word_end(f, host.last_label, "");

	if (host.last_label > at && stem_end < host.end && peek(f, stem_end).c == '-' &&
	    is_top_level_domain(f, host.last_label, stem_end))
		host.end = stem_end;
	return host;
}

/* A browser reads on where a person sees the end of a host, as in "https://a.com語.evil.com". This
 * extends @host to the last top-level domain that a browser would reach. */
static void extend_host(struct link_finder *f, struct host *host)
{
	bool in_sentence = host->last_label > host->at; /* one that a 。 may end here */

	for (struct link_char ch = peek(f, host->end), next;; ch = next) {
		const bool is_dot = ch.c == '.' || is_ideographic_period(ch);

		if (!is_dot && ch.class == CHAR_BREAK && !is_among(ch, "-_%+~&=$"))
			return;
		if (ch.class != CHAR_ALPHABET && skip(f, ch.end, "www.") > ch.end)
			return; /* a link of its own */
		next = peek(f, ch.end);
		in_sentence = in_sentence || ch.class == CHAR_SCRIPT;
		if (!is_dot || !is_letter(next))
			continue;

		const size_t end = word_end(f, ch.end, "");
		const bool is_new_sentence = in_sentence && ch.c != '.' && !has_path(f, end);

		if (!is_new_sentence && is_top_level_domain(f, ch.end, end))
			*host = (struct host){host->at, end, ch.end};
		in_sentence = false;
	}
}

static struct host read_url_host(struct link_finder *f, size_t at)
{
	struct link_char ch = peek(f, at);

	/* An IPv6 address */
	if (ch.c == '[') {
		do
			ch = peek(f, ch.end);
		while (is_among(ch, "0123456789abcdefABCDEF:."));
		if (ch.c == ']')
			return (struct host){at, ch.end, at};
	}

	struct host host = read_host(f, peek(f, at).c == '%' ? peek(f, at).end : at, true);

	host.at = at;
	extend_host(f, &host);
	return host;
}

/* Whether a bare host without a path is more likely an abbreviation. */
static bool is_prose(struct link_finder *f, struct host host)
{
	const struct str name = folded(f, host.at, host.end);
	int longest = 0, letters = 0;
	bool is_lowercase = true;

	if (str_among(name, words) >= 0)
		return true;
	if (skip(f, host.last_label, "com") == host.end)
		return false;
	for (struct link_char ch = peek(f, host.at); ch.end < host.last_label;
	     ch = peek(f, ch.end)) {
		letters = ch.c == '.' ? 0 : letters + 1;
		longest = letters > longest ? letters : longest;
		is_lowercase = is_lowercase && ch.c < 0x80 && !isupper(ch.c);
	}
	if (longest == 1 && (!is_lowercase || peek(f, host.end).c == '.'))
		return true;		    /* "S.A.de C.V.", "m.in." */
	return longest <= SHORT_WORD_MAX && /* "Co.Ltd", "1.Open" */
	       (is_capitalized(f, host.last_label) ||
		peek(f, host.last_label).class == CHAR_SCRIPT);
}

/* ---- the other parts of a URL ---- */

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
	f->work += LINK_WORK + BYTE_WORK * out->span.n;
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

	const struct host host = read_url_host(f, at);

	return host.end > at && found(f, LINK_URL, host, url_end(f, host.end), out);
}

static bool take_script(struct link_finder *f, size_t colon, struct link *out)
{
	const size_t end = peek(f, colon).end;

	return peek(f, end).c > ' ' && str_among(folded(f, f->at, colon), script_schemes) >= 0 &&
	       found(f, LINK_SCRIPT, (struct host){f->at, end, f->at}, end, out);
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

	const struct host host = read_host(f, sign.end, false);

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

	const struct host host = read_host(f, f->at, false);

	f->no_host_end = host.end;
	if (has_path(f, host.end) && is_ipv4(str_sub(f->text, host.at, host.end - host.at)))
		return found(f, LINK_URL, host, url_end(f, host.end), out);
	return host.last_label > host.at && is_top_level_domain(f, host.last_label, host.end) &&
	       (has_path(f, host.end) || !is_prose(f, host)) &&
	       found(f, LINK_URL, host, url_end(f, host.end), out);
}

/* In a script without spaces, a word before a dot is usually prose, as in "使用.NET". It is a host
 * only with a lowercase top-level domain and a path. */
static bool take_native_host(struct link_finder *f, size_t label, struct link *out)
{
	const struct host host = {f->at, word_end(f, label, ""), label};

	return has_path(f, host.end) && !text_is_upper(peek(f, label).c) &&
	       is_top_level_domain(f, label, host.end) &&
	       found(f, LINK_URL, host, url_end(f, host.end), out);
}

/* Tries the word from f->at to @end. @is_target: Markdown or HTML expects an address here. */
static bool take_word(struct link_finder *f, size_t end, bool is_target, struct link *out)
{
	const struct link_char next = peek(f, end);

	if (!is_among(next, ":@.-_%+'") && !is_ideographic_period(next))
		return false;
	f->work += WORD_WORK;
	if (next.c == ':') {
		const size_t host_at = scheme_end(f, f->at);

		return (is_target && take_script(f, end, out)) ||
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
	f->work += PROSE_WORK * (int64_t)(at - f->at);
	f->at = at;
}

bool link_next(struct link_finder *f, struct link *out)
{
	bool is_target = false;

	while (f->at < f->text.n && (f->work_max == 0 || f->work <= f->work_max)) {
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
		f->work += BYTE_WORK * (int64_t)(end - f->at);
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
