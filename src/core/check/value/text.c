/*
 * core/check/value/text.c - validates the types name, email, url and boolean.
 *
 * Customers type these values themselves, and they are copied into the output. A name must
 * therefore be unable to carry a link or markup past the checks. A bare domain or a long number is
 * accepted, as in "Shoply.com Ltd", and job/stakes.h leaves that to a person.
 */
#include "core/check/value/parsers.h"

#include "base/text/text.h"
#include "core/check/link.h"

#include <ctype.h>
#include <strings.h>

enum { NAME_CHARACTERS_MAX = 200, EMAIL_BYTES_MAX = 254, URL_BYTES_MAX = 4096, PORT_MAX = 65535 };

/* Joiners and variation selectors are allowed, because Persian and Japanese names need them. */
static bool is_hidden(int32_t c)
{
	return text_is_unprintable(c) && !text_is_among(c, "\u200C\u200D") && !text_is_selector(c);
}

struct str without_invisible(struct arena *a, struct str text)
{
	struct buf out = BUF(text.n + 1);
	size_t kept = 0;
	int32_t c;

	for (size_t from = 0, at = 0; (c = text_next(text, &at)) >= 0; from = at) {
		if (is_hidden(c) && text_is_invisible(c)) {
			buf_put(&out, text.p + kept, from - kept);
			kept = at;
		}
	}
	if (!kept)
		return text;
	buf_put(&out, text.p + kept, text.n - kept);
	return arena_take(a, &out);
}

/* Whether @text has "&amp;" or "&#39;". "AT&T;" is not a character reference. */
static bool has_entity(struct str text)
{
	struct str part;

	str_part(&text, "&", &part);
	while (str_part(&text, "&", &part)) {
		size_t n = str_starts(part, "#");

		while (n < part.n && isalnum((unsigned char)part.p[n]))
			n++;
		if (n > 1 && n < part.n && part.p[n] == ';')
			return true;
	}
	return false;
}

/* Whether @sign stands at the start of a word and again later, as in *bold* but not in E*TRADE. */
static bool has_emphasis(struct str text, char sign)
{
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] == sign && !text_is_word(text_ending_at(text, i)))
			return memchr(text.p + i + 1, sign, text.n - i - 1);
	return false;
}

static bool has_markup(struct str text)
{
	static const char *const signs[] = {"<",  ">",	"{",  "}",   "](",
					    "**", "__", "~~", "\\n", nullptr};

	for (const char *const *sign = signs; *sign; sign++)
		if (str_has(text, *sign))
			return true;
	return str_starts(text, "# ") || has_entity(text) || has_emphasis(text, '*') ||
	       has_emphasis(text, '_') || has_emphasis(text, '`');
}

static bool has_full_link(struct arena *a, struct str name)
{
	struct link_finder finder = {.arena = a, .text = name};

	for (struct link link; link_next(&finder, &link);)
		if (!link_is_bare_domain(&link))
			return true;
	return false;
}

bool parse_name(const struct parse *p)
{
	int32_t c;

	if (text_code_points(p->text) > NAME_CHARACTERS_MAX)
		return REJECT(p, "is too long for a name; the maximum is %d characters",
			      NAME_CHARACTERS_MAX);
	for (size_t at = 0; (c = text_next(p->text, &at)) >= 0;)
		if (is_hidden(c))
			return REJECT(p,
				      "has a control or invisible character (U+%04X), which a "
				      "name must not have; remove it",
				      (unsigned)c);
	if (has_markup(p->text))
		return REJECT(p,
			      "has markup, such as an HTML tag, a character reference or Markdown; "
			      "export the name as plain text");
	if (has_full_link(p->a, p->text))
		return REJECT(
			p, "has a link or an email address, which a name must not have; remove it");
	return true;
}

/* Whether @text has no whitespace, no invisible character, and none of @forbidden. */
static bool is_one_word(struct str text, const char *forbidden)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (is_hidden(c) || text_is_space(c) || text_is_among(c, forbidden))
			return false;
	return true;
}

/* Browsers and mail servers read some other signs as a dot, a slash or an at sign. */
static bool is_label(struct str label)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(label, &at)) >= 0;)
		if (!text_is_word(c) && !text_is_mark(c) && !text_is_among(c, "-·\u200C\u200D"))
			return false;
	return label.n > 0;
}

/* Two or more labels of letters, digits, hyphens and underscores, in any script. */
static bool is_host(struct str host)
{
	int n = 0;

	for (struct str label; str_part(&host, ".", &label); n++)
		if (!is_label(label))
			return false;
	return n > 1;
}

/* Some senders turn full-width signs into ASCII, and some decode an encoded word (RFC 2047). */
static bool is_mailbox(struct arena *a, struct str user)
{
	const struct str folded = text_fold(a, user);

	return folded.n && is_one_word(folded, "\"(),:;<>@[\\]") && !str_has(folded, "=?");
}

bool parse_email(const struct parse *p)
{
	struct str host = p->text, user;

	if (p->text.n <= EMAIL_BYTES_MAX && is_one_word(p->text, "") &&
	    str_part(&host, "@", &user) && is_mailbox(p->a, user) && is_host(host))
		return true;
	return REJECT_AS(p, "not_an_email",
			 "is not an email address; expected a single address without a display "
			 "name or an encoded word, such as name@example.com");
}

bool value_next_address(struct str *rest, struct str *address)
{
	*address = STR_OF("");
	while (rest->n && !address->n) {
		size_t end = 0, next = 0;

		while (next < rest->n && !text_is_among(text_next(*rest, &next), ",;\n，；、"))
			end = next;
		*address = text_trim(str_sub(*rest, 0, end));
		*rest = str_sub(*rest, next, rest->n);
	}
	return address->n > 0;
}

/* Returns what stands between "http://" or "https://" and the path, or the absent string. */
static struct str authority_of(struct str url)
{
	struct str scheme;
	size_t n = 0;

	if (!str_part(&url, "://", &scheme) || scheme.n < strlen("http") ||
	    scheme.n > strlen("https") || strncasecmp(scheme.p, "https", scheme.n) != 0)
		return str_c(nullptr);
	while (n < url.n && !memchr("/?#", url.p[n], 3))
		n++;
	return (struct str){url.p, n};
}

bool parse_url(const struct parse *p)
{
	struct str port = authority_of(p->text), host;
	int64_t number;

	if (p->text.n > URL_BYTES_MAX)
		return REJECT(p, "is too long for a URL; the maximum is %d bytes", URL_BYTES_MAX);
	if (!port.p)
		return REJECT_AS(p, "not_a_url",
				 "is not a URL; it must begin with https:// or http://");
	if (!is_one_word(p->text, "\"<>\\`{}"))
		return REJECT(p, "has a space or another character that a URL must not have; "
				 "percent-encode it");
	if (str_has(port, "@"))
		return REJECT(p, "has a user name, which can disguise the host; remove it");
	str_part(&port, ":", &host);
	if (!is_host(host) || (port.p && !str_to_int(port, 1, PORT_MAX, &number)))
		return REJECT(p,
			      "has no valid host; expected a URL such as https://example.com/pay");
	return true;
}

/* Spreadsheets translate TRUE and FALSE. "x" is in neither list, because it means yes in Europe and
 * no in Japan. */
bool parse_boolean(const struct parse *p)
{
	/* clang-format off */
	static const char *const yes[] = {
		"true", "t", "yes", "y", "1", "1.0", "on", "checked", "✓", "✔", "☑", "wahr", "ja",
		"j", "vrai", "oui", "verdadero", "sí", "si", "vero", "sì", "verdadeiro", "sim",
		"waar", "はい", "あり", "有", "○", "〇", nullptr};
	static const char *const no[] = {
		"false", "f", "no", "n", "0", "0.0", "off", "unchecked", "☐", "falsch", "nein",
		"faux", "non", "falso", "não", "onwaar", "nee", "いいえ", "なし", "無", "×",
		nullptr};
	/* clang-format on */
	const struct str word = text_fold(p->a, p->text);

	if (str_among(word, yes) < 0 && str_among(word, no) < 0)
		return REJECT_AS(p, "not_a_boolean",
				 "is not a boolean; expected true or false, yes or no, or 1 or 0");
	p->out->value = str_c(str_among(word, yes) >= 0 ? "true" : "false");
	return true;
}
